"""Writes to `payouts` until the file `stop` exists, and starts a new producer after each error, as a restarted application does.

Arguments: a Secret's folder, and a transactional id or nothing. It prints acknowledgements like Kafka's verifiable producer.
"""

import json
import sys
import time
from pathlib import Path

from confluent_kafka import KafkaException, Producer

import clients

TIMEOUT_SECONDS = 3

is_transactional = len(sys.argv) > 2
settings = clients.from_keys(Path(sys.argv[1])) | {"message.timeout.ms": TIMEOUT_SECONDS * 1000, "retries": 0}
if is_transactional:
    settings |= {"transactional.id": sys.argv[2], "retries": 10}


def write(producer: Producer, value: str) -> None:
    errors: list[object] = []
    if is_transactional:
        producer.begin_transaction()

    producer.produce("payouts", value.encode(), on_delivery=lambda error, _: errors.append(error))
    producer.flush(TIMEOUT_SECONDS)
    if not errors or errors[0] is not None:
        raise RuntimeError(errors)

    if is_transactional:
        producer.commit_transaction(TIMEOUT_SECONDS)


def write_until_error() -> None:
    producer = Producer(settings)
    if is_transactional:
        producer.init_transactions(TIMEOUT_SECONDS)

    while not Path("stop").exists():
        value = str(time.time_ns())
        write(producer, value)
        print(json.dumps({"name": "producer_send_success", "value": value, "timestamp": time.time() * 1000}), flush=True)
        time.sleep(0.1)


while not Path("stop").exists():
    try:
        write_until_error()
    except (KafkaException, RuntimeError) as error:
        print(error, file=sys.stderr)
        time.sleep(0.3)
