# SPDX-License-Identifier: Apache-2.0
"""A gneiss process that ends with this one at the latest."""

import os
import re
import selectors
import shutil
import subprocess
import tempfile
from collections.abc import Callable
from pathlib import Path

BIN = Path(__file__).resolve().parent / "native" / "bin"
READY = re.compile(r"ready listeners=[^:]+://([^, ]+)\S* http=(\S+).*? (?:data_dir|mode)=(.*)")


class StartError(RuntimeError):
    """The broker did not become ready. The message includes its log."""


class Process:
    """Ready when the constructor returns. `flags_in` gets its temporary directory."""

    def __init__(self, flags_in: Callable[[Path], list[str]], timeout: float) -> None:
        self._final_log: str | None = None
        self._directory = Path(tempfile.mkdtemp(prefix="gneiss-test-"))
        try:
            self._process = subprocess.Popen(
                [BIN / "test-broker", self._directory, *flags_in(self._directory)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                start_new_session=True,  # Ctrl-C in a debugger must not stop the broker
            )
        except BaseException:
            shutil.rmtree(self._directory)
            raise
        try:
            self.ready = self._wait_until_ready(timeout)
        except BaseException:
            self.stop()
            raise

    def log(self) -> str:
        if self._final_log is not None:
            return self._final_log
        try:
            return (self._directory / "broker.log").read_text("utf-8", "replace")
        except FileNotFoundError:
            return ""

    def stop(self) -> None:
        if self._final_log is None:
            self._final_log = self.log()
            # Closing the pipe is not enough: a forked child of this process may hold it open.
            self._process.communicate(b"\n")

    def _wait_until_ready(self, timeout: float) -> re.Match[str]:
        assert self._process.stdout is not None
        with selectors.DefaultSelector() as selector:
            selector.register(self._process.stdout, selectors.EVENT_READ)
            if not selector.select(timeout):
                raise StartError(f"the broker was not ready after {timeout} s:\n{self.log()}")
        ready = READY.match(os.fsdecode(self._process.stdout.readline()))
        if ready is None:
            raise StartError(f"the broker did not start:\n{self.log()}")
        return ready
