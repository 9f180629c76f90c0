# SPDX-License-Identifier: Apache-2.0
"""Workers accept, release and reject while they and a standalone broker are killed."""

import os

from standalone_case import StandaloneCase
from work_queue import WorkQueue


class KillsTest(StandaloneCase):
    def test_librdkafka(self) -> None:
        self.work(["librdkafka", "librdkafka"], kills=1)

    def test_all_clients_in_one_group(self) -> None:
        self.work(["java:batch_optimized", "java:record_limit", "librdkafka", "franz-go"], kills=3)

    def work(self, clients: list[str], kills: int) -> None:
        queue = WorkQueue("jobs", self.bootstrap, self.call, self.folder)
        self.addCleanup(queue.stop)
        queue.start(clients)
        for _ in range(int(os.environ.get("COMPAT_KILLS", kills))):
            queue.wait_for_progress()
            worker = queue.random.choice(list(queue.workers.values()))
            worker.kill()
            worker.start()
            queue.wait_for_progress()
            self.crash()
        queue.wait_for_progress()
        queue.drain_and_check(self.call)
