#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_cpp.py --build_dir=DIR TASK...: our C++ by .clang-format and .clang-tidy.

    lint    clang-format would change nothing
    tidy    clang-tidy, clang's warnings and its thread-safety analysis find no fault in what DIR
            was built from

Much of the time goes into headers, so it reads the sources of one unity file as one. Those of which
nothing was compiled since their last good check are left out.

With --since=COMMIT, which must have passed, it reads only the sources that differ from that commit,
one that includes each header that differs, and all that include one whose locking rules differ.
It reads all if .clang-tidy differs, or if git does not have the commit.
"""

import argparse
import dataclasses
import functools
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Collection
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

import join_tests

ROOT = pathlib.Path(__file__).resolve().parents[1]
FOLDERS = ("protocol", "engine", "server", "bench", "compat-tests")
SETTINGS = ROOT / ".clang-tidy"
WARNINGS = "-Wall -Wextra -Wshadow -Wconversion -Wnon-virtual-dtor -Wthread-safety"
LOCKING_RULE = "(GUARDED_BY|REQUIRES|EXCLUDES|ACQUIRE|RELEASE|CAPABILITY)[(]"
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # it walks a tree of gigabytes
FINDING = re.compile(r"^\S.*?:\d+:\d+: (?:warning|error): .*$", re.MULTILINE)


def check_form() -> bool:
    files = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*.*")]
    sources = sorted(path for path in files if path.suffix in {".cc", ".h"})
    command = ["clang-format-22", "--dry-run", "--Werror", *map(str, sources)]
    return subprocess.run(command, cwd=ROOT, check=False).returncode == 0


@dataclasses.dataclass
class Unit:
    """Our sources in one object file."""

    sources: list[str]
    flags: list[str]
    compiled_at: float
    joins_tests: bool


@functools.cache
def standard_library_flags(compiler: str) -> list[str]:
    """They give clang the headers that this GCC has."""
    libgcc, sysroot = (
        subprocess.check_output([compiler, f"-print-{what}"], text=True).strip()
        for what in ("libgcc-file-name", "sysroot")
    )
    return [f"--gcc-install-dir={pathlib.Path(libgcc).parent}", f"--sysroot={sysroot or '/'}"]


def compiled_units(build_dir: pathlib.Path) -> list[Unit]:
    """A source that several targets compile is in only one of them."""
    units, seen = [], set[str]()
    for entry in json.loads((build_dir / "compile_commands.json").read_text()):
        file, words = pathlib.Path(entry["file"]), shlex.split(entry["command"])
        built = pathlib.Path(entry["directory"], words[words.index("-o") + 1])
        if file.suffix not in {".cc", ".cxx"} or not built.exists():
            continue
        is_joined = file.name.startswith("unity_")
        names = re.findall(r'#(?:include|line 1) "(/.+)"', file.read_text()) if is_joined else []
        sources = [
            one
            for one in names or [str(file)]
            if one not in seen and not pathlib.Path(one).is_relative_to(build_dir)
        ]
        seen.update(sources)
        flags = [word for word in words if word.startswith(("-D", "-I", "-std="))]
        flags += [f"-isystem{word}" for last, word in pairwise(words) if last == "-isystem"]
        flags += standard_library_flags(words[0])
        units.append(
            Unit(sources, flags, built.stat().st_mtime, is_joined and file.suffix == ".cc")
        )
    return units


class Reader:
    """Lets clang-tidy read sources, and remembers when it found no fault in them."""

    def __init__(self, folder: pathlib.Path) -> None:
        folder.mkdir(exist_ok=True)
        self.folder = folder
        self.good = folder / "good.json"
        fresh = self.good.exists() and self.good.stat().st_mtime > SETTINGS.stat().st_mtime
        self.good_at: dict[str, float] = json.loads(self.good.read_text()) if fresh else {}
        self.lock = threading.Lock()

    def check(self, unit: Unit) -> bool:
        began = time.time()  # what is compiled meanwhile is due again
        with tempfile.TemporaryDirectory(dir=self.folder) as scratch:
            if not self._read(unit, scratch):
                return False
        with self.lock:
            self.good_at.update(dict.fromkeys(unit.sources, began))
            self.good.write_text(json.dumps(self.good_at, indent=0))
        return True

    @staticmethod
    def _read(unit: Unit, scratch: str) -> bool:
        prefix = scratch if unit.joins_tests else ""
        for source in unit.sources if prefix else ():
            copy = pathlib.Path(prefix + source)
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(join_tests.with_own_namespace(pathlib.Path(source)))
        joined = pathlib.Path(scratch, "joined.cc")
        joined.write_text("".join(f'#include "{prefix}{source}"\n' for source in unit.sources))
        command = ["clang-tidy-22", "--quiet", f"--config-file={SETTINGS}", str(joined), "--"]
        done = subprocess.run(
            [*command, *unit.flags, *WARNINGS.split()],
            env={**os.environ, **HUGE_PAGES},
            capture_output=True,
            text=True,
            check=False,
        )
        findings = FINDING.findall(done.stdout)
        for finding in findings:
            print(finding.removeprefix(prefix), flush=True)
        if done.returncode != 0 and not findings:
            print(f"clang-tidy ended with {done.returncode}: {done.stderr}", flush=True)
        return done.returncode == 0 and not findings


def changed_files(commit: str, *filters: str) -> set[str] | None:
    """Those of the working tree, new ones too. None if that is unknown."""
    names = []
    for arguments in (
        ["diff", "-z", "--name-only", "--relative", "--diff-filter=d", *filters, commit, "--"],
        ["ls-files", "-z", "--others", "--exclude-standard"],
    ):
        done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, check=False)
        if done.returncode != 0:
            return None
        names += os.fsdecode(done.stdout).split("\0")
    return {str(ROOT / name) for name in names if name}


@functools.cache
def direct_includes(path: str) -> list[str]:
    file = pathlib.Path(path)
    names = re.findall(r'^#include ["<](.+\.h)[">]', file.read_text(), re.MULTILINE)
    folders = (ROOT, file.parent, file.parent / "include")
    return [str(folder / name) for name in names for folder in folders if (folder / name).exists()]


def included_files(source: str) -> set[str]:
    found, pending = {source}, [source]
    while pending:
        new = set(direct_includes(pending.pop())) - found
        found |= new
        pending += new
    return found


def affected_sources(sources: Collection[str], commit: str) -> Collection[str]:
    changed = changed_files(commit)
    if changed is None or str(ROOT / SETTINGS.name) in changed:
        return sources
    stems = {path.rpartition(".")[0] for path in changed}
    new_rules = changed_files(commit, "-G", LOCKING_RULE) or set()
    chosen = []
    # Changed sources come first, then those of changed headers.
    for source in sorted(sources, key=lambda s: (s not in changed, s[:-3] not in stems, s)):
        included = included_files(os.path.normpath(source))
        if covered := (changed | new_rules) & included:
            chosen.append(source)
            changed -= covered
    return chosen


def check_tidy(build_dir: pathlib.Path, jobs: int, since: str | None = None) -> bool:
    units, reader = compiled_units(build_dir), Reader(build_dir / "tidy")
    sources = [source for unit in units for source in unit.sources]
    affected = set(affected_sources(sources, since) if since else sources)
    for unit in units:
        unit.sources = [
            one
            for one in unit.sources
            if one in affected and unit.compiled_at > reader.good_at.get(one, 0)
        ]
    due = sorted((unit for unit in units if unit.sources), key=lambda unit: -len(unit.sources))
    count = sum(len(unit.sources) for unit in due)
    print(f"{count} of {len(sources)} sources have to be checked", flush=True)
    with ThreadPoolExecutor(jobs) as pool:
        return all(list(pool.map(reader.check, due)))


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--build_dir", type=pathlib.Path, default=ROOT / "build")
    parser.add_argument("--jobs", type=int, default=1)
    parser.add_argument("--since", metavar="COMMIT")
    parser.add_argument("tasks", nargs="+", choices=("lint", "tidy"), metavar="TASK")
    flags = parser.parse_args()
    results = [
        check_form()
        if task == "lint"
        else check_tidy(flags.build_dir.resolve(), flags.jobs, flags.since)
        for task in flags.tasks
    ]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
