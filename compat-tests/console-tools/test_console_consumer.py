# SPDX-License-Identifier: Apache-2.0
"""The consumer of gneiss-tools: groups, commits, subscriptions, formatters and errors."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from harness.broker_process import BrokerProcess
from harness.tools import (
    TOOLS,
    ToolCase,
    ToolRunner,
    java_command,
    native_program,
    nothing_done,
    table,
)

PROTOCOLS = ["group.protocol=classic", "group.protocol=consumer"]
FAST_HEARTBEAT = "heartbeat.interval.ms=100"


def settings(*pairs: str) -> list[str]:
    return [part for pair in pairs for part in ("--command-property", pair)]


def numbers(count: int) -> list[str]:
    return [f"{i:099}" for i in range(count)]


@unittest.skipUnless(native_program(), "tests gneiss-tools")
class ConsoleConsumerTest(ToolCase):
    def filled(self, count: int) -> str:
        topic = self.create_topic()
        self.produce(topic, numbers(count))
        return topic

    def owned(self, process: subprocess.Popen[bytes]) -> subprocess.Popen[bytes]:
        self.enterContext(process)
        self.addCleanup(process.kill)
        return process

    def background(self, *arguments: str) -> subprocess.Popen[bytes]:
        return self.owned(
            self.start("console-consumer", "--from-beginning", "--timeout-ms", "60000", *arguments)
        )

    def await_members(self, group: str, partition_counts: list[int]) -> None:
        def reached() -> bool:
            if group not in self.run_tool("consumer-groups", "--list"):
                return False
            out = self.run_tool("consumer-groups", "--describe", "--group", group, "--members")
            return [int(row["#PARTITIONS"]) for row in table(out)] == partition_counts

        self.wait_until(reached, f"members with {partition_counts} partitions")

    def test_a_static_member_resumes_after_the_last_printed_record(self) -> None:
        topic = self.filled(5)
        for protocol in PROTOCOLS:
            member = ["--group", self.unique("g"), *settings(protocol, "group.instance.id=one")]
            self.assertEqual(
                self.consume(topic, 2, *member) + self.consume(topic, 3, *member), numbers(5)
            )

    def test_a_signal_during_blocked_output_commits_what_was_written(self) -> None:
        topic = self.filled(3000)
        for protocol in PROTOCOLS:
            member = ["--group", self.unique("g"), *settings(protocol)]
            process = self.background("--topic", topic, *member)
            process.stdout.peek()
            process.terminate()
            self.assertEqual(process.wait(30), 143)
            lines = process.stdout.read().decode().splitlines()
            self.assertEqual(lines + self.consume(topic, 3000 - len(lines), *member), numbers(3000))

    def test_leaves_after_max_poll_interval_and_rejoins(self) -> None:
        topic = self.filled(3000)
        for protocol in PROTOCOLS:
            group = self.unique("g")
            process = self.background(
                "--topic", topic, "--group", group, *settings(protocol, "max.poll.interval.ms=500")
            )
            process.stdout.peek()
            self.await_members(group, [])
            self.assertIn(b"%099d\n" % 2999, process.stdout)

    def test_leads_and_follows_a_java_member(self) -> None:
        topic = self.create_topic(partitions=4)
        for assignor in ["Sticky", "CooperativeSticky"]:
            group = self.unique("g")
            strategy = f"org.apache.kafka.clients.consumer.{assignor}Assignor"
            member = ["--topic", topic, "--group", group]
            member += settings(FAST_HEARTBEAT, f"partition.assignment.strategy={strategy}")
            leader = self.background(*member)
            self.await_members(group, [4])
            java = [
                *java_command(),
                TOOLS["console-consumer"],
                "--bootstrap-server",
                self.bootstrap,
            ]
            self.owned(subprocess.Popen(java + member, stderr=subprocess.DEVNULL))
            self.await_members(group, [2, 2])
            leader.terminate()
            self.await_members(group, [4])
            self.background(*member)
            self.await_members(group, [2, 2])

    def test_a_pattern_finds_new_topics_but_no_internal_ones(self) -> None:
        self.consume(self.filled(1), 1, "--group", self.unique("g"))
        for member in [[], ["--group", self.unique("g")]]:
            stem = self.unique("pattern")
            process = self.background(
                "--include",
                f"__consumer.*|.*{stem}.*",
                *member,
                *settings("metadata.max.age.ms=100"),
            )
            for line in ["first", "second"]:
                self.produce(self.create_topic(stem), [line])
                self.assertEqual(process.stdout.readline().decode(), line + "\n")

    def test_the_leader_assigns_new_partitions(self) -> None:
        topic, group = self.create_topic(), self.unique("g")
        self.background("--topic", topic, "--group", group, *settings("metadata.max.age.ms=100"))
        self.await_members(group, [1])
        self.run_tool("topics", "--alter", "--topic", topic, "--partitions", "3")
        self.await_members(group, [3])

    def test_offset_reset_policies(self) -> None:
        topic, beyond = self.filled(1), ["--partition", "0", "--offset", "9"]
        for policy, start, lines, error in [
            ("by_duration:PT1H", [], numbers(1), "total of 1"),
            ("earliest", beyond, numbers(1), "total of 1"),
            ("none", [], [], "NoOffsetForPartitionException"),
            ("none", beyond, [], "OffsetOutOfRangeException"),
        ]:
            reset = settings(f"auto.offset.reset={policy}")
            code = 0 if lines else nothing_done()
            self.assertEqual(self.consume(topic, 1, *reset, start=start, expect=code), lines)
            self.assertIn(error, self.stderr)

    def test_extreme_values_that_java_accepts(self) -> None:
        extremes = settings(
            "max.poll.interval.ms=2147483647",
            "max.partition.fetch.bytes=2147483647",
            "receive.buffer.bytes=-1",
        )
        self.assertEqual(
            self.consume(self.filled(1), 1, "--group", self.unique("g"), *extremes), numbers(1)
        )

    def start_own_broker(self, *flags: str) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        program = pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "bin", "gneiss")
        broker = BrokerProcess([str(program), *flags], folder / "data", folder / "log")
        broker.start()
        self.addCleanup(broker.kill)
        self.bootstrap = broker.bootstrap

    def test_a_wrong_password_ends_the_consumer(self) -> None:
        jaas = "sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required"
        self.start_own_broker(
            "--set=listener.security.protocol.map=PLAINTEXT:SASL_PLAINTEXT",
            "--set=sasl.enabled.mechanisms=PLAIN",
            f'--set=listener.name.plaintext.plain.{jaas} user_a="right";',
        )
        login = settings(
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            f'{jaas} username="a" password="wrong";',
        )
        self.assertEqual(self.consume("orders", 1, *login, expect=nothing_done()), [])
        self.assertIn("SaslAuthenticationException: Authentication failed", self.stderr)

    def test_formatters_of_internal_topics_print_as_kafkas(self) -> None:
        self.start_own_broker(
            "--set=offsets.topic.num.partitions=1",
            "--set=transaction.state.log.num.partitions=1",
            "--set=group.initial.rebalance.delay.ms=0",
        )
        topic = self.create_topic()
        load = "--num-records 1 --record-size 1 --throughput -1 --transactional-id tx"
        self.run_tool("producer-perf-test", "--topic", topic, *load.split())
        self.consume(topic, 1, "--group", "billing", "--isolation-level", "read_committed")
        kafka = ToolRunner()
        self.addCleanup(kafka.close)
        for internal, name, expected in [
            ("__consumer_offsets", "Offsets", '"group":"billing","topic"'),
            ("__consumer_offsets", "GroupMetadata", '"protocol":"range"'),
            ("__transaction_state", "TransactionLog", '"transactionStatus":"Ongoing"'),
        ]:
            arguments = (
                f"--bootstrap-server {self.bootstrap} --topic {internal} --partition 0 "
                "--from-beginning --max-messages 3 --timeout-ms 30000 "
                f"--formatter org.apache.kafka.tools.consumer.{name}MessageFormatter"
            ).split()
            out = self.run_locally("console-consumer", *arguments)
            self.assertIn(expected, out)
            self.assertEqual(out, kafka.run("console-consumer", arguments, b"")[1])

    def test_the_performance_test_counts_records_and_bytes(self) -> None:
        out = self.run_tool(
            "consumer-perf-test", "--topic", self.filled(1000), "--messages", "1000"
        )
        warning, header, line = out.splitlines()
        self.assertEqual(warning, "Warning: --messages is deprecated. Use --num-records instead.")
        row = dict(zip(header.split(", "), line.split(", "), strict=True))
        self.assertEqual(row["data.consumed.in.nMsg"], "1000")
        self.assertEqual(row["data.consumed.in.MB"], "0.0944")
