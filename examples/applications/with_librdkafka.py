"""librdkafka, through confluent-kafka."""

import time
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaError, Message, Producer

lines = Path("/etc/kafka-credentials/connection.conf").read_text().splitlines()
connection: dict[str, Any] = dict(line.split("=", 1) for line in lines)

producer = Producer(connection | {"enable.idempotence": True})
consumer = Consumer(connection | {"group.id": "greeter-librdkafka", "auto.offset.reset": "earliest"})
consumer.subscribe(["greetings"])


def text(message: Message) -> str:
    return (message.value() or b"").decode()


def report(error: KafkaError | None, message: Message) -> None:
    print(error or f"wrote {text(message)}")


while True:
    producer.produce("greetings", f"librdkafka-{time.time_ns()}".encode(), on_delivery=report)
    producer.poll(0)
    for message in consumer.consume(1000, timeout=1):
        print(message.error() or f"read {text(message)}")
