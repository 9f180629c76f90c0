# SPDX-License-Identifier: Apache-2.0
"""Client programs as child processes that are killed. One that ends by itself is a finding."""

import pathlib
import time
from collections.abc import Sequence

from harness.process import WITH_PARENT, Process

PAUSE_SECONDS = 0.5  # before a program that has ended by itself is started again
LOG_TAIL_BYTES = 1500


class Child(Process):
    """One program. What it says goes to a log. Threads: one, which has to outlive it."""

    def __init__(self, command: Sequence[str], log: pathlib.Path, finishes: bool = False) -> None:
        """`finishes`: it ends with exit code 0 whenever its work is done."""
        super().__init__([*WITH_PARENT, *command], log)
        self.deaths: list[str] = []  # each end that nobody has asked for, with its last output
        self._finishes = finishes
        self._ended = 0.0

    def start(self) -> None:
        self.spawn()
        self._ended = 0.0

    def mend(self) -> None:
        """Starts it again a while after it has ended."""
        if self._has_ended() and time.monotonic() - self._ended > PAUSE_SECONDS:
            self.start()

    def kill(self) -> None:
        """kill -9. It is not started again until start()."""
        if not self._has_ended():
            super().kill()
        self._process = None

    def _has_ended(self) -> bool:
        """By itself. Notes that once."""
        if self._process is None or (code := self._process.poll()) is None:
            return False
        if not self._ended:
            self._ended = time.monotonic()
            if code != 0 or not self._finishes:
                tail = self.log_tail(LOG_TAIL_BYTES)
                self.deaths.append(f"{self.log.stem} ended with exit code {code}:\n{tail}")
        return True
