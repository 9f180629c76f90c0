# SPDX-License-Identifier: Apache-2.0
"""The base of the tests, which share upstream and start their own brokers in front of it."""

import os
import pathlib
import tempfile
import unittest
from collections.abc import Callable, Mapping, Sequence

from brokers import HOST, IS_KAFKA, Broker, gneiss_command, shared_upstream
from endpoint import Endpoint
from harness import java_programs
from harness.case import CompatCase
from harness.stored import check_partition
from harness.writers import Writer

MODE = "gneiss.upstream"  # the topic config
CURSORS = "gneiss.upstream"  # the group
WRITER_PAUSE_SECONDS = 0.02


class UpstreamCase(CompatCase):
    def setUp(self) -> None:
        if IS_KAFKA and not java_programs.is_installed():
            self.skipTest("needs Java")
        self.upstream = shared_upstream()
        self.relay = self.upstream.relay
        self.relay.reset()
        self.topic = self.unique("topic")

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        """After a failure it prints the brokers' logs."""
        result = result or self.defaultTestResult()
        before = len(result.failures + result.errors)
        with tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]) as folder:
            self.folder = pathlib.Path(folder)
            super().run(result)
            if len(result.failures + result.errors) > before:
                for log in self.folder.glob("*/log"):
                    print(f"--- {log}:\n{log.read_text(errors='replace')[-3000:]}", flush=True)
        return result

    def start(self, mode: str | None, settings: Mapping[str, object] | None = None) -> Broker:
        """A broker on which all topics that begin with self.topic have this mode."""
        link = {"upstream.bootstrap.servers": self.relay.address}
        if mode:
            link |= {f"upstream.{mode}.topics": f"{self.topic}.*", "upstream.refresh.ms": "200"}
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        command = [*gneiss_command(), f"--http_address={HOST}:0"]
        broker = Broker(folder, command, {**link, **(settings or {})})
        broker.start()
        self.addCleanup(broker.stop)  # fails if it has crashed
        return broker

    def create_upstream(
        self, partitions: int = 1, configs: Mapping[str, str] | None = None, topic: str = ""
    ) -> None:
        """Kafka responds before it has the partitions."""
        topic = topic or self.topic
        self.upstream.create(topic, partitions, configs)
        self.await_equal(lambda: {self.upstream.offset(topic, p) for p in range(partitions)}, {0})

    def await_equal(self, actual: Callable[[], object], expected: object) -> None:
        try:
            self.wait_until(lambda: actual() == expected, repr(expected)[:200])
        except AssertionError as error:
            error.add_note(f"now: {actual()!r}"[:200])
            raise

    def await_mode(self, local: Endpoint, mode: str) -> None:
        self.await_equal(lambda: local.config(self.topic, MODE), mode)

    def start_writer(
        self, side: Endpoint, name: str, partitions: int = 1, codec: str = "lz4", topic: str = ""
    ) -> Writer:
        """An idempotent producer that writes until stop_writers()."""
        topic = topic or self.topic
        writer = Writer(name, side.bootstrap, topic, partitions, True, codec, WRITER_PAUSE_SECONDS)
        writer.start()
        self.addCleanup(writer.stop)
        return writer

    def await_progress(self, *counters: Callable[[], int]) -> None:
        for counter in counters:
            before = max(0, counter())
            self.wait_until(lambda c=counter, n=before: c() > n, f"{counter} to pass {before}")

    def stop_writers(self, writers: Sequence[Writer]) -> None:
        for writer in writers:
            self.assertEqual((writer.stop(), writer.failed, writer.fatal), (0, 0, None))

    def assert_written(self, side: Endpoint, writers: Sequence[Writer], topic: str = "") -> None:
        """Each record is there once, in order, at the offset that was acknowledged."""
        for partition in range(len(writers[0].sent)):
            records = side.read(topic or self.topic, partition)
            stored = [(offset, record.value) for offset, record in records.items()]
            self.assertEqual(check_partition(partition, stored, writers)[:5], [])

    def await_forwarded(self, local: Endpoint, partition: int = 0, topic: str = "") -> None:
        topic = topic or self.topic
        end = local.offset(topic, partition)
        self.await_equal(lambda: local.committed(CURSORS, topic, partition), end)

    def assert_forwarded(self, local: Endpoint, partition: int = 0, topic: str = "") -> None:
        """Upstream gets the same committed records. `local`: the partition's leader."""
        topic = topic or self.topic
        self.await_forwarded(local, partition, topic)
        here, there = (side.read(topic, partition).values() for side in (local, self.upstream))
        self.assert_same(dict(enumerate(here)), dict(enumerate(there)))

    def assert_copied(self, local: Endpoint, partition: int = 0, topic: str = "") -> None:
        """The copy gets upstream's batches at upstream's offsets."""
        topic = topic or self.topic
        self.await_equal(
            lambda: self.upstream.offset(topic, partition) - local.offset(topic, partition), 0
        )
        self.assert_same(local.batches(topic, partition), self.upstream.batches(topic, partition))

    def assert_same(self, here: Mapping[int, object], there: Mapping[int, object]) -> None:
        """Reports the first difference only: a diff of two logs takes minutes."""
        self.assertTrue(there, "nothing to compare")
        for at in sorted({*here, *there}):
            self.assertEqual(here.get(at), there.get(at), f"at {at}")
