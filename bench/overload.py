#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""A well-behaved client beside each overload incident, on Gneiss and on Kafka.

The client produces 40 KB to a healthy log directory and fetches it, 50 times a second. Its latency
counts from when a round was due. In the login storm it has 10 rounds a second, and opens a TLS
connection to another listener for each.

Needs root: the second directory is on a loop device, which a cgroup throttles.
"""

import argparse
import contextlib
import multiprocessing
import os
import pathlib
import shlex
import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any

import brokers
from harness import crowds, records, share
from harness.broker_process import BrokerProcess
from harness.certificates import openssl
from harness.wire import WireClient
from raw_client import Client, one_record_batch, produce_all

ROUND_SECONDS = 0.02
RECOVERY_SECONDS = 5
HISTORY_PARTITIONS, HISTORY_BATCHES = 30, 10
TINY_PARTITIONS = 20
INCIDENTS = ["consumers", "compressed", "metadata", "logins", "replay", "hung_writes"]


def run(*command: object) -> None:
    subprocess.run([str(word) for word in command], check=True)


class SecondDisk:
    """ext4 on a loop device, and a cgroup whose reads from it can be throttled."""

    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path) -> None:
        self.path = folder / "second"
        self.path.mkdir()
        run("truncate", "--size=4G", folder / "image")
        run("mkfs.ext4", "-q", folder / "image")
        run("mount", "-o", "loop", folder / "image", self.path)
        stack.callback(run, "umount", "--lazy", self.path)
        top = pathlib.Path("/sys/fs/cgroup")
        self._is_v1 = (top / "blkio").exists()
        self._cgroup = (top / "blkio" if self._is_v1 else top) / folder.name
        self._cgroup.mkdir()
        stack.callback(self._cgroup.rmdir)

    def within_cgroup(self, command: brokers.Command) -> brokers.Command:
        members = shlex.quote(str(self._cgroup / "cgroup.procs"))
        return ["sh", "-c", f'echo $$ > {members} && exec "$@"', "sh", *command]

    def evict(self) -> None:
        run("sync", "--file-system", self.path)
        for folder, _, names in os.walk(self.path):  # Kafka deletes directories meanwhile
            for name in names:
                with contextlib.suppress(OSError), open(f"{folder}/{name}", "rb") as file:
                    os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)

    def limit_reads(self, rate: int) -> None:
        """0: no limit."""
        number = self.path.stat().st_dev
        device = f"{os.major(number)}:{os.minor(number)}"
        if self._is_v1:
            (self._cgroup / "blkio.throttle.read_bps_device").write_text(f"{device} {rate}")
        else:
            (self._cgroup / "io.max").write_text(f"{device} rbps={rate or 'max'}")

    @contextlib.contextmanager
    def frozen(self) -> Iterator[None]:
        if not self.path.is_mount():  # it would freeze the machine's own file system
            raise RuntimeError(f"{self.path} is not mounted")
        run("fsfreeze", "--freeze", self.path)
        try:
            yield
        finally:
            run("fsfreeze", "--unfreeze", self.path)


class Incidents:
    """Each method of INCIDENTS runs in a process of its own."""

    def __init__(self, broker: BrokerProcess, disk: SecondDisk, seconds: float) -> None:
        self._broker, self._disk, self._seconds = broker, disk, seconds
        self._large = one_record_batch(900_000)
        values = [records.NewRecord(None, os.urandom(500).hex().encode()) for _ in range(400)]
        self._zipped = records.batch_of(values, compressed=True)

    def prepare(self) -> None:
        client = Client(self._broker.port)
        client.create(
            {"own": 1, "zipped": 4, "tiny": TINY_PARTITIONS, "history": HISTORY_PARTITIONS}
        )
        described: Any = client.call("DescribeLogDirs", 2)["Results"]
        first, second = sorted(one["LogDir"] for one in described)
        for topic, count in ("own", 1), ("zipped", 4), ("tiny", TINY_PARTITIONS):
            crowds.move_topic(client, topic, count, first)
        crowds.move_topic(client, "history", HISTORY_PARTITIONS, second)
        client.create({"wide": 3000})
        tiny = one_record_batch(100)
        for _ in range(6000):
            produce_all(client, [("tiny", index) for index in range(TINY_PARTITIONS)], tiny)
        for index in [*range(HISTORY_PARTITIONS)] * HISTORY_BATCHES:
            produce_all(client, [("history", index)], self._large)

    def consumers(self) -> None:
        """1000 replay batches of one record, at 30 KB/s each."""
        fields = crowds.fetch_fields({"tiny": range(TINY_PARTITIONS)})
        self._crowd(
            [[crowds.frame("Fetch", crowds.FETCH_VERSION, fields)]] * 1000, read_rate=30_000
        )

    def compressed(self) -> None:
        """40 producers send 1 MB of gzip in each request."""
        fields = crowds.produce_fields("zipped", self._zipped, range(4))
        self._crowd([[crowds.frame("Produce", crowds.PRODUCE_VERSION, fields)]] * 40)

    def metadata(self) -> None:
        """200 clients ask for 3000 partitions."""
        self._crowd([[crowds.frame("Metadata", 12, {"Topics": None})]] * 200)

    def logins(self) -> None:
        """3000 TLS handshakes a second, with an RSA key of 3072 bits."""
        crowds.handshake_storm(self._broker.ports["STORM"], 3000, bool, self._seconds)

    def replay(self) -> None:
        """Ten consumers read from a disk of 10 MB/s."""

        def fetch(member: int, offset: int) -> bytes:
            fields = crowds.fetch_fields({"history": range(member, HISTORY_PARTITIONS, 10)}, offset)
            return crowds.frame("Fetch", crowds.FETCH_VERSION, fields)

        self._disk.limit_reads(10 * crowds.MEGABYTE)
        self._crowd([[fetch(one, at) for at in range(HISTORY_BATCHES)] for one in range(10)])
        self._disk.limit_reads(0)

    def hung_writes(self) -> None:
        """40 producers have five requests of 900 KB in flight for a frozen disk."""
        fields = crowds.produce_fields("history", self._large)
        with self._disk.frozen():
            self._crowd(
                [[crowds.frame("Produce", crowds.PRODUCE_VERSION, fields)]] * 40, in_flight=5
            )

    def _crowd(self, requests: list[list[bytes]], in_flight: int = 1, read_rate: int = 0) -> None:
        with contextlib.closing(crowds.Crowd(self._broker.port, requests, in_flight)) as crowd:
            crowd.run(bool, self._seconds, read_rate)


class WellBehavedClient:
    def __init__(self, broker: BrokerProcess) -> None:
        self.errors = 0
        self._address = f"{crowds.HOST}:{broker.ports['SSL']}"
        self._plain = Client(broker.port)
        self._tls = crowds.trusting_context()
        self._fields = crowds.produce_fields("own", one_record_batch(40_000))

    def connected(self) -> None:
        self._produce_and_fetch(self._plain)

    def reconnecting(self) -> None:
        with contextlib.closing(WireClient(self._address, "bench", 30)) as client:
            client.start_tls(self._tls)
            self._produce_and_fetch(client)

    def p99_ms(self, one_round: Callable[[], None], seconds: float) -> float:
        interval = ROUND_SECONDS * (5 if one_round == self.reconnecting else 1)
        began, latencies = time.monotonic(), []
        for number in range(int(seconds / interval)):
            due = began + number * interval
            time.sleep(max(0, due - time.monotonic()))
            try:
                one_round()
            except OSError, EOFError:
                self.errors += 1
            latencies.append(time.monotonic() - due)
        return 1000 * sorted(latencies)[len(latencies) * 99 // 100]

    def _produce_and_fetch(self, client: WireClient) -> None:
        stored: Any = client.call("Produce", crowds.PRODUCE_VERSION, **self._fields)
        offset = stored["Responses"][0]["PartitionResponses"][0]["BaseOffset"]
        read: Any = client.call(
            "Fetch", crowds.FETCH_VERSION, **crowds.fetch_fields({"own": [0]}, offset)
        )
        has_record = read["Responses"][0]["Partitions"][0]["Records"]
        self.errors += bool(share.errors(stored) or not has_record)


def start(stack: contextlib.ExitStack, command: brokers.Command, disk: SecondDisk) -> BrokerProcess:
    folder = disk.path.parent
    key = folder / "key.pem"
    key.write_bytes(
        openssl("req", "-x509", "-newkey=rsa:3072", "-nodes", "-subj=/CN=broker", "-keyout=-")
    )
    settings = [
        "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,STORM:SSL",
        "socket.listen.backlog.size=4096",
        "ssl.keystore.type=PEM",
        f"ssl.keystore.location={key}",
    ]
    broker = BrokerProcess(
        disk.within_cgroup(brokers.with_settings(command, settings)),
        f"{folder}/first,{disk.path}/data",
        folder / "log",
        ["PLAINTEXT", "SSL", "STORM"],
    )
    broker.start()
    stack.callback(broker.process.wait)
    stack.callback(broker.process.terminate)
    return broker


def one_run(flags: argparse.Namespace, command: brokers.Command, directory: str) -> brokers.Figures:
    figures = {}
    with contextlib.ExitStack() as stack:
        disk = SecondDisk(stack, pathlib.Path(directory))
        broker = start(stack, command, disk)
        incidents = Incidents(broker, disk, flags.seconds)
        incidents.prepare()
        client = WellBehavedClient(broker)
        for one_round, count in (client.connected, 10_000), (client.reconnecting, 200):  # for a JIT
            for _ in range(count):
                one_round()
        os.sync()
        figures["undisturbed, p99 ms"] = client.p99_ms(client.connected, flags.seconds)
        figures["undisturbed with logins, p99 ms"] = client.p99_ms(
            client.reconnecting, flags.seconds
        )
        for name in flags.incidents:
            disk.evict()
            one_round = client.reconnecting if name == "logins" else client.connected
            incident = multiprocessing.get_context("fork").Process(target=getattr(incidents, name))
            incident.start()
            figures[f"{name}, p99 ms"] = client.p99_ms(one_round, flags.seconds)
            incident.join()
            if incident.exitcode != 0:
                raise SystemExit(f"the incident {name} failed:\n{broker.log_tail()}")
            time.sleep(RECOVERY_SECONDS)
            figures[f"{name}, {RECOVERY_SECONDS} s later"] = client.p99_ms(one_round, 2)
        figures["errors"] = client.errors
    return figures


def main() -> None:
    parser = brokers.flag_parser(__doc__)
    parser.add_argument("--seconds", type=float, default=10, help="of each incident")
    parser.add_argument("--incidents", nargs="+", choices=INCIDENTS, default=INCIDENTS)
    flags = parser.parse_args()
    crowds.allow_many_sockets()
    brokers.print_spreads(brokers.run_in_turn(flags, one_run, f"{flags.seconds:g} s each"))


if __name__ == "__main__":
    main()
