# SPDX-License-Identifier: Apache-2.0
"""Random trouble from a seed, for COMPAT_SECONDS; COMPAT_SEED repeats it.

COMPAT_TROUBLE=fill_disk,kill_broker keeps it to those kinds.
"""

import math
import os
import time
from collections.abc import Callable, Iterable, Iterator, Mapping

from compacted import Keys
from harness.cluster_case import ClusterCase
from harness.excuses import Excuses
from harness.seeds import chosen_seed
from harness.workload import Groups, Records, Transactions, create_topic, differences
from test_absence import has_stores
from trouble import Trouble

SECONDS = float(os.environ.get("COMPAT_SECONDS", "180"))
# Each round has topics of its own, and is checked at its end with all its records in memory.
ROUND_SECONDS_MAX = 1200


class TroubleCase(ClusterCase):
    configs: Mapping[str, str] | None = None  # of the topics that are not compacted

    def prepare(self) -> Trouble:
        seed = chosen_seed()
        self.say(f"COMPAT_SEED={seed}")
        first = self.unique("first")
        create_topic(self.bootstrap, first)
        self.write_to(first, b"record")  # each broker has a store now
        ours = filter(has_stores, self.cluster.brokers.values())
        return Trouble(self.cluster, {one.id: self.cluster.fit_disk(one) for one in ours}, seed)

    def run_round(self, trouble: Trouble, faults: Iterable[Callable[[], str]]) -> None:
        excuses = Excuses()
        records = self.run_beside(
            Records(self.cluster, self.unique("records"), configs=self.configs)
        )
        groups = self.run_beside(Groups(self.cluster, records, excuses))
        transactions = self.run_beside(
            Transactions(self.cluster, self.unique("transactions"), excuses, self.configs)
        )
        keys = self.run_beside(Keys(self.cluster, self.unique("keys")))
        records.wait_for_progress()
        wrong: list[str] = []
        began = time.monotonic()
        trouble.operations.topics = [records.topic, transactions.topic, keys.topic]
        for fault in faults:
            committed = groups.committer.acknowledged()
            with excuses.fault():
                what = fault()
                seconds = records.wait_for_progress()
                self.say(
                    f"{time.monotonic() - began:5.0f} s: {what}; went on after {seconds:.1f} s"
                )
                groups.wait_for_progress()
                transactions.wait_for_progress()
            wrong += groups.committer.lost(committed)
            if wrong:
                break
        wrong += records.stop() + transactions.stop() + keys.stop()
        self.cluster.wait_until_complete()
        wrong += groups.check() + records.check() + transactions.check() + keys.check()
        wrong += differences(self.cluster, [records.topic, transactions.topic])
        self.assert_nothing_wrong(wrong + excuses.check())


class TroubleTest(TroubleCase):
    def test_nothing_acknowledged_is_lost_in_random_trouble(self) -> None:
        trouble = self.prepare()
        if kinds := os.environ.get("COMPAT_TROUBLE"):
            trouble.keep_to(kinds.split(","))
        rounds = math.ceil(SECONDS / ROUND_SECONDS_MAX)

        def faults() -> Iterator[Callable[[], str]]:
            end = time.monotonic() + SECONDS / rounds
            while time.monotonic() < end:
                yield trouble.make

        for number in range(rounds):
            self.run_round(trouble, faults())
            self.doCleanups()
            self.say(f"nothing is wrong after round {number + 1} of {rounds}")
