# SPDX-License-Identifier: Apache-2.0
"""Kafka Streams with exactly_once_v2, while its instances and the broker are killed under load."""

import collections
import os
import pathlib
import random
import threading

from confluent_kafka import KafkaError, Message, Producer

from harness import child, committed, java_programs, packages
from trouble import Trouble, run_with_broker

HERE = pathlib.Path(__file__).resolve().parent
PARTITIONS = 2
CUSTOMERS = 40
COUNTRIES = ["Chile", "Ghana", "Iceland", "Japan", "Malta"]
INSTANCES = 2
PAUSE_SECONDS = 0.01


def country(customer: int) -> str:
    return COUNTRIES[customer % len(COUNTRIES)]


class Orders:
    """Writes orders, each once. Threads: stop() and the results on the test's thread; the rest on
    its own."""

    def __init__(self, bootstrap: str, seed: int) -> None:
        self.totals = dict.fromkeys(COUNTRIES, (0, 0))
        self._random = random.Random(seed)
        self._failures: list[KafkaError] = []
        self._stopping = threading.Event()
        self._producer = Producer(
            {
                "bootstrap.servers": bootstrap,
                "enable.idempotence": True,
                "linger.ms": 2,
                **committed.RECONNECT,
            }
        )
        for customer in range(CUSTOMERS):
            self._send("customers", customer, country(customer))
        self._producer.flush()
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()
        if self._producer.flush(committed.ANSWER_SECONDS) or self._failures:
            raise RuntimeError(f"orders were not written: {self._failures[:1]}")

    def _run(self) -> None:
        while not self._stopping.wait(PAUSE_SECONDS):
            customer, amount = self._random.randrange(CUSTOMERS), self._random.randrange(1000)
            count, total = self.totals[country(customer)]
            self.totals[country(customer)] = count + 1, total + amount
            self._send("orders", customer, str(amount))

    def _send(self, topic: str, customer: int, value: str) -> None:
        self._producer.produce(topic, value, str(customer), on_delivery=self._delivered)
        self._producer.poll(0)

    def _delivered(self, error: KafkaError | None, _message: Message) -> None:
        if error is not None:
            self._failures.append(error)


class StreamsTrouble(Trouble):
    """The instances of one application."""

    topics = ("customers", "orders", "totals")
    result = "totals"
    partitions = PARTITIONS
    protocol = "classic"

    def begin(self) -> list[child.Child]:
        work_dir = os.environ["COMPAT_WORK_DIR"]
        archives = packages.classpath(work_dir, HERE / "pom.xml")
        classes = pathlib.Path(work_dir, "streams-classes")
        java_programs.compile_into(classes, archives, [HERE / "Totals.java"])
        self.orders = Orders(self.broker.bootstrap, self.random.randrange(1 << 32))
        self._classpath = f"{classes}{os.pathsep}{archives}"
        return [self.instance(number, self.protocol) for number in range(INSTANCES)]

    def instance(self, number: int, protocol: str) -> child.Child:
        return child.Child(
            [
                "java",
                "-Xmx128m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                self._classpath,
                "Totals",
                self.broker.bootstrap,
                str(self.folder / f"state-{number}"),
                protocol,
            ],
            self.folder / f"streams-{number}.log",
        )

    def finish(self) -> int:
        self.orders.stop()
        return sum(count for count, _ in self.orders.totals.values())

    def check(self, messages: list[Message]) -> list[str]:
        """Each order has counted once, and all of them are in the sums."""
        wrong = []
        counts: dict[str, int] = collections.defaultdict(int)
        last: dict[str, tuple[int, ...]] = {}
        for message in messages:
            name = message.key().decode()
            last[name] = tuple(map(int, message.value().decode().split()))
            counts[name] += 1
            if last[name][0] != counts[name]:
                wrong.append(f"{name}: order {counts[name]} was counted as {last[name][0]}")
        wrong += [
            f"{name}: there are {last.get(name)}, {total} were written"
            for name, total in self.orders.totals.items()
            if last.get(name) != total
        ]
        print(f"{sum(counts.values())} orders counted")
        return wrong


if __name__ == "__main__":
    run_with_broker("streams", StreamsTrouble)
