# SPDX-License-Identifier: Apache-2.0
"""A standalone broker with tiered storage for each test, and what holds on any store."""

import os
import pathlib
import re
import shlex
import subprocess
import tempfile
import urllib.request
from typing import Any

from harness import records, share
from harness.broker_process import BrokerProcess
from harness.clients import ClientCase, Record
from harness.own_broker_case import OwnBrokerCase
from harness.page import DOCS, Page
from harness.seeds import random_bytes
from harness.wire import WireClient

TOPIC = "history"
LATEST, EARLIEST, MAX_TIMESTAMP, LOCAL, LATEST_TIERED, PENDING_UPLOAD = range(-1, -7, -1)
STORAGE_ERROR = 56
TIERED = {
    "remote.storage.enable": "true",
    "retention.ms": "-1",
    "local.retention.bytes": "0",
    "segment.bytes": "1048576",
}
DISABLED = {"remote.storage.enable": "false", "remote.log.delete.on.disable": "true"}
SETTINGS = {
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "50",
    "log.retention.check.interval.ms": "200",
    "gneiss.remote.delete.delay.ms": "0",
}
ACCESS_KEY, SECRET_KEY = "test-access-key", "test-secret-key"


def s3_settings(endpoint: str) -> dict[str, str]:
    return {
        "gneiss.remote.url": "s3://bucket/a/prefix",
        "gneiss.remote.s3.endpoint": endpoint,
        "gneiss.remote.s3.access.key.id": ACCESS_KEY,
        "gneiss.remote.s3.secret.access.key": SECRET_KEY,
    }


class TieredCase(OwnBrokerCase, ClientCase):
    data_dirs = ""  # in place of one that is named after the broker

    @classmethod
    def setUpClass(cls) -> None:
        """There is no broker yet."""

    def setUp(self) -> None:
        work_dir = os.environ["COMPAT_WORK_DIR"]
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=work_dir)))
        self.program = shlex.split(os.environ["COMPAT_BROKER"])
        (self.folder / "data/remote").mkdir(parents=True)
        self.settings = SETTINGS | {"gneiss.remote.url": f"file://{self.folder}/data/remote"}
        self.environment = {"no_proxy": "127.0.0.1", "AWS_EC2_METADATA_DISABLED": "true"}
        self.sent: list[Record] = []
        self._killed: list[BrokerProcess] = []

    def start(
        self, settings: dict[str, str] | None = None, name: str = "data", *flags: str
    ) -> None:
        """Later calls go to this broker."""
        command = [*self.program, "--http_address=127.0.0.1:0", *flags]
        command += [f"--set={k}={v}" for k, v in (self.settings | (settings or {})).items()]
        broker = BrokerProcess(
            command, self.data_dirs or self.folder / name, self.folder / f"{name}.log"
        )
        if "listeners" in (settings or {}):
            broker.ports.clear()
        broker.environment = dict(self.environment)
        broker.start()
        self.addCleanup(self._stop, broker)
        self.broker, self.bootstrap = broker, broker.bootstrap

    def _stop(self, broker: BrokerProcess) -> None:
        if broker not in self._killed:
            self.assertEqual(broker.stop(), 0, broker.log_tail())

    def kill_for_good(self) -> None:
        self._killed.append(self.broker)
        self.broker.kill()

    def snapshot(self, name: str) -> None:
        places = [f"--data_dir={self.folder}/data", f"--to={self.folder / name}"]
        subprocess.run([self.program[0], "snapshot", *places], check=True, capture_output=True)

    def create(self) -> None:
        self.topic_id = share.create_topic(self.call, TOPIC, 1, TIERED)

    def alter(self, configs: dict[str, str], topic: str = TOPIC) -> int:
        """Without a topic, the brokers' defaults. Returns the error code."""
        changes = [{"Name": name, "Value": value} for name, value in configs.items()]
        resource = {"ResourceType": 2 if topic else 4, "ResourceName": topic, "Configs": changes}
        response = self.call("IncrementalAlterConfigs", 1, Resources=[resource])
        return int(response["Responses"][0]["ErrorCode"])

    def write(self, count: int, size: int = 1000) -> None:
        """The timestamp of each record is 1000 plus its offset."""
        first = 1000 + len(self.sent)
        more = [Record(random_bytes(size), timestamp=first + i) for i in range(count)]
        self.produce(TOPIC, more, batch_size=50_000, enable_idempotence=True)
        self.sent += more

    def look_up(self, timestamp: int, timeout_ms: int = 0) -> Any:
        topics = [{"Name": TOPIC, "Partitions": [{"Timestamp": timestamp}]}]
        response = self.call("ListOffsets", 11, ReplicaId=-1, Topics=topics, TimeoutMs=timeout_ms)
        return response["Topics"][0]["Partitions"][0]

    def offset(self, timestamp: int) -> int:
        def find() -> Any:
            found = self.look_up(timestamp)
            return found["ErrorCode"] != STORAGE_ERROR and share.checked(found)

        return int(self.wait_until(find, "an offset")["Offset"])

    def fetch(self, offsets: dict[str, int]) -> list[Any]:
        topics = [
            {"Topic": name, "Partitions": [{"FetchOffset": offset, "PartitionMaxBytes": 1 << 20}]}
            for name, offset in offsets.items()
        ]
        response = self.call("Fetch", 12, ReplicaId=-1, Topics=topics)
        return [topic["Partitions"][0] for topic in response["Responses"]]

    def share_member(self, group: str) -> share.ShareMember:
        client = WireClient(self.bootstrap, "test")
        self.addCleanup(client.close)
        client.call("FindCoordinator", 6, CoordinatorKeys=[group])
        member = share.ShareMember(client.call, group, "member", self.topic_id)
        self.wait_until(lambda: member.poll_assignment(TOPIC), "an assignment")
        return member

    def files(self, bucket: str = "data/remote") -> dict[pathlib.Path, bytes]:
        found = (self.folder / bucket).rglob("*")
        return {path: path.read_bytes() for path in found if path.is_file()}

    def manual(self, name: str) -> Page:
        page = Page(self.folder, {"localhost:9092": self.bootstrap}, DOCS / name)
        page.add_program("gneiss", self.program[:1])
        return page

    def page(self, path: str) -> str:
        with urllib.request.urlopen(f"http://127.0.0.1:{self.broker.http_port}{path}") as response:
            return str(response.read().decode())

    def metric(self, name: str) -> float:
        values = re.findall(rf"^gneiss_remote_{name}\S* (\S+)", self.page("/metrics"), re.MULTILINE)
        return sum(map(float, values))

    def wait_for_log(self, text: str) -> None:
        self.wait_until(lambda: text in self.broker.log.read_text(), f"the log line {text!r}")

    def wait_until_remote(self) -> None:
        end = self.offset(LATEST)

        def describe() -> str:
            offsets = f"local: {self.offset(LOCAL)}, tiered: {self.offset(LATEST_TIERED)}"
            return f"all records to be only remote; {offsets}\n{self.broker.log_tail()}"

        self.wait_until(lambda: self.offset(LOCAL) == end, describe)

    def wait_for_storage_error(self) -> None:
        def has_failed() -> bool:
            (fetched,) = self.fetch({TOPIC: 0})
            self.assertIn(fetched["ErrorCode"], (0, STORAGE_ERROR))
            self.assertEqual(list(records.batches(fetched["Records"] or b"")), [])
            return bool(fetched["ErrorCode"])

        self.wait_until(has_failed, "KAFKA_STORAGE_ERROR")

    def start_with_history(self, count: int = 10) -> None:
        self.start()
        self.create()
        self.write(count)
        self.wait_until_remote()

    def check_life_of_a_topic(self) -> None:
        """Kills during uploads, reads through both tiers, retention and the purge."""
        self.start()
        self.create()
        marks = (EARLIEST, LOCAL, LATEST_TIERED, PENDING_UPLOAD)
        self.assertEqual(list(map(self.offset, marks)), [0, 0, -1, -1])
        for _ in range(3):
            self.write(3000)
            self.wait_until(lambda: self.metric("copy_bytes_total"), "an upload")
            self.crash()
        self.wait_until_remote()
        self.assertEqual(self.alter({"local.retention.bytes": "-1"}), 0)
        self.write(100)
        self.assertEqual(list(map(self.offset, marks)), [0, 9000, 8999, 9000])
        self.assert_reads_back(TOPIC, self.sent)
        self.assertEqual(list(map(self.offset, (5321, 10_050, MAX_TIMESTAMP))), [4321, 9050, 9099])

        self.assertEqual(
            self.alter({"retention.bytes": "3000000", "local.retention.bytes": "0"}), 0
        )
        self.wait_until(lambda: self.metric("log_size_bytes") < 4_200_000, "retention")
        self.assertIn(self.offset(EARLIEST), range(5000, 6200))
        share.checked(self.call("DeleteTopics", 3, TopicNames=[TOPIC], TimeoutMs=30_000))
        self.crash()
        self.wait_for_log("tiered storage: purged")
