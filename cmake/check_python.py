#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_python.py --build_dir=DIR TASK...: our Python by the settings of pyproject.toml.

    lint    ruff finds no fault, and would format nothing otherwise
    types   mypy finds no fault; tests are left out
    format  ruff mends what it can, and formats

Both tools come from PyPI in the versions of requirements.txt, once for each build directory. Exit
code 77: skipped, since they are not there yet and PyPI does not answer.
"""

import argparse
import pathlib
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "compat-tests"))
from harness import packages

TASKS = {
    "lint": ["ruff check", "ruff format --check --diff"],
    "types": ["mypy"],
    "format": ["ruff check --fix", "ruff format"],
}


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--build_dir", type=pathlib.Path, default=ROOT / "build")
    parser.add_argument("tasks", nargs="+", choices=TASKS, metavar="TASK")
    flags = parser.parse_args()
    work_dir = flags.build_dir.resolve() / "compat"
    python = packages.python_with(work_dir, ROOT / "cmake" / "requirements.txt")
    failed = False
    for command in [command for task in flags.tasks for command in TASKS[task]]:
        tool, *arguments = command.split()
        cache = f"--cache-dir={work_dir / tool}-cache"
        done = subprocess.run([python, "-m", tool, *arguments, cache], cwd=ROOT, check=False)
        failed = failed or done.returncode != 0
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
