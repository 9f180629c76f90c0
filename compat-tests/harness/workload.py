# SPDX-License-Identifier: Apache-2.0
"""What runs against a cluster while it is in trouble, and what must hold in the end."""

import functools
import time
from collections.abc import Iterable, Mapping, Sequence

from confluent_kafka.admin import AdminClient, NewTopic

from harness import committed, readers, replicas
from harness import transaction_writer as load
from harness.cluster import ASK_SECONDS, SETTLE_SECONDS, Cluster
from harness.excuses import Excuses
from harness.stored import check_partition, read_partitions
from harness.transaction_checker import check as check_transactions  # likewise
from harness.wire import WireClient
from harness.writers import Committer, Writer

PARTITIONS = 3
WRITER_PAUSE_SECONDS = 0.05
REPLICATED = {"min.insync.replicas": "2"}
CONVERGE_SECONDS = 20
INTERNAL = ("__consumer_offsets", "__transaction_state")


def create_topic(
    bootstrap: str,
    topic: str,
    partitions: int = PARTITIONS,
    copies: int = 3,
    configs: Mapping[str, str] | None = None,
) -> None:
    admin = AdminClient({"bootstrap.servers": bootstrap})
    config = {**(REPLICATED if copies > 2 else {}), **(configs or {})}
    wanted = NewTopic(topic, partitions, copies, config=config)
    admin.create_topics([wanted])[topic].result(SETTLE_SECONDS)


class Records:
    """Two idempotent producers. Threads: the test's."""

    def __init__(
        self,
        cluster: Cluster,
        topic: str,
        copies: int = 3,
        configs: Mapping[str, str] | None = None,
    ) -> None:
        self.topic = topic
        self._cluster = cluster
        create_topic(cluster.bootstrap, topic, copies=copies, configs=configs)
        self.writers = [
            Writer(
                name,
                cluster.bootstrap,
                topic,
                PARTITIONS,
                True,
                codec,
                WRITER_PAUSE_SECONDS,
                cluster.in_flight_max,
            )
            for name, codec in (("exact", "none"), ("packed", "lz4"))
        ]
        for writer in self.writers:
            writer.start()

    def wait_for_progress(self, partitions: Iterable[int] = range(PARTITIONS)) -> float:
        """Until something that is sent from now on is acknowledged in each of these. Returns how
        long that has taken."""
        began = time.monotonic()
        wanted = [(writer, p, writer.sent[p]) for writer in self.writers for p in partitions]
        self._cluster.wait_for(
            lambda: all(number in writer.acknowledged[p] for writer, p, number in wanted),
            f"records of {self.topic} to be acknowledged",
        )
        return time.monotonic() - began

    def stop(self) -> list[str]:
        """Returns what went wrong with them, as sentences."""
        wrong = []
        for writer in self.writers:
            unanswered = writer.stop()
            if unanswered or writer.failed or writer.fatal:
                wrong.append(
                    f"{writer.name}: {unanswered} records without an answer, {writer.failed} "
                    f"refused, fatal: {writer.fatal}"
                )
        return wrong

    def check(self) -> list[str]:
        stored = read_partitions(self._cluster.bootstrap, self.topic, PARTITIONS)
        print(f"{self.topic}: {sum(map(len, stored.values()))} records", flush=True)
        return [
            f"{self.topic}: {what}"
            for partition, messages in stored.items()
            for what in check_partition(partition, messages, self.writers)
        ]

    def ends(self) -> dict[int, int]:
        """Once they have stopped: partition -> end of the log."""
        return {p: sum(writer.sent[p] for writer in self.writers) for p in range(PARTITIONS)}


class Transactions:
    """A producer of transactions, and a reader that follows. Threads: the test's."""

    def __init__(
        self,
        cluster: Cluster,
        topic: str,
        excuses: Excuses,
        configs: Mapping[str, str] | None = None,
    ) -> None:
        self.topic = topic
        self._cluster = cluster
        create_topic(cluster.bootstrap, topic, configs=configs)
        self._writer = load.Writer(
            cluster.bootstrap,
            topic,
            PARTITIONS,
            seed=0,
            excuses=excuses,
            in_flight_max=cluster.in_flight_max,
        )
        self._reader = committed.Follower(cluster.bootstrap, [topic], PARTITIONS)

    def wait_for_progress(self) -> None:
        """Until a transaction that began later than now is over."""
        before = len(self._writer.outcomes) + 1
        self._cluster.wait_for(
            lambda: self._writer.failure or len(self._writer.outcomes) > before,
            "a transaction to end",
        )

    def stop(self) -> list[str]:
        return [f"{self.topic}: {what}" for what in self._writer.stop()]

    def check(self) -> list[str]:
        """Once it has stopped."""
        bootstrap = self._cluster.bootstrap
        settled = functools.partial(
            committed.is_settled,
            AdminClient({"bootstrap.servers": bootstrap}),
            self.topic,
            PARTITIONS,
        )
        self._cluster.wait_for(settled, f"the transactions of {self.topic} to end")
        copy = committed.read_all(bootstrap, self.topic, PARTITIONS)
        got = self._reader.got[self.topic]
        self._cluster.wait_for(lambda: len(got) >= len(copy), f"{len(copy)} records to be followed")
        self._reader.stop()
        print(f"{self.topic}: {len(self._writer.outcomes)} transactions, {len(copy)} records")
        wrong = check_transactions(
            self._writer.sent,
            self._writer.outcomes,
            [load.to_seen(message) for message in copy],
            [load.to_seen(message) for message in got],
        )
        return [f"{self.topic}: {what}" for what in wrong]


class Groups:
    """Commits without members, and a group of each protocol that reads the records.

    Threads: the test's.
    """

    def __init__(self, cluster: Cluster, records: Records, excuses: Excuses) -> None:
        self._cluster = cluster
        self._records = records
        bootstrap, topic = cluster.bootstrap, records.topic
        self.committer = Committer(f"{topic}-committer", bootstrap, topic, PARTITIONS)
        self._members = [
            readers.Members(f"{topic}-{protocol}", bootstrap, topic, protocol, 2, excuses)
            for protocol in ("classic", "consumer")
        ]
        self.committer.start()
        for members in self._members:
            members.start()

    @property
    def names(self) -> list[str]:
        return [self.committer.group, *(members.group for members in self._members)]

    def wait_for_progress(self) -> float:
        began, before = time.monotonic(), self.committer.acknowledged() + 1
        self._cluster.wait_for(
            lambda: self.committer.acknowledged() > before, "a commit to be acknowledged"
        )
        return time.monotonic() - began

    def stop(self) -> None:
        self.committer.stop()
        for members in self._members:
            members.stop()

    def check(self) -> list[str]:
        """When no more records come: all are read, and no commit is forgotten. Stops."""
        self.committer.stop()
        wrong = self.committer.lost(self.committer.acknowledged()) + self.committer.commits.check()
        ends = self._records.ends()
        deadline = time.monotonic() + SETTLE_SECONDS
        for members in self._members:
            while not members.has_read(ends) and time.monotonic() < deadline:
                time.sleep(0.2)
            members.stop()
            found = members.errors + members.commits.check() + readers.check(members.history, ends)
            wrong += [f"{members.group}: {what}" for what in found]
        return wrong


def differences(cluster: Cluster, topics: Sequence[str]) -> list[str]:
    """Between the replicas of each partition, once they are in sync and nothing more comes."""
    cluster.wait_until_complete()
    # The ends follow: a replica may show only what it knows to be on all.
    deadline = time.monotonic() + CONVERGE_SECONDS
    while (wrong := _differences(cluster, topics)) and time.monotonic() < deadline:
        time.sleep(0.5)
    return wrong


def _differences(cluster: Cluster, topics: Sequence[str]) -> list[str]:
    clients = {
        node: WireClient(broker.place.address, "test", ASK_SECONDS)
        for node, broker in cluster.brokers.items()
    }
    wrong = []
    for topic in topics:
        for partition, told in cluster.partitions(topic).items():
            logs = {
                node: replicas.read_log(clients[node], topic, partition)
                for node in told["ReplicaNodes"]
            }
            wrong += replicas.compare(f"{topic}-{partition}", logs)
    for client in clients.values():
        client.close()
    return wrong
