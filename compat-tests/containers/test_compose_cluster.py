# SPDX-License-Identifier: Apache-2.0
"""Compose files with three nodes: the project's own, and those written for Kafka's images."""

import json
import pathlib
import re
import urllib.request
from typing import Any
from urllib.error import HTTPError

import confluent_kafka.admin
from docker.models.containers import Container

import image
from harness.ports import reserve_port
from harness.waiting import wait_until
from test_compose import ALICE, FILES, ComposeCase, HealthTimer

OWN_FILE = image.ROOT / "docker-compose.yml"


class ComposeClusterTest(ComposeCase):
    def nodes(self) -> list[Container]:
        """Those that run, in the order of their node ids."""
        label = {"label": f"com.docker.compose.project={self.project}"}
        return sorted(image.engine().containers.list(filters=label), key=lambda one: one.name)

    def up(self, *options: str) -> None:
        with HealthTimer(self.project):
            try:
                self.compose(*options, "up", "--no-build", "--wait", "--wait-timeout", "60")
            except AssertionError as failure:
                failure.add_note(self.compose(*options, "logs", "--tail", "20"))
                raise

    def check(self, file: pathlib.Path, inner_port: int, *options: str, **settings: str) -> None:
        """The cluster survives new containers, and then a kill of the active controller."""
        self.file = file
        ports = {f"GNEISS_PORT_{node}": str(reserve_port()) for node in (1, 2, 3)}
        self.environment.update(ports, GNEISS_IMAGE=image.name())
        self.environment.update({f"GNEISS_HTTP_PORT_{n}": str(reserve_port()) for n in (1, 2, 3)})
        self.environment.update(
            {f"GNEISS_REGISTRY_PORT_{n}": str(reserve_port()) for n in (1, 2, 3)}
        )
        servers = ",".join(f"localhost:{port}" for port in ports.values())
        self.addCleanup(self.compose, *options, "down", "--volumes", "--timeout", "1")
        self.up(*options)
        self.assertEqual(len(self.nodes()), 3)
        self.exchange(servers, **settings)
        admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": servers, **settings})
        admin.create_topics([confluent_kafka.admin.NewTopic("orders", 1, 3)])["orders"].result(30)
        del admin

        self.compose(*options, "down")
        self.up(*options)
        inside = f"--bootstrap-server localhost:{inner_port}"
        lagging = f"kafka-topics {inside} --describe --under-replicated-partitions"
        self.wait_until(lambda: not self.run_inside(lagging), "full ISRs")
        self.assertIn("orders\n", self.run_inside(f"kafka-topics {inside} --list"))
        if file == OWN_FILE:
            self.assertEqual(self.http("GNEISS_HTTP_PORT_1", "/topics/orders")["name"], "orders")
            register = ("GNEISS_REGISTRY_PORT_1", "/subjects/s/versions", {"schema": '"int"'})
            wait_until(lambda: self.http(*register), "the registry", 45, retry_on=(HTTPError,))
            self.assertEqual(self.http("GNEISS_REGISTRY_PORT_2", "/subjects"), ["s"])
        quorum = self.run_inside(f"kafka-metadata-quorum {inside} describe --replication")
        roles = sorted(re.findall(r"^(\d)\s.*\s(Leader|Follower)\s*$", quorum, re.MULTILINE))
        self.assertEqual(len(roles), 3, quorum)
        self.nodes()[[role for _, role in roles].index("Leader")].kill()
        self.exchange(servers, **settings)

    def http(self, port_variable: str, path: str, body: object = None) -> Any:
        url = f"http://localhost:{self.environment[port_variable]}{path}"
        data = json.dumps(body).encode() if body else None
        request = urllib.request.Request(url, data, {"Content-Type": "application/json"})
        with urllib.request.urlopen(request, timeout=30) as response:
            return json.load(response)

    def run_inside(self, command: str) -> str:
        code, output = self.nodes()[0].exec_run(command)
        self.assertEqual(code, 0, output)
        return output.decode()

    def test_without_a_profile_there_is_one_broker(self) -> None:
        self.file = OWN_FILE
        self.assertEqual(self.compose("config", "--services").split(), ["gneiss"])

    def test_the_cluster_profile(self) -> None:
        self.check(OWN_FILE, 9092, "--profile", "cluster")

    def test_apache(self) -> None:
        self.check(FILES / "apache-cluster.yaml", 19092)

    def test_confluent(self) -> None:
        self.check(FILES / "confluent-cluster.yaml", 29092)

    def test_bitnami(self) -> None:
        scram = {**ALICE, "sasl.mechanism": "SCRAM-SHA-512"}
        self.check(FILES / "bitnami-cluster.yaml", 9092, **scram)
