# SPDX-License-Identifier: Apache-2.0
"""`gneiss backup` of COMPAT_BROKER."""

import json
import os
import shlex
import subprocess
from typing import Any

SECONDS = 120
PROBLEMS = 2


def run(bootstrap: str, *arguments: str, codes: tuple[int, ...] = (0,)) -> str:
    """Returns stdout, or stderr after an error. Without `bootstrap` it reads the bucket itself."""
    command = [shlex.split(os.environ["COMPAT_BROKER"])[0], "backup", *arguments]
    command += [f"--bootstrap-server={bootstrap}"] if bootstrap else []
    done = subprocess.run(command, capture_output=True, text=True, timeout=SECONDS, check=False)
    if done.returncode not in codes:
        raise AssertionError(f"{command}: {done.returncode}\n{done.stdout}\n{done.stderr}")
    return done.stderr if done.returncode == 1 else done.stdout


def report(bootstrap: str, *arguments: str) -> Any:
    """With the partitions by topic and number."""
    found = json.loads(run(bootstrap, *arguments, "--json", codes=(0, PROBLEMS)))
    found["partitions"] = {(one["topic"], one["partition"]): one for one in found["partitions"]}
    return found
