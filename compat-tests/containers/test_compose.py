# SPDX-License-Identifier: Apache-2.0
"""Compose files as people have them for well-known images of Kafka, with our image's name."""

import os
import pathlib
import shutil
import subprocess
import threading
import unittest

import confluent_kafka.admin

import image
from exchange import ExchangeCase
from harness.ports import reserve_port

FILES = pathlib.Path(__file__).resolve().parent / "compose"
ALICE = {
    "security.protocol": "SASL_PLAINTEXT",
    "sasl.username": "alice",
    "sasl.password": "alice-secret",
}


def client() -> list[str]:
    plugin = ["docker", "compose"]
    if shutil.which("docker"):
        asked = subprocess.run([*plugin, "version"], check=False, capture_output=True)
        if asked.returncode == 0:
            return plugin
    if shutil.which("docker-compose"):
        return ["docker-compose"]
    raise unittest.SkipTest("needs docker compose")


class HealthTimer:
    """Podman leaves the times of health checks to systemd. Where that does not run, this does."""

    def __init__(self, project: str) -> None:
        self._filter = {"label": f"com.docker.compose.project={project}"}
        self._ended = threading.Event()
        self._thread = threading.Thread(target=self._run)

    def __enter__(self) -> None:
        engine = image.engine_version()["Name"]
        if engine.startswith("Podman") and shutil.which("podman"):
            self._thread.start()

    def __exit__(self, *_: object) -> None:
        self._ended.set()
        if self._thread.ident is not None:
            self._thread.join()

    def _run(self) -> None:
        while not self._ended.wait(0.3):
            for container in image.engine().containers.list(filters=self._filter):
                check = ["podman", "healthcheck", "run", container.id]
                subprocess.run(check, check=False, capture_output=True)


class ComposeCase(ExchangeCase):
    file: pathlib.Path

    def setUp(self) -> None:
        client()
        self.port = reserve_port()
        self.project = self.unique("compose")
        self.environment = dict(os.environ, IMAGE=image.name(), PORT=str(self.port))

    def compose(self, *arguments: str) -> str:
        file = ["--project-name", self.project, "--file", str(self.file)]
        done = subprocess.run(
            [*client(), *file, *arguments],
            env=self.environment,
            check=False,
            capture_output=True,
            text=True,
        )
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout


class ComposeTest(ComposeCase):
    def check(self, name: str, **settings: str) -> None:
        """The job makes its topic, clients of this machine are served, the volume keeps both."""
        self.file = FILES / name
        self.addCleanup(self.compose, "down", "--volumes")
        address = f"localhost:{self.port}"
        topics = []
        for _ in range(2):
            with HealthTimer(self.project):
                self.compose("up", "--detach")
                self.wait_until(self.has_init_ended, "the job that makes topics")
            self.assertIn("PartitionCount: 3", self.compose("logs", "init"))
            admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": address, **settings})
            found = admin.list_topics(timeout=30).topics
            self.assertLessEqual({*topics, "orders"}, set(found))
            self.exchange(address, **settings)
            topics = [topic for topic in admin.list_topics(timeout=30).topics if topic[0] != "_"]
            self.compose("down")

    def has_init_ended(self) -> bool:
        labels = [f"com.docker.compose.project={self.project}", "com.docker.compose.service=init"]
        containers = image.engine().containers.list(all=True, filters={"label": labels})
        if not containers or containers[0].status != "exited":
            return False
        code = containers[0].attrs["State"]["ExitCode"]
        self.assertEqual(code, 0, containers[0].logs().decode())
        return True

    def test_apache(self) -> None:
        self.check("apache.yaml")

    def test_confluent(self) -> None:
        self.check("confluent.yaml")

    def test_bitnami_with_plain(self) -> None:
        self.check("bitnami.yaml", **ALICE, **{"sasl.mechanism": "PLAIN"})

    def test_bitnami_with_scram(self) -> None:
        self.check("bitnami.yaml", **ALICE, **{"sasl.mechanism": "SCRAM-SHA-512"})
