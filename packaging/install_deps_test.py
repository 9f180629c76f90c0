#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""install_deps.sh on machines whose PATH has nothing but the scripts of a test."""

import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[1]
DEBIAN = {
    "id": "echo 0",
    "env": 'shift; "$@"',
    "dpkg_query": "exit 1",
    "apt_cache": "echo Candidate: 1",
    "apt_get": 'echo "ran $*"',
    "g++": "echo 16.2.0",
    "cmake": "echo cmake version 4.10.1",
    "python3": "echo Python 3.15.0",
}
# The script shows an installer's output only after a failure.
CONDA = 'echo "${0##*/} $*" >>"${0%/*}/../calls"; mkdir -p "$4/conda-meta"'


class InstallDepsTest(unittest.TestCase):
    def setUp(self) -> None:
        self.checkout = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.checkout / "packaging/conda").mkdir(parents=True)
        for name in ("environment.yml", "packaging/install_deps.sh", "packaging/conda/install.sh"):
            shutil.copy(ROOT / name, self.checkout / name)

    def install(
        self, code: int, deps: str = "", groups: str = "build test", **programs: str
    ) -> str:
        """The output. A program with an empty script is missing."""
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()), "bin")
        folder.mkdir()
        calls = folder.with_name("calls")
        calls.touch()
        for name, script in (DEBIAN | programs).items():
            if script:
                program = folder / name.replace("_", "-")
                program.write_text(f"#!/bin/sh\n{script}\n")
                program.chmod(0o755)
        for name in ("dirname", "ln", "mkdir", "realpath", "rm", "sort"):
            (folder / name).symlink_to(str(shutil.which(name)))
        done = subprocess.run(
            [self.checkout / "packaging/install_deps.sh", *groups.split()],
            env={"PATH": str(folder), "DEPS": deps},
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(done.returncode, code, done.stderr)
        return done.stdout + done.stderr + calls.read_text()

    def test_the_tests_do_not_need_the_package_that_upgrades_the_c_library(self) -> None:
        output = self.install(0)
        self.assertRegex(output, "ran install .* librocksdb-dev .* clang-tidy-22 ")
        self.assertNotIn("libclang-rt", output)

    def test_without_root_it_prints_the_command(self) -> None:
        for sudo in ("", "exit 1"):
            output = self.install(1, id="echo 1000", sudo=sudo)
            self.assertRegex(output, "apt-get satisfy .*'.* librocksdb-dev, .*'")

    def test_installed_packages_need_no_root(self) -> None:
        self.assertEqual(self.install(0, id="echo 1000", dpkg_query="echo ok installed"), "")

    def test_own_libraries_need_no_apt(self) -> None:
        self.assertIn("DEPS=no", self.install(1, "apt", apt_get=""))
        self.assertEqual(self.install(0, "no", apt_get=""), "")
        self.assertIn("DEPS=never is invalid", self.install(1, "never"))

    def test_an_unreachable_index_is_named_as_the_cause(self) -> None:
        for old_index in ("true", DEBIAN["apt_cache"]):
            output = self.install(1, apt_get="exit 100", apt_cache=old_index)
            self.assertIn("could not update its package index", output)

    def test_one_unreachable_source_does_not_stop_the_installation(self) -> None:
        self.assertIn("ran install", self.install(0, apt_get='[ $1 != update ] && echo "ran $*"'))

    def test_without_apt_and_conda_one_line_says_what_to_install(self) -> None:
        self.assertRegex(self.install(1, apt_get=""), r"\A.*no apt-get. Install micromamba.*\n\Z")

    def test_conda_takes_over_where_apt_cannot_install(self) -> None:
        for lack in ({"apt_get": ""}, {"id": "echo 1000"}, {"apt_cache": "echo Candidate: none"}):
            for name in ("micromamba", "mamba", "conda"):
                self.setUp()
                output = self.install(0, "", "build", **lack, **{name: CONDA})
                self.assertRegex(output, f"{name} create .* conda-forge .* rocksdb=11")
                self.assertNotIn("gtest", output)
                self.assertTrue((self.checkout / "build/conda/conda-meta").is_dir())

    def test_conda_does_not_take_over_for_packages_that_it_lacks(self) -> None:
        output = self.install(1, "", "fuzz", id="echo 1000", micromamba=CONDA)
        self.assertIn("apt-get satisfy", output)
        self.assertFalse((self.checkout / "build").exists())

    def test_one_line_names_all_tools_that_are_too_old(self) -> None:
        old = {"g++": "echo 12.2.0", "javac": "echo javac 17.0.2", "mvn": "echo Maven 3.10.0"}
        lacks = (
            "The PATH lacks GCC 16 (found 12.2.0), Go 1.27 (found none), Java 25 (found 17.0.2)."
        )
        for deps, more in (("apt", ""), ("", " fuzz")):
            output = self.install(1, deps, "build raft package" + more, micromamba=CONDA, **old)
            self.assertRegex(output, rf"\A{re.escape(lacks)} \S+toolchain.sh .*\n\Z")
        advice = " Install micromamba, mamba or conda, and run this command again.\n"
        self.assertEqual(self.install(1, "", "build raft package", **old), lacks + advice)

    def test_conda_takes_over_from_a_tool_that_is_too_old(self) -> None:
        output = self.install(0, cmake="echo cmake version 3.25.1", micromamba=CONDA)
        self.assertRegex(output, "lacks CMake 4.4 .* gxx=16.* cmake=4")
        self.assertNotIn("ran install", output)

    def test_an_environment_with_older_pins_is_replaced(self) -> None:
        self.install(0, "conda", "build", conda=CONDA)
        (self.checkout / "build-conda/conda-meta/gneiss-packages").write_text("clangxx=19.1.7\n")
        output = self.install(0, "", "build", conda=CONDA)
        self.assertIn("conda create", output)
        self.assertNotIn("clangxx", output)

    def test_the_toolchain_goes_into_nobodys_folder(self) -> None:
        precious = self.checkout / "home/tools/script"
        precious.parent.mkdir(parents=True)
        precious.touch()
        command = [ROOT / "packaging/conda/toolchain.sh", self.checkout / "home"]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertIn("is not empty", done.stderr)
        self.assertTrue(done.returncode == 1 and precious.exists())

    def test_apt_comes_first(self) -> None:
        self.assertNotIn("micromamba", self.install(0, micromamba=CONDA))

    def test_a_build_stays_with_conda_until_apt_is_asked_for(self) -> None:
        cache = self.checkout / "build/CMakeCache.txt"
        cache.parent.mkdir()
        cache.touch()
        self.install(0, "conda", "build", conda=CONDA)
        self.assertFalse(cache.exists())
        cache.touch()
        self.assertEqual(self.install(0, "", "build"), "")
        added = self.install(0, "", "test", conda=CONDA)
        self.assertRegex(added, "conda install .*rocksdb=.* gtest=")
        self.assertTrue(cache.exists())
        self.assertIn("ran install", self.install(0, "apt"))
        self.assertEqual(list(cache.parent.iterdir()), [])

    def test_a_failed_installation_is_repeated(self) -> None:
        output = self.install(1, "conda", conda="echo the cause; exit 1")
        self.assertRegex(output, "the cause\n.*could not install")
        self.assertFalse((self.checkout / "build/conda").is_symlink())
        self.assertIn("conda create", self.install(0, "conda", conda=CONDA))


if __name__ == "__main__":
    unittest.main()
