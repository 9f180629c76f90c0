#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""install_deps.sh on machines whose PATH has nothing but the scripts of a test."""

import pathlib
import subprocess
import tempfile
import unittest

SCRIPT = pathlib.Path(__file__).resolve().with_name("install_deps.sh")
DEBIAN = {
    "id": "echo 0",
    "env": 'shift; "$@"',
    "dpkg_query": "exit 1",
    "apt_cache": "echo Candidate: 1",
    "apt_get": 'echo "ran $*"',
}


class InstallDepsTest(unittest.TestCase):
    def install(self, code: int, deps: str = "", **programs: str) -> str:
        """The output. A program with an empty script is missing."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, script in (DEBIAN | programs).items():
            if script:
                program = folder / name.replace("_", "-")
                program.write_text(f"#!/bin/sh\n{script}\n")
                program.chmod(0o755)
        done = subprocess.run(
            [SCRIPT, "build", "test"],
            env={"PATH": str(folder), "DEPS": deps},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr

    def test_the_tests_do_not_need_the_package_that_upgrades_the_c_library(self) -> None:
        output = self.install(0)
        self.assertRegex(output, "ran install .* librocksdb-dev .* clang-19 ")
        self.assertNotIn("libclang-rt", output)

    def test_without_root_it_prints_the_command(self) -> None:
        for sudo in ("", "exit 1"):
            output = self.install(1, id="echo 1000", sudo=sudo)
            self.assertRegex(output, "apt-get satisfy .*'.* librocksdb-dev, .*'")

    def test_installed_packages_need_no_root(self) -> None:
        self.assertEqual(self.install(0, id="echo 1000", dpkg_query="echo ok installed"), "")

    def test_own_libraries_need_no_apt(self) -> None:
        self.assertIn("DEPS=no", self.install(1, apt_get=""))
        self.assertEqual(self.install(0, "no", apt_get=""), "")
        self.assertIn("DEPS=never is invalid", self.install(1, "never"))

    def test_an_unreachable_index_is_named_as_the_cause(self) -> None:
        for old_index in ("true", DEBIAN["apt_cache"]):
            output = self.install(1, apt_get="exit 100", apt_cache=old_index)
            self.assertIn("could not update its package index", output)

    def test_one_unreachable_source_does_not_stop_the_installation(self) -> None:
        self.assertIn("ran install", self.install(0, apt_get='[ $1 != update ] && echo "ran $*"'))


if __name__ == "__main__":
    unittest.main()
