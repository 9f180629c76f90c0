# SPDX-License-Identifier: Apache-2.0
"""Configs, headers and reads of conditional topics, delay topics and topics with order by key."""

import re
from collections.abc import Callable
from typing import Any

from harness.raw_producer import RawProducer, produce
from harness.records import BEGAN_MS, NewRecord
from harness.share import Call

CONDITIONAL = {"gneiss.conditional.append": "true", "retention.ms": "-1"}
KEY_ORDER = {"gneiss.share.key.order": "true"}
EXPECTED, DELIVER_AT = "gneiss.expected.offset", "gneiss.deliver.at"
PAST, FAR = BEGAN_MS - 3_600_000, BEGAN_MS + 30 * 86_400_000
INVALID_RECORD = 87

Get = Callable[..., Any]  # like Deployment.get, for one node


def delay_to(target: str) -> dict[str, str]:
    return {"gneiss.delay.target": target, "cleanup.policy": "compact"}


def record(
    key: str | bytes | None,
    value: str | bytes | None = b"value",
    expected: int | str | None = None,
    at: int | str | None = None,
) -> NewRecord:
    numbers = ((EXPECTED, expected), (DELIVER_AT, at))
    return NewRecord(
        key.encode() if isinstance(key, str) else key,
        value.encode() if isinstance(value, str) else value,
        [(name, str(number).encode()) for name, number in numbers if number is not None],
    )


def read_pages(get: Get, topic: str, query: str) -> list[Any]:
    """Committed records, in the console's JSON."""
    path = f"/topics/{topic}/records?isolation=read_committed&{query}"
    pages = [get(path)]
    while not pages[-1]["done"]:
        pages.append(get(f"{path}&cursor={pages[-1]['cursor']}"))
    return [one for page in pages for one in page["records"]]


def history(get: Get, topic: str, key: str, query: str = "limit=500") -> list[Any]:
    return read_pages(get, topic, f"key={key}&key_index=true&{query}")


def newest_offset(call: Call, producer: RawProducer, topic: str, key: str) -> int:
    """What a condition is compared with. It asks by a conflict, and so stores nothing."""
    batch = producer.batch(topic, record(key, None, expected=1 << 40))
    response = produce(call, topic, batch, allowed=[INVALID_RECORD])
    messages = "".join(one["BatchIndexErrorMessage"] for one in response["RecordErrors"])
    found = re.fullmatch(rf"conflict expected={1 << 40} actual=(-?\d+)", messages)
    assert found, f"a wrong condition on {key} of {topic} has got {response}"
    return int(found[1])
