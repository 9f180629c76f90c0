# SPDX-License-Identifier: Apache-2.0
"""A new standalone broker for each test. Its folder is kept if the test fails."""

import os
import pathlib
import shlex
import shutil
import tempfile
import unittest

from harness import records, share
from harness.broker_process import BrokerProcess
from harness.own_broker_case import OwnBrokerCase
from harness.share import ShareMember, checked
from harness.wire import WireClient
from work_queue import SETTINGS

GROUP, TOPIC, LETTERS = "workers", "jobs", "dlq.jobs"
beyond_kafka = unittest.skipIf("run_kafka.py" in os.environ["COMPAT_BROKER"], "Kafka differs")


class StandaloneCase(OwnBrokerCase):
    launcher: tuple[str, ...] = ()  # a program that runs the broker
    flags: tuple[str, ...] = ()  # of the broker
    settings = SETTINGS

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        result = result or self.defaultTestResult()
        before = len(result.failures + result.errors)
        work_dir = os.environ["COMPAT_WORK_DIR"]
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="share-", dir=work_dir))
        super().run(result)
        if len(result.failures + result.errors) > before:
            print(f"data and logs are in {self.folder}", flush=True)
        else:
            shutil.rmtree(self.folder)
        return result

    def setUp(self) -> None:
        command = [*self.launcher, *shlex.split(os.environ["COMPAT_BROKER"]), *self.flags]
        command += [f"--set={key}={value}" for key, value in self.settings.items()]
        self.broker = BrokerProcess(command, self.folder / "data", self.folder / "broker.log")
        self.broker.start()
        self.addCleanup(lambda: self.assertEqual(self.broker.stop(), 0, self.broker.log_tail()))
        self.bootstrap = self.broker.bootstrap


class RawMemberCase(StandaloneCase):
    """One group on a topic of one partition."""

    # Members neither keep sending heartbeats nor renew their locks.
    settings = SETTINGS | {
        "group.share.max.session.timeout.ms": 600_000,
        "group.share.session.timeout.ms": 600_000,
        "group.share.max.record.lock.duration.ms": 600_000,
        "group.share.record.lock.duration.ms": 600_000,
    }

    def setUp(self) -> None:
        super().setUp()
        self.topic_id = share.create_topic(self.call, TOPIC, 1)

    def connect(self) -> share.Call:
        client = WireClient(self.bootstrap, "test")
        self.addCleanup(client.close)
        client.call("FindCoordinator", 6, CoordinatorKeys=[GROUP])
        return client.call

    def join(self) -> ShareMember:
        member = ShareMember(self.connect(), GROUP, self.unique("m"), self.topic_id)
        self.wait_until(lambda: member.poll_assignment(TOPIC), "an assignment")
        return member

    def produce(self, count: int) -> None:
        checked(share.produce(self.call, TOPIC, records.batch(count * [b"job"])))

    def receive(self, member: ShareMember, count: int) -> dict[int, int]:
        found: dict[int, int] = {}

        def has_all() -> bool:
            found.update(share.delivery_counts(member.fetch()))
            return len(found) >= count

        self.wait_until(has_all, f"{count} records")
        return found

    def hold(self, count: int) -> ShareMember:
        share.configure_group(self.call, GROUP, {"share.auto.offset.reset": "earliest"})
        member = self.join()
        self.produce(count)
        self.assertEqual(self.receive(member, count), dict.fromkeys(range(count), 1))
        return member
