"""librdkafka, through confluent-kafka, with the token of the pod's ServiceAccount. Arguments: the topic and the group."""

import sys
import time
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, Producer

CREDENTIALS = Path("/etc/kafka-credentials")


def token(_config: str) -> tuple[str, float]:
    """Kubernetes renews the file, so librdkafka is told to ask again within a minute."""
    return (CREDENTIALS / "token").read_text(), time.time() + 60


lines = (CREDENTIALS / "connection.conf").read_text().splitlines()
connection: dict[str, Any] = dict(line.split("=", 1) for line in lines)
connection["oauth_cb"] = token

topic, group = sys.argv[1:]
producer = Producer(connection | {"enable.idempotence": True})
consumer = Consumer(connection | {"group.id": group, "auto.offset.reset": "earliest"})
consumer.subscribe([topic])

while True:
    producer.produce(topic, f"librdkafka-{time.time_ns()}".encode())
    # The callback only runs while a client polls.
    producer.poll(0)
    for message in consumer.consume(1000, timeout=1):
        print(message.error() or f"read {(message.value() or b'').decode()}")
