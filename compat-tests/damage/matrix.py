# SPDX-License-Identifier: Apache-2.0
"""The damage matrix: every kind of file, damage, role and state of the broker (docs/damage.md).

A case is named KIND/DAMAGE/ROLE/STATE. Without --all or a pattern, a seeded part runs.
"""

import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import os
import pathlib
import random
import re
import shutil
import sys
import tempfile
import time
import traceback

import file_kinds
from harness.seeds import chosen_seed
from harness.shards import shard
from scenario import Case, Scenario

# These kinds are repaired differently in a cluster.
REPAIRED = "store-(wal|manifest)|sst-(state|log|compacted|compressed)|segment|metadata-sst"


def all_cases() -> list[Case]:
    return [
        Case(kind, *cell)
        for kind in file_kinds.KINDS
        for cell in itertools.product(kind.damages, kind.roles, kind.states)
        if cell[1:] != ("standalone", "all-killed")
    ]


def seeded_part(seed: int) -> list[Case]:
    """Each kind once on a standalone broker, and those that need it on a cluster."""
    cases = all_cases()
    random.Random(seed).shuffle(cases)
    part = {(case.kind, case.role == "standalone"): case for case in cases}
    always = [case for case in cases if str(case) == "store/delete/follower/all-killed"]
    return always + [
        case
        for (kind, is_alone), case in part.items()
        if is_alone or "standalone" not in kind.roles or re.fullmatch(REPAIRED, kind.name)
    ]


def run(case: Case, seed: int) -> str:
    folder = pathlib.Path(tempfile.mkdtemp(prefix="damage-", dir=os.environ["COMPAT_WORK_DIR"]))
    began = time.monotonic()
    scenario = None
    try:
        with contextlib.ExitStack() as stack:
            scenario = Scenario(stack, folder, case, seed)
            outcome = scenario.run()
    except AssertionError, OSError:
        done = scenario.done if scenario else "nothing"
        log = (folder / "node-1/log").read_text(errors="replace")
        problems = "".join(re.findall(r"^[^I].*\n", log, re.MULTILINE)[-15:])
        print(f"FAILED {case} in {folder}; {done}\n{traceback.format_exc()}{problems}", flush=True)
        return "FAILED"
    shutil.rmtree(folder)
    print(f"{outcome} {case} in {time.monotonic() - began:.1f} s; {scenario.done}", flush=True)
    return outcome


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--all", action="store_true")
    parser.add_argument(
        "--seed", type=int, default=chosen_seed(), help="chooses the part, files and bytes"
    )
    parser.add_argument("--shard", type=shard, default="1/1", metavar="I/N", help="every Nth case")
    parser.add_argument("--jobs", type=int, default=3)
    parser.add_argument("patterns", nargs="*", help="regular expressions for names of cases")
    flags = parser.parse_args()
    file_kinds.check_all_are_known(file_kinds.documented_names())
    cases = all_cases() if flags.all or flags.patterns else seeded_part(flags.seed)
    cases = [case for case in cases if re.match("|".join(flags.patterns), str(case))][flags.shard]
    print(f"{len(cases)} of {len(all_cases())} cases, --seed={flags.seed}", flush=True)
    with concurrent.futures.ProcessPoolExecutor(flags.jobs) as pool:
        outcomes = collections.Counter(pool.map(run, cases, itertools.repeat(flags.seed)))
    print(dict(outcomes))
    return 1 if outcomes["FAILED"] or not cases else 0


if __name__ == "__main__":
    sys.exit(main())
