#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""gneiss --proxy beside HAProxy in TCP mode, in front of the same Gneiss broker.

    bench/proxy.py [--rounds 5] [--seconds 2] [--rows fetch-large idle]

"HAProxy" has its default buffers, and "HAProxy, splice" uses splice(2). CPU time is the proxy's
alone. Added latency is the mean round trip of serial requests, less that without a proxy.
"""

import argparse
import contextlib
import pathlib
import resource
import shutil
import sys
from collections.abc import Iterator

import brokers
import machine
import table
from brokers import ROOT, Broker, Figures
from harness.ports import free_port
from harness.wire import WireClient

HOST = "127.0.0.1"
LARGE: dict[str, object] = {"records": 256}
SINGLE: dict[str, object] = {"record_bytes": 200}
FETCH: dict[str, object] = {"workload": "fetch", "topic": "large"}
LOADS = {
    "produce-large": LARGE | {"connections": 2, "in_flight": 5},
    "fetch-large": FETCH | {"connections": 3},
    "produce-single": SINGLE | {"connections": 50},
    "fetch-single": FETCH | {"topic": "single", "connections": 8, "max_bytes": 300},
    "latency-single": SINGLE,
    "latency-large": LARGE,
}
IDLE_CONNECTIONS = 5000
RUN_MEGABYTES = 1000
HAPROXY_OPTIONS = {
    "HAProxy": "",
    "HAProxy, splice": "option splice-request\n option splice-response",
}


def cpu_seconds(proxy: Broker) -> float:
    """More exact than clock ticks. The threads that relay never end."""
    total = 0
    for path in pathlib.Path(f"/proc/{proxy.server.pid}/task").glob("*/comm"):
        with contextlib.suppress(OSError):
            if path.read_text().startswith(("loop-", "haproxy")):
                total += int(path.with_name("schedstat").read_text().split()[0])
    return total / 1e9


def start(flags: argparse.Namespace, directory: str) -> tuple[Broker, dict[str, Broker]]:
    """HAProxy rewrites nothing, so each gets a listener of the broker that advertises it."""
    ports = {f"HA{i}": (free_port(), free_port()) for i in range(len(HAPROXY_OPTIONS))}
    inner, outer = (
        f"PLAINTEXT://{HOST}:{{port}}"
        + "".join(f",{name}://{HOST}:{pair[side]}" for name, pair in ports.items())
        for side in (0, 1)
    )
    protocols = ",".join(f"{name}:PLAINTEXT" for name in ("PLAINTEXT", *ports))
    settings = [
        f"listeners={inner}",
        f"advertised.listeners={outer}",
        f"listener.security.protocol.map={protocols}",
    ]
    upstream = Broker(
        brokers.with_settings([flags.gneiss, "--data_dir={dir}"], settings), f"{directory}/data"
    )
    proxies = {
        "Gneiss": Broker(
            [flags.gneiss, f"--proxy={HOST}:{upstream.port}"], f"{directory}/proxy/none"
        )
    }
    for (name, options), (target, port) in zip(
        HAPROXY_OPTIONS.items(), ports.values(), strict=True
    ):
        config = pathlib.Path(directory, f"{port}.cfg")
        config.write_text(
            f"global\n maxconn {IDLE_CONNECTIONS + 100}\nlisten kafka\n mode tcp\n {options}\n"
            " timeout connect 5s\n timeout client 10m\n timeout server 10m\n"
            f' bind "{HOST}:$PORT",{HOST}:{port}\n server broker {HOST}:{target}\n'
        )
        proxies[name] = Broker(
            ["env", "PORT={port}", "haproxy", "-f", str(config)], f"{directory}/{port}/none"
        )
    return upstream, proxies


def run_load(flags: argparse.Namespace, through: Broker, row: str) -> Figures:
    load = LOADS[row]
    if "workload" in load:
        return brokers.load(flags.raw_load, through, seconds=flags.seconds, **load)
    if "records" in load:
        machine.prefault(RUN_MEGABYTES)
    ran = brokers.load(
        flags.raw_load, through, seconds=flags.seconds, megabytes=RUN_MEGABYTES, **load
    )
    with contextlib.closing(WireClient(f"{HOST}:{through.port}", "bench")) as client:
        client.call("DeleteTopics", 4, TopicNames=["bench"], TimeoutMs=60_000)
    return ran


def idle_megabytes(proxy: Broker) -> float:
    """Each connection has had a response, so its upstream connection is open too."""
    with contextlib.ExitStack() as stack:
        for _ in range(IDLE_CONNECTIONS):
            client = WireClient(f"{HOST}:{proxy.port}", "bench")
            stack.callback(client.close)
            client.call_encoded(3, 1, bytes(4))
        return proxy.resident_mb()


def figures_of(flags: argparse.Namespace, proxy: Broker, row: str, direct: Figures) -> Figures:
    if row == "idle":
        return {f"{IDLE_CONNECTIONS} idle connections (resident MB)": idle_megabytes(proxy)}
    before = cpu_seconds(proxy)
    ran = run_load(flags, proxy, row)
    if direct:
        return {f"{row} (added µs)": 1e6 / ran["requests_per_s"] - 1e6 / direct["requests_per_s"]}
    return {
        f"{row} (MB/s)": ran["mb_per_s"],
        f"{row} (CPU-s/GB)": (cpu_seconds(proxy) - before) / (ran["bytes"] / 1e9),
    }


def measure(
    flags: argparse.Namespace, upstream: Broker, proxies: dict[str, Broker]
) -> Iterator[table.Measurement]:
    brokers.load(flags.raw_load, upstream, topic="large", megabytes=300, **LARGE)
    brokers.load(flags.raw_load, upstream, topic="single", partitions=1, megabytes=2, **SINGLE)
    for row in flags.rows:
        for number in range(1 if row == "idle" else flags.rounds):
            direct = run_load(flags, upstream, row) if row.startswith("latency") else {}
            for name in list(proxies)[:: -1 if number % 2 else 1]:
                brokers.wait_until_idle(upstream.cpu_seconds, 0.2)
                others = machine.Others()
                figures = figures_of(flags, proxies[name], row, direct)
                yield table.Measurement(
                    "", row, number, name, others.used(), proxies[name].private_mb(), figures
                )


def main() -> int:
    parser = brokers.flag_parser(__doc__ or "", rounds=5)
    parser.add_argument("--raw_load", default=str(ROOT / "build/bin/raw_load"))
    parser.add_argument("--seconds", type=float, default=2, help="of one run of a load")
    parser.add_argument("--rows", nargs="+", choices=[*LOADS, "idle"], default=[*LOADS, "idle"])
    flags = parser.parse_args()
    if not shutil.which("haproxy"):
        sys.exit("haproxy is not on the PATH: install Debian's package")
    _, files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    machine.adopt_orphans()
    with brokers.data_directory(flags) as directory:
        upstream, proxies = start(flags, directory)
        measured = list(measure(flags, upstream, proxies))
        for process in (*proxies.values(), upstream):
            process.kill()
    print(f"{machine.describe()}; {flags.rounds} rounds of {flags.seconds:g} s\n")
    return 0 if table.print_table(measured) else 1


if __name__ == "__main__":
    sys.exit(main())
