# SPDX-License-Identifier: Apache-2.0
"""One test for each way to copy a topic."""

import contextlib
import os
import pathlib
import re
import shutil
import tempfile
import unittest

from harness.page import DOCS
from model import CONFIGS_OF_WAYS, TOPICS
from oracle import Oracle, documented_rows
from ways import WAYS, Scene


class MatrixTest(unittest.TestCase):
    def test_the_manual_has_a_row_for_each_way(self) -> None:
        self.assertEqual(list(documented_rows()), list(WAYS))

    def test_the_model_has_each_topic_config_of_ours(self) -> None:
        page = (DOCS / "settings.md").read_text(encoding="utf-8")
        (section,) = (one for one in page.split("\n## ") if one.startswith("Topic"))
        documented = set(re.findall(r"^\| `(gneiss\.[\w.]+)`", section, re.MULTILINE))
        used = {name for configs in TOPICS.values() for name in configs if "gneiss." in name}
        self.assertEqual(documented, used | CONFIGS_OF_WAYS)

    def check(self, way: str) -> None:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="copies-", dir=os.environ["COMPAT_WORK_DIR"]))
        try:
            with contextlib.ExitStack() as stack:
                scene = Scene(stack, folder)
                copy = WAYS[way](scene)
                scene.model.writer.stop()
                Oracle(scene.model, copy, documented_rows()[way]).check()
        except Exception as error:
            for log in sorted(folder.glob("*/node-*/log")):
                problems = re.findall(r"^[^I].*\n", log.read_text(errors="replace"), re.MULTILINE)
                error.add_note(f"--- {log}\n{''.join(problems[-10:])}")
            raise
        shutil.rmtree(folder)


for name in WAYS:
    test_name = "_".join(["test", *re.findall(r"\w+", name)])
    setattr(MatrixTest, test_name, lambda self, way=name: self.check(way))
