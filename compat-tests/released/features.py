# SPDX-License-Identifier: Apache-2.0
"""features.py ARCHIVE: has COMPAT_BROKER store share state, linked topics and a key index.

`clean` and `killed` are brokers in front of `clean-upstream` and `killed-upstream`. FeaturesCase
checks that a later build continues from there.
"""

import contextlib
import json
import os
import pathlib
import shlex
import sys
import tempfile
import urllib.request
from collections.abc import Callable
from typing import Any

from harness import records, share
from harness.broker_process import BrokerProcess
from harness.case import CompatCase
from harness.wire import WireClient
from store import pack
from what_is_read import SECONDS

COPIES = ("cached", "mirrored")
FLAGS = [
    "--set=upstream.cache.topics=cached",
    "--set=upstream.mirror.topics=mirrored",
    "--set=upstream.forward.topics=forwarded",
    "--http_address=127.0.0.1:0",
]
KEYS = 20  # of a megabyte each: more than a lookup scans without an index
WORKERS = "workers"


def http_json(port: int, path: str) -> Any:
    """None while it is not served."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with (
        contextlib.suppress(OSError),
        opener.open(f"http://127.0.0.1:{port}{path}", timeout=SECONDS) as response,
    ):
        return json.load(response)
    return None


class FeaturesCase(CompatCase):
    def start_broker(self, data: pathlib.Path, *flags: str) -> tuple[BrokerProcess, share.Call]:
        command = [*shlex.split(os.environ["COMPAT_BROKER"]), *flags]
        broker = BrokerProcess(command, data, data.parent / "log")
        broker.start()
        self.addCleanup(broker.kill)
        client = self.enterContext(contextlib.closing(WireClient(broker.bootstrap, "features")))
        return broker, client.call

    def start_pair(self, folder: pathlib.Path, name: str) -> None:
        self.upstream, self.far = self.start_broker(folder / f"{name}-upstream")
        flag = f"--upstream={self.upstream.bootstrap}"
        self.broker, self.near = self.start_broker(folder / name, flag, *FLAGS)

    @staticmethod
    def put(call: share.Call, topic: str, value: bytes, key: bytes | None = None) -> None:
        share.checked(share.produce(call, topic, records.batch([value], key=key)))

    def await_values(self, call: share.Call, topic: str, expected: list[bytes]) -> None:
        def values() -> list[bytes | None]:
            call("Metadata", 12, Topics=[{"Name": topic}], AllowAutoTopicCreation=False)
            wanted = [{"Topic": topic, "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]
            (found,) = share.partitions_of(call("Fetch", 12, Topics=wanted))
            batches = records.batches(found["Records"] or b"")
            return [value for batch in batches for _, value in batch.records]

        self.wait_until(lambda: values() == expected, f"{expected} in {topic}")

    def acquire_jobs(self, name: str) -> tuple[share.ShareMember, dict[int, int]]:
        (topic,) = self.near("Metadata", 12, Topics=[{"Name": "jobs"}])["Topics"]
        member = share.ShareMember(self.near, WORKERS, name, topic["TopicId"])
        self.wait_until(lambda: member.poll_assignment("jobs"), "an assignment")
        return member, self.wait_until(lambda: share.delivery_counts(member.fetch()), "records")

    def offset_of_key(self, key: int) -> int:
        path = f"/topics/users/keys/{key}?max_field_bytes=10"
        return int(self.wait_until(lambda: http_json(self.broker.http_port, path), path)["offset"])

    def store_features(self, folder: pathlib.Path, name: str) -> None:
        self.start_pair(folder, name)
        for topic in COPIES:
            share.create_topic(self.far, topic, 1, {"retention.ms": "-1"})
            self.put(self.far, topic, b"old")
            self.await_values(self.near, topic, [b"old"])
        share.create_topic(self.near, "forwarded", 1)
        self.put(self.near, "forwarded", b"sent")
        self.await_values(self.far, "forwarded", [b"sent"])

        share.create_topic(self.near, "users", 1, {"gneiss.key.index": "true"})
        for key in range(KEYS):
            self.put(self.near, "users", bytes(1_000_000), b"%d" % key)
        self.assertEqual(self.offset_of_key(0), 0)

        share.create_topic(self.near, "jobs", 1)
        share.configure_group(self.near, WORKERS, {"share.auto.offset.reset": "earliest"})
        for _ in range(4):
            self.put(self.near, "jobs", b"job")
        member, _ = self.acquire_jobs("first")
        types = [share.ACCEPT, share.RELEASE, share.REJECT, share.RELEASE]
        share.checked(member.acknowledge((0, 3, types)))

        self.upstream.stop()
        self.put(self.near, "forwarded", b"unsent")
        (self.broker.stop if name == "clean" else self.broker.kill)()

    def check_features(self, folder: pathlib.Path, name: str) -> None:
        self.start_pair(folder, name)
        self.assertEqual(self.acquire_jobs("second")[1], {1: 2, 3: 2})
        self.put(self.near, "users", b"new", b"0")
        self.assertEqual([self.offset_of_key(key) for key in range(KEYS)], [KEYS, *range(1, KEYS)])
        self.await_values(self.far, "forwarded", [b"sent", b"unsent"])
        for topic in COPIES:
            self.put(self.far, topic, b"new")
            self.await_values(self.near, topic, [b"old", b"new"])
        self.assertEqual(self.broker.stop(), 0)


def store_both(case: CompatCase, store: Callable[[pathlib.Path, str], None], archive: str) -> None:
    with tempfile.TemporaryDirectory() as scratch:
        try:
            for name in ("clean", "killed"):
                store(pathlib.Path(scratch), name)
        finally:
            case.doCleanups()
        pack(pathlib.Path(scratch), archive)


if __name__ == "__main__":
    case = FeaturesCase()
    store_both(case, case.store_features, *sys.argv[1:])
