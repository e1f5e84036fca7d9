"""kafka-python."""

import time
from pathlib import Path

from kafka import KafkaConsumer, KafkaProducer

secret = Path("/etc/kafka-credentials")
connection: dict[str, str] = {
    "bootstrap_servers": (secret / "bootstrap.servers").read_text(),
    "security_protocol": (secret / "security.protocol").read_text(),
    "ssl_cafile": str(secret / "ca.crt"),
    "sasl_mechanism": (secret / "sasl.mechanism").read_text(),
    "sasl_plain_username": (secret / "username").read_text(),
    "sasl_plain_password": (secret / "password").read_text(),
}

producer = KafkaProducer(**connection, acks="all", enable_idempotence=True, max_in_flight_requests_per_connection=1)
consumer = KafkaConsumer(
    "greetings",
    **connection,
    group_id="greeter-kafka-python",
    auto_offset_reset="earliest",
    isolation_level="read_committed",
)

while True:
    greeting = f"kafka-python-{time.time_ns()}"
    producer.send("greetings", greeting.encode()).get()
    print("wrote", greeting)

    time.sleep(1)
    for records in consumer.poll(timeout_ms=100).values():
        for record in records:
            print("read", record.value.decode())
