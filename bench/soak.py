#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""An hour of everything at once: does latency, memory or the number of open files drift?

    bench/soak.py [--minutes 60] [--only Gneiss]

Beside one another, on one broker: producers to a topic whose old half goes by retention.bytes,
producers to a compacted topic, a reader of old records that are on the disk only, and a probe with
200 records per second from end to end. A figure drifts when the median of the last quarter is a
fifth above that of the first, and above nine tenths of the first quarter's own values; a tenth of
the run before that is not looked at. Exit code: 1 if one drifts, or if other programs worked on the
machine for half of the time.
"""

import argparse
import contextlib
import json
import os
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator

import machine
from brokers import (
    ROOT,
    Broker,
    Command,
    commands_of,
    data_directory,
    flag_parser,
    load,
    with_settings,
)
from table import number

SAMPLE_SECONDS = 10
HISTORY_MEGABYTES = 1000
SETTINGS = ("log.retention.check.interval.ms=10000",)
SMALL_SEGMENTS = "segment.bytes=33554432"
# Records of 1 KB: what each load writes or reads in a second.
LOADS: dict[str, dict[str, object]] = {
    "probe": {
        "workload": "latency",
        "rate": 200,
        "linger_ms": 0,
        "report_seconds": SAMPLE_SECONDS,
        # Without a limit its files would grow in number.
        "topic_configs": f"retention.bytes=10000000,{SMALL_SEGMENTS}",
    },
    "expiring": {"rate": 10_000, "topic_configs": f"retention.bytes=100000000,{SMALL_SEGMENTS}"},
    "compacted": {
        "rate": 2000,
        "keys": 10_000,
        "topic_configs": f"cleanup.policy=compact,{SMALL_SEGMENTS}",
    },
}
READER = {"workload": "consume", "rate": 20_000, "topic": "history"}

Samples = dict[str, list[float | None]]  # None: others worked on the machine, so it says nothing


def evict(directory: str) -> None:
    """Has the kernel forget what it holds of the files, so that a reader needs the disk."""
    for path in pathlib.Path(directory).rglob("*"):
        with contextlib.suppress(OSError), open(path, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Loads:
    """Programs that run beside one another until the time is over. REQUIRES: close() at the end."""

    def __init__(self, flags: argparse.Namespace, broker: Broker, directory: str) -> None:
        self.flags, self.broker, self.directory = flags, broker, directory
        self.running = {
            name: self._start(name, {"topic": name, "seconds": flags.minutes * 60, **workload})
            for name, workload in LOADS.items()
        }
        self.reader: subprocess.Popen[bytes] | None = None

    def _start(self, name: str, workload: dict[str, object]) -> subprocess.Popen[bytes]:
        arguments = [f"--{key}={value}" for key, value in workload.items()]
        with open(self._output(name), "wb") as out:
            return subprocess.Popen(
                [self.flags.load, f"--bootstrap=127.0.0.1:{self.broker.port}", *arguments],
                stdout=out,
                stderr=subprocess.DEVNULL,
            )

    def _output(self, name: str) -> pathlib.Path:
        return pathlib.Path(self.directory, f"{name}.json")

    def look_after(self) -> None:
        """Ends the run if a load failed, and has the reader begin anew when it is through."""
        for name, process in self.running.items():
            if process.poll() not in (None, 0):
                sys.exit(f"the load {name} failed")
        if self.reader is None or self.reader.poll() is not None:
            evict(f"{self.directory}/data")
            self.reader = self._start("reader", {"records": HISTORY_MEGABYTES * 1000, **READER})

    def latencies(self) -> Iterator[dict[str, float]]:
        for process in self.running.values():
            process.wait()
        for line in self._output("probe").read_text(encoding="ascii").splitlines():
            yield json.loads(line)

    def close(self) -> None:
        for process in [*self.running.values(), self.reader]:
            if process is not None and process.poll() is None:
                process.kill()
                process.wait()


def sample(broker: Broker, loads: Loads, minutes: float) -> Samples:
    samples: Samples = {"private memory (MB)": [], "descriptors": [], "CPU (cores)": []}
    calm = []
    end = time.monotonic() + minutes * 60
    while time.monotonic() < end:
        others, cpu, start = machine.Others(), broker.cpu_seconds(), time.monotonic()
        loads.look_after()
        time.sleep(max(0.0, min(SAMPLE_SECONDS, end - start)))
        calm.append(machine.disturbance(others.used()) is None)
        cores = (broker.cpu_seconds() - cpu) / (time.monotonic() - start)
        samples["private memory (MB)"].append(broker.private_mb())
        samples["descriptors"].append(broker.descriptors())
        samples["CPU (cores)"].append(cores if calm[-1] else None)
    for index, line in enumerate(loads.latencies()):
        beside = calm[index : index + 2]  # the probe begins a second later
        for name in ("p50_ms", "p99_ms", "max_ms"):
            into = samples.setdefault(f"end to end, {name.removesuffix('_ms')} (ms)", [])
            into.append(line[name] if all(beside) else None)
    return samples


def judge(samples: Samples) -> bool:
    """Prints a row for each figure. Whether none drifts."""
    steady = True
    print("| figure | first quarter | last quarter | greatest | |\n|---|---|---|---|---|")
    for name, measured in samples.items():
        values = measured[len(measured) // 10 :]
        quarter = max(1, len(values) // 4)
        first = sorted(value for value in values[:quarter] if value is not None)
        last = [value for value in values[-quarter:] if value is not None]
        if not first or not last:
            print(f"| {name} | - | - | - | not valid |")
            steady = False
            continue
        before, after = statistics.median(first), statistics.median(last)
        drifts = after > 1.2 * before and after > first[len(first) * 9 // 10]
        steady = steady and not drifts
        cells = map(number, (before, after, max(value for value in values if value is not None)))
        print(f"| {name} | {' | '.join(cells)} | {'drifts' if drifts else 'steady'} |")
    return steady


def soak(flags: argparse.Namespace, name: str, command: Command) -> bool:
    with data_directory(flags) as directory:
        broker = Broker(with_settings(command, SETTINGS), f"{directory}/data")
        load(flags.load, broker, topic="history", records=HISTORY_MEGABYTES * 1000)
        os.sync()
        loads = Loads(flags, broker, directory)
        try:
            samples = sample(broker, loads, flags.minutes)
        finally:
            loads.close()
            broker.kill()
    values = samples["CPU (cores)"]
    disturbed = values.count(None) / len(values)
    print(
        f"\n{name}, {flags.minutes:g} minutes, a sample every {SAMPLE_SECONDS} s; other programs "
        f"worked in {disturbed:.0%} of them, whose times don't count\n"
    )
    steady = judge(samples)
    return steady and disturbed < 0.5


def main() -> int:
    parser = flag_parser(__doc__ or "")
    parser.add_argument("--load", default=str(ROOT / "build/bin/broker_bench"))
    parser.add_argument("--minutes", type=float, default=60)
    parser.set_defaults(only=["Gneiss"])
    flags = parser.parse_args()
    print(machine.describe())
    results = [soak(flags, name, command) for name, command in commands_of(flags).items()]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
