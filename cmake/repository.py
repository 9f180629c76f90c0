# SPDX-License-Identifier: Apache-2.0
"""The checkout that these scripts are in, and its history."""

import pathlib
import subprocess

ROOT = pathlib.Path(__file__).resolve().parents[1]


def git(*arguments: str) -> str | None:
    """Its output. None if it fails, as in sources that came without their history."""
    done = subprocess.run(
        ["git", *arguments], cwd=ROOT, capture_output=True, errors="replace", check=False
    )
    return done.stdout.strip() if done.returncode == 0 else None


def commit_id(name: str) -> str | None:
    return git("rev-parse", "--verify", "--short=10", f"{name}^{{commit}}")


def is_ancestor(older: str, newer: str) -> bool:
    """A commit is its own ancestor."""
    return git("merge-base", "--is-ancestor", older, newer) is not None


def listed(path: pathlib.Path) -> list[str]:
    """The lines of a list, without comments and empty lines."""
    lines = [line.strip() for line in path.read_text(encoding="utf-8").splitlines()]
    return [line for line in lines if line and not line.startswith("#")]
