# SPDX-License-Identifier: Apache-2.0
"""The base of the tests of --proxy."""

import contextlib
import os
import pathlib
import re
import signal
import ssl
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping

from brokers import HOST, Broker, gneiss_command
from harness.case import DEADLINE_SECONDS
from harness.wire import WireClient
from upstream_case import UpstreamCase


class Proxy(Broker):
    def start(self) -> None:
        super().start()
        self.bootstrap = self._settings["bootstrap.servers"] = f"{HOST}:{self.process.port}"

    @contextlib.contextmanager
    def paused(self) -> Iterator[None]:
        """A connection that is opened meanwhile is accepted later, so it is not idle yet."""
        os.kill(self.process.pid, signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
            yield
        finally:
            os.kill(self.process.pid, signal.SIGCONT)

    def page(self, path: str) -> str:
        url = f"http://{HOST}:{self.process.http_port}{path}"
        try:
            response = urllib.request.urlopen(url, timeout=DEADLINE_SECONDS)
        except urllib.error.HTTPError as error:
            response = error
        with response:
            return str(response.read().decode())

    def series(self, name: str) -> float:
        found = re.search(rf"^gneiss_{re.escape(name)} (\S+)$", self.page("/metrics"), re.MULTILINE)
        return float(found[1]) if found else 0


def nodes_of(client: WireClient) -> dict[int, str]:
    brokers = client.call("Metadata", 12, Topics=[])["Brokers"]
    return {one["NodeId"]: f"{one['Host']}:{one['Port']}" for one in brokers}


class ProxyCase(UpstreamCase):
    def start_proxy(
        self,
        upstream: str,
        settings: Mapping[str, object] | None = None,
        listener: str = "PLAINTEXT",
        restarts: bool = False,
    ) -> Proxy:
        """Unless it `restarts`, the system picks the ports of the nodes too."""
        command = [*gneiss_command(), f"--proxy={upstream}", f"--http_address={HOST}:0"]
        proxy = Proxy(pathlib.Path(tempfile.mkdtemp(dir=self.folder)), command, {})
        proxy.ports = {listener: proxy.ports["PLAINTEXT"] if restarts else 0}
        proxy.settings = dict(settings or {})
        proxy.start()
        self.addCleanup(proxy.stop)
        return proxy

    def start_broker(self, settings: Mapping[str, object], *flags: str) -> Broker:
        """Another cluster."""
        folder = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        broker = Broker(folder, [*gneiss_command(), *flags], settings)
        broker.start()
        self.addCleanup(broker.stop)
        return broker

    def connect(self, address: str, client_id: str = "test") -> WireClient:
        return self.enterContext(contextlib.closing(WireClient(address, client_id)))

    def assert_closes(self, client: WireClient) -> None:
        with self.assertRaises((EOFError, ConnectionError, ssl.SSLError)):
            nodes_of(client)
