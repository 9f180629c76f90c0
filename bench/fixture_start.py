#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What a broker of the pytest wheel costs a test: start, stop and removal of its data.

Run it with a Python that has the wheel installed. TMPDIR chooses the file system.
"""

import argparse
import json
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from pytest_gneiss import Broker


def write_seed(path: Path) -> None:
    """Three partitions, 1000 records of 100 bytes and a committed offset."""
    lines = [
        {"topic": "orders", "partitions": 3},
        *({"topic": "orders", "key": str(key), "value": "x" * 100} for key in range(1000)),
        {"group": "billing", "topic": "orders", "partition": 0, "offset": 1},
    ]
    path.write_text("\n".join(map(json.dumps, lines)))


def measure(rounds: int, seed: Path | None = None, snapshot: Path | None = None) -> str:
    times = []
    for _ in range(rounds):
        start = time.perf_counter()
        Broker(seed=seed, snapshot=snapshot).stop()
        times.append(1000 * (time.perf_counter() - start))
    return f"{statistics.median(times):.0f} ({min(times):.0f}..{max(times):.0f}) ms"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--rounds", type=int, default=50)
    rounds = parser.parse_args().rounds
    with tempfile.TemporaryDirectory() as directory:
        seed, snapshot = Path(directory, "seed.jsonl"), Path(directory, "snapshot")
        write_seed(seed)
        with Broker(seed=seed) as broker:
            flags = [f"--data_dir={broker.data_dir}", f"--to={snapshot}"]
            subprocess.check_output([sys.executable, "-m", "pytest_gneiss", "snapshot", *flags])
        print("empty   ", measure(rounds))
        print("seed    ", measure(rounds, seed=seed))
        print("snapshot", measure(rounds, snapshot=snapshot))


if __name__ == "__main__":
    main()
