#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Thousands of clients with TLS and SCRAM reconnect to a distant broker, directly and by --proxy.

    bench/proxy_storm.py [--clients 5000] [--round_trip_ms 100] [--spread_seconds 1]

The proxy is near the clients. It passes their SASL through, or authenticates for them. Like
librdkafka, a client waits 10 s for each response and then starts again. It is served when it has
metadata. The delay is added by a relay, which also charges a round trip for TCP's handshake.
"""

import argparse
import contextlib
import json
import pathlib
import resource
import statistics
import subprocess

import brokers
import machine
from brokers import ROOT, Figures
from harness.broker_process import BrokerProcess
from harness.certificates import Authority
from harness.ports import reserve_port
from harness.process import WITH_PARENT

LOAD = ROOT / "build/storm_load"
GIVE_UP_SECONDS = 300
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
DIRECT, PASSES, OWN = "direct", "pass-through", "own-credentials"


def cpu_of_children() -> float:
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def one_run(flags: argparse.Namespace, mode: str, folder: pathlib.Path) -> Figures:
    running = contextlib.ExitStack()

    def start(listener: str, flag: str, *settings: str) -> str:
        command = brokers.with_settings([*WITH_PARENT, flags.gneiss, flag], settings)
        process = BrokerProcess(command, folder / "data", folder / "log", [listener])
        process.start()
        running.callback(process.kill)
        return process.bootstrap

    authority = Authority(folder)
    bootstrap = relay = f"127.0.0.1:{reserve_port()}"
    key_store = f"ssl.keystore.location={authority.issue('broker', '/CN=broker')}"
    link = [
        f"--proxy={relay}",
        "upstream.security.protocol=SASL_SSL",
        f"upstream.ssl.truststore.location={authority.certificate}",
    ]
    cpu = cpu_of_children()
    with running:
        broker = start(
            "SASL_SSL",
            "--add_scram=SCRAM-SHA-256=[name=app,password=secret]",
            key_store,
            "sasl.enabled.mechanisms=SCRAM-SHA-256",
            f"advertised.listeners=SASL_SSL://{relay}",
        )
        if mode == PASSES:
            bootstrap = start("SASL_SSL", *link, key_store)
        elif mode == OWN:
            login = f'upstream.sasl.jaas.config={SCRAM} username="app" password="secret";'
            bootstrap = start("PLAINTEXT", *link, "upstream.sasl.mechanism=SCRAM-SHA-256", login)
        load = [f"--relay={relay}", f"--broker={broker}", f"--bootstrap={bootstrap}"]
        load += [f"--secured={mode != OWN}", f"--clients={flags.clients}"]
        load += [f"--spread={flags.spread_seconds}s", f"--round_trip={flags.round_trip_ms}ms"]
        ran = json.loads(subprocess.check_output([LOAD, *load], timeout=GIVE_UP_SECONDS))
    return {
        "until all are served (s)": ran["seconds"],
        "a client's wait, median (s)": statistics.median(ran["waits"]),
        "a client's wait, longest (s)": max(ran["waits"]),
        "retries": ran["attempts"] - flags.clients,
        "all processes (cores)": (cpu_of_children() - cpu) / ran["seconds"],
    }


def main() -> None:
    parser = brokers.flag_parser(__doc__ or "")
    parser.add_argument("--clients", type=int, default=5000)
    parser.add_argument("--round_trip_ms", type=float, default=100)
    parser.add_argument("--spread_seconds", type=float, default=1, help="of the first attempts")
    modes = [DIRECT, PASSES, OWN]
    parser.add_argument("--modes", nargs="+", choices=modes, default=modes)
    flags = parser.parse_args()
    subprocess.run(["go", "build", "-o", LOAD], cwd=ROOT / "bench/storm_load", check=True)
    runs: dict[str, list[Figures]] = {mode: [] for mode in flags.modes}
    for mode in list(runs) * flags.rounds:
        with brokers.data_directory(flags) as directory:
            runs[mode].append(one_run(flags, mode, pathlib.Path(directory)))
    print(f"{machine.describe()}; {flags.rounds} rounds\n")
    brokers.print_spreads(runs)


if __name__ == "__main__":
    main()
