# SPDX-License-Identifier: Apache-2.0
"""What a measurement has to know of the machine: who else works on it, and which disk it is."""

import contextlib
import ctypes
import mmap
import os
import pathlib
import platform
import statistics
import time
from typing import NamedTuple

TICKS = os.sysconf("SC_CLK_TCK")
KERNEL_THREAD = 0x00200000  # PF_KTHREAD of a process's flags
PR_SET_CHILD_SUBREAPER = 36
# Cores that others may use beside a measurement. An idle machine has 0.00 to 0.02; under load a
# virtual one always lacks a little that its host gives to others.
OTHERS_MAX = 0.1
STOLEN_MAX = 0.5
HOST = "the host"
DISK_TRY_BYTES = 256 << 20
DISK_TRY_SYNCS = 40


class Process(NamedTuple):
    """A line of /proc/PID/stat."""

    pid: int
    name: str
    parent: int
    flags: int
    cpu_ticks: int
    reaped_ticks: int  # of its children that have ended
    started_ticks: int  # since the machine's start


def processes(directory: str = "/proc") -> list[Process]:
    """With /proc/PID/task, the threads of one process."""
    found = []
    for name in os.listdir(directory):
        if not name.isdigit():
            continue
        try:
            with open(f"{directory}/{name}/stat", encoding="ascii", errors="replace") as stat:
                head, tail = stat.read().rsplit(")", 1)
        except OSError, ValueError:
            continue  # it has ended
        fields = tail.split()
        found.append(
            Process(
                pid=int(name),
                name=head.split("(", 1)[1],
                parent=int(fields[1]),
                flags=int(fields[6]),
                cpu_ticks=int(fields[11]) + int(fields[12]),
                reaped_ticks=int(fields[13]) + int(fields[14]),
                started_ticks=int(fields[19]),
            )
        )
    return found


def tree(root: int, among: list[Process]) -> list[Process]:
    """The process `root` and all below it."""
    children: dict[int, list[Process]] = {}
    for process in among:
        children.setdefault(process.parent, []).append(process)
    found = [process for process in among if process.pid == root]
    for process in found:  # it grows meanwhile
        found += children.get(process.pid, [])
    return found


def adopt_orphans() -> None:
    """A JVM whose start script is killed would count as another program from then on."""
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


class Others:
    """CPU time of everything that this program did not start, from now on.

    A process that has ended counts as well, by what its parent has reaped. Kernel threads don't:
    most of what they do is the measured broker's writing. What the host took away does.
    """

    def __init__(self) -> None:
        self._since = time.monotonic()
        self._before = self._read()

    def used(self) -> dict[str, float]:
        """How many cores each has used on average, by its name; 0.1 is a tenth of one."""
        seconds = max(time.monotonic() - self._since, 0.001)
        now = self._read()
        ticks = {pid: process.cpu_ticks + process.reaped_ticks for pid, process in now.items()}
        for pid, process in self._before.items():
            # What one that has ended had used before is now in the count of who reaped it.
            counted_in = pid
            while counted_in not in now and counted_in in self._before:
                counted_in = self._before[counted_in].parent
            if counted_in in now:
                ticks[counted_in] -= process.cpu_ticks + process.reaped_ticks
        cores: dict[str, float] = {}
        for pid, count in ticks.items():
            if count > 0:
                cores[now[pid].name] = cores.get(now[pid].name, 0) + count / TICKS / seconds
        return cores

    @staticmethod
    def _read() -> dict[int, Process]:
        everybody = processes()
        own = {process.pid for process in tree(os.getpid(), everybody)}
        with open("/proc/stat", encoding="ascii") as stat:
            stolen = int(stat.readline().split()[8])
        return {0: Process(0, HOST, 0, 0, stolen, 0, 0)} | {
            process.pid: process
            for process in everybody
            if process.pid not in own and not process.flags & KERNEL_THREAD
        }


def disturbance(used: dict[str, float]) -> str | None:
    """How much others did, and who most of it, if it was too much for a measurement."""
    stolen = used.get(HOST, 0)
    cores = sum(used.values())
    if cores - stolen <= OTHERS_MAX and stolen <= STOLEN_MAX:
        return None
    return f"{cores:.2f} cores, mostly {max(used, key=lambda name: used[name])}"


def wait_until_quiet(patience: float) -> bool:
    """Whether others have let the machine alone for half a second, within `patience` seconds."""
    deadline = time.monotonic() + patience
    while True:
        others = Others()
        time.sleep(0.5)
        if disturbance(others.used()) is None:
            return True
        if time.monotonic() > deadline:
            return False


class Disk(NamedTuple):
    device: str
    file_system: str
    mb_per_s: float
    sync_ms: float

    @property
    def in_memory(self) -> bool:
        return self.file_system in ("tmpfs", "ramfs")

    def __str__(self) -> str:
        return (
            f"{self.file_system} on {self.device}, which writes {self.mb_per_s:.0f} MB/s with "
            f"fdatasync and takes {self.sync_ms:.2g} ms for one of 4 KB"
        )


def measure_disk(directory: str) -> Disk:
    """Of the file system that `directory` is on; it writes 256 MB there."""
    device, file_system = _mount_of(directory)
    path = pathlib.Path(directory, "disk-try")
    block = os.urandom(1 << 20)
    try:
        with open(path, "wb", buffering=0) as file:
            start = time.monotonic()
            for _ in range(DISK_TRY_BYTES // len(block)):
                file.write(block)
            os.fdatasync(file.fileno())
            rate = DISK_TRY_BYTES / 1e6 / (time.monotonic() - start)
            syncs = []
            for _ in range(DISK_TRY_SYNCS):
                start = time.monotonic()
                file.write(block[:4096])
                os.fdatasync(file.fileno())
                syncs.append((time.monotonic() - start) * 1000)
    finally:
        path.unlink(missing_ok=True)
    return Disk(device, file_system, rate, statistics.median(syncs))


def disk_flushes(directory: str) -> int:
    """How often the disk of `directory` was told to write out its cache; 0 if it is not told."""
    return _disk_statistic(directory, 18)


def disk_busy_seconds(directory: str) -> float:
    """How long the disk of `directory` has had requests in flight."""
    return _disk_statistic(directory, 12) / 1000


def _disk_statistic(directory: str, column: int) -> int:
    number = os.stat(directory).st_dev
    wanted = [str(os.major(number)), str(os.minor(number))]
    for line in pathlib.Path("/proc/diskstats").read_text(encoding="ascii").splitlines():
        fields = line.split()
        if fields[:2] == wanted and len(fields) > column:
            return int(fields[column])
    return 0


def _mount_of(directory: str) -> tuple[str, str]:
    """Device and file system; ("?", "?") where the system does not tell."""
    number = os.stat(directory).st_dev
    wanted = f"{os.major(number)}:{os.minor(number)}"
    for line in pathlib.Path("/proc/self/mountinfo").read_text(encoding="utf-8").splitlines():
        fields = line.split()
        if fields[2] == wanted:
            file_system, device = fields[fields.index("-") + 1 :][:2]
            return device, file_system
    return "?", "?"


def evict_from_page_cache(directory: str) -> None:
    """All files below `directory`, except for pages that a process has mapped."""
    os.sync()
    for path in pathlib.Path(directory).rglob("*"):
        if path.is_file():
            with contextlib.suppress(FileNotFoundError), open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def prefault(megabytes: int) -> None:
    """Touches and frees memory that the page cache is about to take. A virtual machine may return
    free pages to its host, and faulting them in again costs more than a broker's own work."""
    with mmap.mmap(-1, max(megabytes, 1) << 20, mmap.MAP_PRIVATE) as memory:
        with contextlib.suppress(OSError):  # a kernel without huge pages
            memory.madvise(mmap.MADV_HUGEPAGE)
        for at in range(0, len(memory), mmap.PAGESIZE):
            memory[at] = 1


def describe() -> str:
    with open("/proc/meminfo", encoding="ascii") as meminfo:
        gigabytes = int(meminfo.readline().split()[1]) / (1 << 20)
    return (
        f"{platform.machine()}, {os.cpu_count()} cores, {gigabytes:.0f} GiB of memory, "
        f"Linux {platform.release()}"
    )
