# SPDX-License-Identifier: Apache-2.0
"""From measurements to the table, and what the project wants of its figures."""

import json
import pathlib
import statistics
from typing import NamedTuple

from brokers import Figures
from machine import disturbance

GNEISS, KAFKA = "Gneiss", "Kafka"
PRIVATE_MEMORY = "private memory under these loads, at most (MB)"
NOT_VALID = " †"


class Measurement(NamedTuple):
    """One broker's turn at one load."""

    setup: str  # figures of different ones don't compare
    row: str
    round: int
    broker: str
    others: dict[str, float]  # cores that other programs used meanwhile, by their names
    private_mb: float
    figures: Figures
    note: str = ""  # a reservation, printed below the table


class Column(NamedTuple):
    """A figure of one broker: its values by round."""

    values: dict[int, float]

    def __str__(self) -> str:
        values = list(self.values.values())
        if not values:
            return "-"
        median, least, most = map(number, (statistics.median(values), min(values), max(values)))
        return median if len(values) == 1 else f"{median} ({least}..{most})"

    def over(self, other: Column) -> Column:
        """Round by round."""
        return Column(
            {
                index: value / other.values[index]
                for index, value in self.values.items()
                if other.values.get(index)
            }
        )


class Line(NamedTuple):
    figure: str
    columns: dict[str, Column]
    valid: bool


def number(value: float) -> str:
    return f"{value:.0f}" if abs(value) >= 100 else f"{value:.3g}"


def read(path: str | None, setup: str) -> list[Measurement]:
    """The measurements of this setup; nothing if there is no such file yet."""
    if not path or not pathlib.Path(path).exists():
        return []
    lines = pathlib.Path(path).read_text(encoding="utf-8").splitlines()
    known = [m for line in lines if (m := Measurement(**json.loads(line))).setup == setup]
    if len(known) < len(lines):
        print(f"{len(lines) - len(known)} measurements left out: of another build or other flags\n")
    return known


def append(path: str | None, measurement: Measurement) -> None:
    if path:
        with open(path, "a", encoding="utf-8") as results:
            results.write(json.dumps(measurement._asdict()) + "\n")


def next_rounds(known: list[Measurement], row: str, count: int) -> range:
    first = 1 + max((m.round for m in known if m.row == row), default=-1)
    return range(first, first + count)


def lines_of(measured: list[Measurement]) -> list[Line]:
    lines = []
    for row in dict.fromkeys(m.row for m in measured):
        here = [m for m in measured if m.row == row]
        rounds = {m.round for m in here}
        calm = rounds - {m.round for m in here if disturbance(m.others)}
        valid = 2 * len(calm) > len(rounds)
        counted = calm if valid else rounds
        for figure in here[0].figures:
            columns: dict[str, Column] = {}
            for m in here:
                if m.round in counted:
                    columns.setdefault(m.broker, Column({})).values[m.round] = m.figures[figure]
            lines.append(Line(figure, columns, valid))
    return [*lines, _memory(measured)]


def _memory(measured: list[Measurement]) -> Line:
    """Of all loads of a round. Others' work does not change it."""
    columns: dict[str, Column] = {}
    for m in measured:
        values = columns.setdefault(m.broker, Column({})).values
        values[m.round] = max(values.get(m.round, 0), m.private_mb)
    return Line(PRIVATE_MEMORY, columns, True)


def print_table(measured: list[Measurement]) -> bool:
    """False if too many rounds were disturbed for a verdict."""
    brokers = list(dict.fromkeys(m.broker for m in measured))
    brokers.sort(key=lambda name: (name != GNEISS, name != KAFKA))
    rivals = [name for name in brokers if name != GNEISS] if GNEISS in brokers else []
    header = ["figure", *brokers, *(f"{GNEISS} ÷ {name}" for name in rivals)]
    print("| " + " | ".join(header) + " |")
    print("|---" * len(header) + "|")
    lines = lines_of(measured)
    for line in lines:
        columns = [line.columns.get(name, Column({})) for name in brokers]
        ratios = [columns[0].over(line.columns.get(name, Column({}))) for name in rivals]
        cells = [line.figure + ("" if line.valid else NOT_VALID), *map(str, columns + ratios)]
        print("| " + " | ".join(cells) + " |")
    for note in dict.fromkeys(f"{m.row}, {m.broker}: {m.note}" for m in measured if m.note):
        print(f"\n{note}")
    _print_disturbed(measured)
    valid = all(line.valid for line in lines)
    if not valid:
        print(
            f"\n{NOT_VALID.strip()} Not valid: other programs worked in half of the rounds or more."
        )
    return valid


def _print_disturbed(measured: list[Measurement]) -> None:
    disturbed = [(m, others) for m in measured if (others := disturbance(m.others))]
    if disturbed:
        print("\nOther programs worked on the machine, so these rounds don't count:\n")
    for m, others in disturbed:
        print(f"- {m.row}, round {m.round + 1}: beside {m.broker}, {others}")


class Goal(NamedTuple):
    """What a figure has to be, over that of `rival`; "" is itself, "others" are all but Kafka."""

    figure: str
    rival: str
    least: float = 0
    most: float = float("inf")


GOALS = [
    Goal("produce 1 KB (MB/s)", "others", least=1),
    Goal("produce 1 KB (CPU-s/GB)", "others", most=1),
    Goal("produce 1 KB (MB/s)", KAFKA, least=2.5),
    Goal("produce 1 KB (CPU-s/GB)", KAFKA, most=0.25),
    Goal("produce 1 KB, 12 GB (MB/s)", KAFKA, least=1.5),
    Goal("produce 1 KB, 12 GB (CPU-s/GB)", KAFKA, most=0.6),
    Goal("produce 100 B (MB/s)", "others", least=1),
    Goal("produce 100 B (CPU-s/GB)", "others", most=1),
    Goal("produce 16 KB with lz4 (MB/s)", KAFKA, least=1.5),
    Goal("produce 16 KB with lz4 (CPU-s/GB)", KAFKA, most=0.3),
    Goal("produce 500 B to 500 partitions (MB/s)", "others", least=1.1),
    Goal("produce 500 B to 500 partitions (CPU-s/GB)", "others", most=0.8),
    Goal("consume 1 KB (MB/s)", KAFKA, least=1),
    Goal("consume 1 KB (MB/s)", "others", least=1),
    Goal("consume 1 KB (CPU-s/GB)", KAFKA, most=0.5),
    Goal("consume 1 KB (CPU-s/GB)", "others", most=0.5),
    Goal("consume 100 B (MB/s)", KAFKA, least=1),
    Goal("consume 100 B (CPU-s/GB)", KAFKA, most=0.6),
    Goal("end to end at 2000/s, p50 (ms)", KAFKA, most=0.6),
    Goal("end to end at 2000/s, p99 (ms)", KAFKA, most=0.1),
    Goal("end to end at 2000/s, p99.9 (ms)", KAFKA, most=0.1),
    Goal("end to end at 10/s, p50 (ms)", KAFKA, most=0.7),
    Goal("flush.messages=1, share of the rate without", "", least=0.5),
    Goal(PRIVATE_MEMORY, "", most=100),
    Goal("start to the first answer (ms)", KAFKA, most=0.015),
]


def print_goals(measured: list[Measurement], goals: list[Goal] = GOALS) -> bool:
    """Whether none that was measured is missed."""
    lines = {line.figure: line.columns for line in lines_of(measured)}
    missed = 0
    for goal in goals:
        columns = lines.get(goal.figure, {})
        rivals = {"": [GNEISS], "others": [name for name in columns if name not in (GNEISS, KAFKA)]}
        for rival in rivals.get(goal.rival, [goal.rival]):
            if GNEISS not in columns or rival not in columns:
                continue
            column = columns[GNEISS] if rival == GNEISS else columns[GNEISS].over(columns[rival])
            reached = statistics.median(column.values.values())
            if goal.least <= reached <= goal.most:
                continue
            missed += 1
            bound = f"at least {goal.least:g}" if reached < goal.least else f"at most {goal.most:g}"
            over = "" if rival == GNEISS else f" ÷ {rival}"
            print(f"- {goal.figure}{over}: {number(reached)}, wanted {bound}")
    print("All goals are reached." if missed == 0 else f"{missed} goals are missed.")
    return missed == 0
