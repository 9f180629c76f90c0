# SPDX-License-Identifier: Apache-2.0
"""Stock clients, each in one process for all tests. It responds to a line with a line:

producer BOOTSTRAP              opens a client, as do the next two
transactional BOOTSTRAP ID
worker BOOTSTRAP TOPIC          a share consumer; the group has the topic's name
close, begin, commit, abort
send TOPIC KEY VALUE NAME=TEXT...   the offset, or the error's name; `null` is no key or value
poll                            the values of one poll, which it has accepted
example NAME ARGUMENT...        what a program of docs/examples prints; not in Go
"""

import contextlib
import functools
import os
import pathlib
import select
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator

from driver import EXAMPLES
from events_case import UNTIL_EXIT
from harness import java_programs, packages
from harness.deployment import SECONDS
from harness.process import WITH_PARENT

HERE = pathlib.Path(__file__).resolve().parent


def _command(client: str) -> list[str]:
    work_dir = os.environ["COMPAT_WORK_DIR"]
    if client == "librdkafka":
        return [sys.executable, str(HERE / "driver.py")]
    if client == "franz-go":
        try:
            return [str(packages.go_program(work_dir, HERE / "go"))]
        except FileNotFoundError as error:
            raise unittest.SkipTest(f"franz-go: {error}") from error
    if not java_programs.is_installed():
        raise unittest.SkipTest("needs Java")
    archives = packages.classpath(work_dir, java_programs.KAFKA / "pom.xml")
    classes = pathlib.Path(UNTIL_EXIT.enter_context(tempfile.TemporaryDirectory(dir=work_dir)))
    java_programs.compile_into(classes, archives, [HERE / "Driver.java", *EXAMPLES.glob("*.java")])
    options = ["-Xmx128m", *packages.FRUGAL_JVM, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error"]
    return ["java", *options, *java_programs.kafka_options(work_dir, classes), "Driver"]


class Driver:
    def __init__(self, client: str) -> None:
        self._client = client
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
        self._process = subprocess.Popen([*WITH_PARENT, *_command(client)], text=True, **pipes)
        UNTIL_EXIT.enter_context(self._process)
        UNTIL_EXIT.callback(self._process.kill)

    def __call__(self, *words: object) -> str:
        print(*words, file=self._process.stdin, flush=True)
        if not select.select([self._process.stdout], [], [], SECONDS)[0]:
            self._process.kill()
        line = self._process.stdout.readline()
        assert line, f"{self._client} has not responded to {words}"
        return line.strip()

    @contextlib.contextmanager
    def opened(self, *words: object) -> Iterator[None]:
        self(*words)
        try:
            yield
        finally:
            self("close")


driver_of = functools.cache(Driver)
