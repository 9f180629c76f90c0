# SPDX-License-Identifier: Apache-2.0
"""Polling with a deadline."""

import time
from collections.abc import Callable
from typing import TypeVar

Found = TypeVar("Found")


def wait_until[Found](
    condition: Callable[[], Found | None],
    what: str | Callable[[], str],
    seconds: float,
    interval: float = 0.05,
    retry_on: tuple[type[BaseException], ...] = (),
) -> Found:
    """Returns the first true result of `condition`. Raises AssertionError after `seconds`."""
    deadline = time.monotonic() + seconds
    while True:
        last: object
        try:
            if found := condition():
                return found
            last = found
        except retry_on as error:
            last = error
        if time.monotonic() > deadline:
            text = what if isinstance(what, str) else what()
            raise AssertionError(f"gave up after {seconds} s waiting for {text}; last: {last!r}")
        time.sleep(interval)
