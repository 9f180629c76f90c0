# SPDX-License-Identifier: Apache-2.0
"""A file system in an image file."""

import contextlib
import errno
import fcntl
import os
import pathlib
import re
import struct
import subprocess
from collections.abc import Iterator

IMAGE_BYTES = 400 << 20  # mkfs.xfs needs 300 MB
FS_IOC_SHUTDOWN = 0x8004587D
NO_LOG_FLUSH = 2
MKFS_OPTIONS = {"ext4": ["-m0", "-b4096"], "xfs": []}


class LoopVolume:
    """Mounted at `path` until `stack` is closed."""

    def __init__(self, stack: contextlib.ExitStack, path: pathlib.Path) -> None:
        self.path = path
        self.filler = path / "filler"
        self._image = path.with_suffix(".img")
        path.mkdir(parents=True)
        with self._image.open("xb") as image:
            image.truncate(IMAGE_BYTES)
        kind = os.environ["COMPAT_FILE_SYSTEM"]
        subprocess.run([f"mkfs.{kind}", "-q", *MKFS_OPTIONS[kind], self._image], check=True)
        self._mount()
        stack.callback(self._unmount)

    def remount(self) -> None:
        """Empties its page cache. REQUIRES: no process uses it."""
        self._unmount()
        self._mount()

    def cut_power(self) -> None:
        """Nothing reaches the device until remount()."""
        with self._open(self.path, os.O_RDONLY) as root:
            fcntl.ioctl(root, FS_IOC_SHUTDOWN, struct.pack("I", NO_LOG_FLUSH))

    def fill(self) -> None:
        """Adds all free space to `filler`."""
        with self._open(self.filler, os.O_WRONLY | os.O_CREAT) as filler:
            step = 64 << 20
            while step >= 1 << 12:
                try:
                    os.posix_fallocate(filler, os.fstat(filler).st_size, step)
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise
                    step //= 4

    def damage(self, text: bytes) -> None:
        """Overwrites each occurrence on the device. The page cache keeps the original."""
        subprocess.run(["sync", "--file-system", self.path], check=True)
        with self._image.open("r+b") as image:
            found = list(re.finditer(re.escape(text), image.read()))
            assert found, f"{text!r} is not on the device"
            for one in found:
                os.pwrite(image.fileno(), b"#" * len(text), one.start())

    @contextlib.contextmanager
    def _open(self, path: pathlib.Path, flags: int) -> Iterator[int]:
        if not self.path.is_mount():  # the fault would hit the machine's own file system
            raise RuntimeError(f"{self.path} is not mounted")
        descriptor = os.open(path, flags, 0o600)
        try:
            yield descriptor
        finally:
            os.close(descriptor)

    def _mount(self) -> None:
        subprocess.run(["mount", "-o", "loop", self._image, self.path], check=True)

    def _unmount(self) -> None:
        subprocess.run(["umount", self.path], check=True)
