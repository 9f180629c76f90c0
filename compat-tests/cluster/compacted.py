# SPDX-License-Identifier: Apache-2.0
"""A compacted topic that is written to while a cluster is in trouble."""

import itertools
import random
import threading
import time

from confluent_kafka import KafkaError, KafkaException, Message, Producer

from harness import replicas
from harness.cluster import ASK_SECONDS, Cluster
from harness.wire import WireClient
from harness.workload import CONVERGE_SECONDS, PARTITIONS, create_topic
from harness.writers import DRAIN_SECONDS, RECONNECT

COMPACTED = {
    "cleanup.policy": "compact",
    "segment.bytes": str(1 << 20),
    "min.cleanable.dirty.ratio": "0.01",
}
KEYS = 600
TOMBSTONE_SHARE = 0.1
PAUSE_SECONDS = 0.05
RECORDS_AT_ONCE = 10
# Now and then so much at once that a partition writes into a file of its own.
BURST_SHARE = 0.003
BURST = [500_000] * 8
# A second producer writes so seldom that compaction removes its last batch meanwhile, though not
# its first. A new replica that leads must still know its sequence number.
SELDOM_SECONDS = 40
KEPT, OVERWRITTEN = b"kept", b"overwritten"


class Keys:
    """An idempotent producer that overwrites and deletes a few keys. Threads: the test's."""

    def __init__(self, cluster: Cluster, topic: str) -> None:
        self.topic = topic
        self._cluster = cluster
        create_topic(cluster.bootstrap, topic, configs=COMPACTED)
        self._newest: list[dict[bytes | None, bytes]] = [{} for _ in range(PARTITIONS)]
        self._numbers = itertools.count()
        self._errors: set[str] = set()
        self._random = random.Random(0)
        self._producer, self._seldom = (
            Producer(
                {
                    "bootstrap.servers": cluster.bootstrap,
                    "enable.idempotence": True,
                    "max.in.flight": cluster.in_flight_max,
                    **RECONNECT,
                }
            )
            for _ in range(2)
        )
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run, name=topic)
        self._thread.start()

    def stop(self) -> list[str]:
        """Returns what went wrong, as sentences."""
        self._stopping.set()
        self._thread.join()
        if unanswered := self._producer.flush(DRAIN_SECONDS) + self._seldom.flush(DRAIN_SECONDS):
            self._errors.add(f"{unanswered} records without an answer")
        return [f"{self.topic}: {error}" for error in sorted(self._errors)]

    def check(self) -> list[str]:
        """Once it has stopped: each replica has the newest value of each key, and no other key."""
        deadline = time.monotonic() + CONVERGE_SECONDS
        while (wrong := self._differences()) and time.monotonic() < deadline:
            time.sleep(0.5)
        print(f"{self.topic}: {next(self._numbers)} records of {KEYS} keys", flush=True)
        return wrong

    def _differences(self) -> list[str]:
        wrong = []
        for partition, told in self._cluster.partitions(self.topic).items():
            for node in told["ReplicaNodes"]:
                client = WireClient(self._cluster.brokers[node].place.address, "test", ASK_SECONDS)
                found = replicas.read_keys(client, self.topic, partition)
                client.close()
                if other := {key for key, _ in found.items() ^ self._newest[partition].items()}:
                    wrong.append(f"{self.topic}-{partition}: broker {node} differs in {other}")
        return wrong

    def _run(self) -> None:
        key, due = KEPT, 0.0
        while not self._stopping.wait(PAUSE_SECONDS):
            if time.monotonic() > due:
                for partition in range(PARTITIONS):
                    self._send_same(self._seldom, partition, key)
                key, due = OVERWRITTEN, time.monotonic() + SELDOM_SECONDS
            partition = self._random.randrange(PARTITIONS)
            self._send_same(self._producer, partition, OVERWRITTEN)
            is_burst = self._random.random() < BURST_SHARE
            for size in BURST if is_burst else [500] * RECORDS_AT_ONCE:
                self._send(partition, size)
            self._producer.poll(0)

    def _send_same(self, producer: Producer, partition: int, key: bytes) -> None:
        """The key is the value, so the order between the producers does not matter."""
        self._newest[partition][key] = key
        try:
            producer.produce(self.topic, key, key, partition, on_delivery=self._answered)
        except (KafkaException, SystemError) as error:  # after a fatal error
            self._errors.add(str(error))

    def _send(self, partition: int, size: int) -> None:
        key = b"%d" % self._random.randrange(KEYS // PARTITIONS)
        value = (b"%d" % next(self._numbers)).ljust(size)
        deletes = self._random.random() < TOMBSTONE_SHARE
        self._newest[partition][key] = value
        if deletes:
            del self._newest[partition][key]
        self._producer.produce(
            self.topic, None if deletes else value, key, partition, on_delivery=self._answered
        )

    def _answered(self, error: KafkaError | None, _: Message) -> None:
        if error is not None:
            self._errors.add(str(error))
