# SPDX-License-Identifier: Apache-2.0
"""A broker and the workers of one application, all of which are killed while it goes on.

COMPAT_KILLS says how often something is killed, COMPAT_SEED repeats the order of an earlier run.
"""

import os
import pathlib
import random
import shlex
import shutil
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

from confluent_kafka import KafkaException, Message
from confluent_kafka.admin import AdminClient, NewTopic

from harness import child, committed, retries
from harness.broker_process import BrokerProcess
from harness.seeds import chosen_seed

KILLS = int(os.environ.get("COMPAT_KILLS", "4"))
PROGRESS_SECONDS = 300  # much, for a machine on which others are at work
SHOWN = 50


class Trouble:
    """One run. What it is about is in a subclass. Threads: one."""

    topics: Sequence[str]  # to be created
    result: str  # the one that shows what was done
    partitions: int

    def __init__(self, broker: BrokerProcess, seed: int, folder: pathlib.Path) -> None:
        self.broker = broker
        self.random = random.Random(seed)
        self.folder = folder
        self.wrong: list[str] = []
        self._workers: list[child.Child] = []
        self.admin = AdminClient({"bootstrap.servers": broker.bootstrap, **committed.RECONNECT})

    def begin(self) -> list[child.Child]:
        """Starts the load, and returns the workers, which are started then."""
        raise NotImplementedError

    def started(self) -> None:
        """The workers run."""

    def finish(self) -> int:
        """Ends the load, and returns how many records the result is to have."""
        raise NotImplementedError

    def check(self, messages: list[Message]) -> list[str]:
        """What is wrong with the records of the result."""
        raise NotImplementedError

    def run(self) -> None:
        made = self.admin.create_topics(
            [NewTopic(name, self.partitions, 1) for name in self.topics]
        )
        for future in made.values():
            future.result(committed.ANSWER_SECONDS)
        self._workers = self.begin()
        follower = committed.Follower(self.broker.bootstrap, [self.result], self.partitions)
        try:
            for worker in self._workers:
                worker.start()
            self.started()
            # The broker and each worker in turn, in an order that hangs on the seed.
            victims: list[child.Child | None] = [None, *self._workers]
            self.random.shuffle(victims)
            for kill in range(KILLS):
                self._wait_for_progress(follower)
                time.sleep(self.random.uniform(0, 1))  # the moment of the kill
                self._kill(victims[kill % len(victims)])
            self._wait_for_progress(follower)
            expected = self.finish()
            self.wait(
                lambda: follower.counts()[self.result] >= expected,
                lambda: f"{expected} records; there are {follower.counts()[self.result]}",
            )
        finally:
            for worker in self._workers:
                worker.kill()
                self.wrong += worker.deaths + retries.check_worker(worker.log, KILLS)
            follower.stop()
        self.wait(
            lambda: committed.is_settled(self.admin, self.result, self.partitions),
            lambda: "the end of all transactions",
        )
        self.wrong += self.check(
            committed.read_all(self.broker.bootstrap, self.result, self.partitions)
        )

    def wait(self, condition: Callable[[], bool], what: Callable[[], str]) -> None:
        deadline = time.monotonic() + PROGRESS_SECONDS
        while not condition():
            if time.monotonic() > deadline:
                raise AssertionError(f"gave up waiting for {what()}")
            for worker in self._workers:
                self.supervise(worker)
            time.sleep(0.02)

    def supervise(self, worker: child.Child) -> None:
        worker.mend()

    def _kill(self, victim: child.Child | None) -> None:
        print(f"kills {victim.log.stem if victim else 'the broker'}", flush=True)
        if victim is None:
            self.broker.kill()
            self.broker.start()
        else:
            victim.kill()
            victim.start()

    def _wait_for_progress(self, follower: committed.Follower) -> None:
        before = follower.counts()[self.result]
        self.wait(
            lambda: follower.counts()[self.result] > before,
            lambda: f"more than {before} records in {self.result}",
        )


def run_with_broker(name: str, trouble: type[Trouble]) -> None:
    """The whole program."""
    seed = chosen_seed()
    print(f"{name}: {KILLS} kills, COMPAT_SEED={seed}", flush=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{name}-", dir=os.environ["COMPAT_WORK_DIR"]))
    broker = BrokerProcess(
        shlex.split(os.environ["COMPAT_BROKER"]), folder / "data", folder / "broker.log"
    )
    wrong: list[str] = []
    try:
        broker.start()
        run = trouble(broker, seed, folder)
        wrong = run.wrong
        run.run()
    except (AssertionError, OSError, RuntimeError, KafkaException) as error:
        wrong.append(repr(error))
    finally:
        if broker.running:
            broker.kill()
    if wrong:
        print(f"FAILED with COMPAT_SEED={seed}; data and logs are in {folder}")
        print("\n".join(wrong[:SHOWN]))
        print(f"end of the broker's log:\n{broker.log_tail()}")
        sys.exit(1)
    shutil.rmtree(folder)
