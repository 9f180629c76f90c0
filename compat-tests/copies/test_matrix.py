# SPDX-License-Identifier: Apache-2.0
"""Each way to copy a topic, or those that the regular expression COMPAT_WAYS finds."""

import concurrent.futures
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

JOBS = 5  # they mostly wait for housekeeping


def check(way: str) -> None:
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


class MatrixTest(unittest.TestCase):
    def test_the_manual_has_a_row_for_each_way(self) -> None:
        self.assertEqual(list(documented_rows()), list(WAYS))

    def test_the_model_has_each_topic_config_of_ours(self) -> None:
        page = (DOCS / "settings.md").read_text(encoding="utf-8")
        (section,) = (one for one in page.split("\n## ") if one.startswith("Topic"))
        documented = set(re.findall(r"^\| `(gneiss\.[\w.]+)`", section, re.MULTILINE))
        used = {name for configs in TOPICS.values() for name in configs if "gneiss." in name}
        self.assertEqual(documented, used | CONFIGS_OF_WAYS)

    def test_ways(self) -> None:
        chosen = [way for way in WAYS if re.search(os.environ.get("COMPAT_WAYS", ""), way)]
        self.assertTrue(chosen)
        with concurrent.futures.ProcessPoolExecutor(JOBS) as pool:
            for way, checked in [(way, pool.submit(check, way)) for way in chosen]:
                with self.subTest(way):
                    checked.result()
