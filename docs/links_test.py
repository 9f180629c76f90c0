#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Each link between the project's pages leads to a file, and to its heading or test."""

import pathlib
import re
import unittest

DOCS = pathlib.Path(__file__).resolve().parent
ROOT = DOCS.parent
PAGES = [
    ROOT / "README.md",
    *(
        page
        for folder in ("docs", "bench", "compat-tests", ".github")
        for page in (ROOT / folder).rglob("*.md")
    ),
]
# Installed alert rules keep pointing to these. Add those of each release.
RELEASED_RUNBOOKS = (
    "backup.md#back-up",
    "cluster.md",
    "cluster/change-voters.md#add-a-voter",
    "cluster/lost-majority.md#end-the-recovery",
    "operations.md#file-descriptors",
    "security.md",
    "set-aside.md#list-restore-and-purge",
    "tiered-storage.md#in-a-cluster",
    "tiered-storage.md#when-the-store-fails",
    "transactions.md#hanging-transactions",
    "troubleshooting.md#a-fenced-broker",
    "troubleshooting.md#a-full-disk",
    "troubleshooting.md#after-a-power-cut",
    "troubleshooting.md#consumer-groups",
    "troubleshooting.md#damaged-replicas",
    "troubleshooting.md#it-is-slow-or-the-disk-fills-up",
    "troubleshooting.md#offline-partitions",
    "troubleshooting.md#producing-or-fetching-fails",
    "troubleshooting.md#records-are-missing",
    "troubleshooting.md#share-groups",
    "troubleshooting.md#the-broker-does-not-start",
    "troubleshooting.md#under-replicated-partitions",
    "troubleshooting.md#upstream",
)


def prose(page: pathlib.Path) -> str:
    return re.sub(r"(?ms)^```.*?^```", "", page.read_text(encoding="utf-8"))


def links(page: pathlib.Path) -> list[str]:
    return [link for link, _ in titled_links(page)]


def titled_links(page: pathlib.Path) -> list[tuple[str, str]]:
    return re.findall(r'\]\((?!https?:)([^)\s]+)(?: "([^"]+)")?\)', prose(page))


def has_test(file: pathlib.Path, name: str) -> bool:
    """`name` is Suite.Case of GoogleTest or unittest."""
    suite, _, case = map(re.escape, name.partition("."))
    pattern = rf"^TEST(_[FP])?\(\s*{suite},\s*{case}\)"
    if file.suffix == ".py":
        pattern = rf"^class {suite}\b(?:(?!^class ).)*?^    def {case}\("
    return re.search(pattern, file.read_text(encoding="utf-8"), re.M | re.S) is not None


def anchors(page: pathlib.Path) -> set[str]:
    headings = re.findall(r"(?m)^#+ (.*)", prose(page).lower())
    return {re.sub(r"[^\w -]", "", heading).replace(" ", "-") for heading in headings}


def resolves(page: pathlib.Path, link: str) -> bool:
    name, _, anchor = link.partition("#")
    target = page.parent / name if name else page
    return target.exists() and (not anchor or anchor in anchors(target))


class LinksTest(unittest.TestCase):
    def test_links_between_pages(self) -> None:
        broken = [f"{one}: {to}" for one in PAGES for to in links(one) if not resolves(one, to)]
        self.assertFalse(broken)

    def test_each_test_that_backs_a_guarantee_exists(self) -> None:
        found = titled_links(DOCS / "guarantees.md")
        tests = [(link, name) for link, name in found if link.endswith((".cc", ".py"))]
        self.assertTrue(tests)
        self.assertEqual([one for one in tests if not has_test(DOCS / one[0], one[1])], [])

    def test_runbooks_of_released_and_current_alerts(self) -> None:
        rules = (ROOT / "packaging/monitoring/prometheus-alerts.yml").read_text()
        current = re.findall(r"runbook: docs/(\S+)", rules)
        self.assertEqual(len(current), rules.count("- alert:"))
        for runbook in (*RELEASED_RUNBOOKS, *current):
            self.assertTrue(resolves(DOCS / "README.md", runbook), runbook)

    def test_each_page_is_in_an_index(self) -> None:
        indexes = set(DOCS.rglob("README.md"))
        listed = {index.parent / link for index in indexes for link in links(index)}
        self.assertFalse(set(DOCS.rglob("*.md")) - listed - indexes)


if __name__ == "__main__":
    unittest.main()
