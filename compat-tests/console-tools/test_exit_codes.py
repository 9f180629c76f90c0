# SPDX-License-Identifier: Apache-2.0
"""A loss, a partial result or a misread input does not end with exit code 0."""

import json
import os
import pathlib
import subprocess
import tempfile
import unittest

from harness.broker_process import BrokerProcess
from harness.ports import hold_port
from harness.tools import ToolCase, command_of, native_program, table


@unittest.skipUnless(native_program(), "Kafka's tools exit with 0")
class ExitCodes(ToolCase):
    def setUp(self) -> None:
        super().setUp()
        self.topic = self.create_topic()
        self.group = self.unique("group")
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.produce(self.topic, ["a", "b", "c"])

    def file(self, text: str) -> str:
        path = self.folder / self.unique("file")
        path.write_text(text)
        return str(path)

    def reset(self, group: str, *arguments: str, expect: int = 0) -> str:
        fixed = ["--reset-offsets", "--execute", "--group", group]
        return self.run_tool("consumer-groups", *fixed, *arguments, expect=expect) + self.stderr

    def topics(self) -> set[str]:
        return set(self.run_tool("topics", "--list").split())

    def exit_code(
        self,
        tool: str,
        *arguments: str,
        stdin: int = subprocess.DEVNULL,
        stdout: int = subprocess.DEVNULL,
    ) -> int:
        command = [*command_of(tool), "--bootstrap-server", self.bootstrap, *arguments]
        return subprocess.call(
            command, stdin=stdin, stdout=stdout, stderr=subprocess.DEVNULL, timeout=60
        )

    def descriptor(self, path: str, flags: int) -> int:
        opened = os.open(path, flags)
        self.addCleanup(os.close, opened)
        return opened

    def test_input_that_is_not_stored(self) -> None:
        lines = b"first\n" + 2_000_000 * b"x" + b"\nlast\n"
        self.run_tool("console-producer", "--topic", self.topic, stdin=lines, expect=1)
        self.assertEqual(self.consume(self.topic, 5)[3:], ["first", "last"])
        directory = self.descriptor(str(self.folder), os.O_RDONLY)
        self.assertEqual(
            self.exit_code("console-producer", "--topic", self.topic, stdin=directory), 1
        )
        for option, wrong in (
            ("--reader-property", "parse.keys=true"),
            ("--reader-property", "parse.key=yes"),
            ("--command-property", "security.protocal=SSL"),
        ):
            self.run_tool(
                "console-producer", "--topic", self.topic, option, wrong, stdin=b"k\tv\n", expect=1
            )
        self.assertIn(":0:5", self.run_tool("get-offsets", "--topic", self.topic))

    def test_output_that_is_not_written(self) -> None:
        full = self.descriptor("/dev/full", os.O_WRONLY)
        reading, closed = os.pipe()
        os.close(reading)
        self.addCleanup(os.close, closed)
        for command in (
            ["topics", "--list"],
            ["console-consumer", "--topic", self.topic, "--from-beginning"],
        ):
            self.assertEqual(self.exit_code(*command, stdout=full), 1)
            self.assertEqual(self.exit_code(*command, stdout=closed), 0)

    def test_a_timeout_is_a_success_only_at_the_end_of_the_log(self) -> None:
        short = ["--from-beginning", "--timeout-ms", "400"]
        self.assertEqual(
            self.run_tool("console-consumer", "--topic", self.topic, *short), "a\nb\nc\n"
        )
        absent = [
            "--topic",
            self.unique("absent"),
            "--command-property",
            "allow.auto.create.topics=false",
        ]
        self.run_tool("console-consumer", *absent, *short, expect=1)
        self.run_tool("console-share-consumer", *absent, *short[1:], expect=1)
        with hold_port("127.0.0.1") as nobody:
            down = ["--bootstrap-server", f"127.0.0.1:{nobody.getsockname()[1]}"]
            self.run_locally("console-consumer", *down, "--topic", self.topic, *short, expect=1)
        self.assertIn("no broker has responded", self.stderr)

    def test_deleted_records_and_a_partial_deletion(self) -> None:
        offsets = [{"topic": self.topic, "partition": index, "offset": 2} for index in (0, 1)]
        short = self.file("default.api.timeout.ms=300\nrequest.timeout.ms=300\n")
        file = self.file(json.dumps({"partitions": offsets}))
        self.run_tool(
            "delete-records", "--offset-json-file", file, "--command-config", short, expect=1
        )
        where = ["--topic", self.topic, "--partition", "0", "--offset", "1"]
        self.run_tool("console-consumer", *where, "--timeout-ms", "30000", expect=1)
        self.assertIn("OffsetOutOfRange", self.stderr)

    def test_a_wrong_reset_changes_nothing(self) -> None:
        other = self.create_topic()
        self.reset(self.group, "--topic", self.topic, "--to-offset", "1")
        good = f"{self.topic},0,2\n"
        for line in (f"{other},n/a,1200", f"{other},0", f"{other},0,-1", "paymnets,0,0"):
            said = self.reset(self.group, "--from-file", self.file(good + line), expect=1)
            self.assertIn(line.split(",")[0], said)
        self.reset(self.group, "--topic", other, "--from-file", self.file(good), expect=1)
        for wrong in (["--to-offset", "-1"], ["--by-duration", "-PT1H"], ["--to-earliest", other]):
            self.reset(self.group, "--topic", self.topic, *wrong, expect=1)
        rows = table(self.run_tool("consumer-groups", "--describe", "--group", self.group))
        self.assertEqual([row["CURRENT-OFFSET"] for row in rows], ["1"])
        self.run_tool(
            "consumer-groups",
            "--delete",
            "--group",
            self.group,
            "--group",
            self.unique("absent"),
            expect=1,
        )

    def test_a_name_with_a_dot_deletes_one_topic(self) -> None:
        dotted, dashed = self.topic + ".v1", self.topic + "-v1"
        for name in (dotted, dashed):
            self.run_tool("topics", "--create", "--topic", name)
        for _ in range(2):
            self.run_tool("topics", "--delete", "--if-exists", "--topic", dotted)
        self.assertEqual(self.topics() & {dotted, dashed}, {dashed})

    def test_a_misspelt_config_is_not_reported_as_deleted(self) -> None:
        alter = ["configs", "--alter", "--topic", self.topic, "--delete-config"]
        self.run_tool(*alter, "retention.mss", expect=1)
        self.run_tool(*alter, "retention.ms")

    def test_a_removal_that_leaves_the_acl_in_force(self) -> None:
        command = [str(native_program()).removesuffix("-tools"), "--set=super.users=User:ANONYMOUS"]
        command.append(
            "--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        )
        broker = BrokerProcess(command, self.folder / "data", self.folder / "log")
        broker.start()
        self.addCleanup(broker.kill)
        self.bootstrap = broker.bootstrap
        acl = ["acls", "--allow-principal", "User:bob", "--topic", "orders"]
        self.run_tool(*acl, "--add", "--operation", "Read", "--operation", "Write")
        self.assertIn("still has", self.run_tool(*acl, "--remove", "--force", expect=1))
        for _ in range(2):
            self.run_tool(*acl, "--remove", "--force", "--operation", "Read")

    def test_a_reassignment_that_has_missed_its_target(self) -> None:
        moves = [{"topic": self.topic, "partition": 0, "replicas": [77]}]
        file = self.file(json.dumps({"version": 1, "partitions": moves}))
        self.run_tool(
            "reassign-partitions",
            "--verify",
            "--preserve-throttles",
            "--reassignment-json-file",
            file,
            expect=1,
        )

    def test_a_streams_reset_spares_other_applications(self) -> None:
        app = self.group
        own = {
            f"{app}-word-sums-changelog",
            f"{app}-KSTREAM-REDUCE-STATE-STORE-0000000001-changelog",
        }
        with_group, without = f"{app}-v2-totals-changelog", f"{app}-v3-word-sums-changelog"
        for name in (*own, with_group, without):
            self.run_tool("topics", "--create", "--topic", name)
        self.reset(f"{app}-v2", "--topic", self.topic, "--to-latest")
        reset = ["streams-application-reset", "--application-id", app, "--input-topics", self.topic]
        self.run_tool(*reset, expect=1)
        self.assertIn(f"may belong to an application {app}-v3", self.stderr)
        self.assertLessEqual(own, self.topics())
        self.run_tool(*reset, "--internal-topics", without)
        self.assertIn(f"Keeping topic {with_group}", self.run_tool(*reset))
        self.assertEqual({name for name in self.topics() if name.startswith(app)}, {with_group})
