#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""How many transactions a second producers can make, one after the other; all brokers in turn.

    bench/transactions.py --gneiss build/bin/gneiss [--producers 1 8] [--only gneiss]
    bench/transactions.py --offsets --fsync_delay_ms 2

A transaction is some records to a partition and a commit, by requests as bytes. Protocol 2 is that
of the Java client since 4.0 (KIP-890). By protocol 1, that of older clients and of librdkafka, a
producer names the partition to the coordinator first. One that comes before its last transaction
has quite ended asks again after as long as the Java client does.
"""

import argparse
import multiprocessing
import os
import statistics
import struct
import sys
import time
from multiprocessing.synchronize import Barrier

from brokers import Broker, Command, Figures, flag_parser, print_spreads, run_in_turn, slow_fsyncs
from harness.records import crc32c, varint
from raw_client import Client

TOPIC = "transactions"
TIMEOUT_MS = 60_000
GIVE_UP = 60
# The coordinator loads, is not there yet, or has not ended the last transaction.
LATER = {14, 15, 16, 51}
ADD_PAUSE, PAUSE = 0.02, 0.1  # of the Java client: for a new partition, for anything else
PRODUCE, INIT_PRODUCER_ID, ADD_PARTITIONS, END_TXN = 0, 22, 24, 26
ADD_OFFSETS, TXN_OFFSET_COMMIT = 25, 28
TRANSACTIONAL = 0x10
SEQUENCE_BITS, EPOCH_BITS = 32, 16


def compact(data: bytes) -> bytes:
    """Bytes and texts in flexible versions."""
    size, out = len(data) + 1, b""
    while size > 0x7F:
        out += bytes([size & 0x7F | 0x80])
        size >>= 7
    return out + bytes([size]) + data


def array(entry: bytes) -> bytes:
    """An array with one entry in flexible versions."""
    return b"\2" + entry


class Batches:
    """The same records in batches of any epoch and sequence.

    Checksums in Python would be what is measured. But a bit that changes in a text changes its
    checksum by a number that hangs on its place alone, so these are found once.
    """

    def __init__(self, producer_id: int, records: int, record_bytes: int) -> None:
        value, self._records = os.urandom(record_bytes), b""
        for delta in range(records):
            record = b"\0\0" + varint(delta) + varint(-1) + varint(len(value)) + value + varint(0)
            self._records += varint(len(record)) + record
        now = int(time.time() * 1000)
        self._count = records
        self._head = struct.pack(">hiqqq", TRANSACTIONAL, records - 1, now, now, producer_id)
        self._checksum = crc32c(self._checked(0))
        self._changes = [
            crc32c(self._checked(1 << bit)) ^ self._checksum
            for bit in range(SEQUENCE_BITS + EPOCH_BITS)
        ]

    def _checked(self, place: int) -> bytes:
        """`place`: the epoch, and behind it the sequence."""
        return (
            self._head + place.to_bytes(6, "big") + struct.pack(">i", self._count) + self._records
        )

    def at(self, epoch: int, sequence: int) -> bytes:
        place, checksum = epoch << SEQUENCE_BITS | sequence, self._checksum
        for bit, change in enumerate(self._changes):
            if place >> bit & 1:
                checksum ^= change
        checked = self._checked(place)
        return struct.pack(">qiibI", 0, 9 + len(checked), -1, 2, checksum) + checked


class Producer:
    """Of a transactional id and a partition of its own. Threads: one."""

    def __init__(self, flags: argparse.Namespace, port: int, number: int, protocol: int) -> None:
        self._client, self._protocol = Client(port), protocol
        self._name = compact(f"protocol {protocol}, producer {number}".encode())
        self._partition = struct.pack(">i", number)
        self._count, self._sequence = flags.records, 0
        self._sends_offsets = flags.offsets
        body = self._name + struct.pack(">iqh", TIMEOUT_MS, -1, -1)
        answer = self._until_done(INIT_PRODUCER_ID, 4, body, 4, PAUSE)
        self._producer_id, self._epoch = struct.unpack_from(">qh", answer, 6)
        self._record_bytes = flags.record_bytes
        self._batches = Batches(self._producer_id, flags.records, flags.record_bytes)

    def transact(self) -> None:
        """One transaction."""
        topic = compact(TOPIC.encode())
        if self._protocol == 1:
            body = self._name + self._caller() + array(topic + array(self._partition) + b"\0")
            self._until_done(ADD_PARTITIONS, 3, body, 4 + 1 + len(topic) + 1 + 4, ADD_PAUSE)
        batch = compact(self._batches.at(self._epoch, self._sequence))
        body = self._name + struct.pack(">hi", -1, TIMEOUT_MS)
        body += array(topic + array(self._partition + batch + b"\0") + b"\0")
        self._until_done(PRODUCE, 10 + self._protocol, body, 1 + len(topic) + 1 + 4, PAUSE)
        if self._sends_offsets:
            self._send_offset(topic)
        body = self._name + self._caller() + b"\1"
        answer = self._until_done(END_TXN, 3 + self._protocol, body, 4, PAUSE)
        if self._protocol == 1:
            self._sequence += self._count
            return
        producer_id, self._epoch = struct.unpack_from(">qh", answer, 6)
        if producer_id != self._producer_id:  # after 32766 transactions
            self._producer_id = producer_id
            self._batches = Batches(producer_id, self._count, self._record_bytes)

    def _send_offset(self, topic: bytes) -> None:
        """To the group that has the name of the transactional id, without membership."""
        if self._protocol == 1:
            self._until_done(ADD_OFFSETS, 3, self._name + self._caller() + self._name, 4, PAUSE)
        body = self._name * 2 + self._caller() + struct.pack(">i", -1) + compact(b"") + b"\0"
        offset = self._partition + struct.pack(">qi", 1, -1) + b"\0\0"
        body += array(topic + array(offset) + b"\0")
        error_at = 4 + 1 + len(topic) + 1 + 4
        self._until_done(TXN_OFFSET_COMMIT, 3 + self._protocol, body, error_at, PAUSE)

    def _caller(self) -> bytes:
        return struct.pack(">qh", self._producer_id, self._epoch)

    def _until_done(
        self, key: int, version: int, body: bytes, error_at: int, pause: float
    ) -> bytes:
        """Of flexible versions, whose headers and bodies end with tagged fields: none here."""
        deadline = time.monotonic() + GIVE_UP
        while True:
            answer = self._client.call_encoded(key, version, b"\0" + body + b"\0")[1:]
            error = struct.unpack_from(">h", answer, error_at)[0]
            if error == 0:
                return answer
            if error not in LATER or time.monotonic() > deadline:
                sys.exit(f"request {key}, version {version}: error {error}")
            time.sleep(pause)


def produce(
    flags: argparse.Namespace,
    port: int,
    number: int,
    protocol: int,
    ready: Barrier,
    results: multiprocessing.Queue[list[float]],
) -> None:
    """Puts the seconds that each transaction took into `results`."""
    producer, found = Producer(flags, port, number, protocol), []
    ready.wait()
    begin = time.monotonic()
    last = counted = begin + flags.warm_up
    while last < counted + flags.seconds:
        producer.transact()
        now = time.monotonic()
        if now >= counted:
            found.append(now - last)
        last = max(now, counted)
    results.put(found)


def measure(flags: argparse.Namespace, port: int, producers: int, protocol: int) -> list[float]:
    """The seconds of each transaction, sorted."""
    ready = multiprocessing.Barrier(producers)
    results: multiprocessing.Queue[list[float]] = multiprocessing.Queue()
    processes = [
        multiprocessing.Process(
            target=produce, args=(flags, port, number, protocol, ready, results), daemon=True
        )
        for number in range(producers)
    ]
    for process in processes:
        process.start()
    found = [results.get(timeout=flags.warm_up + flags.seconds + GIVE_UP) for _ in processes]
    for process in processes:
        process.join()
    return sorted(seconds for part in found for seconds in part)


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    broker = Broker(command, os.path.join(directory, "data"))
    figures: Figures = {}
    try:
        client = Client(broker.port)
        client.create({TOPIC: max(flags.producers)})
        client.wait_for_coordinator("any", key_type=1)
        if flags.offsets:
            client.wait_for_coordinator("any")
        for protocol in flags.protocols:
            for producers in flags.producers:
                found = measure(flags, broker.port, producers, protocol)
                who = f"protocol {protocol}, {producers} producer{'s' if producers > 1 else ''}"
                figures[f"{who} (transactions/s)"] = len(found) / flags.seconds
                figures[f"{who}, p50 (ms)"] = statistics.median(found) * 1000
                figures[f"{who}, p99 (ms)"] = found[len(found) * 99 // 100] * 1000
    finally:
        broker.kill()
    return figures


def main() -> None:
    parser = flag_parser(__doc__)
    parser.add_argument("--producers", type=int, nargs="+", default=[1, 8])
    parser.add_argument("--protocols", type=int, nargs="+", default=[2, 1], choices=[1, 2])
    parser.add_argument("--records", type=int, default=10, help="of each transaction")
    parser.add_argument("--record_bytes", type=int, default=100)
    parser.add_argument("--seconds", type=float, default=10, help="of each figure")
    parser.add_argument("--warm_up", type=float, default=5, help="seconds before that")
    parser.add_argument("--offsets", action="store_true", help="each also commits an offset")
    parser.add_argument("--fsync_delay_ms", type=float, help="added to each fsync")
    flags = parser.parse_args()
    what = f"{flags.records} records of {flags.record_bytes} bytes per transaction"
    with slow_fsyncs(flags.fsync_delay_ms) as slow:
        print_spreads(run_in_turn(flags, one_run, what + slow))


if __name__ == "__main__":
    main()
