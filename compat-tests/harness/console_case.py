# SPDX-License-Identifier: Apache-2.0
"""The base of the console's tests: brokers of their own, and HTTP requests to them."""

import base64
import contextlib
import dataclasses
import http.client
import json
import os
import pathlib
import shlex
import subprocess
import tempfile
import time
from collections.abc import Mapping
from typing import Any

from harness.broker_process import BrokerProcess
from harness.case import DEADLINE_SECONDS, CompatCase
from harness.ports import reserve_port

GNEISS = shlex.split(os.environ.get("COMPAT_BROKER", ""))
UNAVAILABLE_MAX = 5  # responses with 503 that one test may retry
WRITABLE = {"console.allow": "create-topic,produce,reset-offsets"}
ALL_CHANGES = {
    "console.allow": "create-topic,produce,reset-offsets,register-schema,alter-configs,"
    "delete-records,delete-topic,delete-group"
}
REGISTRY = {"schema.registry.listeners": "http://127.0.0.1:0"}
# Kafka clients and admin may do everything, eve only what ACLs allow. Passwords: NAME-secret.
LOGIN = {
    "console.access": "login",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,"
    "HTTP:SASL_PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.http.plain.sasl.jaas.config": "org.apache.kafka.common.security.plain."
    'PlainLoginModule required user_admin="admin-secret" user_eve="eve-secret";',
    "connection.failed.authentication.delay.ms": "0",
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin;User:ANONYMOUS",
}


@dataclasses.dataclass
class Response:
    status: int
    headers: http.client.HTTPMessage
    text: str


def exchange(
    connection: http.client.HTTPConnection,
    method: str,
    path: str,
    body: object,
    user: str,
    headers: Mapping[str, str],
) -> Response:
    """Sends one request and closes the connection. A body other than bytes is sent as JSON."""
    sent = dict(headers)
    if user:
        pair = base64.b64encode(f"{user}:{user}-secret".encode()).decode()
        sent["Authorization"] = f"Basic {pair}"
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    with contextlib.closing(connection):
        connection.request(method, path, data, sent)
        response = connection.getresponse()
        return Response(response.status, response.headers, response.read().decode())


class ConsoleCase(CompatCase):
    broker: BrokerProcess  # the one that was started last; requests go to it
    _unavailable = 0

    def start(self, settings: Mapping[str, object] | None = None, *flags: str) -> BrokerProcess:
        """Raises RuntimeError, with the log, if the broker refuses to start."""
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        home = pathlib.Path(self.enterContext(scratch))
        values = {"offsets.topic.num.partitions": 1, **(settings or {})}
        config = home / "server.properties"
        config.write_text("".join(f"{name}={value}\n" for name, value in values.items()))
        command = [*GNEISS, f"--config={config}", "--http_address=127.0.0.1:0", *flags]
        listeners = [] if "listeners" in values else ["PLAINTEXT"]
        self.broker = BrokerProcess(command, home / "data", home / "log", listeners)
        self.broker.start()
        self.addCleanup(self.broker.kill)
        self.bootstrap = self.broker.bootstrap
        return self.broker

    def start_cluster(self, settings: Mapping[str, object]) -> list[BrokerProcess]:
        """Brokers 1 and 2, with a separate controller."""
        controller, first, second = (f"127.0.0.1:{reserve_port('127.0.0.1')}" for _ in range(3))
        common = {
            "controller.quorum.voters": f"9@{controller}",
            "controller.listener.names": "CONTROLLER",
            "offsets.topic.replication.factor": 1,
            **settings,
        }
        nodes = [
            self.start({**common, "node.id": node, "process.roles": roles, "listeners": listeners})
            for node, roles, listeners in (
                (9, "controller", f"CONTROLLER://{controller}"),
                (1, "broker", f"PLAINTEXT://{first}"),
                (2, "broker", f"PLAINTEXT://{second}"),
            )
        ]
        return nodes[1:]

    def request(
        self,
        path: str,
        body: object = None,
        user: str = "",
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        """A GET, or with `body` a POST of it as JSON."""
        connection = http.client.HTTPConnection(
            "127.0.0.1", self.broker.http_port, timeout=DEADLINE_SECONDS
        )
        method = "GET" if body is None else "POST"
        return exchange(connection, method, path, body, user, headers or {})

    def get(self, path: str, user: str = "") -> Response:
        """Retries after a 503, which a slow broker gives when a request's time limit passes.
        Each is printed for the closing lines of `make test`, and too many fail the test."""
        while (response := self.request(path, user=user)).status == 503:
            self._unavailable += 1
            what = f"503 number {self._unavailable} in {self.id()}: {path} {response.text.strip()}"
            self.assertLessEqual(self._unavailable, UNAVAILABLE_MAX, what)
            print(f"\nexcused: {what}", flush=True)
            time.sleep(0.1 * 2**self._unavailable)
        return response

    def api(self, path: str, body: object = None, user: str = "") -> dict[str, Any]:
        """The JSON of a request that has to succeed."""
        response = self.get(path, user) if body is None else self.request(path, body, user)
        self.assertIn(response.status, (200, 201), response.text)
        return dict(json.loads(response.text))

    def records(self, topic: str, query: str, user: str = "") -> list[dict[str, Any]]:
        """Of all pages: a scan may stop early."""
        path = f"/topics/{topic}/records?{query}"
        page = self.api(path, user=user)
        records = list(page["records"])
        while not page["done"]:
            page = self.api(f"{path}&cursor={page['cursor']}", user=user)
            records += page["records"]
        return records

    def wait_for_topic(self, topic: str) -> None:
        """Until the broker has its metadata and its leaders respond."""

        def is_served() -> bool:
            return json.loads(self.request(f"/topics/{topic}").text).get("records") is not None

        self.wait_until(is_served, f"topic {topic}")

    def tool(self, line: str, stdin: str = "") -> str:
        """Runs a `gneiss` tool against the broker."""
        command = [GNEISS[0], *shlex.split(line), "--bootstrap-server", self.broker.bootstrap]
        return subprocess.check_output(command, input=stdin, text=True, timeout=DEADLINE_SECONDS)
