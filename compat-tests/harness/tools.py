# SPDX-License-Identifier: Apache-2.0
"""Kafka's command line tools, run in one JVM by ToolRunner.java, or Gneiss's in their place."""

import atexit
import os
import pathlib
import struct
import subprocess
from collections.abc import Iterable, Sequence
from typing import Any

from harness import java_programs
from harness.case import CompatCase
from harness.process import CRASHES

HERE = pathlib.Path(__file__).resolve().parent
TOOL_SECONDS = 120
TOOLS = {
    "topics": "org.apache.kafka.tools.TopicCommand",
    "configs": "org.apache.kafka.tools.ConfigCommand",
    "console-producer": "org.apache.kafka.tools.ConsoleProducer",
    "console-consumer": "org.apache.kafka.tools.consumer.ConsoleConsumer",
    "consumer-groups": "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand",
    "console-share-consumer": "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
    "share-groups": "org.apache.kafka.tools.consumer.group.ShareGroupCommand",
    "streams-application-reset": "org.apache.kafka.tools.StreamsResetter",
    "streams-groups": "org.apache.kafka.tools.streams.StreamsGroupCommand",
    "groups": "org.apache.kafka.tools.GroupsCommand",
    "get-offsets": "org.apache.kafka.tools.GetOffsetShell",
    "delete-records": "org.apache.kafka.tools.DeleteRecordsCommand",
    "broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
    "log-dirs": "org.apache.kafka.tools.LogDirsCommand",
    "leader-election": "org.apache.kafka.tools.LeaderElectionCommand",
    "reassign-partitions": "org.apache.kafka.tools.reassign.ReassignPartitionsCommand",
    "features": "org.apache.kafka.tools.FeatureCommand",
    "metadata-quorum": "org.apache.kafka.tools.MetadataQuorumCommand",
    "cluster": "org.apache.kafka.tools.ClusterTool",
    "client-metrics": "org.apache.kafka.tools.ClientMetricsCommand",
    "producer-perf-test": "org.apache.kafka.tools.ProducerPerformance",
    "consumer-perf-test": "org.apache.kafka.tools.ConsumerPerformance",
    "e2e-latency": "org.apache.kafka.tools.EndToEndLatency",
    "replica-verification": "org.apache.kafka.tools.ReplicaVerificationTool",
    "acls": "org.apache.kafka.tools.AclCommand",
    "verifiable-producer": "org.apache.kafka.tools.VerifiableProducer",
    "verifiable-consumer": "org.apache.kafka.tools.VerifiableConsumer",
    "transactions": "org.apache.kafka.tools.TransactionsCommand",
    "delegation-tokens": "org.apache.kafka.tools.DelegationTokenCommand",
}


# Those that gneiss-tools has as well.
NATIVE = {
    "acls",
    "broker-api-versions",
    "cluster",
    "configs",
    "console-consumer",
    "console-producer",
    "console-share-consumer",
    "consumer-groups",
    "consumer-perf-test",
    "dead-letters",
    "delete-records",
    "features",
    "get-offsets",
    "groups",
    "leader-election",
    "log-dirs",
    "metadata-quorum",
    "producer-perf-test",
    "reassign-partitions",
    "share-groups",
    "storage",
    "streams-application-reset",
    "streams-groups",
    "topics",
    "transactions",
}


def native_program() -> str | None:
    """The path of gneiss-tools if COMPAT_TOOLS says "native", or None."""
    if os.environ.get("COMPAT_TOOLS") != "native":
        return None
    return str(pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "bin", "gneiss-tools"))


def command_of(tool: str) -> list[str]:
    """What starts a tool in a process of its own."""
    program = native_program()
    if program and tool in NATIVE:
        return [program, tool]
    return java_command() + [TOOLS[tool]]


def java_command() -> list[str]:
    """The JVM with Kafka's tools on its class path."""
    return [
        "java",
        "-Xmx512m",
        "-XX:TieredStopAtLevel=1",
        "-XX:+UseSerialGC",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
        *java_programs.kafka_options(os.environ["COMPAT_WORK_DIR"]),
    ]


CLASSIC = ["--command-property", "group.protocol=classic"]


def table(text: str) -> list[dict[str, str]]:
    """The rows of a tool's table as dictionaries; several tables may follow one another."""
    rows, heads = [], None
    for line in text.splitlines():
        fields = line.split()
        if not fields:
            heads = None
        elif heads is None:
            heads = fields
        else:
            rows.append(dict(zip(heads, fields, strict=False)))
    return rows


class ToolRunner:
    """The JVM that runs the tools, one at a time. Threads: one."""

    def __init__(self) -> None:
        self._jvm: Any = subprocess.Popen(
            java_command() + [str(HERE / "ToolRunner.java")],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
        )

    def run(self, tool: str, arguments: Sequence[str], stdin: bytes) -> tuple[int, str, str]:
        """Returns (exit code, standard output, standard error)."""
        strings = [text.encode() for text in [TOOLS[tool], *arguments]]
        request = struct.pack(">i", len(strings))
        for text in [*strings, stdin]:
            request += struct.pack(">i", len(text)) + text
        self._jvm.stdin.write(request)
        self._jvm.stdin.flush()
        (code,) = struct.unpack(">i", self._read(4))
        return code, self._read_text(), self._read_text()

    def close(self) -> None:
        self._jvm.stdin.close()
        self._jvm.wait(30)
        self._jvm.stdout.close()

    def _read(self, size: int) -> bytes:
        data: bytes = self._jvm.stdout.read(size)
        if len(data) != size:
            raise EOFError("the JVM of the tools has ended")
        return data

    def _read_text(self) -> str:
        (size,) = struct.unpack(">i", self._read(4))
        return self._read(size).decode()


class NativeRunner:
    """Runs the tools of gneiss-tools, and leaves the others to a JVM. Threads: one."""

    def __init__(self, program: str) -> None:
        self._program = program
        self._others: ToolRunner | None = None

    def run(self, tool: str, arguments: Sequence[str], stdin: bytes) -> tuple[int, str, str]:
        """As ToolRunner.run()."""
        if tool not in NATIVE:
            self._others = self._others or ToolRunner()
            return self._others.run(tool, arguments, stdin)
        ended = subprocess.run(
            [self._program, tool, *arguments],
            input=stdin,
            check=False,
            capture_output=True,
            timeout=TOOL_SECONDS,
        )
        if -ended.returncode in CRASHES:  # a test that polls would take it for an error
            ended.check_returncode()
        return ended.returncode, ended.stdout.decode(), ended.stderr.decode()

    def close(self) -> None:
        if self._others:
            self._others.close()


def nothing_done() -> int:
    """The exit code after any failure. Kafka's tools only print the errors."""
    return 1 if native_program() else 0


def make_runner() -> ToolRunner | NativeRunner:
    """What COMPAT_TOOLS asks for."""
    program = native_program()
    return NativeRunner(program) if program else ToolRunner()


class ToolCase(CompatCase):
    """Runs tools against the broker under test. The JVM is shared by all test classes."""

    runner = None

    def run_tool(
        self,
        tool: str,
        *arguments: str,
        stdin: bytes = b"",
        expect: int = 0,
        command: Sequence[str] = (),
    ) -> str:
        """Runs a tool to its end and returns its standard output; stderr goes to self.stderr.

        `command` is what has to stand before the address of the broker.
        """
        return self.run_locally(
            tool,
            *command,
            "--bootstrap-server",
            self.bootstrap,
            *arguments,
            stdin=stdin,
            expect=expect,
        )

    def run_locally(self, tool: str, *arguments: str, stdin: bytes = b"", expect: int = 0) -> str:
        """The same without a broker."""
        if ToolCase.runner is None:
            ToolCase.runner = make_runner()
            atexit.register(ToolCase.runner.close)
        code, out, self.stderr = ToolCase.runner.run(tool, arguments, stdin)
        self.assertEqual(code, expect, f"{tool} {arguments}: {out}\n{self.stderr}")
        return out

    def start(self, tool: str, *arguments: str) -> subprocess.Popen[bytes]:
        """A tool in a JVM of its own, for those that are to run on, or to end with their JVM."""
        return subprocess.Popen(
            [*command_of(tool), "--bootstrap-server", self.bootstrap, *arguments],
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
        )

    def run_alone(self, tool: str, *arguments: str) -> str:
        """Runs a tool to its end in a JVM of its own and returns its standard output."""
        with self.start(tool, *arguments) as process:
            out = process.communicate(timeout=60)[0].decode()
            self.assertEqual(process.returncode, 0, out)
            return out

    def create_topic(
        self, stem: str = "tool", partitions: int = 1, configs: Iterable[str] = ()
    ) -> str:
        name = self.unique(stem)
        settings = [part for config in configs for part in ("--config", config)]
        self.run_tool(
            "topics",
            "--create",
            "--topic",
            name,
            "--partitions",
            str(partitions),
            "--replication-factor",
            "1",
            *settings,
        )
        return name

    def produce(self, topic: str, lines: Iterable[str], *arguments: str) -> None:
        self.run_tool(
            "console-producer",
            "--topic",
            topic,
            *arguments,
            stdin="".join(line + "\n" for line in lines).encode(),
        )

    def consume(
        self,
        topic: str,
        count: int,
        *arguments: str,
        start: Sequence[str] = ("--from-beginning",),
        expect: int = 0,
    ) -> list[str]:
        out = self.run_tool(
            "console-consumer",
            "--topic",
            topic,
            "--max-messages",
            str(count),
            "--timeout-ms",
            "30000",
            *start,
            *arguments,
            expect=expect,
        )
        return out.splitlines()
