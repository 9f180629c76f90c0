# SPDX-License-Identifier: Apache-2.0
"""The base of the suites that are written in Python's unittest."""

import os
import unittest
import uuid
from collections.abc import Callable
from typing import TypeVar

from harness.waiting import wait_until

Found = TypeVar("Found")

# How long anything may take before a test gives up. Generous: it is only spent by failures.
DEADLINE_SECONDS = 45


class CompatCase(unittest.TestCase):
    """Names are unique per run: a suite may be repeated against a broker that keeps its data."""

    bootstrap = os.environ.get("BOOTSTRAP", "")
    maxDiff = 2000

    def unique(self, stem: str) -> str:
        return f"compat-{stem}-{uuid.uuid4().hex[:10]}"

    def wait_until(
        self,
        condition: Callable[[], Found],
        what: str | Callable[[], str],
        seconds: float = DEADLINE_SECONDS,
    ) -> Found:
        """Polls `condition` until it returns something true, and returns that."""
        return wait_until(condition, what, seconds)
