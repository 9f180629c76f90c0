# SPDX-License-Identifier: Apache-2.0
"""What the comparisons share: a broker as a process, and rounds of all brokers in turn."""

import argparse
import atexit
import contextlib
import json
import os
import pathlib
import shlex
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import Protocol

import machine
from harness import java_programs, packages
from harness.disks import Disk
from harness.ports import free_port
from harness.process import Process
from harness.waiting import wait_until
from raw_client import Client

ROOT = pathlib.Path(__file__).resolve().parent.parent
KAFKA_VERSION = "4.4.0"
# What Kafka's own start script gives its JVM; the heap of 1 GB is run_kafka.py's.
KAFKA_JVM = (
    "-XX:+UseG1GC -XX:MaxGCPauseMillis=20 -XX:InitiatingHeapOccupancyPercent=35 "
    "-XX:+ExplicitGCInvokesConcurrent"
)
START_SECONDS = 120
QUIET_SECONDS = 1.0  # CPU counts until the broker has been this long without work
MEMORY_SAMPLE_SECONDS = 0.05

Command = list[str]
Figures = dict[str, float]


def takes_gneiss_flags(command: Command) -> bool:
    return not any("{port}" in word for word in command)


def is_kafka(command: Command) -> bool:
    return any(word.startswith("--kafka_version=") for word in command)


def command_line(command: Command, data_dir: str | os.PathLike[str], port: int) -> Command:
    """{dir} and {port} are filled in; a command without them takes Gneiss's own flags."""
    if takes_gneiss_flags(command):
        return [*command, f"--data_dir={data_dir}", f"--listeners=PLAINTEXT://127.0.0.1:{port}"]
    return [word.replace("{dir}", str(data_dir)).replace("{port}", str(port)) for word in command]


class Broker(Process):
    """One broker process (with its children) on a port of its own."""

    def __init__(self, command: Command, data_dir: str | os.PathLike[str]) -> None:
        pathlib.Path(data_dir).mkdir(parents=True, exist_ok=True)
        self.port = free_port()
        line = command_line(command, data_dir, self.port)
        self.name = shlex.join(line)
        super().__init__(line, pathlib.Path(data_dir).parent / "broker.log")
        started = time.monotonic()
        self.spawn()
        atexit.register(self.kill)  # it does not outlive a run that fails
        wait_until(
            self._metadata,
            lambda: str(self._failure("to respond")),
            START_SECONDS,
            0.001,
            (OSError, EOFError),
        )
        self.start_seconds = time.monotonic() - started
        answered = time.clock_gettime(time.CLOCK_BOOTTIME)
        self.server = self._server()
        if self.server.pid != self.process.pid:
            # Somebody else started it and waits: that is no part of the broker's start.
            self.start_seconds = answered - self.server.started_ticks / machine.TICKS

    def _metadata(self) -> bytes:
        if not self.running:
            raise self._failure("ended early")
        with contextlib.closing(Client(self.port)) as client:
            return client.call_encoded(3, 1, bytes(4))  # of no topic

    def _failure(self, what: str) -> SystemExit:
        return SystemExit(f"{self.name} {what}:\n{self.log_tail()}")

    def _server(self) -> machine.Process:
        """The one of our processes that listens on the port."""
        sockets = set()
        for table in ("/proc/net/tcp", "/proc/net/tcp6"):
            for line in pathlib.Path(table).read_text(encoding="ascii").splitlines()[1:]:
                fields = line.split()
                if fields[1].endswith(f":{self.port:04X}") and fields[3] == "0A":
                    sockets.add(f"socket:[{fields[9]}]")
        for process in self.processes():
            for link in pathlib.Path(f"/proc/{process.pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):  # closed meanwhile
                    if os.readlink(link) in sockets:
                        return process
        raise self._failure("does not listen, but somebody answers on its port")

    def processes(self) -> list[machine.Process]:
        return machine.tree(self.process.pid, machine.processes())

    def pids(self) -> list[int]:
        return [process.pid for process in self.processes()]

    def cpu_seconds(self) -> float:
        return sum(process.cpu_ticks for process in self.processes()) / machine.TICKS

    def written_bytes(self) -> int:
        """To disk."""
        return self._total("io", "write_bytes")

    def read_bytes(self) -> int:
        """By read calls, from the page cache as well."""
        return self._total("io", "rchar")

    def resident_mb(self) -> float:
        return self._total("status", "VmRSS") / 1024

    def private_mb(self) -> float:
        """What the server has for itself: without mapped files, which are the page cache's."""
        return proc_value(f"/proc/{self.server.pid}/status", "RssAnon") / 1024

    def descriptors(self) -> int:
        return len(os.listdir(f"/proc/{self.server.pid}/fd"))

    def _total(self, file: str, name: str) -> int:
        return sum(proc_value(f"/proc/{pid}/{file}", name) for pid in self.pids())

    def settle(self) -> None:
        """Waits until flushes and compactions that the load left behind are done."""
        wait_until_idle(self.cpu_seconds, QUIET_SECONDS)

    def stop(self) -> None:
        os.kill(self.server.pid, signal.SIGTERM)
        self.process.wait(timeout=120)

    def kill(self) -> None:
        """Nothing when it has ended."""
        if self.process.poll() is None:
            for pid in self.pids():
                os.kill(pid, signal.SIGKILL)
            self.process.wait()


def wait_until_idle(busy_seconds: Callable[[], float], quiet_seconds: float) -> None:
    """Until the counter has all but stood still for `quiet_seconds`; a minute at most."""
    last, since = busy_seconds(), time.monotonic()
    deadline = since + 60
    while time.monotonic() < deadline and time.monotonic() - since < quiet_seconds:
        time.sleep(0.1)
        now = busy_seconds()
        if now - last > 0.05:
            last, since = now, time.monotonic()


class HasMemory(Protocol):
    def private_mb(self) -> float: ...


class PeakMemory:
    """The most private memory that a broker had within the `with` block."""

    def __init__(self, broker: HasMemory) -> None:
        self.broker = broker
        self.mb = broker.private_mb()
        self._over = threading.Event()
        self._thread = threading.Thread(target=self._watch, daemon=True)

    def _watch(self) -> None:
        while not self._over.wait(MEMORY_SAMPLE_SECONDS):
            self.mb = max(self.mb, self.broker.private_mb())

    def __enter__(self) -> PeakMemory:
        self._thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self._over.set()
        self._thread.join()


def proc_value(path: str, name: str) -> int:
    """Of a line `name: value` in a file of /proc."""
    with open(path, encoding="ascii", errors="replace") as file:
        for line in file:
            if line.startswith(f"{name}:"):
                return int(line.split()[1])
    return 0


def size_mb(directory: str | os.PathLike[str]) -> float:
    """Of all files below, as the disk has them."""
    total = 0
    for path in pathlib.Path(directory).rglob("*"):
        try:
            stat = path.stat()
        except OSError:
            continue  # deleted meanwhile
        if path.is_file():
            total += min(stat.st_size, stat.st_blocks * 512)  # Kafka's indexes are sparse
    return total / 1e6


class Loaded(Protocol):
    """What a load has to know of a broker, or of several."""

    name: str
    port: int


def load(program: str, broker: Loaded, **workload: object) -> Figures:
    """One run of broker_bench or raw_load; `workload` are its flags. Its last line."""
    arguments = [f"--{name}={value}" for name, value in workload.items()]
    ended = subprocess.run(
        [program, f"--bootstrap=127.0.0.1:{broker.port}", *arguments],
        capture_output=True,
        text=True,
        check=False,
    )
    if ended.returncode != 0:
        sys.exit(f"{' '.join(arguments)} on {broker.name}:\n{ended.stderr}")
    figures: Figures = json.loads(ended.stdout.splitlines()[-1])
    return figures


def java_load(work_dir: str, name: str, *jvm_options: str) -> Command:
    """Compiles bench/NAME.java with Kafka's clients. Returns the command that runs it."""
    archives = packages.classpath(work_dir, ROOT / "compat-tests/kafka/pom.xml")
    classes = pathlib.Path(work_dir, f"{name}-classes")
    java_programs.compile_into(classes, archives, [ROOT / f"bench/{name}.java"])
    options = ["-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", *jvm_options]
    return ["java", *options, "-cp", f"{classes}{os.pathsep}{archives}", name]


def flag_parser(doc: str, rounds: int = 3) -> argparse.ArgumentParser:
    """The flags that every comparison has; its own ones are added to them."""
    # As after Ctrl-C, no broker and no data are left.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    parser = argparse.ArgumentParser(
        description=doc, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--gneiss", default=str(ROOT / "build/bin/gneiss"))
    parser.add_argument("--kafka", default=str(ROOT / "compat-tests/kafka/run_kafka.py"))
    parser.add_argument("--kafka_version", default=KAFKA_VERSION)
    parser.add_argument(
        "--broker",
        action="append",
        default=[],
        metavar="NAME=COMMAND",
        help="one more; {dir} and {port} in the command are filled in, and without them it gets "
        "Gneiss's flags --data_dir and --listeners; may be repeated",
    )
    parser.add_argument("--only", nargs="+", metavar="NAME", help="of all brokers these")
    parser.add_argument(
        "--work_dir",
        default=str(ROOT / "build/compat"),
        help="where the list of Kafka's archives is kept between starts",
    )
    parser.add_argument("--rounds", type=int, default=rounds)
    parser.add_argument(
        "--dir", default=str(ROOT / "build"), help="where the brokers keep their data"
    )
    return parser


def commands_of(flags: argparse.Namespace) -> dict[str, Command]:
    """How each broker that --only leaves is started, by its name."""
    commands = {
        "Gneiss": [flags.gneiss],
        "Kafka": [
            "env",
            f"JDK_JAVA_OPTIONS={KAFKA_JVM}",
            flags.kafka,
            f"--work_dir={flags.work_dir}",
            f"--kafka_version={flags.kafka_version}",
        ],
    }
    for entry in flags.broker:
        name, _, command = entry.partition("=")
        if not command:
            sys.exit(f"--broker={entry}: it must be NAME=COMMAND")
        commands[name] = shlex.split(command)
    if flags.only is None:
        return commands
    wanted = {name.lower() for name in flags.only}
    if unknown := wanted - {name.lower() for name in commands}:
        sys.exit(
            f"--only: no broker is called {', '.join(unknown)}; there are {', '.join(commands)}"
        )
    return {name: command for name, command in commands.items() if name.lower() in wanted}


def with_settings(command: Command, settings: Iterable[str]) -> Command:
    """`settings`: KEY=VALUE, by Kafka's names."""
    return command + [f"--set={setting}" for setting in settings]


def in_turn(commands: dict[str, Command], number: int) -> list[str]:
    """The brokers in the order of round `number`, which alternates."""
    return list(commands) if number % 2 == 0 else list(reversed(commands))


@contextlib.contextmanager
def data_directory(flags: argparse.Namespace) -> Iterator[str]:
    """An empty one that is gone afterwards."""
    pathlib.Path(flags.dir).mkdir(parents=True, exist_ok=True)
    directory = tempfile.mkdtemp(prefix="gneiss-bench-", dir=flags.dir)
    try:
        yield directory
    finally:
        shutil.rmtree(directory, ignore_errors=True)


@contextlib.contextmanager
def slow_fsyncs(delay_ms: float | None) -> Iterator[str]:
    """Adds that time to each fsync of the brokers that are started meanwhile. Yields words for the
    description of the run."""
    if not delay_ms:
        yield ""
        return
    with tempfile.TemporaryDirectory() as folder:
        os.environ.setdefault("COMPAT_BUILD_DIR", str(ROOT / "build"))
        os.environ.update(Disk(pathlib.Path(folder)).environment)
        os.environ["COMPAT_FSYNC_DELAY_US"] = str(round(delay_ms * 1000))
        yield f", with {delay_ms:g} ms more for each fsync"


OneRun = Callable[[argparse.Namespace, Command, str], Figures]


def run_in_turn(flags: argparse.Namespace, one_run: OneRun, what: str) -> dict[str, list[Figures]]:
    """Calls one_run(flags, command, directory) for each broker in each round. Prints the machine,
    `what` was run, and which rounds others disturbed. Returns each round's figures, by broker."""
    commands = commands_of(flags)
    runs: dict[str, list[Figures]] = {name: [] for name in commands}
    disturbed = []
    machine.adopt_orphans()
    for number in range(flags.rounds):
        for name in in_turn(commands, number):
            print(f"round {number + 1}: {name}", file=sys.stderr, flush=True)
            others = machine.Others()
            with data_directory(flags) as directory:
                runs[name].append(one_run(flags, commands[name], directory))
            print(json.dumps(runs[name][-1]), file=sys.stderr, flush=True)
            if what_else := machine.disturbance(others.used()):
                disturbed.append(f"{name}'s round {number + 1} ({what_else})")
    print(f"{machine.describe()}; {flags.rounds} rounds, {what}\n")
    if disturbed:
        print(f"Other programs worked beside {', '.join(disturbed)}.\n")
    return runs


def spread(values: list[float]) -> str:
    return f"{statistics.median(values):.4g} ({min(values):.4g}..{max(values):.4g})"


def print_spreads(runs: dict[str, list[Figures]]) -> None:
    """A row per figure, a column per broker. `runs`: what run_in_turn returns."""
    print("| figure | " + " | ".join(runs) + " |")
    print("|---" * (len(runs) + 1) + "|")
    for figure in next(iter(runs.values()))[0]:
        cells = [spread([run[figure] for run in rounds]) for rounds in runs.values()]
        print(f"| {figure} | " + " | ".join(cells) + " |")
