# SPDX-License-Identifier: Apache-2.0
"""A child process with a log file: the base of brokers, cluster nodes and client programs."""

import atexit
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterable, Mapping

# The program does not outlive the thread that started it.
WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]
CRASHES = {
    signal.SIGABRT,
    signal.SIGBUS,
    signal.SIGFPE,
    signal.SIGILL,
    signal.SIGSEGV,
    signal.SIGTRAP,
}


class Process:
    """May be started again after it has ended. Threads: one."""

    def __init__(
        self,
        command: Iterable[str],
        log: str | os.PathLike[str],
        cwd: str | os.PathLike[str] | None = None,
    ) -> None:
        self.log = pathlib.Path(log)
        self.environment: Mapping[str, str] = {}  # besides the test's own
        self._command = list(command)
        self._cwd = cwd
        self._process: subprocess.Popen[bytes] | None = None
        atexit.register(self._report_crash)

    def spawn(self, *arguments: str, pipes_stdout: bool = False) -> None:
        self._report_crash()
        with open(self.log, "ab") as log:
            self._process = subprocess.Popen(
                [*self._command, *arguments],
                cwd=self._cwd,
                env={**os.environ, **self.environment},
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE if pipes_stdout else log,
                stderr=log,
            )

    @property
    def process(self) -> subprocess.Popen[bytes]:
        if self._process is None:
            raise RuntimeError(f"the process of {self.log} was never started")
        return self._process

    @property
    def pid(self) -> int:
        return self.process.pid

    @property
    def running(self) -> bool:
        return self._process is not None and self._process.poll() is None

    def kill(self) -> None:
        """kill -9, unless it has ended."""
        if self._process is not None:
            with self._process:  # closes the pipe, and waits
                self._process.kill()
            self._report_crash()

    def send_signal(self, number: int) -> None:
        if not self.running:
            raise AssertionError(f"the process of {self.log} is not running:\n{self.log_tail()}")
        self.process.send_signal(number)

    def sleep(self) -> None:
        """Returns when all of its threads are stopped, which takes a while on a busy machine."""
        self.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.pid, os.WSTOPPED | os.WNOWAIT)  # or a second call would hang

    def wake(self) -> None:
        self.send_signal(signal.SIGCONT)

    def log_tail(self, bytes_max: int = 8192) -> str:
        with open(self.log, "rb") as log:
            log.seek(max(0, os.fstat(log.fileno()).st_size - bytes_max))
            return log.read().decode(errors="replace")

    def _report_crash(self) -> None:
        """To run_compat.py: the test may see only a timeout, or start the program again."""
        folder = os.environ.get("COMPAT_REPORT_DIR")
        number = -(self._process.poll() or 0) if self._process else 0
        if not folder or number not in CRASHES:
            return
        report = pathlib.Path(folder, f"crash.{self.pid}")
        if not report.exists():
            tail = self.log_tail() if self.log.exists() else ""
            name = signal.Signals(number).name
            report.write_text(f"the process of {self.log} crashed with {name}:\n{tail}", "utf-8")
