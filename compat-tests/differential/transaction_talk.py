# SPDX-License-Identifier: Apache-2.0
"""A conversation about transactions: what a broker draws or takes from its clock has a name in it,
and steps have numbers."""

import functools
import re
from collections.abc import Callable
from typing import Any

import conversation
import groups_run
from harness.waiting import wait_until

Answer = dict[str, Any] | None
TIMES = {
    "TransactionStartTimeMs",
    "LastTimestamp",
    "Timestamp",
    "TransactionLastUpdateTimestampMs",
    "TransactionStartTimestampMs",
    "LogAppendTimeMs",
}
PRODUCER_IDS = {"ProducerId", "PreviousProducerId", "NextProducerId"}
ENDING = ("PrepareCommit", "PrepareAbort", "PrepareEpochFence")


class TransactionConversation(groups_run.GroupConversation):
    """Producer ids are shown as <producer N>, in the order in which they were first seen.

    Threads: one.
    """

    def __init__(self, title: str, address: str, topic_ids: dict[str, str]) -> None:
        super().__init__(title, address, topic_ids)
        self._producers: dict[int, str] = {}
        self._steps = 0
        self._asking = self._connect()
        self.address = address

    def numbered(self, what: str) -> str:
        self._steps += 1
        return f"{self._steps:03} {what}"

    def new_topic(self, partitions: int = 2) -> str:
        """A topic of this case alone. Its name has dots, or it might look like a drawn id."""
        name = re.sub(r"\W+", ".", self.title)
        self.create_topic(name, partitions)
        return name

    def ask(self, api: str, version: int, **fields: Any) -> dict[str, Any]:
        """Off the record."""
        answer: dict[str, Any] = self._asking.call(api, version, **fields)
        return answer

    def settle(self, *transactional_ids: str | None) -> None:
        """Returns when no transaction of these ids is about to end: the coordinator answers before
        its markers are written, and refuses or accepts calls meanwhile as it comes."""
        ids = [one for one in transactional_ids if one]
        self.wait(lambda states: not any(state in ENDING for state in states), *ids)

    def wait(self, condition: Callable[[list[str]], bool], *transactional_ids: str) -> None:
        """Until the states of these ids fulfil it."""

        def fulfilled() -> bool:
            answer = self.ask("DescribeTransactions", 0, TransactionalIds=list(transactional_ids))
            return condition([one["TransactionState"] for one in answer["TransactionStates"]])

        if transactional_ids:
            self.wait_for(fulfilled, f"the states of {transactional_ids}")

    def wait_for(self, condition: Callable[[], bool], what: str) -> None:
        wait_until(
            condition,
            f"{what} in {self.title}",
            conversation.UNTIL_SECONDS,
            conversation.POLL_SECONDS,
        )

    def _normal(self, api: str, name: str, value: Any) -> Any:
        if name in PRODUCER_IDS and value >= 0:
            return self._producers.setdefault(value, f"<producer {len(self._producers) + 1}>")
        if name in TIMES and value > 0:
            return "<a time>"
        if name == "Port" and value > 0:
            return "<a port>"
        return super()._normal(api, name, value)


Case = Callable[[TransactionConversation], None]


def of_one(*cases: Case) -> dict[str, Case]:
    """Cases by their titles."""
    return {_title(case): case for case in cases}


def of_both(*cases: Callable[[int, TransactionConversation], None]) -> dict[str, Case]:
    """A case for each of the two client protocols."""
    return {
        f"{_title(case)}, protocol {protocol}": functools.partial(case, protocol)
        for case in cases
        for protocol in (1, 2)
    }


def _title(case: Callable[..., None]) -> str:
    return case.__name__.replace("_", " ")
