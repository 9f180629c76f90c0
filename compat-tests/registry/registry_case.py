# SPDX-License-Identifier: Apache-2.0
"""The base of the registry's tests: brokers of their own, and requests to the REST API."""

import http.client
import json
import urllib.parse
from collections.abc import Mapping
from typing import Any

from harness.case import DEADLINE_SECONDS
from harness.console_case import ConsoleCase, Response, exchange
from harness.ports import reserve_port

MEDIA_TYPE = "application/vnd.schemaregistry.v1+json"


def avro_record(*fields: str, name: str = "Order") -> str:
    """The canonical text of a record whose fields are ints with a default."""
    members = [{"name": field, "type": "int", "default": 0} for field in fields]
    return json.dumps({"type": "record", "name": name, "fields": members}, separators=(",", ":"))


class RegistryCase(ConsoleCase):
    url: str  # of the registry that was started last; requests go to it

    def start_registry(self, settings: Mapping[str, object] | None = None, *flags: str) -> str:
        self.url = f"http://127.0.0.1:{reserve_port('127.0.0.1')}"
        self.start({"schema.registry.listeners": self.url, **(settings or {})}, *flags)
        return self.url

    def connect(self) -> http.client.HTTPConnection:
        address = urllib.parse.urlsplit(self.url).netloc
        return http.client.HTTPConnection(address, timeout=DEADLINE_SECONDS)

    def send(
        self,
        line: str,
        body: object = None,
        user: str = "",
        headers: Mapping[str, str] | None = None,
    ) -> Response:
        """`line` is like "GET /subjects". A body other than bytes is sent as JSON."""
        sent = {"Content-Type": MEDIA_TYPE, **(headers or {})}
        method, path = line.split(" ")
        return exchange(self.connect(), method, path, body, user, sent)

    def call(self, line: str, body: object = None, user: str = "") -> Any:
        """The JSON of a request that has to succeed."""
        response = self.send(line, body, user)
        self.assertEqual(response.status, 200, f"{line}: {response.text}")
        return json.loads(response.text)

    def assert_error(
        self,
        code: int,
        line: str,
        body: object = None,
        user: str = "",
        headers: Mapping[str, str] | None = None,
    ) -> str:
        """Returns the message."""
        response = self.send(line, body, user, headers)
        self.assertEqual(response.status, int(str(code)[:3]), f"{line}: {response.text}")
        error = json.loads(response.text)
        self.assertEqual(error["error_code"], code, f"{line}: {response.text}")
        return str(error["message"])

    def register(self, subject: str, schema: str, user: str = "", **members: object) -> int:
        """Returns the id."""
        line = f"POST /subjects/{urllib.parse.quote(subject, safe='')}/versions"
        return int(self.call(line, {"schema": schema, **members}, user)["id"])
