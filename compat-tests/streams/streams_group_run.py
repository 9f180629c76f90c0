# SPDX-License-Identifier: Apache-2.0
"""The application of streams_run.py migrates to a streams group (KIP-1071) with standby tasks."""

import contextlib
from typing import Any

from harness import child
from harness.wire import WireClient
from streams_run import INSTANCES, StreamsTrouble
from trouble import run_with_broker

GROUP = "totals"


class StreamsGroupTrouble(StreamsTrouble):
    protocol = "streams"

    def begin(self) -> list[child.Child]:
        """If the migration lost the offsets, the first orders would count twice."""
        instances = super().begin()
        classic = self.instance(0, "classic")
        classic.start()
        try:
            self.wait(self._has_committed_orders, lambda: "a commit of the classic group")
        finally:
            classic.kill()
            self.wrong += classic.deaths
        self.wait(
            lambda: self._ask("DescribeGroups", 5, Groups=[GROUP])["GroupState"] == "Empty",
            lambda: "the classic group to be empty",
        )
        return instances

    def finish(self) -> int:
        self.wait(self._is_balanced, lambda: "active and standby tasks on every instance")
        return super().finish()

    def _has_committed_orders(self) -> bool:
        group = self._ask("OffsetFetch", 8, Groups=[{"GroupId": GROUP, "Topics": None}])
        return any(topic["Name"] == "orders" for topic in group["Topics"])

    def _is_balanced(self) -> bool:
        group = self._ask("StreamsGroupDescribe", 0, GroupIds=[GROUP])
        assignments = [member["Assignment"] for member in group["Members"]]
        busy = [one for one in assignments if one["ActiveTasks"] and one["StandbyTasks"]]
        return group["GroupState"] == "Stable" and len(busy) == INSTANCES

    def _ask(self, api: str, version: int, **fields: Any) -> Any:
        with contextlib.closing(WireClient(self.broker.bootstrap, "test")) as client:
            return client.call(api, version, **fields)["Groups"][0]


if __name__ == "__main__":
    run_with_broker("streams-group", StreamsGroupTrouble)
