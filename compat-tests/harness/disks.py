# SPDX-License-Identifier: Apache-2.0
"""The disk of one of our brokers: slow, full or broken at will, and it can lose power."""

import contextlib
import enum
import os
import pathlib
import random
from collections.abc import Iterator

SYNCED = "user.synced"  # the attribute in which faulty_disk.cc notes a file's safe length


class State(enum.Enum):
    SOUND = b"."
    SLOW = b"s"
    HUNG = b"h"  # writes and fsyncs
    WRITES_HUNG = b"w"
    FSYNCS_HUNG = b"y"
    READS_HUNG = b"r"  # pread, and the mapped segments of busy partitions
    LOW = b"l"  # below the free space at which a broker refuses records
    FULL = b"f"
    FULL_UNTIL_FREED = b"u"  # what the program deletes or truncates can be written again
    BROKEN = b"b"


class Disk:
    """Of the folders data* in `folder`, for a program that is started with `environment`.

    REQUIRES: nothing writes there yet; what is there counts as safe.
    """

    def __init__(self, folder: pathlib.Path) -> None:
        self._folder = folder
        self._state = folder / "disk-state"
        self._state.touch()
        self._set(State.SOUND)
        library = pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "tests", "libcompat_faulty_disk.so")
        self.environment = {
            "LD_PRELOAD": f"{library.resolve(strict=True)} {os.environ.get('LD_PRELOAD', '')}",
            "COMPAT_DISK_STATE": str(self._state),
        }
        for path in self._files():
            os.setxattr(path, SYNCED, b"%d" % path.stat().st_size)

    @contextlib.contextmanager
    def being(self, state: State) -> Iterator[None]:
        self._set(state)
        try:
            yield
        finally:
            self._set(State.SOUND)

    def has_stalled(self) -> bool:
        """Whether a thread has had to wait since the disk began to hang."""
        return bool(self._state.read_bytes()[1])

    def lose_power(self, chance: random.Random) -> int:
        """Each file keeps some or none of what was not fsynced; names stay. Returns how many bytes
        are gone. REQUIRES: the program is dead."""
        gone = 0
        for path in self._files():
            size = path.stat().st_size
            synced = int(os.getxattr(path, SYNCED)) if SYNCED in os.listxattr(path) else 0
            if synced < size:
                kept = chance.choice([synced, chance.randint(synced, size)])
                os.truncate(path, kept)
                os.setxattr(path, SYNCED, b"%d" % kept)
                gone += size - kept
        return gone

    def _set(self, state: State) -> None:
        with open(self._state, "r+b") as file:  # in place: the program has mapped it
            file.write(state.value + b"\0")

    def _files(self) -> list[pathlib.Path]:
        return sorted(path for path in self._folder.glob("data*/**/*") if path.is_file())
