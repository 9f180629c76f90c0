#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What gneiss.key.index costs, and how long a lookup takes. Every record has a different key."""

import argparse
import http.client
import pathlib
import random
import subprocess
import sys
import tempfile
import time

from brokers import ROOT, Broker, size_mb
from harness.ports import free_port

LOOKUPS = 1000


def lookup_ms(port: int, key: int) -> float:
    started = time.perf_counter()
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request("GET", f"/topics/bench/keys/user-{key}")
    body = connection.getresponse().read()
    connection.close()
    if b"%0100d" % key not in body:
        sys.exit(f"wrong response for user-{key}: {body!r}")
    return 1000 * (time.perf_counter() - started)


def measure(gneiss: str, keys: int, data: pathlib.Path) -> None:
    port = free_port()
    command = [gneiss, f"--http_address=127.0.0.1:{port}"]
    broker = Broker(command, data)

    def tool(line: str) -> list[str]:
        return [
            gneiss,
            *line.split(),
            "--topic=bench",
            f"--bootstrap-server=127.0.0.1:{broker.port}",
        ]

    subprocess.check_output(tool("topics --create --partitions 4 --config cleanup.policy=compact"))
    for first in range(0, keys, 1_000_000):
        part = range(first, min(keys, first + 1_000_000))
        lines = b"".join(b"user-%d\t%0100d\n" % (key, key) for key in part)
        subprocess.check_output(
            tool("console-producer --reader-property parse.key=true"), input=lines
        )
    broker.settle()
    print(f"log: {size_mb(data / 'store-00'):.0f} MB")
    cpu, written, memory = broker.cpu_seconds(), broker.written_bytes(), broker.private_mb()
    subprocess.check_output(tool("configs --alter --add-config gneiss.key.index=true"))
    broker.settle()
    print(f"disk: {size_mb(data / 'key-index') * 1e6 / keys:.0f} bytes per key")
    print(f"written: {(broker.written_bytes() - written) / keys:.0f} bytes per record")
    print(f"CPU: {(broker.cpu_seconds() - cpu) * 1e6 / keys:.1f} us per record")
    print(f"memory: {broker.private_mb() - memory:.0f} MB")
    times = sorted(lookup_ms(port, random.randrange(keys)) for _ in range(LOOKUPS))
    print(f"lookup: median {times[LOOKUPS // 2]:.1f} ms, p99 {times[LOOKUPS * 99 // 100]:.1f} ms")
    broker.kill()
    broker = Broker(command, data)
    print(f"first lookup after kill -9: {lookup_ms(port, 0):.0f} ms")
    broker.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--gneiss", default=str(ROOT / "build/bin/gneiss"))
    parser.add_argument("--keys", type=int, default=5_000_000)
    flags = parser.parse_args()
    with tempfile.TemporaryDirectory() as directory:
        measure(flags.gneiss, flags.keys, pathlib.Path(directory, "data"))


if __name__ == "__main__":
    main()
