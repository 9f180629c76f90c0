# SPDX-License-Identifier: Apache-2.0
"""Each deletion and reconfiguration is logged with its user, host and effect."""

import contextlib
import functools
import re
from collections.abc import Callable
from typing import Any

from harness.console_case import ALL_CHANGES, LOGIN, ConsoleCase
from harness.share import errors
from harness.wire import WireClient


def succeeds(call: Callable[[], Any]) -> bool:
    return not errors(call())


class AuditLogTest(ConsoleCase):
    def changes(self) -> list[str]:
        log = self.broker.log.read_text()
        return re.findall(r"(?m)audit_log.h:\d+\] (.*) from=127.0.0.1$", log)

    def expect(self, pattern: str) -> None:
        self.wait_until(lambda: any(re.fullmatch(pattern, one) for one in self.changes()), pattern)

    def test_tools_and_the_console(self) -> None:
        self.start(ALL_CHANGES | LOGIN)
        self.tool("topics --create --topic t")
        self.api("/topics/t/records", {"value": "v"}, "admin")
        for command, line in (
            (
                "configs --alter --topic t --add-config retention.ms=9000000",
                "topic configs altered topic=t retention.ms=9000000",
            ),
            ("topics --alter --topic t --partitions 2", "partitions added topic=t total=2"),
            (
                "configs --alter --user u --add-config producer_byte_rate=5000",
                "quotas altered entity=user:u quotas=producer_byte_rate=5000",
            ),
            (
                "consumer-groups --reset-offsets --group g --topic t:0 --to-latest --execute",
                "offsets reset group=g offsets=t-0:1",
            ),
            (
                "consumer-groups --delete-offsets --group g --topic t:0",
                "offsets deleted group=g partition=t-0",
            ),
        ):
            self.tool(command)
            self.expect(f"{line} by=User:ANONYMOUS")
        before = self.changes()
        self.api("/topics/t/configs", {"configs": {"retention.ms": 7}, "dry_run": True}, "admin")
        self.assertEqual(self.request("/topics/t/delete", {"confirm": "t"}, "eve").status, 403)
        self.api(
            "/topics/t/records/delete", {"to": "latest", "partitions": [0], "confirm": "t"}, "admin"
        )
        self.expect("records deleted partition=t-0 before_offset=1 by=User:admin")
        self.assertEqual(self.changes()[:-1], before)
        self.tool(
            "consumer-groups --reset-offsets --group 'a by=b' --topic t:0 --to-latest --execute"
        )
        self.expect(r"offsets reset group=a\\x20by=b offsets=t-0:1 by=User:ANONYMOUS")
        self.api("/groups/g/delete", {"confirm": "g"}, "admin")
        self.expect("group deletion group=g by=User:admin")
        self.api("/topics/t/delete", {"confirm": "t"}, "admin")
        self.expect(r"topic deletion topic=t id=\S+ by=User:admin")

    def test_a_consumer_with_assign_is_logged_once_and_when_it_rewinds(self) -> None:
        self.start()
        self.tool("topics --create --topic t")
        client = self.enterContext(contextlib.closing(WireClient(self.bootstrap, "app")))
        client.call("FindCoordinator", 3, Key="g")
        for offset in (1, 2, 3, 0):
            topics = [{"Name": "t", "Partitions": [{"CommittedOffset": offset}]}]
            commit = functools.partial(client.call, "OffsetCommit", 9, GroupId="g", Topics=topics)
            self.wait_until(functools.partial(succeeds, commit), "the coordinator")
        self.expect(".*t-0:0 .*")
        self.assertEqual(
            [line.split()[3] for line in self.changes()], ["offsets=t-0:1", "offsets=t-0:0"]
        )
