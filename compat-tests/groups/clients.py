# SPDX-License-Identifier: Apache-2.0
"""The clients that can be members, and what starts each."""

import os
import pathlib
import sys

import confluent_kafka

from harness import java_programs, packages

HERE = pathlib.Path(__file__).resolve().parent
JAVA_CLIENT = "4.4.0"


class Python:
    """confluent-kafka."""

    def command(self, _protocol):
        return [sys.executable, str(HERE / "member.py")]


class Java:
    """Apache Kafka's own."""

    def __init__(self):
        archives = packages.classpath(
            os.environ["COMPAT_WORK_DIR"], HERE.parent / "java/pom.xml", clients=JAVA_CLIENT
        )
        classes = pathlib.Path(os.environ["COMPAT_WORK_DIR"], "groups-classes")
        java_programs.compile_into(classes, archives, [HERE / "Member.java"])
        self._command = [
            "java",
            "-Xmx64m",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
            "-cp",
            f"{classes}{os.pathsep}{archives}",
            "Member",
        ]

    def command(self, _protocol):
        return self._command


class Librdkafka:
    """Debian's librdkafka 2.0.2, which knows the classic protocol only; for the other one the same
    program is given the newer library that confluent-kafka brings along."""

    def __init__(self):
        self._program = str(
            pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "tests/compat_group_member")
        )
        brought = pathlib.Path(confluent_kafka.__file__).parent.parent / "confluent_kafka.libs"
        (self._newer,) = map(str, brought.glob("librdkafka-*.so*"))

    def command(self, protocol):
        if protocol == "classic":
            return [self._program]
        return [
            "env",
            f"LD_PRELOAD={self._newer} {os.environ.get('LD_PRELOAD', '')}",
            self._program,
        ]


CLIENTS = {"python": Python, "java": Java, "librdkafka": Librdkafka}
