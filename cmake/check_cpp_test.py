#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What check_cpp.py finds in sources that it reads as one."""

import contextlib
import io
import json
import pathlib
import shlex
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import check_cpp

REPOSITORY = check_cpp.ROOT
COUNT = 5
SOUND = "int Value{0}() {{ return {0}; }}\n"
TEST = "namespace {{\n[[maybe_unused]] const int kLocal = 1;\n{0}}}  // namespace\n"
LOCKED = """#pragma once
#include "protocol/base/mutex.h"
struct Counter {{
  gneiss::Mutex mutex;
  int count {0};
}};
"""
FAULTY = "const int& Same(const int& value) { return value; }\n"
FAULT = "bugprone-return-const-ref-from-parameter"


class CheckTidy(unittest.TestCase):
    def setUp(self):
        root = tempfile.TemporaryDirectory(suffix=" x")
        self.addCleanup(root.cleanup)
        self.sources = pathlib.Path(root.name, "server")
        self.build_dir = pathlib.Path(root.name, "build")
        self.sources.mkdir()
        self.build_dir.mkdir()
        self.compile([self.sources / f"{number}.cc" for number in range(10, 10 + COUNT)], "cxx")
        for number in range(10, 10 + COUNT):
            self.last = self.sources / f"{number}.cc"
            self.last.write_text(SOUND.format(number))

    def compile(self, sources: list[pathlib.Path], suffix: str) -> None:
        """As CMake joins sources with the suffix cxx, and join_tests.py with cc."""
        unity = self.build_dir / f"unity_0.{suffix}"
        unity.write_text("".join(f'#include "{source}"\n' for source in sources))
        command = shlex.join(["g++", "-std=c++23", f"-I{REPOSITORY}", "-o", "unity.o"])
        entry = {"directory": str(self.build_dir), "command": command, "file": str(unity)}
        (self.build_dir / "unity.o").touch()
        (self.build_dir / "compile_commands.json").write_text(json.dumps([entry]))

    def check(self, since: str | None = None) -> tuple[bool, str]:
        printed = io.StringIO()
        with contextlib.redirect_stdout(printed):
            good = check_cpp.check_tidy(self.build_dir, 1, since)
        return good, printed.getvalue()

    def test_a_fault_is_found_at_its_line_in_tests_that_share_names(self) -> None:
        first, second = self.sources / "a_test.cc", self.sources / "b_test.cc"
        first.write_text(TEST.format(""))
        second.write_text(TEST.format(f"[[maybe_unused]] {FAULTY}"))
        self.compile([first, second], "cc")
        good, printed = self.check()
        self.assertFalse(good)
        self.assertRegex(printed, rf"checked\n{second}:3:.*{FAULT}.\n\Z")

    def test_clangs_warnings_are_faults(self) -> None:
        self.last.write_text("int Narrow(long wide) { return wide; }")
        good, printed = self.check()
        self.assertFalse(good)
        self.assertIn("shorten-64-to-32", printed)

    def test_a_new_locking_rule_is_checked_in_unchanged_sources(self) -> None:
        header = self.sources / "counter.h"
        header.write_text(LOCKED.format(""))
        (self.sources / "10.cc").write_text('#include "counter.h"\n')
        (self.sources / "outer.h").write_text('#include "counter.h"\n')
        self.last.write_text('#include "outer.h"\nint Read(Counter& c) { return c.count; }')
        self.commit()
        header.write_text(LOCKED.format("GUARDED_BY(mutex)"))
        good, printed = self.check("HEAD")
        self.assertFalse(good)
        self.assertIn("requires holding mutex", printed)

    def test_what_was_not_compiled_since_a_good_check_is_left_out(self):
        self.assertTrue(self.check()[0])
        self.assertTrue(self.check()[1].startswith("0 of "))

    def commit(self) -> None:
        root = self.sources.parent
        self.enterContext(mock.patch.object(check_cpp, "ROOT", root))
        git = ["git", "-c", "user.name=test", "-c", "user.email=", "-c", "commit.gpgsign=false"]
        for arguments in (["init"], ["add", "."], ["commit", "-m", "passed"]):
            subprocess.run([*git, *arguments], cwd=root, capture_output=True, check=True)

    def test_since_a_commit_it_reads_changed_sources_and_an_includer_of_each_header(self) -> None:
        (self.sources / "inner.h").touch()
        (self.sources / "outer.h").write_text('#include "inner.h"\n')
        for name in ("11.cc", "12.cc"):
            (self.sources / name).write_text('#include "outer.h"\n')
        self.commit()
        self.assertTrue(self.check("HEAD")[1].startswith("0 of "))
        (self.sources / "inner.h").write_text(f"inline {FAULTY}")
        self.last.write_text(FAULTY.replace("Same", "Other"))
        good, printed = self.check("HEAD")
        self.assertFalse(good)
        self.assertTrue(printed.startswith("2 of "), printed)
        self.assertIn("inner.h:", printed)
        self.assertIn(f"{self.last}:", printed)

    def test_it_reads_all_if_the_commit_is_unknown(self) -> None:
        self.commit()
        self.assertTrue(self.check("0" * 40)[1].startswith(f"{COUNT} of "))

    def test_it_reads_all_if_the_checks_have_changed(self) -> None:
        self.commit()
        (self.sources.parent / ".clang-tidy").touch()
        self.assertTrue(self.check("HEAD")[1].startswith(f"{COUNT} of "))


if __name__ == "__main__":
    unittest.main()
