# SPDX-License-Identifier: Apache-2.0
"""A broker under test as a child process: started on a port of its own choosing, stopped by pid."""

import atexit
import contextlib
import functools
import os
import re
import selectors
import subprocess
import tempfile
import time
from collections.abc import Iterable
from typing import Any

from harness.packages import UnreachableError
from harness.ports import reserve_port
from harness.process import Process
from harness.wire import WireClient

READY = re.compile(r"^ready listeners=(\S+)")
LISTENER = re.compile(r"([A-Z_]+)://[^,]+:(\d+)")
SKIPPED = re.compile(r"^skipped: (Maven .*)", re.MULTILINE)
HTTP = re.compile(r" http=\S+:(\d+)")

# JVM brokers need a minute on a very busy machine; Gneiss needs milliseconds.
READY_SECONDS = 180
STOP_SECONDS = 30


@functools.cache
def _keep_for_restart(port: int) -> None:
    with contextlib.suppress(OSError):  # it has been taken already, which the restart reports
        reserve_port("127.0.0.1", port)


class BrokerProcess(Process):
    """One broker on one data directory; may be started again after stop() or kill().

    `command` is the program with its fixed flags. Every start adds --data_dir and --listeners. The
    port of the first start is kept for the later ones, so that clients find the broker again. With
    no `listeners` they are those of the command.
    Threads: one.
    """

    def __init__(
        self,
        command: Iterable[str],
        data_dir: str | os.PathLike[str],
        log_path: str | os.PathLike[str],
        listeners: Iterable[str] = ("PLAINTEXT",),
        cwd: str | os.PathLike[str] | None = None,
    ) -> None:
        super().__init__(command, log_path, cwd)
        self._data_dir = data_dir
        self.ports = dict.fromkeys(listeners, 0)
        self.http_port = 0  # 0: none
        self.ready_line = ""

    @property
    def port(self) -> int:
        """Of the first listener."""
        return next(iter(self.ports.values()))

    @property
    def bootstrap(self) -> str:
        """With COMPAT_PROXY, the path of a gneiss, that of a proxy in front of it."""
        program = os.environ.get("COMPAT_PROXY")
        return f"127.0.0.1:{_proxy_port(program, self.port) if program else self.port}"

    def start(self) -> None:
        """Returns when the broker has said that everything is served; raises if it does not."""
        listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items())
        arguments = [f"--data_dir={self._data_dir}"]
        if listeners:
            arguments.append(f"--listeners={listeners}")
        self.spawn(*arguments, pipes_stdout=True)
        line = self.ready_line = _read_line(self.process)
        match = READY.match(line)
        if match is None:
            self.kill()
            if skipped := SKIPPED.search(self.log_tail()):  # Kafka could not be downloaded
                print(f"\n{skipped[0]}", flush=True)
                raise UnreachableError(skipped[1])
            code = self.process.returncode
            raise RuntimeError(
                f"the broker did not become ready:\n{self.log_tail()}\nexit code {code}"
            )
        self.ports = {name: int(port) for name, port in LISTENER.findall(match.group(1))}
        http = HTTP.search(line)
        self.http_port = int(http.group(1)) if http else 0

    def stop(self) -> int:
        """Asks for a clean stop and returns the exit code (0 is expected)."""
        self.process.terminate()
        try:
            return self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            raise RuntimeError(
                f"the broker ignored SIGTERM for {STOP_SECONDS} s:\n{self.log_tail()}"
            ) from None
        finally:
            self.kill()

    def kill(self) -> None:
        super().kill()
        for port in filter(None, self.ports.values()):
            _keep_for_restart(port)


@functools.cache
def _proxy_port(program: str, upstream_port: int) -> int:
    """The node's own port, since suites look for their bootstrap server in the metadata."""
    folder = tempfile.TemporaryDirectory()
    atexit.register(folder.cleanup)
    command = [program, f"--proxy=127.0.0.1:{upstream_port}"]
    proxy = BrokerProcess(command, folder.name, f"{folder.name}/log")
    proxy.start()
    atexit.register(proxy.stop)
    with contextlib.closing(WireClient(f"127.0.0.1:{proxy.port}", "harness")) as client:
        response: Any = client.call("Metadata", 4, Topics=[])
    return int(response["Brokers"][0]["Port"])


def _read_line(process: subprocess.Popen[bytes]) -> str:
    """The first line of its stdout, or "" at end of file or after READY_SECONDS."""
    assert process.stdout is not None  # a pipe
    line = b""
    deadline = time.monotonic() + READY_SECONDS
    with selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ)
        while not line.endswith(b"\n"):
            if not selector.select(max(0, deadline - time.monotonic())):
                return ""
            chunk = os.read(process.stdout.fileno(), 4096)
            if not chunk:
                return ""
            line += chunk
    return line.decode()
