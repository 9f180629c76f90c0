# SPDX-License-Identifier: Apache-2.0
"""crash_test.py with many partitions that each get little, and so become steady."""

import sys
import time

import crash_test
from harness.waiting import wait_until

STEADY_SECONDS = 8  # of writes, until a partition gets segments
INDEX_SECONDS = 180


class SteadyRun(crash_test.CrashRun):
    """The first kill finds indexes that lack the newest batches. The others fall before, while and
    after partitions become steady again."""

    partitions = 100
    pause = 0.7  # about 10 KB/s for each partition, and 64 would make it busy

    def _wait_for_moment(self, life: int) -> None:
        if life == 0:
            wait_until(self._has_indexes, "indexes of segments", INDEX_SECONDS, 0.5)
        time.sleep(self._chance.uniform(0, 2 * STEADY_SECONDS))  # not a synchronisation

    def _has_indexes(self) -> bool:
        return len(list(self._folder.glob("**//*"))) >= self.partitions // 4


if __name__ == "__main__":
    sys.exit(crash_test.main(SteadyRun))
