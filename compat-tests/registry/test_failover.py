# SPDX-License-Identifier: Apache-2.0
"""Three brokers register at once while the leader of the schemas topic fails."""

import concurrent.futures
import contextlib
import functools
import http.client
import json
import os
import pathlib
import tempfile
import threading
from typing import Any

from harness.case import DEADLINE_SECONDS, CompatCase
from harness.cluster import Cluster
from harness.ports import reserve_port
from registry_case import MEDIA_TYPE, avro_record

PER_STEP = 10  # registrations of each broker


class FailoverTest(CompatCase):
    def setUp(self) -> None:
        scratch = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        cluster = Cluster(pathlib.Path(scratch), [], 1, controller_kind="gneiss")
        self.ports = {node: reserve_port("127.0.0.1") for node in (1, 2, 3)}
        for port in self.ports.values():
            cluster.add("gneiss", {"schema.registry.listeners": f"http://127.0.0.1:{port}"})
        self.cluster = self.enterContext(cluster)
        self.acknowledged: dict[int, list[tuple[int, str]]] = {node: [] for node in self.ports}

    def attempt(self, node: int, path: str, body: object = None) -> Any:
        """None if the broker or its registry is unavailable."""
        connection = http.client.HTTPConnection("127.0.0.1", self.ports[node], DEADLINE_SECONDS)
        method, data = ("POST", json.dumps(body)) if body else ("GET", None)
        with (
            contextlib.closing(connection),
            contextlib.suppress(OSError, http.client.HTTPException),
        ):
            connection.request(method, path, data, {"Content-Type": MEDIA_TYPE})
            response = connection.getresponse()
            if response.status < http.HTTPStatus.INTERNAL_SERVER_ERROR:
                return json.load(response)
        return None

    def call(self, node: int, path: str, body: object = None) -> Any:
        return self.cluster.wait_for(functools.partial(self.attempt, node, path, body), path)

    def keep_registering(self, node: int, stop: threading.Event) -> None:
        number = 0
        while not stop.wait(0.005):
            number += 1
            schema = avro_record(f"n{node}_{number}")
            if answer := self.attempt(node, "/subjects/s/versions", {"schema": schema}):
                self.acknowledged[node].append((answer["id"], schema))

    def await_progress(self, without: int = 0) -> None:
        goals = {n: len(done) + PER_STEP for n, done in self.acknowledged.items() if n != without}
        self.cluster.wait_for(
            lambda: all(len(self.acknowledged[node]) >= goal for node, goal in goals.items()),
            "registrations through each broker",
        )

    def test_a_new_id_is_known_on_every_broker_at_once(self) -> None:
        for number in range(30):
            schema = avro_record(f"f{number}")
            answer = self.call(number % 3 + 1, "/subjects/s/versions", {"schema": schema})
            for node in self.ports:
                found = self.call(node, f"/schemas/ids/{answer['id']}")
                self.assertEqual(found.get("schema"), schema, found)
        self.assertEqual(len(self.cluster.partitions("_schemas")[0]["ReplicaNodes"]), 3)
        # The other brokers have no time to read this one.
        last = self.call(1, "/subjects/last/versions", {"schema": '"int"'})["id"]
        self.cluster.ask("DeleteTopics", 4, TopicNames=["_schemas"], TimeoutMs=30_000)
        self.cluster.wait_for(lambda: self.attempt(2, "/subjects") == [], "an empty registry")
        self.assertEqual(self.call(2, "/subjects/s/versions", {"schema": '"long"'})["id"], last + 1)

    def test_an_isolated_leader_serves_known_ids_and_commits_nothing(self) -> None:
        self.call(1, "/subjects/s/versions", {"schema": avro_record("known")})
        self.cluster.wait_until_complete()
        old = self.cluster.leader("_schemas")
        known = self.call(old, "/schemas/ids/1")
        others = [node.id for node in self.cluster.everyone() if node.id != old]
        self.cluster.network.cut([link for one in others for link in ((old, one), (one, old))])
        self.assertIsNone(self.attempt(old, "/subjects/s/versions", {"schema": avro_record("x")}))
        new = self.call(old % 3 + 1, "/subjects/s/versions", {"schema": avro_record("new")})
        path = f"/schemas/ids/{new['id']}"
        self.cluster.wait_for(lambda: self.attempt(old, path) is None, "a retriable error")
        self.assertEqual(self.call(old, "/schemas/ids/1"), known)
        self.cluster.mend()
        self.cluster.wait_until_complete()
        self.assertEqual(self.call(old, path).get("schema"), avro_record("new"))

    def test_no_id_is_lost_or_given_twice(self) -> None:
        stop = threading.Event()
        pool = self.enterContext(concurrent.futures.ThreadPoolExecutor(len(self.ports)))
        self.addCleanup(stop.set)
        writers = [pool.submit(self.keep_registering, node, stop) for node in self.ports]
        self.await_progress()
        for fault in "kill", "sleep", "stop":
            leader = self.cluster.leader("_schemas")
            getattr(self.cluster.brokers[leader], fault)()
            self.await_progress(without=leader)
            self.cluster.mend()
            self.cluster.wait_until_complete()
            self.await_progress()
        stop.set()
        for writer in writers:
            writer.result()

        acknowledged = [pair for pairs in self.acknowledged.values() for pair in pairs]
        self.assertEqual(len(dict(acknowledged)), len(acknowledged))
        for node in self.ports:
            for schema_id, schema in acknowledged:
                self.assertEqual(self.call(node, f"/schemas/ids/{schema_id}").get("schema"), schema)
