#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Gneiss beside Apache Kafka and any other broker, under the same loads: one table.

    bench/compare.py --broker 'other=/path/start.sh {dir} {port}' [--rounds 5] [--rows 1kb latency]

In each round every broker gets every load, in turn, on an empty directory; the order alternates.
CPU time is that of the broker's processes alone. Each figure is the median (min..max) of the
rounds; ratios are taken round by round, since runs that follow each other share the machine's mood.

A round in which other programs worked on the machine does not count. When too few are left, the
figures are marked, and the exit code is 1. With --results the measurements are kept in a file, and
the table is of all that it has of this build: so a long comparison can be made in pieces.
"""

import argparse
import hashlib
import pathlib
import subprocess
import sys

import machine
import table
from brokers import ROOT, Broker, Command, commands_of, data_directory, in_turn
from workloads import LONG, WORKLOADS, Turn, flag_parser


def measure(
    flags: argparse.Namespace, name: str, command: Command, row: str, number: int
) -> table.Measurement:
    print(f"round {number + 1}, {row}: {name}", file=sys.stderr, flush=True)
    with data_directory(flags) as directory:
        turn = Turn(flags, command, directory)
        try:
            figures = WORKLOADS[row](turn)
        finally:
            turn.close()
    return table.Measurement(flags.setup, row, number, name, turn.others, turn.private_mb, figures)


def run(flags: argparse.Namespace, known: list[table.Measurement]) -> list[table.Measurement]:
    """`known`: of earlier runs; the rounds are numbered on."""
    commands = commands_of(flags)
    if flags.rounds > 0:
        warm_up(flags, commands)
    measured = []
    for row in flags.rows:
        for number in table.next_rounds(known, row, flags.rounds):
            for name in in_turn(commands, number):
                measurement = measure(flags, name, commands[name], row, number)
                measured.append(measurement)
                table.append(flags.results, measurement)
    return measured


def warm_up(flags: argparse.Namespace, commands: dict[str, Command]) -> None:
    """Starts that do not count: they fetch Kafka's archives and fill the page cache."""
    for command in commands.values():
        with data_directory(flags) as directory:
            Broker(command, f"{directory}/data").stop()


def setup(flags: argparse.Namespace) -> str:
    """What has to be the same for measurements to stand in one table."""
    digest = hashlib.sha256(pathlib.Path(flags.gneiss).read_bytes()).hexdigest()[:12]
    return f"{digest} {flags.kafka_version} {flags.megabytes} {flags.seconds}"


def version() -> str:
    """The commit that is checked out, where there is one."""
    asked = subprocess.run(
        ["git", "-C", str(ROOT), "describe", "--always", "--dirty"],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        text=True,
        check=False,
    )
    return asked.stdout.strip() or "an unknown commit"


def print_method(flags: argparse.Namespace, disk: machine.Disk) -> None:
    print(f"Gneiss at {version()}, Kafka {flags.kafka_version}; {machine.describe()}.")
    print(f"Data on {disk}.")
    print(
        "Durability: one replica unless a row says otherwise, acks=all, every broker's defaults: "
        "what is acknowledged survives the broker's death; a power cut only with "
        "flush.messages=1.\n"
    )


def add_table_flags(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--results", help="a file of measurements, which is added to")
    parser.add_argument(
        "--goals",
        action="store_true",
        help="say which of the project's goals are missed; exit code 2 if any is",
    )


def parse_flags() -> argparse.Namespace:
    parser = flag_parser(__doc__ or "", rounds=5)
    parser.add_argument(
        "--rows",
        nargs="+",
        choices=WORKLOADS,
        metavar="ROW",
        help=f"some of {', '.join(WORKLOADS)}",
    )
    parser.add_argument("--long", action="store_true", help=f"with {', '.join(LONG)}")
    parser.add_argument(
        "--megabytes", type=int, default=2000, help="of 1 KB records; the other loads follow it"
    )
    parser.add_argument("--seconds", type=float, default=20, help="of each measurement of latency")
    add_table_flags(parser)
    flags = parser.parse_args()
    flags.rows = flags.rows or [row for row in WORKLOADS if flags.long or row not in LONG]
    return flags


def main() -> int:
    flags = parse_flags()
    pathlib.Path(flags.dir).mkdir(parents=True, exist_ok=True)
    disk = machine.measure_disk(flags.dir)
    if disk.in_memory:
        print(f"{flags.dir} is in memory: no figure here says anything of a disk", file=sys.stderr)
    flags.setup = f"{setup(flags)} {flags.warm_up}"
    known = table.read(flags.results, flags.setup)
    measured = known + run(flags, known)
    print_method(flags, disk)
    valid = table.print_table(measured)
    if not valid:
        return 1
    return 2 if flags.goals and not table.print_goals(measured) else 0


if __name__ == "__main__":
    sys.exit(main())
