# SPDX-License-Identifier: Apache-2.0
"""Replaces what differs between runs, machines and versions with the name of its kind."""

import re
import time
from typing import Any

# Only the type of these JSON members is recorded: measurements, and sentences for people.
VARIABLE = re.compile(
    r"\.(error|message|advice|scope|port|thread|commitId|\w+_per_second|(lag|age)_seconds|\w+_us"
    r"|(disk_\w+|remote_size)_bytes|(linked|copied)_\w+"
    r"|quorum\..*(epoch|high_watermark|log_end_offset|lag))$"
)
PATTERNS = {
    " ==> ": " : ",  # ldb's separator depends on the version of RocksDB
    r"\w+\.cc:\d+": "<source>",
    r"@[0-9a-f]{1,16}\b": "@<id>",
    r"(?<=\t)[\d.]+ ([KMGTP]i)?B\b": "<size>",
    r"127\.0\.0\.1:\d+": "<address>",
    r"(?<![\w-])(?![A-Z_-]{22}|[a-z_-]{22})[\w-]{21}[AQgw](?![\w-])": "<uuid>",
    r"\b20(2[5-9]|[3-9]\d)-\d\d-\d\d(?P<t>[T ])\d\d:\d\d:\d\d([.:]\d+)?": r"<date>\g<t><time>",
}


def _now(number: float) -> str | None:
    """Keeps the unit of a current timestamp. Those in the scenarios' inputs are before 2025."""
    for unit, scale in (("s", 1), ("ms", 1000)):
        if abs(number / scale - time.time()) < 3600:
            return f"<now in {unit}>"
    return None


def masked(value: Any, literals: dict[str, str], path: str = "") -> Any:
    """`literals`: further texts to replace, by name."""
    if isinstance(value, list) and path.endswith(".configs"):  # there will be more of them
        value = {"<list by name>": {one["name"]: one for one in value}}
    if isinstance(value, dict):
        return {
            masked(k, literals): masked(one, literals, f"{path}.{k}") for k, one in value.items()
        }
    if isinstance(value, list):
        return [masked(one, literals, path) for one in value]
    if value is None:
        return None
    if VARIABLE.search(path):
        return f"<{type(value).__name__}>"
    if not isinstance(value, str):
        return f"<{type(value).__name__}>{_now(value)}" if _now(value) else value
    for name, text in literals.items():
        value = re.sub(rf"(?<![\d.]){re.escape(text)}(?!\.?\d)", f"<{name}>", value)
    for pattern, replacement in PATTERNS.items():
        value = re.sub(pattern, replacement, value)
    return re.sub(r"\d{10,13}", lambda found: _now(int(found[0])) or found[0], value)
