# SPDX-License-Identifier: Apache-2.0
"""Topics are copied by transactions while the broker and the copiers are killed: each record once.

    copy_run.py [CLIENT...]    of librdkafka, java, message-copier; all of them without arguments

COMPAT_KILLS says how often something is killed, COMPAT_BROKER_SHARE how much of that is the broker,
and COMPAT_SEED repeats the order of an earlier run.
"""

import contextlib
import functools
import os
import pathlib
import random
import shlex
import shutil
import sys
import tempfile
import time
from collections.abc import Callable

from confluent_kafka import Consumer, KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from copiers import SOURCE, Client, Copier, Java, Librdkafka, MessageCopier
from harness import committed, retries
from harness.broker_process import BrokerProcess
from harness.excuses import Excuses
from harness.seeds import chosen_seed
from harness.transaction_checker import Outcome, check
from harness.transaction_writer import Writer, to_seen
from harness.waiting import wait_until
from harness.wire import Fields, WireClient

PARTITIONS = 2
CLASSIC_GROUP = f"group-{Librdkafka.name}"
KILLS = int(os.environ.get("COMPAT_KILLS", "9"))
BROKER_SHARE = float(os.environ.get("COMPAT_BROKER_SHARE", "0.4"))  # of all kills
PROGRESS_SECONDS = 300  # much, for a machine on which others are at work
SHOWN = 50


class Run:
    """One run. Threads: one; the writer and the reader have their own."""

    def __init__(
        self, broker: BrokerProcess, clients: list[Client], seed: int, folder: pathlib.Path
    ) -> None:
        self.wrong: list[str] = []
        self._broker = broker
        self._killed_clients: set[str] = set()
        self._random = random.Random(seed)
        self._topics = [client.name for client in clients]
        self._admin = AdminClient({"bootstrap.servers": broker.bootstrap, **committed.RECONNECT})
        made = self._admin.create_topics(
            [NewTopic(name, PARTITIONS, 1) for name in (SOURCE, *self._topics)]
        )
        for future in made.values():
            future.result(60)
        starts = [TopicPartition(SOURCE, partition, 0) for partition in range(PARTITIONS)]
        settings = {"bootstrap.servers": broker.bootstrap, "group.id": CLASSIC_GROUP}
        with contextlib.closing(Consumer(settings)) as consumer:  # copier.py says why
            consumer.committed(starts, 60)  # waits for the coordinator
            consumer.commit(offsets=starts, asynchronous=False)
        self._excuses = Excuses()
        self._writer = Writer(broker.bootstrap, SOURCE, PARTITIONS, seed, self._excuses)
        self._reader = committed.Follower(broker.bootstrap, [SOURCE, *self._topics], PARTITIONS)
        self._copiers = [
            Copier(client, broker.bootstrap, number, folder)
            for client in clients
            for number in range(PARTITIONS)
        ]

    def run(self) -> None:
        try:
            self._wait_for_progress(self._topics)
            for _ in range(KILLS):
                time.sleep(self._random.uniform(0, 0.5))  # the moment of the kill
                self._kill()
            self._writer.stop()
            self._wait_for_the_rest()
        finally:
            self.wrong += self._writer.stop() + self._excuses.check()
            for copier in self._copiers:
                copier.kill()
                self.wrong += copier.deaths + retries.check_worker(copier.log, KILLS)
        try:
            self._check()
        finally:
            self._reader.stop()

    def _kill(self) -> None:
        if self._random.random() < BROKER_SHARE:
            with self._excuses.fault():
                self._broker.kill()
                self._broker.start()
                self._remove_killed_members()  # the stored group may still have them
                self._wait_for_progress(self._topics)
        else:
            copier = self._random.choice(self._copiers)
            self._killed_clients.add(f"copier-{copier.pid}")
            copier.kill()
            copier.start()
            self._remove_killed_members()
            self._wait_for_progress([copier.topic])

    def _remove_killed_members(self) -> None:
        """So the group rebalances without a session timeout that a stalled member could miss."""
        with contextlib.closing(WireClient(self._broker.bootstrap, "copy-run")) as client:

            def describe() -> Fields | None:
                (group,) = client.call("DescribeGroups", 5, Groups=[CLASSIC_GROUP])["Groups"]
                return None if group["ErrorCode"] else group

            for member in wait_until(describe, "the coordinator", PROGRESS_SECONDS)["Members"]:
                if member["ClientId"] in self._killed_clients:
                    client.call("LeaveGroup", 2, GroupId=CLASSIC_GROUP, MemberId=member["MemberId"])

    def _wait_for_progress(self, topics: list[str]) -> None:
        """Until each of these topics has grown."""
        before = self._reader.counts()
        self._wait(
            lambda: all(self._reader.counts()[topic] > before[topic] for topic in topics),
            f"{topics} to grow",
        )

    def _wait_for_the_rest(self) -> None:
        """Until all that a reader gets of the input is in each copy."""
        self._wait(lambda: self._is_settled(SOURCE), "the end of the writer's last transaction")
        expected = len(committed.read_all(self._broker.bootstrap, SOURCE, PARTITIONS))
        self._wait(
            lambda: min(self._reader.counts().values()) >= expected,
            f"{expected} records in each copy",
        )

    def _wait(self, condition: Callable[[], bool], what: str) -> None:
        deadline = time.monotonic() + PROGRESS_SECONDS
        while not condition():
            for failure in (self._writer.failure, self._reader.failure):
                if failure is not None:
                    raise failure
            if time.monotonic() > deadline:
                self.wrong.append(f"gave up waiting for {what}; there are {self._reader.counts()}")
                return
            for copier in self._copiers:
                copier.mend()
            time.sleep(0.02)

    def _is_settled(self, topic: str) -> bool:
        return committed.is_settled(self._admin, topic, PARTITIONS)

    def _check(self) -> None:
        writer = self._writer
        done = sum(outcome is Outcome.COMMITTED for outcome in writer.outcomes.values())
        print(
            f"{done} of {len(writer.outcomes)} transactions committed, of {len(writer.sent)} "
            f"records; read: {self._reader.counts()}"
        )
        for topic in (SOURCE, *self._topics):
            self._wait(functools.partial(self._is_settled, topic), f"{topic}'s transactions to end")
            copy = committed.read_all(self._broker.bootstrap, topic, PARTITIONS)
            self.wrong += [
                f"{topic}: {what}"
                for what in check(
                    writer.sent,
                    writer.outcomes,
                    [to_seen(message) for message in copy],
                    [to_seen(message) for message in list(self._reader.got[topic])],
                )
            ]


def main() -> int:
    work_dir = os.environ["COMPAT_WORK_DIR"]
    makers: dict[str, Callable[[], Client]] = {
        "librdkafka": Librdkafka,
        "java": lambda: Java(work_dir),
        "message-copier": lambda: MessageCopier(work_dir),
    }
    clients = [makers[name]() for name in sys.argv[1:] or makers]
    seed = chosen_seed()
    print(f"exactly once: {KILLS} kills, COMPAT_SEED={seed}", flush=True)
    folder = pathlib.Path(tempfile.mkdtemp(prefix="exactly-once-", dir=work_dir))
    broker = BrokerProcess(
        shlex.split(os.environ["COMPAT_BROKER"]), folder / "data", folder / "broker.log"
    )
    wrong: list[str] = []
    try:
        broker.start()
        run = Run(broker, clients, seed, folder)
        wrong = run.wrong
        run.run()
    except (AssertionError, RuntimeError, KafkaException) as error:
        wrong.append(repr(error))
    finally:
        if broker.running:
            broker.kill()
    if not wrong:
        shutil.rmtree(folder)
        return 0
    print(f"FAILED with COMPAT_SEED={seed}; data and logs are in {folder}")
    print("\n".join(wrong[:SHOWN]))
    print(f"end of the broker's log:\n{broker.log_tail()}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
