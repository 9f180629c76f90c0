# SPDX-License-Identifier: Apache-2.0
"""worker.py BOOTSTRAP GROUP TOPIC JOURNAL NAME: librdkafka's share consumer; see journal.py."""

import os
import sys

from confluent_kafka import AcknowledgeType, KafkaException, ShareConsumer

from journal import action

TYPES = {"A": AcknowledgeType.ACCEPT, "L": AcknowledgeType.RELEASE, "R": AcknowledgeType.REJECT}


def main(bootstrap: str, group: str, topic: str, path: str, name: str) -> None:
    journal = os.open(path, os.O_WRONLY | os.O_APPEND)

    def log(event: str) -> None:
        os.write(journal, f"{name} {event}\n".encode())

    consumer = ShareConsumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": group,
            "share.acknowledgement.mode": "explicit",
            "reconnect.backoff.max.ms": 200,
        }
    )
    consumer.subscribe([topic])
    while True:
        log("poll")
        for record in consumer.poll(0.2):
            if record.error():
                raise KafkaException(record.error())
            plan, count = record.value().decode(), record.delivery_count()
            log(f"delivered {record.partition()} {record.offset()} {count} {plan}")
            consumer.acknowledge(record, TYPES[action(plan, count)])
        for one, error in consumer.commit_sync().items():
            log(f"{'confirmed' if error is None else 'failed'} {one.partition}")


if __name__ == "__main__":
    main(*sys.argv[1:])
