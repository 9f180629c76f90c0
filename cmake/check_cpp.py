#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_cpp.py --build_dir=DIR TASK...: our C++ by .clang-format and .clang-tidy.

    lint    clang-format would change nothing
    tidy    clang-tidy finds no fault in what DIR was built from

Nearly all of clang-tidy's time goes into the headers of libraries, so it reads many sources as one.
That some names are there twice then is no fault. But clang passes over what it does not understand
for that, such as the second class of a name, so such sources are read once more without the others.
Those of which nothing was compiled since their last good check are left out.

With --since=COMMIT, which must have passed, it reads only the sources that differ from that commit,
and one that includes each header that differs. It reads all if .clang-tidy differs, or if git does
not have the commit.
"""

import argparse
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

ROOT = pathlib.Path(__file__).resolve().parents[1]
FOLDERS = ("protocol", "engine", "server", "bench", "compat-tests")
SETTINGS = ROOT / ".clang-tidy"
SOURCES_AT_ONCE = 60
HUGE_PAGES = {"GLIBC_TUNABLES": "glibc.malloc.hugetlb=1"}  # it walks a tree of gigabytes
FINDING = re.compile(
    r"^(?P<source>\S+):(?P<line>\d+):\d+: (warning|error): (?P<what>.*) \[(?P<check>[\w.,-]+)\]$"
)


def check_form() -> bool:
    files = [path for folder in FOLDERS for path in (ROOT / folder).rglob("*.*")]
    sources = sorted(path for path in files if path.suffix in {".cc", ".h"})
    command = ["clang-format-19", "--dry-run", "--Werror", *map(str, sources)]
    return subprocess.run(command, cwd=ROOT, check=False).returncode == 0


class Compiled:
    """What the build has compiled: our sources, each with its newest object, and the flags."""

    def __init__(self, build_dir: pathlib.Path) -> None:
        self.objects: dict[str, float] = {}
        self.flags: dict[str, str] = {}  # by macro or folder: the first one holds
        for entry in json.loads((build_dir / "compile_commands.json").read_text()):
            if not entry["file"].endswith((".cc", ".cxx")):
                continue
            words = shlex.split(entry["command"])
            built = pathlib.Path(entry["directory"], words[words.index("-o") + 1])
            if not built.exists():
                continue
            for word in words:
                if word.startswith(("-D", "-I", "-std=")):
                    self.flags.setdefault(word.partition("=")[0], word)
            for source in self._sources(pathlib.Path(entry["file"])):
                if pathlib.Path(source).is_relative_to(build_dir):
                    continue  # generated
                newest = max(built.stat().st_mtime, self.objects.get(source, 0))
                self.objects[source] = newest

    @staticmethod
    def _sources(path: pathlib.Path) -> list[str]:
        joined = path.name.startswith("unity_")
        return (
            re.findall(r'#(?:include|line 1) "(/.+)"', path.read_text()) if joined else [str(path)]
        )


def hides_code(finding: re.Match[str]) -> bool:
    """Whether clang has passed over more than a name. It reads a function's second body, too."""
    if finding["check"] != "clang-diagnostic-error":
        return False
    if not finding["what"].startswith("redefinition of"):
        return True
    lines = pathlib.Path(finding["source"]).read_text().splitlines()
    return lines[int(finding["line"]) - 1].startswith(("class ", "struct ", "enum "))


class Reader:
    """Lets clang-tidy read sources, and remembers when it found no fault in them."""

    def __init__(self, folder: pathlib.Path, flags: list[str]) -> None:
        folder.mkdir(exist_ok=True)
        self.folder = folder
        self.flags = flags
        self.good = folder / "good.json"
        fresh = self.good.exists() and self.good.stat().st_mtime > SETTINGS.stat().st_mtime
        self.good_at: dict[str, float] = json.loads(self.good.read_text()) if fresh else {}
        self.lock = threading.Lock()

    def check(self, sources: list[str]) -> bool:
        began = time.time()  # what is compiled meanwhile is due again
        if not self._read(sources):
            return False
        with self.lock:
            self.good_at.update(dict.fromkeys(sources, began))
            self.good.write_text(json.dumps(self.good_at, indent=0))
        return True

    def _read(self, sources: list[str]) -> bool:
        with tempfile.NamedTemporaryFile("w", dir=self.folder, suffix=".cc") as joined:
            joined.writelines(f'#include "{source}"\n' for source in sources)
            joined.flush()
            command = ["clang-tidy-19", "--quiet", f"--config-file={SETTINGS}", joined.name, "--"]
            done = subprocess.run(
                [*command, *self.flags, "-ferror-limit=0"],
                env={**os.environ, **HUGE_PAGES},
                capture_output=True,
                text=True,
                check=False,
            )
        findings = [match for line in done.stdout.splitlines() if (match := FINDING.match(line))]
        if done.returncode != 0 and (done.returncode < 0 or not findings):
            print(f"clang-tidy ended with {done.returncode}: {done.stderr}", flush=True)
            return False
        ours = [one for one in findings if not one["check"].startswith("clang-diagnostic")]
        for finding in ours:
            print(finding[0], flush=True)
        hidden = [one for one in findings if hides_code(one)]
        passed_over = {one["source"] for one in hidden}
        again = [source for source in sources if source in passed_over]
        if len(again) == len(sources):  # the first of a name is read, so there is another cause
            print(f"clang cannot read it: {hidden[0][0]}", flush=True)
            return False
        return (not again or self._read(again)) and not ours


def changed_files(commit: str) -> set[str] | None:
    """Those of the working tree, new ones too. None if that is unknown."""
    names = []
    for arguments in (
        ["diff", "-z", "--name-only", "--relative", "--diff-filter=d", commit, "--"],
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
    chosen = []
    # Changed sources come first, then those of changed headers.
    for source in sorted(sources, key=lambda s: (s not in changed, s[:-3] not in stems, s)):
        if covered := changed & included_files(os.path.normpath(source)):
            chosen.append(source)
            changed -= covered
    return chosen


def check_tidy(build_dir: pathlib.Path, jobs: int, since: str | None = None) -> bool:
    compiled = Compiled(build_dir)
    reader = Reader(build_dir / "tidy", list(compiled.flags.values()))
    sources = affected_sources(compiled.objects, since) if since else compiled.objects
    due = sorted(one for one in sources if compiled.objects[one] > reader.good_at.get(one, 0))
    print(f"{len(due)} of {len(compiled.objects)} sources have to be checked", flush=True)
    groups = [due[i : i + SOURCES_AT_ONCE] for i in range(0, len(due), SOURCES_AT_ONCE)]
    with ThreadPoolExecutor(jobs) as pool:
        return all(list(pool.map(reader.check, groups)))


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
