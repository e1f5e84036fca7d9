"""Connects with each of the given files as it is, and prints its name with the topics or with the error of TLS."""

import sys
import time
from pathlib import Path
from typing import Any

from confluent_kafka import Consumer, KafkaError, KafkaException

import clients


def topics_or_error(file: Path) -> str:
    lines = [line for line in file.read_text().splitlines() if line and not line.startswith("#")]
    settings: dict[str, Any] = dict(line.split("=", 1) for line in lines)
    errors: list[KafkaError] = []
    consumer = Consumer(settings | {"group.id": "carts", "error_cb": errors.append})

    deadline = time.monotonic() + clients.TIMEOUT_SECONDS
    try:
        while time.monotonic() < deadline and not any(error.name() == "_SSL" for error in errors):
            try:
                return " ".join(consumer.list_topics(timeout=0.5).topics)
            except KafkaException:
                consumer.poll(0)
        return "; ".join(error.str() for error in errors)
    finally:
        consumer.close()


for name in sys.argv[1:]:
    print(f"{name}: {topics_or_error(Path(name))}")
