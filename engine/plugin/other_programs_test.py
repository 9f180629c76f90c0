#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""other_programs_test.py BUILD_DIR COMPILER: the plugin in a program that is not ours."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD, COMPILER = pathlib.Path(sys.argv.pop(1)), sys.argv.pop(1)
PLUGIN = BUILD / "lib/libgneiss_rocksdb_plugin.so"
HOST = BUILD / "tests/plugin_host"
FILTER = "orders-0 gneiss.LogFilter\n"
OLD_ROCKSDB = """#include <string>
namespace rocksdb { std::string GetRocksVersionAsString(bool) { return "6.11"; } }
int main() {}
"""
# As RocksDB's CMakeLists.txt and Makefile use a plugin.
AS_CMAKE_DOES = """cmake_minimum_required(VERSION 4.4)
project(rocksdb CXX)
set(PLUGINS gneiss)
add_subdirectory(plugin/gneiss)
file(WRITE sources "${gneiss_SOURCES}")
"""
AS_MAKE_DOES = """include plugin/gneiss/*.mk
plugin.so: $(addprefix out/plugin/gneiss/,$(gneiss_SOURCES:.cc=.o))
\t$(CXX) -shared -Wl,-z,defs,-u,$(gneiss_FUNC) $^ -o $@ $(LDFLAGS) -lrocksdb $(gneiss_LDFLAGS)
out/%.o: %.cc
\tmkdir -p $(@D) && $(CXX) -std=c++17 $(CXXFLAGS) $(CPPFLAGS) -fPIC -c $< -o $@
"""


def run(
    *command: str | pathlib.Path, preload: pathlib.Path | None = None
) -> subprocess.CompletedProcess[str]:
    environment = os.environ | ({"LD_PRELOAD": str(preload)} if preload else {})
    return subprocess.run(command, env=environment, capture_output=True, text=True, check=False)


class OtherProgramsTest(unittest.TestCase):
    folder: pathlib.Path
    store: pathlib.Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        gneiss, data = BUILD / "bin/gneiss", cls.folder / "data"
        command = [str(gneiss), f"--data_dir={data}", "--listeners=PLAINTEXT://127.0.0.1:0"]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as broker:
            try:
                assert broker.stdout is not None
                address = broker.stdout.readline().split()[1].rpartition("/")[2]
                producer = [str(gneiss), "console-producer", "--bootstrap-server", address]
                subprocess.run([*producer, "--topic", "orders"], input=b"one\n", check=True)
            finally:
                broker.terminate()
        options = data.glob("store-*/OPTIONS-*")
        cls.store = next(one.parent for one in options if "orders-0" in one.read_text())

    def succeed(self, *command: str | pathlib.Path, preload: pathlib.Path | None = None) -> str:
        done = run(*command, preload=preload)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertNotIn("gneiss plugin", done.stderr)
        return done.stdout

    def test_the_options_file_needs_the_plugin(self) -> None:
        self.assertIn("gneiss.", run(HOST, self.store).stderr)
        self.assertEqual(self.succeed(HOST, self.store, preload=PLUGIN), FILTER)

    def test_a_program_can_call_the_registrar(self) -> None:
        self.assertEqual(self.succeed(HOST, self.store, PLUGIN), "registered 2\n" + FILTER)

    def test_in_another_rocksdb_it_says_so_and_lets_the_program_go_on(self) -> None:
        source, program = self.folder / "old.cc", self.folder / "old"
        source.write_text(OLD_ROCKSDB)
        self.succeed(COMPILER, "-rdynamic", source, "-o", program)
        done = run(program, preload=PLUGIN)
        self.assertEqual(done.returncode, 0)
        self.assertRegex(done.stderr, r"built for RocksDB \d+\.\d+, but this program has 6\.11")

    def test_without_a_shared_rocksdb_it_says_so(self) -> None:
        done = run("true", preload=PLUGIN)
        self.assertEqual(done.returncode, 0)
        self.assertIn("has not loaded RocksDB", done.stderr)

    def test_the_files_for_rocksdb_plugins_name_all_that_it_needs(self) -> None:
        tree = self.folder / "rocksdb"
        (tree / "plugin").mkdir(parents=True)
        (tree / "plugin/gneiss").symlink_to(ROOT)
        (tree / "Makefile").write_text(AS_MAKE_DOES)
        flags = [f"CXX={COMPILER}"]
        if conda := os.environ.get("GNEISS_CONDA"):
            flags += [
                f"CPPFLAGS=-I{conda}/include",
                f"LDFLAGS=-L{conda}/lib -Wl,-rpath,{conda}/lib",
            ]
        self.succeed("make", "-C", tree, *flags)
        built = tree / "plugin.so"
        self.assertEqual(self.succeed(HOST, self.store, built), "registered 2\n" + FILTER)

        (tree / "CMakeLists.txt").write_text(AS_CMAKE_DOES)
        self.succeed("cmake", "-S", tree, "-B", tree / "cmake", f"-DCMAKE_CXX_COMPILER={COMPILER}")
        sources = (tree / "sources").read_text().split(";")
        self.assertEqual(len(sources), len(list(tree.glob("out/**/*.o"))))


if __name__ == "__main__":
    unittest.main()
