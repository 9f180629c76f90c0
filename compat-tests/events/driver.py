# SPDX-License-Identifier: Apache-2.0
"""librdkafka behind the commands of drivers.py."""

import pathlib
import subprocess
import sys
from typing import Any

from confluent_kafka import KafkaException, Producer, ShareConsumer

from harness.process import WITH_PARENT

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "docs" / "examples"
PRODUCER = {"enable.idempotence": True, "partitioner": "murmur2_random", "log_level": 0}


class Driver:
    _client: Any

    def producer(self, bootstrap: str) -> None:
        self._client = Producer({"bootstrap.servers": bootstrap, **PRODUCER})

    def transactional(self, bootstrap: str, name: str) -> None:
        self._client = Producer(
            {"bootstrap.servers": bootstrap, "transactional.id": name, **PRODUCER}
        )
        self._client.init_transactions()

    def worker(self, bootstrap: str, topic: str) -> None:
        settings = {"bootstrap.servers": bootstrap, "group.id": topic, "fetch.wait.max.ms": 50}
        self._client = ShareConsumer({**settings, "log_level": 0})
        self._client.subscribe([topic])

    def close(self) -> None:
        self._client.close()

    def begin(self) -> None:
        self._client.begin_transaction()

    def commit(self) -> None:
        self._client.commit_transaction()

    def abort(self) -> None:
        self._client.abort_transaction()

    def send(self, topic: str, key: str, value: str, *headers: str) -> str:
        reports = []
        self._client.list_topics(topic)  # or it looks for a new topic only once a second
        self._client.produce(
            topic,
            None if value == "null" else value,
            None if key == "null" else key,
            headers=dict(header.split("=") for header in headers),
            on_delivery=lambda *report: reports.append(report),
        )
        self._client.flush()
        ((error, message),) = reports
        return error.name() if error else str(message.offset())

    def poll(self) -> str:
        values = []
        for record in self._client.poll(0.1):
            if record.error():
                raise KafkaException(record.error())
            values.append(record.value().decode())
        self._client.commit_sync()
        return " ".join(values)

    def example(self, name: str, *arguments: str) -> str:
        command = [*WITH_PARENT, sys.executable, str(EXAMPLES / f"{name.lower()}.py"), *arguments]
        return ";".join(subprocess.check_output(command, text=True).splitlines())


if __name__ == "__main__":
    driver = Driver()
    for command, *words in map(str.split, sys.stdin):
        print(getattr(driver, command)(*words) or "", flush=True)
