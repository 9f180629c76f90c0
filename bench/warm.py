#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Gneiss beside a warm Apache Kafka and any other broker, under the loads of raw_load: one table.

    bench/warm.py [--broker other=/path/gneiss] [--rounds 3] [--rows fetch-large tail]

All brokers stay up and take each load in turn. Before a row is measured, a JVM runs it until its
rate stops rising. Rounds, ratios, --results and exit codes are as in compare.py.
"""

import argparse
import contextlib
import os
import pathlib
import subprocess
import sys
import time
from collections.abc import Iterator

import brokers
import compare
import machine
import table
from brokers import ROOT, Command
from deployments import Cluster, Deployment, SingleBroker
from warm_rows import CLUSTER_WARM_UP, ROWS, SINGLE_WARM_UP, Row
from warm_up import Window, is_warm

STEADY_WINDOWS_AT_START, STEADY_WINDOWS_PER_ROW = 3, 2


def progress(text: str) -> None:
    print(f"{time.strftime('%T')} {text}", file=sys.stderr, flush=True)


def warm_up(row: Row, on: Deployment, steady: int, seconds_max: float) -> bool:
    """False if the time ran out first."""
    windows: list[Window] = []
    deadline = time.monotonic() + seconds_max
    while not is_warm(windows, steady):
        began, compiled = time.monotonic(), on.compiler_seconds()
        if began >= deadline:
            return False
        rate = row.rate(row.warm_up(on))
        cores = (on.compiler_seconds() - compiled) / (time.monotonic() - began)
        windows.append(Window(rate, cores))
        progress(f"warm-up, {row.title}: rate {table.number(rate)}, compiler {cores:.2f} cores")
    return True


@contextlib.contextmanager
def deploy(flags: argparse.Namespace, command: Command, cluster: bool) -> Iterator[Deployment]:
    kind = Cluster if cluster else SingleBroker
    with (
        brokers.data_directory(flags) as directory,
        contextlib.closing(kind(flags, command, directory)) as on,
    ):
        if on.is_jvm():
            for row in CLUSTER_WARM_UP if cluster else SINGLE_WARM_UP:
                row.prepare(on)
                warm_up(row, on, STEADY_WINDOWS_AT_START, flags.warm_up_seconds)
                row.finish(on)
        yield on


def commands_for(flags: argparse.Namespace, row: Row) -> dict[str, Command]:
    """A broker with a start script of its own cannot be configured for TLS or as a cluster."""
    return {
        name: command
        for name, command in brokers.commands_of(flags).items()
        if brokers.takes_gneiss_flags(command) or not (row.tls or row.cluster)
    }


def measure_row(
    flags: argparse.Namespace, key: str, deployed: dict[str, Deployment], rounds: range
) -> Iterator[table.Measurement]:
    row = ROWS[key]
    commands = commands_for(flags, row)
    notes = dict.fromkeys(commands, "")
    for name in commands:
        on = deployed[name]
        row.prepare(on)
        if on.is_jvm() and not warm_up(row, on, STEADY_WINDOWS_PER_ROW, flags.row_warm_up_seconds):
            notes[name] = (
                f"not yet steady after this row's {flags.row_warm_up_seconds:g} s of warm-up"
            )
        on.quiesce()
    for number in rounds:
        for name in brokers.in_turn(commands, number):
            on = deployed[name]
            ran = row.run(on)
            on.quiesce()
            shown = ", ".join(f"{table.number(ran[unit])} {unit}" for unit in row.units)
            progress(f"round {number + 1}, {key}: {name}: {shown}")
            figures = {row.figure(unit): ran[unit] for unit in row.units}
            yield table.Measurement(
                flags.setup,
                key,
                number,
                name,
                on.usage.others,
                on.usage.private_mb,
                figures,
                notes[name],
            )
    for name in commands:
        row.finish(deployed[name])


def run(flags: argparse.Namespace, known: list[table.Measurement]) -> list[table.Measurement]:
    """The single brokers are gone before the clusters start."""
    measured = []
    for cluster in (False, True):
        with contextlib.ExitStack() as stack:
            deployed: dict[str, Deployment] = {}
            for key in (key for key in flags.rows if ROWS[key].cluster == cluster):
                for name, command in commands_for(flags, ROWS[key]).items():
                    if name not in deployed:
                        progress(f"starting {name}")
                        deployed[name] = stack.enter_context(deploy(flags, command, cluster))
                rounds = table.next_rounds(known, key, flags.rounds)
                for measurement in measure_row(flags, key, deployed, rounds):
                    table.append(flags.results, measurement)
                    measured.append(measurement)
    return measured


def print_versions(flags: argparse.Namespace) -> None:
    for name, command in brokers.commands_of(flags).items():
        if brokers.takes_gneiss_flags(command):
            program = ["java"] if name == table.KAFKA else command
            asked = subprocess.run(
                [*program, "--version"], capture_output=True, text=True, check=False
            )
            print(f"{name}:", asked.stdout.partition("\n")[0] or "unknown version")


def parse_flags() -> argparse.Namespace:
    parser = brokers.flag_parser(__doc__ or "")
    parser.add_argument("--raw_load", default=str(ROOT / "build/bin/raw_load"))
    parser.add_argument("--load", default=str(ROOT / "build/bin/broker_bench"))
    parser.add_argument(
        "--rows", nargs="+", choices=ROWS, default=list(ROWS), metavar="ROW", help=", ".join(ROWS)
    )
    parser.add_argument("--seconds", type=float, default=3, help="of one run of a load")
    parser.add_argument("--fsync_seconds", type=float, default=30, help="the same with fsync")
    parser.add_argument(
        "--megabytes", type=int, default=2000, help="the most that one run writes; fills follow it"
    )
    parser.add_argument(
        "--warm_up_seconds",
        type=float,
        default=120,
        help="limit for each warm-up load of a new JVM",
    )
    parser.add_argument(
        "--row_warm_up_seconds", type=float, default=60, help="limit for a JVM's warm-up per row"
    )
    compare.add_table_flags(parser)
    return parser.parse_args()


def main() -> int:
    flags = parse_flags()
    os.environ.setdefault("COMPAT_WORK_DIR", flags.work_dir)
    pathlib.Path(flags.dir).mkdir(parents=True, exist_ok=True)
    machine.adopt_orphans()
    disk = machine.measure_disk(flags.dir)
    flags.setup = f"{compare.setup(flags)} warm"
    measured = table.read(flags.results, flags.setup)
    if flags.rounds > 0:
        measured += run(flags, measured)
    measured.sort(key=lambda measurement: list(ROWS).index(measurement.row))
    print_versions(flags)
    compare.print_method(flags, disk)
    if not table.print_table(measured):
        return 1
    goals = [goal for row in ROWS.values() for goal in row.goals()]
    return 2 if flags.goals and not table.print_goals(measured, goals) else 0


if __name__ == "__main__":
    sys.exit(main())
