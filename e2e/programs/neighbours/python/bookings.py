"""Copies each record of one partition to several topics with exactly-once, and aborts some transactions. It runs until it is killed.

Arguments: the brokers, the group, the topic, its partition, the longest pause in milliseconds, a seed, and the topics to write to.
"""

import random
import sys
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition

TIMEOUT_SECONDS = 60
OUTPUT_PARTITIONS = 2

brokers, group, topic = sys.argv[1:4]
partition, pause_ms, seed = map(int, sys.argv[4:7])
outputs = sys.argv[7:]
choices = random.Random(seed)

consumer = Consumer({"bootstrap.servers": brokers, "group.id": group, "enable.auto.commit": False})
consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING)])
producer = Producer({"bootstrap.servers": brokers, "transactional.id": f"{group}-{partition}", "linger.ms": 0})
producer.init_transactions(TIMEOUT_SECONDS)


def book(values: list[bytes | None], position: int) -> bool:
    """Returns whether the transaction was committed."""
    producer.begin_transaction()
    for output in outputs:
        for value in values:
            producer.produce(output, value, partition=choices.randrange(OUTPUT_PARTITIONS))
        time.sleep(choices.randint(0, pause_ms) / 1000)

    offsets = [TopicPartition(topic, partition, position)]
    producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata(), TIMEOUT_SECONDS)
    if choices.randrange(10) == 0:
        producer.abort_transaction(TIMEOUT_SECONDS)
        return False

    producer.commit_transaction(TIMEOUT_SECONDS)
    return True


while True:
    records = [record for record in consumer.consume(choices.randint(1, 3), 0.1) if record.error() is None]
    last_offset = records[-1].offset() if records else None
    while last_offset is not None and not book([record.value() for record in records], last_offset + 1):
        pass
