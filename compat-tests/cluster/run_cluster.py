# SPDX-License-Identifier: Apache-2.0
"""run_cluster.py MODULE...: runs these tests on one cluster.

COMPAT_CLUSTER names the kinds of its brokers: gneiss (of COMPAT_BROKER), other (another build, of
COMPAT_OTHER_BROKER) or java. COMPAT_CONTROLLERS names the kind of its controllers; see cluster.py.
Modules that are not in ALL start clusters of their own.
"""

import os
import pathlib
import shutil
import sys
import tempfile
import time
import unittest

from harness import java_programs, unit
from harness.cluster import Cluster, broker_kinds
from harness.cluster_case import ClusterCase

ALL = [
    "test_join",
    "test_links",
    "test_followers",
    "test_stale_leader",
    "test_throttle",
    "test_failover",
    # It compares the bytes of compacted topics. The next one has a store salvaged, which flushes
    # them on one broker and so lets log compaction begin there.
    "test_coordinators",
    "test_elections",
    "test_excuses",
    "test_absence",
    "test_disks",
    "test_replica_state",
    "test_mixed",
    "test_trouble",
]
SKIPPED = 77


def run(names: list[str]) -> bool:
    tests = unittest.defaultTestLoader.loadTestsFromNames(names)
    return unit.Runner(verbosity=2).run(tests).wasSuccessful()


def main() -> int:
    names = sys.argv[1:] or ALL
    if not any(name.partition(".")[0] in ALL for name in names):
        return 0 if run(names) else 1
    if not java_programs.is_installed():
        return SKIPPED
    kinds = broker_kinds()
    folder = pathlib.Path(tempfile.mkdtemp(prefix="cluster-", dir=os.environ["COMPAT_WORK_DIR"]))
    began = time.monotonic()
    with Cluster(folder, kinds) as cluster:
        print(f"{kinds} serve after {time.monotonic() - began:.1f} s; logs in {folder}", flush=True)
        ClusterCase.cluster = cluster
        passed = run(names)
    if not passed:
        print(f"FAILED; data and logs are in {folder}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
