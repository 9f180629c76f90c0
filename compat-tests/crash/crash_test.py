# SPDX-License-Identifier: Apache-2.0
"""kill -9 under load, many times; then everything acknowledged has to be there, once, in order.

COMPAT_SEED repeats the moments of an earlier run, COMPAT_KILLS changes how often the broker dies.
"""

import os
import pathlib
import random
import shlex
import shutil
import sys
import tempfile
import time

from confluent_kafka import KafkaException
from confluent_kafka.admin import AdminClient, NewTopic

from harness.broker_process import BrokerProcess
from harness.seeds import chosen_seed
from harness.stored import check_partition, read_partitions
from harness.waiting import wait_until
from harness.writers import PAUSE_SECONDS, RECONNECT, Committer, Writer

TOPIC = "crash"
GROUP = "crash-group"
KILLS = int(os.environ.get("COMPAT_KILLS", "25"))
PROGRESS_SECONDS = 60


class CrashRun:
    """One run: a broker, its writers, and what the run has found wrong so far. Threads: one."""

    partitions = 4
    pause = PAUSE_SECONDS

    def __init__(self, broker, folder, chance):
        self._broker = broker
        self._folder = folder
        self._chance = chance
        self._topics = []
        self.wrong = []

    def run(self):
        self._broker.start()
        self._create_topic(TOPIC, self.partitions)
        target = (self._broker.bootstrap, TOPIC, self.partitions)
        writers = [
            Writer("exact", *target, True, "none", self.pause),
            Writer("packed", *target, True, "lz4", self.pause),
            Writer("plain", *target, False, "none", self.pause),
        ]
        committer = Committer(GROUP, self._broker.bootstrap, TOPIC, self.partitions)
        everyone = [*writers, committer]
        for part in everyone:
            part.start()
        try:
            for life in range(KILLS):
                self._one_life(life, writers, committer)
            self._wait_for_progress(writers)
        finally:
            unanswered = [part.stop() for part in everyone]
        self._check_end(writers, unanswered)
        self._restart_in_order()
        self._check_log(writers)
        self.wrong += committer.lost(committer.acknowledged()) + committer.commits.check()
        if not committer.acknowledged():
            self.wrong.append("no commit was ever acknowledged")

    def _one_life(self, life, writers, committer):
        """Load, a kill at a random moment, a restart on the same data, and a first look."""
        self._wait_for_progress(writers)
        if life % 5 == 0:
            self._create_topic(f"{TOPIC}-{life}", 1)
        self._wait_for_moment(life)
        self._broker.kill()
        committed = committer.acknowledged()
        self._broker.start()
        self.wrong += committer.lost(committed)

    def _wait_for_moment(self, _life):
        time.sleep(self._chance.uniform(0, 0.8))  # the moment of the crash, not a synchronisation

    def _wait_for_progress(self, writers):
        """Until every writer has had further records acknowledged since now."""
        before = [writer.acknowledged_count() for writer in writers]
        wait_until(
            lambda: all(w.acknowledged_count() > b for w, b in zip(writers, before, strict=True)),
            lambda: f"progress: {[(w.name, w.acknowledged_count(), w.fatal) for w in writers]}",
            PROGRESS_SECONDS,
            0.01,
        )

    def _create_topic(self, name, partitions):
        admin = AdminClient({"bootstrap.servers": self._broker.bootstrap, **RECONNECT})
        admin.create_topics([NewTopic(name, partitions, 1)])[name].result(30)
        self._topics.append(name)

    def _restart_in_order(self):
        code = self._broker.stop()
        if code != 0:
            self.wrong.append(f"the clean stop gave exit code {code}")
        self._broker.start()

    def _check_end(self, writers, unanswered):
        if any(unanswered):
            self.wrong.append(f"records never answered: {unanswered}")
        for writer in writers:
            if writer.fatal is not None or (writer.idempotent and writer.failed):
                self.wrong.append(f"{writer.name}: {writer.failed} failed, fatal: {writer.fatal}")
            print(
                f"{writer.name}: {sum(writer.sent)} sent, {writer.acknowledged_count()} "
                f"acknowledged, {writer.failed} refused"
            )

    def _check_log(self, writers):
        admin = AdminClient({"bootstrap.servers": self._broker.bootstrap})
        known = admin.list_topics(timeout=30).topics
        self.wrong += [f"topic {name} is lost" for name in self._topics if name not in known]
        found = read_partitions(self._broker.bootstrap, TOPIC, self.partitions)
        for partition in range(self.partitions):
            self.wrong += check_partition(partition, found[partition], writers)
        print(f"{sum(map(len, found.values()))} records read back")


def main(kind=CrashRun):
    seed = chosen_seed()
    print(f"crash: {KILLS} kills, COMPAT_SEED={seed}", flush=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="crash-", dir=os.environ["COMPAT_WORK_DIR"]))
    broker = BrokerProcess(
        shlex.split(os.environ["COMPAT_BROKER"]), folder / "data", folder / "broker.log"
    )
    run = kind(broker, folder, random.Random(seed))
    try:
        run.run()
    except (AssertionError, RuntimeError, KafkaException) as error:
        run.wrong.append(repr(error))
    finally:
        if broker.running:
            broker.kill()
    if not run.wrong:
        shutil.rmtree(folder)
        return 0
    print(f"FAILED with COMPAT_SEED={seed}; data is in {folder}")
    print("\n".join(run.wrong[:50]))
    print(f"end of the broker's log:\n{broker.log_tail()}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
