# SPDX-License-Identifier: Apache-2.0
"""Sets two reminders for tomorrow, cancels one, moves the other, and waits for it.

gneiss topics --bootstrap-server localhost:9092 --create --topic reminders
gneiss topics --bootstrap-server localhost:9092 --create --topic reminder-timers \\
  --config gneiss.delay.target=reminders --config cleanup.policy=compact
pip install confluent-kafka
python3 reminder.py localhost:9092
"""

import contextlib
import sys
from datetime import UTC, datetime, timedelta

from confluent_kafka import Consumer, KafkaError, KafkaException, Message, Producer

TIMERS, TARGET = "reminder-timers", "reminders"


def check(error: KafkaError | None, _: Message) -> None:
    if error is not None:
        raise KafkaException(error)


def schedule(producer: Producer, timer_id: str, text: str, delay: timedelta) -> None:
    """Replaces the timer of this id, if there is one."""
    at = str(int((datetime.now(UTC) + delay).timestamp() * 1000))
    producer.produce(TIMERS, text, timer_id, headers={"gneiss.deliver.at": at}, on_delivery=check)
    producer.flush()


def cancel(producer: Producer, timer_id: str) -> None:
    producer.produce(TIMERS, None, timer_id, on_delivery=check)  # a tombstone
    producer.flush()


def main(bootstrap: str) -> None:
    producer = Producer(
        {
            "bootstrap.servers": bootstrap,
            "enable.idempotence": True,
            "partitioner": "murmur2_random",  # Java's, which the topic requires
        }
    )
    schedule(producer, "dentist", "Call the dentist", timedelta(days=1))
    schedule(producer, "plants", "Water the plants", timedelta(days=1))
    cancel(producer, "plants")
    schedule(producer, "dentist", "Call the dentist now", timedelta(seconds=1))

    # The target is an ordinary topic. Delivery is at least once: a duplicate has the same
    # header gneiss.delay.source.
    settings = {"bootstrap.servers": bootstrap, "group.id": "notifier"}
    with contextlib.closing(Consumer({**settings, "auto.offset.reset": "earliest"})) as consumer:
        consumer.subscribe([TARGET])
        (message,) = consumer.consume(1)
        check(message.error(), message)
        print((message.value() or b"").decode())


if __name__ == "__main__":
    main(*sys.argv[1:])
