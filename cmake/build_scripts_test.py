#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""jobs.sh on machines made of files, and build_later.sh and join_tests.py on small projects."""

import fcntl
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
GIB = 1 << 30
PROJECT = """\
cmake_minimum_required(VERSION 4.4)
project(small NONE)
add_custom_command(OUTPUT bin/gneiss-tool DEPENDS tool
  COMMAND cp ../tool bin/gneiss-tool)  # into the placeholder's file, as mold writes
add_custom_target(gneiss-tool DEPENDS ${CMAKE_BINARY_DIR}/bin/gneiss-tool)
"""


class FolderCase(unittest.TestCase):
    def setUp(self) -> None:
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(suffix=" x")))

    def write(self, name: str, text: object) -> pathlib.Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(f"{text}\n")
        return path


class JobsTest(FolderCase):
    def jobs(self, gib: int, cgroups: str = "0::/") -> int:
        self.write("proc/meminfo", f"MemAvailable: {gib << 20} kB")
        self.write("proc/self/cgroup", cgroups)
        done = subprocess.run(
            [HERE / "jobs.sh", self.root],
            env={"PATH": os.environ["PATH"], "OMP_NUM_THREADS": "16"},  # what nproc then prints
            capture_output=True,
            text=True,
            check=True,
        )
        self.advice = done.stderr
        return int(done.stdout)

    def test_processors_and_memory_both_bound_the_jobs(self) -> None:
        self.assertEqual([self.jobs(64), self.jobs(8)], [16, 2])
        self.assertEqual(self.advice, "")

    def test_too_little_memory_gets_one_job_and_advice(self) -> None:
        self.assertEqual(self.jobs(1), 1)
        self.assertIn("UNITY=small", self.advice)

    def test_the_limits_of_a_parent_cgroup_count(self) -> None:
        self.write("sys/fs/cgroup/a/b/memory.max", "max")
        self.write("sys/fs/cgroup/a/b/cpu.max", "max 100000")
        self.write("sys/fs/cgroup/a/cpu.max", "250000 100000")
        self.assertEqual(self.jobs(64, "0::/a/b"), 3)
        self.write("sys/fs/cgroup/memory.max", 8 * GIB)
        self.assertEqual(self.jobs(64, "0::/a/b"), 2)

    def test_a_container_with_cgroups_v1_sees_its_group_at_the_root(self) -> None:
        groups = "4:memory:/docker/1\n2:cpu,cpuacct:/docker/1"
        self.write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", 100000)
        self.write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", -1)
        self.write("sys/fs/cgroup/memory/memory.limit_in_bytes", 8 * GIB)
        self.assertEqual(self.jobs(64, groups), 2)
        self.write("sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", 50000)
        self.assertEqual(self.jobs(64, groups), 1)


class BuildLaterTest(FolderCase):
    def setUp(self) -> None:
        """The background build waits until the test closes self.lock."""
        super().setUp()
        self.write("CMakeLists.txt", PROJECT)
        self.write("tool", '#!/bin/sh\necho "$1" "$(cat)"; exit 3')
        build = self.root / "build"
        self.tool = build / "bin" / "gneiss-tool"
        self.tool.parent.mkdir(parents=True)
        subprocess.check_output(["cmake", "-GNinja", "-S", self.root, "-B", build])
        self.lock = self.enterContext((build / ".lock").open("w"))
        fcntl.flock(self.lock, fcntl.LOCK_EX)
        reader, writer = os.pipe()  # at its end when the background build has ended
        self.background = self.enterContext(os.fdopen(reader))
        self.addCleanup(self.finish)
        script = '"$0" "$1" 1 gneiss-tool && kill -TERM 0'  # to the process group, as Ctrl-C
        done = subprocess.run(
            ["sh", "-c", script, HERE / "build_later.sh", build],
            process_group=0,
            pass_fds=[writer],
            check=False,
        )
        os.close(writer)
        self.assertEqual(done.returncode, -signal.SIGTERM)

    def finish(self) -> None:
        self.lock.close()
        self.background.read()

    def run_tool(self) -> tuple[int, str, str]:
        pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen([self.tool, "a b"], text=True, **pipes) as tool:
            notice = tool.stderr.readline()
            self.lock.close()
            out, errors = tool.communicate("input")
        self.assertIn("gneiss-tool is not built yet", notice)
        return tool.returncode, out, errors

    def test_the_build_outlives_the_broker(self) -> None:
        self.finish()
        self.assertEqual(self.tool.read_text(), (self.root / "tool").read_text())

    def test_a_missing_tool_says_so_and_runs_when_it_is_built(self) -> None:
        self.assertEqual(self.run_tool(), (3, "a b input\n", ""))

    def test_a_stopped_build_is_finished_by_the_placeholder(self) -> None:
        subprocess.run([HERE / "build_later.sh", "--stop", self.root / "build"], check=True)
        self.background.read()
        self.assertEqual(self.run_tool()[0], 3)

    def test_a_tool_older_than_the_broker_does_not_run(self) -> None:
        self.finish()
        self.write("build/bin/gneiss", "")
        (self.root / "tool").unlink()
        later = [HERE / "build_later.sh", self.root / "build", "1", "gneiss-tool"]
        reader, writer = os.pipe()
        self.addCleanup(self.enterContext(os.fdopen(reader)).read)
        subprocess.run(later, pass_fds=[writer], check=True)
        os.close(writer)
        self.assertEqual(self.run_tool()[0], 127)

    def test_a_tool_that_cannot_be_built_names_the_log(self) -> None:
        (self.root / "tool").unlink()
        code, _, errors = self.run_tool()
        self.assertEqual(code, 127)
        self.assertIn("tools.log", errors)


class JoinTestsTest(FolderCase):
    def test_only_the_unnamed_namespaces_of_tests_are_wrapped(self) -> None:
        text = "namespace a {\nnamespace {\nint x;\n}  // namespace\n}  // namespace a"
        test, fixture = self.write("log/a_test.cc", text), self.write("log/fixture.cc", text)
        subprocess.run([HERE / "join_tests.py", self.root / "out", test, fixture], check=True)
        wrapped = "namespace log_a_test { namespace {\nint x;\n} }"
        self.assertEqual(
            (self.root / "out").read_text(),
            f'#line 1 "{test}"\nnamespace a {{\n{wrapped}\n}}  // namespace a\n\n'
            f'#line 1 "{fixture}"\n{text}\n\n',
        )


if __name__ == "__main__":
    unittest.main()
