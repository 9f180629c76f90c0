# SPDX-License-Identifier: Apache-2.0
"""What one of our brokers says of itself by its control socket."""

import contextlib
import http.client
import socket

from harness.nodes import Node

ANSWER_SECONDS = 30


class ControlSocket(http.client.HTTPConnection):
    def __init__(self, broker: Node) -> None:
        super().__init__("localhost", timeout=ANSWER_SECONDS)
        self._path = str(broker.place.folder / "data" / "control.sock")

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self._path)


def page(broker: Node, path: str) -> str:
    return _get(broker, path)[1]


def why_not_ready(node: Node) -> str:
    """Empty if /readyz responds with 200."""
    try:
        status, text = _get(node, "/readyz")
    except OSError as error:
        return repr(error)
    return "" if status == http.HTTPStatus.OK else f"{status} {text}"


def _get(node: Node, path: str) -> tuple[int, str]:
    with contextlib.closing(ControlSocket(node)) as connection:
        connection.request("GET", path)
        response = connection.getresponse()
        return response.status, response.read().decode()
