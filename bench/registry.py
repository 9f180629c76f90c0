#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The Schema Registry's start time, memory and request rates, with Avro schemas of ten fields."""

import argparse
import itertools
import json
import pathlib
import re
import selectors
import socket
import statistics
import sys
import tempfile
import time
from collections.abc import Iterable

from brokers import ROOT, Broker
from harness.ports import free_port

CONNECTIONS = 32
STARTS = 5
LOOKUPS = 100_000
HEAD = re.compile(rb"content-length: (\d+).*?\r\n\r\n", re.IGNORECASE | re.DOTALL)


def request(line: str, body: str = "") -> bytes:
    head = f"Host: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: {len(body)}"
    return f"{line} HTTP/1.1\r\n{head}\r\n\r\n{body}".encode()


def schema(number: int) -> str:
    fields = [{"name": f"field{i}", "type": ["null", "string"], "default": None} for i in range(10)]
    text = json.dumps({"type": "record", "name": f"Event{number}", "fields": fields})
    return json.dumps({"schema": text})


def receive(connection: socket.socket) -> None:
    response = b""
    while chunk := connection.recv(65536):
        response += chunk
        head = HEAD.search(response)
        if head and len(response) >= head.end() + int(head[1]):
            break
    if not chunk or not response.startswith(b"HTTP/1.1 200"):
        sys.exit(f"unexpected response: {response!r}")


def exchange(port: int, requests: Iterable[bytes]) -> None:
    """Each connection has one request in flight. Python's HTTP client would be the bottleneck."""
    pending = iter(requests)
    with selectors.DefaultSelector() as selector:
        for first in itertools.islice(pending, CONNECTIONS):
            connection = socket.create_connection(("127.0.0.1", port))
            connection.sendall(first)
            selector.register(connection, selectors.EVENT_READ, connection)
        while selector.get_map():
            for key, _ in selector.select():
                receive(key.data)
                if following := next(pending, None):
                    key.data.sendall(following)
                else:
                    selector.unregister(key.data)
                    key.data.close()


def report_rate(name: str, broker: Broker, port: int, requests: list[bytes], count: int) -> None:
    started, cpu = time.monotonic(), broker.cpu_seconds()
    exchange(port, itertools.islice(itertools.cycle(requests), count))
    rate = count / (time.monotonic() - started)
    print(f"{name}: {rate:.0f}/s, {(broker.cpu_seconds() - cpu) * 1e6 / count:.0f} us of CPU each")


def report_start(
    name: str, command: list[str], data: pathlib.Path, port: int, requests: list[bytes]
) -> None:
    """From the start of the process until it has answered Metadata and the requests."""
    seconds, memory = [], []
    for _ in range(STARTS):
        broker = Broker(command, data)
        started = time.monotonic()
        exchange(port, requests)
        seconds.append(broker.start_seconds + time.monotonic() - started)
        memory.append(broker.resident_mb())
        broker.stop()
    print(f"{name}: ready in {1000 * statistics.median(seconds):.0f} ms, {max(memory):.0f} MB")


def measure(gneiss: str, count: int, directory: pathlib.Path) -> None:
    port, data, config = free_port(), directory / "data", directory / "server.properties"
    config.write_text(f"schema.registry.listeners=http://127.0.0.1:{port}\n")
    command = [gneiss, f"--config={config}"]
    report_start("off", [gneiss], data, port, [])
    report_start("empty", command, data, port, [request("GET /subjects")])
    numbers = range(1, count + 1)
    broker = Broker(command, data)
    registrations = [request(f"POST /subjects/s{n}/versions", schema(n)) for n in numbers]
    report_rate("register", broker, port, registrations, count)
    for name, requests in {
        "by id": [request(f"GET /schemas/ids/{n}") for n in numbers],
        "latest version": [request(f"GET /subjects/s{n}/versions/latest") for n in numbers],
        "by schema": [request(f"POST /subjects/s{n}", schema(n)) for n in numbers],
    }.items():
        report_rate(name, broker, port, requests, LOOKUPS)
    broker.stop()
    report_start(f"{count} schemas", command, data, port, [request(f"GET /schemas/ids/{count}")])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gneiss", default=str(ROOT / "build/bin/gneiss"))
    parser.add_argument("--schemas", type=int, default=10_000)
    flags = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        measure(flags.gneiss, flags.schemas, pathlib.Path(directory))


if __name__ == "__main__":
    main()
