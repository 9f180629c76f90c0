# SPDX-License-Identifier: Apache-2.0
"""Turns the lines that Runner writes, one for each attempt of a test, into verdicts."""

import collections

PASSES = ("pass", "lenient", "adapted")
FAILURES = ("crash", "fail")
# Of the statuses of a test's attempts, the first in this order counts.
LABELS = {
    "crash": "a node crashed",
    "pass": "passed",
    "lenient": "passed with other message texts or order",
    "adapted": "passed with checks of Kafka's files or JMX metrics replaced",
    "internals": "need broker internals or a Java plugin",
    "nodes": "need other nodes",
    "disabled": "disabled by Kafka",
    "finished": "",  # a class or a method with all its tests, which clears an earlier timeout
    "fail": "failed",
    "excluded": "methods in excluded.txt",
}


class Results:
    def __init__(self, table: str) -> None:
        # By test and kind of nodes: the reason for each status that it has had.
        self.tests: dict[tuple[str, str], dict[str, str]] = collections.defaultdict(dict)
        for line in table.split("\n")[:-1]:
            status, test, nodes, _, reason = line.split("\t")
            self.tests[test, nodes][status] = reason
        self.verdicts = {
            key: next(status for status in LABELS if status in statuses)
            for key, statuses in sorted(self.tests.items())
        }

    def to_repeat(self, plan: list[str]) -> list[str]:
        """Many of Kafka's tests depend on timing. A crash is never excused."""
        methods = collections.defaultdict(set)
        for (test, nodes), verdict in self.verdicts.items():
            if verdict == "fail":
                name, _, method = test.partition("[")[0].partition("#")
                methods[name, nodes].add(method)
        repeated = []
        for selection, nodes, *options in map(str.split, plan):
            name = selection.partition("#")[0]
            if failed := methods[name, nodes]:
                narrowed = selection if "" in failed else f"{name}#{'|'.join(sorted(failed))}"
                repeated.append(" ".join([narrowed, nodes, *options]))
        return list(dict.fromkeys(repeated))

    def is_success(self, passes_min: int = 1) -> bool:
        passes = sum(verdict in PASSES for verdict in self.verdicts.values())
        return passes >= passes_min and set(FAILURES).isdisjoint(self.verdicts.values())

    def summary(self) -> list[str]:
        lines = []
        for (test, nodes), verdict in self.verdicts.items():
            reasons = self.tests[test, nodes]
            if verdict in FAILURES:
                lines.append(f"FAIL: {test} ({nodes}): {reasons[verdict][:300]}")
            elif "fail" in reasons:
                lines.append(f"excused: {test} ({nodes}) had failed: {reasons['fail'][:300]}")
        counts = collections.Counter(self.verdicts.values())
        return lines + [
            f"{counts[key]:5} {label}" for key, label in LABELS.items() if counts[key] and label
        ]
