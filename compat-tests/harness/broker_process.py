# SPDX-License-Identifier: Apache-2.0
"""A broker under test as a child process: started on a port of its own choosing, stopped by pid."""

import contextlib
import functools
import os
import re
import selectors
import signal
import socket
import subprocess
import time
from collections.abc import Iterable, Iterator

READY = re.compile(r"^ready listeners=(\S+)")
LISTENER = re.compile(r"([A-Z_]+)://[^,]+:(\d+)")
HTTP = re.compile(r" http=\S+:(\d+)")

# JVM brokers need a minute on a very busy machine; Gneiss needs milliseconds.
READY_SECONDS = 180
STOP_SECONDS = 30


def reserve_port(host: str, port: int = 0) -> int:
    """The system gives this port, or a free one, to nobody else while this process lives: suites
    run side by side. A server with SO_REUSEADDR can still listen on it."""
    holder = socket.socket()
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    with holder:
        holder.bind((host, port))
        reserved = int(holder.getsockname()[1])
        holder.detach()
    return reserved


@functools.cache
def _keep_for_restart(port: int) -> None:
    with contextlib.suppress(OSError):  # it has been taken already, which the restart reports
        reserve_port("127.0.0.1", port)


class BrokerProcess:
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
        self._command = list(command)
        self._data_dir = data_dir
        self._log_path = log_path
        self._cwd = cwd
        self._process: subprocess.Popen[bytes] | None = None
        self.ports = dict.fromkeys(listeners, 0)
        self.http_port = 0  # 0: none

    @property
    def port(self) -> int:
        """Of the first listener."""
        return next(iter(self.ports.values()))

    @property
    def bootstrap(self) -> str:
        return f"127.0.0.1:{self.port}"

    @property
    def pid(self) -> int:
        if self._process is None:
            raise RuntimeError("the broker was never started")
        return self._process.pid

    @property
    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def start(self) -> None:
        """Returns when the broker has said that everything is served; raises if it does not."""
        listeners = ",".join(f"{name}://127.0.0.1:{port}" for name, port in self.ports.items())
        arguments = [f"--data_dir={self._data_dir}"]
        if listeners:
            arguments.append(f"--listeners={listeners}")
        with open(self._log_path, "ab") as log:
            process = subprocess.Popen(
                self._command + arguments,
                cwd=self._cwd,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                stderr=log,
            )
        self._process = process
        line = _read_line(process)
        match = READY.match(line)
        if match is None:
            self.kill()
            raise RuntimeError(f"the broker did not become ready:\n{self.log_tail()}")
        self.ports = {name: int(port) for name, port in LISTENER.findall(match.group(1))}
        http = HTTP.search(line)
        self.http_port = int(http.group(1)) if http else 0

    def stop(self) -> int:
        """Asks for a clean stop and returns the exit code (0 is expected)."""
        with self._started() as process:
            process.send_signal(signal.SIGTERM)
            try:
                return process.wait(STOP_SECONDS)
            except subprocess.TimeoutExpired:
                process.kill()
                raise RuntimeError(
                    f"the broker ignored SIGTERM for {STOP_SECONDS} s:\n{self.log_tail()}"
                ) from None

    def kill(self) -> None:
        """kill -9: what a crash looks like from outside."""
        with self._started() as process:
            process.kill()

    def log_tail(self, bytes_max: int = 8192) -> str:
        with open(self._log_path, "rb") as log:
            log.seek(max(0, os.fstat(log.fileno()).st_size - bytes_max))
            return log.read().decode(errors="replace")

    @contextlib.contextmanager
    def _started(self) -> Iterator[subprocess.Popen[bytes]]:
        """The process, whose pipe is closed and whose end is awaited by `with`."""
        if self._process is None:
            raise RuntimeError("the broker was never started")
        with self._process:
            yield self._process
        for port in filter(None, self.ports.values()):
            _keep_for_restart(port)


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
