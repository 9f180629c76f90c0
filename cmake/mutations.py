#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Puts each fault of a mutations.toml into a copy of the source, and requires that the file's
simulation fails. It needs a Ninja build of that simulation, which it does not change.
"""

import argparse
import concurrent.futures
import dataclasses
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import tomllib

ROOT = pathlib.Path(__file__).resolve().parents[1]
RARE_FAULT_SEEDS = 100_000


@dataclasses.dataclass(frozen=True)
class Simulation:
    """The table [simulation] of the file."""

    test: str  # its ctest entry
    program: str  # which has its cases
    library: str  # whose compiler options the edited files get
    seeds: str  # the prefix of its variables
    folders: list[str]  # of the files that are named
    callers: list[str]  # in a unity build these call edited code directly, or have inlined it

    def source(self, file: str) -> str:
        (path,) = [path for folder in self.folders for path in (ROOT / folder).rglob(file)]
        return path.read_text()


@dataclasses.dataclass(frozen=True)
class Mutation:
    name: str
    edits: list[list[str]]
    seed: int | None = None

    def sources(self, simulation: Simulation) -> dict[str, str]:
        """The edited files by name."""
        edited: dict[str, str] = {}
        for file, text, replacement in self.edits:
            pattern = r"\s*".join(map(re.escape, text.split()))
            before = edited.get(file) or simulation.source(file)
            edited[file], count = re.subn(pattern, replacement, before)
            if count != 1:
                sys.exit(f"mutations.toml: {self.name}: {file} has {text!r} {count} times")
        return edited


class Builder:
    """Links the test program again, with other objects before its own."""

    def __init__(self, build: pathlib.Path, work: pathlib.Path, simulation: Simulation) -> None:
        self.build, self.work, self.simulation = build, work, simulation
        entries = json.loads((build / "compile_commands.json").read_text())
        command = next(
            e["command"] for e in entries if f"/{simulation.library}.dir/Unity" in e["file"]
        )
        self.compiler = [*shlex.split(command.partition(" -o ")[0]), "-w", "-O1"]
        link = subprocess.check_output(
            ["ninja", "-t", "commands", "-s", simulation.program], cwd=build, text=True
        )
        self.linker = shlex.split(link.split("&&")[1])

    def compile(self, file: str, text: str) -> str:
        path = self.work / file
        path.write_text(text)
        subprocess.run([*self.compiler, "-c", path, "-o", f"{path}.o"], cwd=self.build, check=True)
        return f"{path}.o"

    def link(self, name: str, objects: list[str]) -> pathlib.Path:
        program = self.work / name / self.simulation.test  # which selects its cases
        program.parent.mkdir()
        built = self.simulation.program
        linker, *words = [str(program) if word == built else word for word in self.linker]
        command = [linker, "-Wl,--allow-multiple-definition", *objects, *words]
        subprocess.run(command, cwd=self.build, check=True)
        return program


def simulate(mutation: Mutation, builder: Builder, unchanged: dict[str, str]) -> str | None:
    """What the simulation has found, if anything."""
    edited = {
        file: builder.compile(f"{mutation.name}-{file}", text)
        for file, text in mutation.sources(builder.simulation).items()
    }
    program = builder.link(mutation.name, list((unchanged | edited).values()))
    env = {name: value for name, value in os.environ.items() if "_SEED" not in name}
    if mutation.seed is not None:
        env[f"{builder.simulation.seeds}_SEED"] = str(mutation.seed)
        env[f"{builder.simulation.seeds}_SEEDS"] = str(RARE_FAULT_SEEDS)
    run = subprocess.run(
        [program, "--gtest_filter=*NothingIsLost*"],
        env=env,
        capture_output=True,
        text=True,
        check=False,
    )
    program.unlink()
    if found := re.search(r'Which is: "(.+?)".*?SEED=(\d+)', run.stdout, re.DOTALL):
        return f"seed {found[2]}: {found[1]}"
    if found := re.search(r"Failure\n(.*?)Google Test trace.*?SEED=(\d+)", run.stdout, re.DOTALL):
        return f"seed {found[2]}: {' '.join(found[1].split())}"
    if found := re.search(r"Check failed.*", run.stderr):
        return found[0]
    if run.returncode != 0:
        print(f"{mutation.name} ends with {run.returncode}:\n{run.stdout}{run.stderr}", flush=True)
    return None


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build_dir", type=pathlib.Path, default=ROOT / "build")
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--check", action="store_true", help="only check that the edits apply")
    parser.add_argument("file", type=pathlib.Path, help="a mutations.toml")
    parser.add_argument("patterns", nargs="*", help="regular expressions for names of faults")
    flags = parser.parse_args()
    table = tomllib.loads(flags.file.read_text())
    simulation = Simulation(**table.pop("simulation"))
    mutations = [Mutation(name, **entry) for name, entry in table.items()]
    edited = {file for mutation in mutations for file in mutation.sources(simulation)}
    files = sorted({*simulation.callers, *edited})
    if flags.check:
        return 0
    mutations = [one for one in mutations if re.search("|".join(flags.patterns), one.name)]
    missed = 0
    with (
        tempfile.TemporaryDirectory() as work,
        concurrent.futures.ThreadPoolExecutor(flags.jobs) as pool,
    ):
        builder = Builder(flags.build_dir.resolve(), pathlib.Path(work), simulation)
        objects = pool.map(builder.compile, files, map(simulation.source, files))
        unchanged = dict(zip(files, objects, strict=True))
        if problem := simulate(Mutation("none", []), builder, unchanged):
            sys.exit(f"The simulation fails without a fault: {problem}")
        problems = pool.map(lambda mutation: simulate(mutation, builder, unchanged), mutations)
        for mutation, problem in zip(mutations, problems, strict=True):
            print(f"{mutation.name}: {problem or 'NOT NOTICED'}", flush=True)
            missed += problem is None
    print(f"{len(mutations) - missed} passed, {missed} failed")
    return 1 if missed or not mutations else 0


if __name__ == "__main__":
    sys.exit(main())
