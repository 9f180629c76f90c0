# SPDX-License-Identifier: Apache-2.0
"""An upstream that is absent, silent or killed, and backlogs larger than the memory budget."""

import pathlib
import re
import time

from brokers import HOST, Broker
from harness.ports import reserve_port
from upstream_case import UpstreamCase

CONNECT_TIMEOUT_SECONDS = 10  # the broker's
BUDGET_BYTES = 64 << 20
ALLOWANCE_BYTES = 64 << 20  # for the link's buffers and the allocator


def private_bytes(broker: Broker) -> int:
    status = pathlib.Path(f"/proc/{broker.process.pid}/status").read_text()
    return int(re.findall(r"RssAnon:\s+(\d+)", status)[0]) << 10


class LinkTest(UpstreamCase):
    def test_wrong_address_gives_one_log_line_and_a_metric(self) -> None:
        address = f"{HOST}:{reserve_port(HOST)}"
        local = self.start("forward", {"upstream.bootstrap.servers": address})
        local.write(self.topic, [b"kept"])
        self.wait_until(lambda: local.log_lines("check upstream.bootstrap.servers"), "the advice")
        self.assertEqual(local.metric("connected"), 0)
        local.stop()
        self.assertEqual(len(local.log_lines(f"cannot connect to {address}")), 1)
        local.settings["upstream.bootstrap.servers"] = self.relay.address
        local.start()
        self.assert_forwarded(local)
        self.assertEqual(local.metric("connected"), 1)

    def test_start_and_stop_with_a_silent_upstream(self) -> None:
        self.create_upstream()
        local = self.start("mirror", {"upstream.forward.topics": "unsent"})
        self.await_mode(local, "mirror")
        local.write(self.topic, [b"a"])
        self.relay.stall()
        began = time.monotonic()
        for _ in range(3):  # with requests in flight, then while connecting
            local.write("unsent", [b"b"])
            local.stop()
            local.start()
        self.assertLess(time.monotonic() - began, 2 * CONNECT_TIMEOUT_SECONDS)
        self.assertEqual(local.offset(self.topic), 1)

    def start_all_modes(self) -> tuple[Broker, dict[str, str]]:
        """Returns the broker, and a topic for each mode."""
        topics = {mode: f"{self.topic}.{mode}" for mode in ("forward", "mirror", "cache")}
        for topic in topics.values():
            self.create_upstream(topic=topic)
        local = self.start(None, {f"upstream.{mode}.topics": t for mode, t in topics.items()})
        return local, topics

    def test_upstream_restored_from_a_backup(self) -> None:
        local, topics = self.start_all_modes()
        local.stop()  # saves the reconnect backoff
        self.upstream.back_up()
        local.start()
        for topic in topics.values():
            local.write(topic, [b"lost"])
            self.assertEqual(local.values(topic), [b"lost"])
        self.await_forwarded(local, topic=topics["forward"])
        with self.relay.outage():
            self.upstream.restore()
            for topic in topics.values():  # the same topic ids and offsets, with other records
                self.upstream.write(topic, [b"a", b"b"])
        local.write(topics["forward"], [b"c"])
        self.await_forwarded(local, topic=topics["forward"])
        self.assertEqual(self.upstream.values(topics["forward"]), [b"a", b"b", b"c"])
        self.await_equal(lambda: local.metric("stopped_partitions", topic=topics["mirror"]), 1)
        self.assertEqual(local.values(topics["mirror"]), [b"lost"])
        self.wait_until(lambda: local.offset(topics["cache"]) in (0, 2), "a new cache")
        self.assertEqual(local.values(topics["cache"]), [b"a", b"b"])

    def test_upstream_killed_under_load(self) -> None:
        local, topics = self.start_all_modes()
        writers = {t: self.start_writer(local, mode, topic=t) for mode, t in topics.items()}
        ends = [lambda t=topic: self.upstream.offset(t) for topic in writers]
        self.await_progress(*ends)
        local.batches(topics["cache"])  # the first fetch starts the copy
        self.upstream.kill()
        try:
            self.await_progress(writers[topics["forward"]].acknowledged_count)
        finally:
            self.upstream.start()
        self.await_progress(*ends)
        self.stop_writers(list(writers.values()))
        self.assert_forwarded(local, topic=topics["forward"])
        self.assert_copied(local, topic=topics["mirror"])
        self.assert_copied(local, topic=topics["cache"])
        for topic, writer in writers.items():
            self.assert_written(self.upstream, [writer], topic)

    def test_backlog_larger_than_memory(self) -> None:
        partitions, records = 32, 80
        budget = {"gneiss.memory.max.bytes": BUDGET_BYTES}
        self.create_upstream(partitions)
        self.addCleanup(self.upstream.delete, self.topic)

        def await_backlog(measured: Broker, target: Broker) -> None:
            def ends() -> set[int]:
                self.assertLess(private_bytes(measured), BUDGET_BYTES + ALLOWANCE_BYTES)
                return {target.offset(self.topic, p) for p in range(partitions)}

            self.await_equal(ends, {records})

        with self.relay.outage():
            sender = self.start("forward", budget)
            sender.create(self.topic, partitions)
            for partition in range(partitions):
                sender.write(self.topic, [bytes(100_000)] * records, partition=partition)
        await_backlog(sender, self.upstream)
        mirror = self.start("mirror", budget)
        await_backlog(mirror, mirror)
