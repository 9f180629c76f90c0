# SPDX-License-Identifier: Apache-2.0
"""The oracle for a state that only grows: what a client was told holds in the end."""

import collections
from collections.abc import Iterator, Mapping

Key = int | str  # such as an offset, a schema id or a group
Entries = Mapping[Key, str]


class History:
    """Each write has a unique value. Threads: one."""

    def __init__(self) -> None:
        self.allowed: set[str] = set()  # sent, and neither refused for certain nor aborted
        self._claims: set[tuple[Key, str, str]] = set()

    def note(self, how: str, entries: Entries) -> None:
        """`how` a client has learned of them, such as "acknowledged by node 1"."""
        self._claims.update([(key, value, how) for key, value in entries.items()])

    def newest(self) -> tuple[Key, str] | None:
        """The noted entry with the highest key."""
        return max(self._claims)[:2] if self._claims else None

    def check(self, final: Entries) -> Iterator[str]:
        for key, value, how in sorted(self._claims):
            if final.get(key) != value:
                yield f"lost: {value} at {key} was {how}, but the log has {final.get(key)}"
        for value, count in collections.Counter(final.values()).items():
            if count > 1:
                yield f"duplicated: {value} is stored {count} times"
            if value not in self.allowed:
                yield f"extra: {value} was refused, aborted or never sent"
