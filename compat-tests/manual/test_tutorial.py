# SPDX-License-Identifier: Apache-2.0
"""The commands of the README, and those of the tutorial with the output that it shows."""

import re
import sys

from harness.page import DOCS
from harness.process import WITH_PARENT, Process
from harness.waiting import wait_until
from manual_case import GNEISS, ManualCase

STEP = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:[^$`].*\n)*)", re.MULTILINE)


class TutorialTest(ManualCase):
    def make_cluster(self) -> str:
        script = DOCS.parent / "packaging/local_cluster.py"
        command = [*WITH_PARENT, sys.executable, str(script), GNEISS, "--port=0"]
        cluster = Process(command, self.folder / "cluster.log", self.folder)
        cluster.spawn()
        self.addCleanup(cluster.process.wait)
        self.addCleanup(cluster.process.terminate)
        ready = re.compile(r"node-1 pid=(\d+).*servers=(\S+)\nconsole at .*\n", re.DOTALL)
        found = wait_until(lambda: ready.search(cluster.log_tail()), cluster.log_tail, 120)
        self.page.words["PID"] = found[1]
        for port, address in enumerate(found[2].split(","), 9092):
            self.page.words[f"127.0.0.1:{port}"] = address
        return cluster.log_tail()

    def test_tutorial(self) -> None:
        self.open("tutorial.md")
        starts = {"make run": self.make_run, "make cluster": self.make_cluster}
        steps = STEP.findall((DOCS / "tutorial.md").read_text())
        self.assertIn(("kill -9 PID", ""), steps)
        for command, shown in steps:
            start = starts.get(command)
            output = start() if start else self.page.run(self.page.localize(command))
            parts = [" ".join(part.split()) for part in self.page.localize(shown).split("...")]
            pattern = ".*".join(map(re.escape, parts))
            self.assertRegex(" ".join(output.split()), f"^{pattern}$", command)

    def test_readme(self) -> None:
        self.open("../README.md")
        self.make_run()
        (commands,) = self.page.commands("Try it")
        _, record, families, batch = map(self.page.run, commands.splitlines())
        self.assertEqual(record, "hello, world\n")
        self.assertIn("greetings-0", families)
        self.assertRegex(batch, f"^0x0{{16}} .*{b'hello, world'.hex().upper()}")
