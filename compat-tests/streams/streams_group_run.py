# SPDX-License-Identifier: Apache-2.0
"""The application of streams_run.py in a streams group (KIP-1071), with standby tasks."""

import contextlib

from harness.wire import WireClient
from streams_run import INSTANCES, StreamsTrouble
from trouble import run_with_broker


class StreamsGroupTrouble(StreamsTrouble):
    protocol = "streams"

    def finish(self) -> int:
        self.wait(self._is_balanced, lambda: "active and standby tasks on every instance")
        return super().finish()

    def _is_balanced(self) -> bool:
        with contextlib.closing(WireClient(self.broker.bootstrap, "test")) as client:
            (group,) = client.call("StreamsGroupDescribe", 0, GroupIds=["totals"])["Groups"]
        assignments = [member["Assignment"] for member in group["Members"]]
        busy = [one for one in assignments if one["ActiveTasks"] and one["StandbyTasks"]]
        return group["GroupState"] == "Stable" and len(busy) == INSTANCES


if __name__ == "__main__":
    run_with_broker("streams-group", StreamsGroupTrouble)
