#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What check_layering.py lets pass and what it refuses, on small trees."""

import pathlib
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))
import check_layering

FOLDERS = {
    "server": "engine/store",
    "engine/store": "format <rocksdb>",
    "engine/format": "",
    "engine/api": "",
}


class CheckLayering(unittest.TestCase):
    def problems(self, includes, folders=None):
        """`includes`: {file: what it includes}."""
        with tempfile.TemporaryDirectory() as root:
            for name, header in includes.items():
                file = pathlib.Path(root, name)
                file.parent.mkdir(parents=True, exist_ok=True)
                file.write_text(f'#include "{header}"\n')
            return check_layering.check(pathlib.Path(root), folders or FOLDERS)

    def test_a_folder_may_include_what_its_row_names_and_itself(self):
        self.assertEqual([], self.problems({"engine/store/a.cc": "engine/format/b.h"}))
        self.assertEqual([], self.problems({"engine/store/a.cc": "engine/store/a.h"}))
        self.assertEqual([], self.problems({"server/main.cc": "engine/store/a.h"}))

    def test_and_what_all_of_its_tree_may_if_that_stands_below(self):
        self.assertEqual([], self.problems({"engine/store/a.cc": "engine/api/b.h"}))

    def test_an_include_upwards_is_refused_with_file_and_line(self):
        self.assertEqual(
            ["engine/format/a.cc:1: engine/store/b.h: engine/format may not include engine/store"],
            self.problems({"engine/format/a.cc": "engine/store/b.h"}),
        )

    def test_a_circle_in_the_table_is_refused(self):
        folders = FOLDERS | {"engine/format": "store"}
        self.assertEqual(
            ["the row of engine/format names engine/store, which has no row below it"],
            self.problems({}, folders),
        )

    def test_a_folder_without_a_row_is_refused(self):
        self.assertIn("has no row", self.problems({"engine/new/a.cc": "engine/api/b.h"})[0])

    def test_libraries_are_for_those_who_name_them(self):
        self.assertEqual([], self.problems({"engine/store/a.cc": "rocksdb/db.h"}))
        self.assertEqual(
            ["engine/format/a.cc:1: rocksdb/db.h: <rocksdb> is not for it"],
            self.problems({"engine/format/a.cc": "rocksdb/db.h"}),
        )

    def test_waits_that_may_follow_the_system_clock_are_refused(self) -> None:
        for name in ("condition_variable_any", "shared_timed_mutex"):
            text = f'engine/api/b.h"\nstd::{name} a; // "'
            self.assertIn("a.cc:2: use CondVar", self.problems({"engine/api/a.cc": text})[0])
            self.assertEqual([], self.problems({"engine/api/a_test.cc": text}))

    def test_tests_see_their_whole_tree_and_nobody_sees_them(self):
        self.assertEqual([], self.problems({"engine/format/a_test.cc": "engine/store/b.h"}))
        self.assertEqual([], self.problems({"engine/testing/a.cc": "rocksdb/db.h"}))
        self.assertEqual(1, len(self.problems({"engine/format/a_test.cc": "server/b.h"})))
        self.assertEqual(1, len(self.problems({"engine/store/a.cc": "engine/testing/b.h"})))


if __name__ == "__main__":
    unittest.main()
