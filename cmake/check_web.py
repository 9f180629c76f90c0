#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Lints the console's JavaScript and CSS with Biome, and checks their formatting.

Biome comes from npm in the version of biome/package-lock.json, once for each build directory.
"""

import argparse
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "compat-tests"))
from harness import packages


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build_dir", type=pathlib.Path, default=ROOT / "build")
    parser.add_argument("--write", action="store_true", help="format, and apply safe fixes")
    flags = parser.parse_args()
    modules = packages.node_modules(flags.build_dir.resolve() / "compat", ROOT / "cmake" / "biome")
    command = [str(modules / ".bin" / "biome"), "check", "--error-on-warnings", "web"]
    if flags.write:
        command.append("--write")
    return subprocess.run(command, cwd=ROOT / "server/admin/console", check=False).returncode


if __name__ == "__main__":
    sys.exit(main())
