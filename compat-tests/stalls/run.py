#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Repeats tests while random threads of all their processes stall, with another seed in each run.

    run.py --build_dir=build [--runs=20] ENTRY_REGEX...    the ctest entries with these whole names
    run.py --build_dir=build [--runs=20] -- COMMAND...

It starts no run after the first failure. A skip fails, and so does a test that got no stall.
"""

import argparse
import concurrent.futures
import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shlex
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time

COUNTERS = struct.Struct("=QQ")  # see stalls.cc
# Each is a flag, whose default is the variable COMPAT_STALL_NAME, or else this.
SETTINGS = {
    "seed": (1, "of the first run"),
    "one_in": (100, "the odds of a stall before or after a call"),
    "gap_ms": (1000, "the mean time for which a thread runs freely after a stall"),
    "min_ms": (15, "the shortest stall"),
    "max_ms": (600, "the longest stall"),
}
LINES_SHOWN = 60


@dataclasses.dataclass
class Test:
    name: str
    command: list[str]
    environment: dict[str, str] = dataclasses.field(default_factory=dict)
    directory: str | None = None


def find_entries(build_dir: pathlib.Path, patterns: list[str]) -> list[Test]:
    # From another directory, so that ctest leaves the logs of its last run alone.
    with tempfile.TemporaryDirectory() as folder:
        pathlib.Path(folder, "CTestTestfile.cmake").write_text(f"subdirs([=[{build_dir}]=])\n")
        listing = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=folder))
    tests = {}
    for pattern in patterns:
        entries = [one for one in listing["tests"] if re.fullmatch(pattern, one["name"])]
        if not entries:
            sys.exit(f"no ctest entry matches {pattern}")
        for entry in entries:
            name = entry["name"]
            if "command" not in entry:
                sys.exit(f"{name} is not built")
            properties = {one["name"]: one["value"] for one in entry["properties"]}
            environment = dict(one.split("=", 1) for one in properties.get("ENVIRONMENT", []))
            tests[name] = Test(name, entry["command"], environment, properties["WORKING_DIRECTORY"])
    return list(tests.values())


class Repetition:
    """The runs of one test. Threads: one; the runs have their own."""

    def __init__(self, test: Test, flags: argparse.Namespace) -> None:
        self._test, self._flags = test, flags
        self._folder = pathlib.Path(tempfile.mkdtemp(prefix="stalls-", dir=flags.build_dir))
        self._failures: list[str] = []
        self._stalls: list[int] = []  # of each run
        self._interrupted = threading.Event()

    def passes(self) -> bool:
        seeds = range(self._flags.seed, self._flags.seed + self._flags.runs)
        with concurrent.futures.ThreadPoolExecutor(self._flags.jobs) as pool:
            try:
                list(pool.map(self._run, seeds))
            finally:
                self._interrupted.set()
        runs, stalls = len(self._stalls), sum(self._stalls)
        if self._failures:
            print(self._failures[0])
        else:
            shutil.rmtree(self._folder)
        passed = runs - len(self._failures)
        print(
            f"{self._test.name}: {passed} of {runs} runs passed under {stalls} stalls", flush=True
        )
        if stalls == 0:
            print("FAILED: no stall was injected")
        return stalls > 0 and not self._failures

    def _run(self, seed: int) -> None:
        if self._failures:
            return
        counters, log = self._folder / f"{seed}.counters", self._folder / f"{seed}.log"
        counters.write_bytes(bytes(COUNTERS.size))
        settings = {name: getattr(self._flags, name) for name in SETTINGS}
        settings |= {"seed": seed, "counters": counters}
        environment = os.environ | self._test.environment
        environment |= {variable_of(name): str(value) for name, value in settings.items()}
        environment["LD_PRELOAD"] = f"{self._flags.library} {environment.get('LD_PRELOAD', '')}"
        began = time.monotonic()
        failure = self._execute(environment, log)
        seconds, stalls = time.monotonic() - began, COUNTERS.unpack(counters.read_bytes())[0]
        self._stalls.append(stalls)
        print(f"seed {seed}: {failure or 'passed'}, {seconds:.0f} s, {stalls} stalls", flush=True)
        if failure:
            tail = "\n".join(log.read_text(errors="replace").splitlines()[-LINES_SHOWN:])
            self._failures.append(f"{tail}\nFAILED with --seed={seed}: {failure}; see {log}")

    def _execute(self, environment: dict[str, str], log: pathlib.Path) -> str | None:
        """Returns why the test failed. Its process group does not outlive it."""
        with log.open("wb") as output:
            process = subprocess.Popen(
                self._test.command,
                cwd=self._test.directory,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=output,
                stderr=output,
                process_group=0,
            )
        deadline = time.monotonic() + self._flags.timeout
        try:
            while process.poll() is None:
                if self._interrupted.wait(0.05):
                    return "interrupted"
                if time.monotonic() > deadline:
                    return "timed out"
            return f"exit code {process.returncode}" if process.returncode else None
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


def variable_of(setting: str) -> str:
    return f"COMPAT_STALL_{setting.upper()}"


def positive(text: str) -> int:
    if int(text) < 1:
        raise ValueError(text)
    return int(text)


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--build_dir", type=pathlib.Path, default="build")
    parser.add_argument("--runs", type=positive, default=20)
    parser.add_argument("--jobs", type=positive, default=1, help="runs at once")
    parser.add_argument("--timeout", type=positive, default=3600, help="seconds for one run")
    for name, (default, meaning) in SETTINGS.items():
        value = os.environ.get(variable_of(name), default)
        parser.add_argument(f"--{name}", type=positive, default=value, help=f"{meaning} ({value})")
    parser.add_argument("patterns", nargs="*", metavar="ENTRY_REGEX")
    words = sys.argv[1:]
    end = words.index("--") if "--" in words else len(words)
    flags = parser.parse_args(words[:end])
    flags.command = words[end + 1 :]
    flags.patterns = " ".join(flags.patterns).split()  # as in ONLY of the Makefile
    if bool(flags.command) == bool(flags.patterns):
        parser.error("name either ctest entries or a command")
    if flags.command and not shutil.which(flags.command[0]):
        parser.error(f"cannot run {flags.command[0]}")
    if flags.min_ms > flags.max_ms:
        parser.error("--min_ms is above --max_ms")
    flags.build_dir = flags.build_dir.resolve()
    flags.library = flags.build_dir / "tests" / "libcompat_stalls.so"
    if not flags.library.exists():
        parser.error(f"{flags.library} is missing: build the target compat_stalls")
    return flags


def main() -> int:
    flags = parse_flags()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if flags.command:
        tests = [Test(shlex.join(flags.command), flags.command)]
    else:
        tests = find_entries(flags.build_dir, flags.patterns)
    return 0 if all(Repetition(test, flags).passes() for test in tests) else 1


if __name__ == "__main__":
    sys.exit(main())
