# SPDX-License-Identifier: Apache-2.0

import pathlib
import tempfile
import unittest

from harness.case import CompatCase
from harness.child import Child


class ChildTest(CompatCase):
    def start(self, script: str, finishes: bool = False) -> Child:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        child = Child(["sh", "-c", f"echo started; {script}"], folder / "copier.log", finishes)
        child.start()
        self.addCleanup(child.kill)
        return child

    def wait_for_second_start(self, child: Child) -> None:
        def restarted() -> bool:
            child.mend()
            return child.log.read_text().count("started") > 1

        self.wait_until(restarted, "a second start")

    def test_a_program_that_dies_is_reported_with_its_last_output(self) -> None:
        child = self.start("echo fenced; exit 3", finishes=True)
        self.wait_for_second_start(child)
        self.assertEqual(child.deaths[0], "copier ended with exit code 3:\nstarted\nfenced\n")

    def test_exit_code_0_is_reported_unless_the_program_is_meant_to_finish(self) -> None:
        for finishes in (True, False):
            child = self.start("exit 0", finishes)
            self.wait_for_second_start(child)
            self.assertEqual(bool(child.deaths), not finishes)

    def test_a_program_that_the_test_kills_is_not_reported(self) -> None:
        child = self.start("exec sleep 600")
        child.kill()
        child.mend()
        self.assertEqual(child.deaths, [])


if __name__ == "__main__":
    unittest.main()
