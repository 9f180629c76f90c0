# SPDX-License-Identifier: Apache-2.0
"""Random trouble from a seed, for COMPAT_SECONDS; COMPAT_SEED repeats it.

COMPAT_TROUBLE=fill_disk,kill_broker keeps it to those kinds.
"""

import math
import os
import random
import time

from cluster_case import ClusterCase
from compacted import Keys
from harness.excuses import Excuses
from test_absence import has_stores
from trouble import Trouble
from workload import Groups, Records, Transactions, create_topic, differences

SECONDS = float(os.environ.get("COMPAT_SECONDS", "180"))
# Each round has topics of its own, and is checked at its end with all its records in memory.
ROUND_SECONDS_MAX = 1200


class TroubleTest(ClusterCase):
    def test_nothing_acknowledged_is_lost_in_random_trouble(self) -> None:
        seed = int(os.environ.get("COMPAT_SEED", random.SystemRandom().randrange(1 << 32)))
        self.say(f"{SECONDS:.0f} s, COMPAT_SEED={seed}")
        first = self.unique("first")
        create_topic(self.bootstrap, first)
        self.write_to(first, b"record")  # each broker has a store now
        ours = filter(has_stores, self.cluster.brokers.values())
        trouble = Trouble(self.cluster, {one.id: self.cluster.fit_disk(one) for one in ours}, seed)
        if kinds := os.environ.get("COMPAT_TROUBLE"):
            trouble.keep_to(kinds.split(","))
        rounds = math.ceil(SECONDS / ROUND_SECONDS_MAX)
        for number in range(rounds):
            self.run_round(trouble, SECONDS / rounds)
            self.doCleanups()
            self.say(f"nothing is wrong after round {number + 1} of {rounds}")

    def run_round(self, trouble: Trouble, length: float) -> None:
        excuses = Excuses()
        records = self.run_beside(Records(self.cluster, self.unique("records")))
        groups = self.run_beside(Groups(self.cluster, records, excuses))
        transactions = self.run_beside(
            Transactions(self.cluster, self.unique("transactions"), excuses)
        )
        keys = self.run_beside(Keys(self.cluster, self.unique("keys")))
        records.wait_for_progress()
        wrong: list[str] = []
        began = time.monotonic()
        while time.monotonic() - began < length and not wrong:
            committed = groups.committer.acknowledged()
            with excuses.fault():
                what = trouble.make()
                seconds = records.wait_for_progress()
                self.say(
                    f"{time.monotonic() - began:5.0f} s: {what}; went on after {seconds:.1f} s"
                )
                groups.wait_for_progress()
                transactions.wait_for_progress()
            wrong += groups.committer.lost(committed)
        wrong += records.stop() + transactions.stop() + keys.stop()
        self.cluster.wait_until_complete()
        wrong += groups.check() + records.check() + transactions.check() + keys.check()
        wrong += differences(self.cluster, [records.topic, transactions.topic])
        self.assert_nothing_wrong(wrong + excuses.check())
