#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Checks the dashboard and the alert rules against the tables of docs/metrics.md.

broker_metrics_test.cc checks that those tables name exactly the metrics that a node serves.
"""

import json
import pathlib
import re
import unittest
from typing import NamedTuple

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
TARGET_LABELS = {"job", "instance"}
GROUPING = r"\b(?:by|on) \(([^)]*)\)"
KEYWORDS = {"and", "or", "unless", "offset"}


class Metric(NamedTuple):
    is_counter: bool
    labels: set[str]


def documented_metrics() -> dict[str, Metric]:
    metrics = {"up": Metric(False, set())}
    row = r"(?m)^\|([^|]+)\| (counter|gauge|histogram) \|([^|]*)\|"
    for names, kind, cell in re.findall(row, (ROOT / "docs/metrics.md").read_text()):
        labels = set(re.findall(r"\w+", cell))
        for name in re.findall(r"\w+", names):
            if kind == "histogram":
                metrics[f"{name}_bucket"] = Metric(True, labels | {"le"})
            else:
                metrics[name] = Metric(kind == "counter", labels)
    return metrics


METRICS = documented_metrics()


def mistakes(query: str, caption: str = "") -> set[str]:
    """Unknown metrics and labels in a query and its legend or summary, and rates of gauges."""
    bare = re.sub(rf"{GROUPING}|\{{.*?\}}|\[.*?\]", "", query)
    words = set(re.findall(r"\b[a-z]\w*\b(?! *\()", bare)) - KEYWORDS
    if unknown := words - METRICS.keys():
        return unknown
    labels = set(re.findall(r'(\w+)[=!~]+"', query))
    labels.update(re.findall(r"\w+", " ".join(re.findall(GROUPING, query))))
    labels.update(re.findall(r"\{\{(?: \$labels\.)?(\w+)", caption))
    rated = re.findall(r"\b(?:rate|increase)\((\w+)", query)
    gauges = {name for name in rated if not METRICS[name].is_counter}
    return gauges | labels.difference(TARGET_LABELS, *(METRICS[name].labels for name in words))


def alert_fields(name: str) -> list[str]:
    """A field of every rule, with its continuation lines."""
    rules = (HERE / "prometheus-alerts.yml").read_text()
    return [value for _, value in re.findall(rf"(?m)^( +){name}: (.*(?:\n\1 .*)*)", rules)]


class MonitoringTest(unittest.TestCase):
    def test_mistakes_are_found(self) -> None:
        self.assertEqual(mistakes("sum(gneis_topics) or up"), {"gneis_topics"})
        self.assertEqual(mistakes("rate(gneiss_topics[5m])"), {"gneiss_topics"})
        self.assertEqual(mistakes('max by (a) (up{b="1"})', "{{c}} {{ $labels.d }}"), set("abcd"))

    def test_the_dashboard_uses_existing_metrics_and_labels(self) -> None:
        dashboard = json.loads((HERE / "grafana-dashboard.json").read_text())
        targets = [target for panel in dashboard["panels"] for target in panel.get("targets", [])]
        self.assertTrue(targets)
        for target in targets:
            self.assertFalse(mistakes(target["expr"], target.get("legendFormat", "")), target)
        for variable in dashboard["templating"]["list"]:
            if variable["type"] == "query":
                self.assertFalse(mistakes(variable["query"]) - TARGET_LABELS, variable)

    def test_the_alerts_use_existing_metrics_and_labels(self) -> None:
        self.assertTrue(alert_fields("expr"))
        for query, summary in zip(alert_fields("expr"), alert_fields("summary"), strict=True):
            self.assertFalse(mistakes(query, summary), query)


if __name__ == "__main__":
    unittest.main()
