# SPDX-License-Identifier: Apache-2.0
"""What the console's API and the metrics say on three nodes, of which some have failed."""

import contextlib
import json
import os
import pathlib
import random
import re
import tempfile
import unittest
from typing import Any

from harness import records
from harness.control import page
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.raw_producer import produce
from harness.waiting import wait_until

PARTITIONS = 130


class BrokenClusterTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        stack = self.enterContext(contextlib.ExitStack())
        self.deployment = Deployment(stack, pathlib.Path(folder), 3, {})
        self.deployment.await_ready()
        self.nodes, self.call = self.deployment.nodes, self.deployment.call

    def await_cluster(self, wanted: dict[str, object]) -> Any:
        def read() -> Any:
            found = self.deployment.get(self.nodes[0], "/cluster")
            return wanted.items() <= found.items() and found

        return wait_until(
            read,
            lambda: f"{wanted}, not {self.deployment.get(self.nodes[0], '/cluster')}",
            SECONDS,
            retry_on=(UnavailableError,),
        )

    def search(self, query: str) -> tuple[list[int], set[int]]:
        """The timestamps of all pages, and the partitions that could not be read."""
        found: list[int] = []
        failed: set[int] = set()
        body: dict[str, str] = {}
        while True:
            path = f"/topics/t/records/search?{query}"
            response = self.deployment.request(self.nodes[0], path, body)
            self.assertEqual(response.status, 200, response.text)
            read = json.loads(response.text)
            found += [record["timestamp"] for record in read["records"]]
            failed |= {one["partition"] for one in read["partitions"] if one["error"]}
            if read["done"]:
                return found, failed
            body = {"cursor": read["cursor"]}

    def test_a_lost_quorum_is_not_healthy(self) -> None:
        self.deployment.create_topic("t")
        self.await_cluster({"health": "healthy", "stale": False})
        for node in self.nodes[1:]:
            node.kill()
        cluster = self.await_cluster({"health": "unhealthy", "stale": True})
        self.assertEqual(
            [one["status"] == "up" for one in cluster["brokers"]], [True, False, False]
        )

    def test_searches_equal_a_plain_scan_and_lag_covers_all_brokers(self) -> None:
        leaders = [{"PartitionIndex": i, "BrokerIds": [1 + i % 3]} for i in range(PARTITIONS)]
        topic = {"Name": "t", "NumPartitions": -1, "ReplicationFactor": -1, "Assignments": leaders}
        self.call("CreateTopics", 5, Topics=[topic])
        chance = random.Random(106)
        written = []
        for number in range(300):
            partition = chance.randrange(chance.randint(1, PARTITIONS))
            word, timestamp = chance.choice("xyz"), records.BEGAN_MS + number
            padding = [b"-" * 1000] * chance.choice([0, 0, 0, 300])
            produce(self.call, "t", records.batch([word.encode(), *padding], timestamp), partition)
            written.append((timestamp, partition, word, 1 + len(padding)))

        self.call("FindCoordinator", 2, Key="g")
        starts = [{"PartitionIndex": i, "CommittedOffset": 0} for i in range(PARTITIONS)]
        self.call("OffsetCommit", 8, GroupId="g", Topics=[{"Name": "t", "Partitions": starts}])

        def lag() -> float:
            text = "".join(page(node, "/metrics") for node in self.nodes)
            return sum(map(float, re.findall(r"(?m)^gneiss_group_lag_records\S* (.*)", text)))

        total = sum(count for *_, count in written)
        wait_until(lambda: lag() == total, lambda: f"a lag of {total}, not {lag()}", SECONDS)

        lost: set[int] = set()
        for _ in range(2):
            for wanted in "xyz":
                backward = chance.random() < 0.5
                query = f"contains={wanted}&limit={chance.randint(5, 40)}"
                times = [t for t, at, word, _ in written if word == wanted and at not in lost]
                self.assertEqual(
                    self.search(query + "&direction=backward" * backward),
                    (sorted(times, reverse=backward), lost),
                )
            self.nodes[2].kill()
            lost = set(range(2, PARTITIONS, 3))
