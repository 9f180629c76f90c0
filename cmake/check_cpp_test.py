#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What check_cpp.py finds in sources that it reads as one."""

import contextlib
import io
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import check_cpp

SOUND = """
namespace {{
constexpr int kLocal = {0};
int Value() {{ return kLocal; }}
}}  // namespace
int Value{0}() {{ return Value(); }}
"""
FAULTY = "const int& Same(const int& value) { return value; }\n"
FAULT = "bugprone-return-const-ref-from-parameter"


class CheckTidy(unittest.TestCase):
    def setUp(self):
        root = tempfile.TemporaryDirectory()
        self.addCleanup(root.cleanup)
        self.sources = pathlib.Path(root.name, "server")
        self.build_dir = pathlib.Path(root.name, "build")
        self.sources.mkdir()
        self.build_dir.mkdir()
        entries = []
        for number in range(10, 10 + check_cpp.SOURCES_AT_ONCE):
            source = self.sources / f"{number}.cc"
            source.write_text(SOUND.format(number))
            command = f"clang++-19 -std=c++23 -o {number}.o -c {source}"
            entries.append(
                {"directory": str(self.build_dir), "command": command, "file": str(source)}
            )
            (self.build_dir / f"{number}.o").touch()
        (self.build_dir / "compile_commands.json").write_text(json.dumps(entries))
        self.last = source

    def check(self, since: str | None = None) -> tuple[bool, str]:
        printed = io.StringIO()
        with contextlib.redirect_stdout(printed):
            good = check_cpp.check_tidy(self.build_dir, 1, since)
        return good, printed.getvalue()

    def test_names_that_all_sources_have_hide_no_fault(self):
        self.last.write_text(SOUND.format(99) + FAULTY)
        good, printed = self.check()
        self.assertFalse(good)
        self.assertIn(f"{self.last}:", printed)
        self.assertIn(FAULT, printed)

    def test_nor_do_classes_of_one_name(self):
        first = self.sources / "10.cc"
        first.write_text("struct Local { int in_first = 1; };")
        self.last.write_text(f"struct Local {{ {FAULTY} }}; int in_last = Local().in_last;")
        good, printed = self.check()
        self.assertFalse(good)
        self.assertIn(FAULT, printed)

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
        self.assertTrue(self.check("0" * 40)[1].startswith(f"{check_cpp.SOURCES_AT_ONCE} of "))

    def test_it_reads_all_if_the_checks_have_changed(self) -> None:
        self.commit()
        (self.sources.parent / ".clang-tidy").touch()
        self.assertTrue(self.check("HEAD")[1].startswith(f"{check_cpp.SOURCES_AT_ONCE} of "))


if __name__ == "__main__":
    unittest.main()
