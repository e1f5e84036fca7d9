"""What the programs in this folder share."""

import time
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaException, Message, Producer

TIMEOUT_SECONDS = 60


def from_keys(secret: Path) -> dict[str, Any]:
    """The settings from the single keys of a user's Secret."""
    return {
        "bootstrap.servers": (secret / "bootstrap.servers").read_text(),
        "security.protocol": (secret / "security.protocol").read_text(),
        "sasl.mechanism": (secret / "sasl.mechanism").read_text(),
        "sasl.username": (secret / "username").read_text(),
        "sasl.password": (secret / "password").read_text(),
        "ssl.ca.location": str(secret / "ca.crt"),
    }


def write(connection: dict[str, Any], topic: str, values: list[str]) -> None:
    """Each value is also its key, because a compacted topic needs one."""
    errors: list[object] = []
    producer = Producer(connection)
    for value in values:
        producer.produce(topic, value.encode(), value.encode(), on_delivery=lambda error, _: errors.append(error))

    producer.flush(TIMEOUT_SECONDS)
    if errors != [None] * len(values):
        raise RuntimeError(f"not all records were written to {topic}: {errors}")


def subscribe(connection: dict[str, Any], topic: str, group: str) -> Consumer:
    consumer = Consumer(connection | {"group.id": group, "auto.offset.reset": "earliest", "enable.auto.commit": False})
    consumer.subscribe([topic])
    return consumer


def next_record(consumer: Consumer) -> Message:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        record = consumer.poll(1)
        if record is None:
            continue
        if record.error():
            raise KafkaException(record.error())
        return record

    raise TimeoutError("no record arrived")
