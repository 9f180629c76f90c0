# SPDX-License-Identifier: Apache-2.0
"""kafka-share-groups, kafka-console-share-consumer and kafka-dead-letters."""

import functools
import unittest

from harness.tools import ToolCase, native_program, table


@unittest.skipUnless(native_program(), "tests the native tools")
class ShareGroups(ToolCase):
    def setUp(self) -> None:
        super().setUp()
        self.topic = self.create_topic()
        self.group = self.unique("share")
        self.produce(self.topic, ["h:1\ta", "h:2\tb"], "--reader-property", "parse.headers=true")
        self.groups("--reset-offsets", "--topic", self.topic, "--to-earliest", "--execute")

    def groups(self, *arguments: str) -> str:
        return str(self.run_tool("share-groups", "--group", self.group, *arguments))

    def take(self, count: int, *arguments: str) -> list[str]:
        where = ["--topic", self.topic, "--group", self.group]
        limits = ["--max-messages", str(count), "--timeout-ms", "30000"]
        out = self.run_tool("console-share-consumer", *where, *limits, *arguments)
        return str(out).splitlines()

    def reject_all(self, *, copy: bool) -> str:
        """Returns the dead-letter topic, which is created only after the rejection."""
        name = "dlq." + self.topic
        prefix = "errors.deadletterqueue"
        configs = f"{prefix}.topic.name={name},{prefix}.copy.record.enable={str(copy).lower()}"
        self.run_tool("configs", "--alter", "--group", self.group, "--add-config", configs)
        self.take(2, "--reject")
        enable = f"{prefix}.group.enable=true"
        self.run_tool("topics", "--create", "--topic", name, "--config", enable)
        self.assertEqual(self.consume(name, 2), ["a", "b"] if copy else ["null", "null"])
        return name

    def send_back(self, name: str, *arguments: str, expect: int = 0) -> int:
        out = self.run_tool("dead-letters", "--topic", name, *arguments, expect=expect)
        return sum(int(row["RECORDS"]) for row in table(out))

    def recreate_source(self) -> None:
        self.run_tool("topics", "--delete", "--topic", self.topic)
        self.run_tool("topics", "--create", "--topic", self.topic)

    def test_only_printed_records_are_accepted(self) -> None:
        self.assertEqual(self.take(1), ["a"])
        self.assertEqual(table(self.groups("--describe"))[0]["LAG"], "1")
        self.assertEqual(self.take(1, "--release"), ["b"])
        counted = self.take(1, "--formatter-property", "print.delivery=true")
        self.assertEqual(counted, ["Delivery:3\tb"])

    def test_list_and_delete(self) -> None:
        self.assertIn(self.group, self.run_tool("share-groups", "--list", "--state", "empty"))
        self.assertNotIn(self.group, self.run_tool("streams-groups", "--list"))
        self.run_tool("streams-groups", "--delete", "--group", self.group, expect=1)
        self.assertIn("Successful", self.groups("--delete-offsets", "--topic", self.topic))
        self.assertIn("no offset information", self.groups("--describe"))
        self.groups("--delete")
        self.assertNotIn(self.group, self.run_tool("share-groups", "--list"))

    def test_dead_letters_go_back_once_with_their_headers(self) -> None:
        name = self.reject_all(copy=False)
        self.assertEqual(self.send_back(name, "--execute", "--group", "other"), 0)
        self.assertEqual(self.send_back(name, "--dry-run"), 2)
        self.assertEqual(self.send_back(name, "--execute"), 2)
        self.assertEqual(self.send_back(name, "--execute"), 0)
        again = self.take(2, "--formatter-property", "print.headers=true")
        self.assertEqual(again, ["h:1\ta", "h:2\tb"])

    def test_the_copy_is_sent_if_the_source_record_is_gone(self) -> None:
        name = self.reject_all(copy=True)
        self.recreate_source()
        self.send_back(name, "--execute")
        again = self.consume(self.topic, 2, "--formatter-property", "print.headers=true")
        self.assertEqual(again, ["h:1\ta", "h:2\tb"])

    def test_no_record_of_a_new_topic_with_the_same_name_is_sent(self) -> None:
        name = self.reject_all(copy=False)
        self.recreate_source()
        self.produce(self.topic, ["unrelated", "records"])
        self.assertEqual(self.send_back(name, "--execute", expect=1), 0)
        self.assertIn("another topic id", self.stderr)
        self.assertEqual(self.send_back(name, "--execute", "--same-topic", expect=1), 0)
        self.assertIn("another record has its offset", self.stderr)

    def test_a_missing_record_stops_the_tool(self) -> None:
        name = self.reject_all(copy=False)
        self.recreate_source()
        self.send_back(name, "--execute", expect=1)
        self.assertEqual(self.send_back(name, "--execute", "--skip-missing"), 0)

    def test_formatters_show_the_group_and_its_state(self) -> None:
        for topic, formatter, field in (
            ("__consumer_offsets", "ShareGroup", f'"topicName":"{self.topic}","partitions":[0]'),
            ("__share_group_state", "ShareGroupState", '"startOffset":0'),
        ):
            options = ["--topic", topic, "--formatter", formatter + "MessageFormatter"]
            options += ["--from-beginning", "--timeout-ms", "500"]
            self.wait_until(functools.partial(self.prints, options, field), field)

    def prints(self, options: list[str], field: str) -> bool:
        found = self.run_tool("console-consumer", *options).split('{"key":')
        return any(f'"groupId":"{self.group}"' in one and field in one for one in found)
