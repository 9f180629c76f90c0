# SPDX-License-Identifier: Apache-2.0
"""producers.py ARCHIVE: has three combined nodes store more producers than a partition caches.

Producers expire by the broker's clock, after 25 days at most. So COMPAT_BROKER has to run with a
clock that is decades ahead: see README.md.
"""

import contextlib
import pathlib
import sys
import time

from features import store_both
from harness import nodes, records, share
from harness.case import CompatCase
from harness.cluster import Cluster
from harness.stored import read_partitions
from harness.wire import WireClient

TOPIC = "events"
PRODUCERS = range(1200)  # their ids, and their records' offsets; a partition caches 1056
FILLER = [bytes(1_000_000)] * 10  # a producer snapshot is written every 8 MB
OUT_OF_ORDER_SEQUENCE_NUMBER = 45
DECADE_SECONDS = 10 * 365 * 86400


def send(call: share.Call, producer: int, sequence: int) -> tuple[int, int]:
    """Returns the error code and the offset."""
    batch = records.batch([b"%d" % producer], producer_id=producer, epoch=0, sequence=sequence)
    (found,) = share.produce(call, TOPIC, batch)["Responses"][0]["PartitionResponses"]
    return found["ErrorCode"], found["BaseOffset"]


def producers_cluster(folder: pathlib.Path) -> Cluster:
    settings = {"log.retention.ms": -1, "log.message.timestamp.type": "LogAppendTime"}
    return Cluster(folder, ["gneiss"] * 3, settings=settings, controller_kind="combined")


class ProducersCase(CompatCase):
    def connect_to_leader(self, cluster: Cluster, replicas: list[int]) -> share.Call:
        cluster.move_leader(TOPIC, replicas)
        client = WireClient(cluster.brokers[replicas[0]].place.address, "producers")
        call = self.enterContext(contextlib.closing(client)).call
        topics = [{"Name": TOPIC, "Partitions": [{"Timestamp": -1}]}]
        self.wait_until(
            lambda: not share.errors(call("ListOffsets", 7, ReplicaId=-1, Topics=topics)),
            "the leader to serve",
        )
        return call

    def store_producers(self, folder: pathlib.Path, name: str) -> None:
        with producers_cluster(folder / name) as cluster:
            share.create_topic(cluster.ask, TOPIC, 1)
            call = self.connect_to_leader(cluster, [1, 2, 3])
            for producer in PRODUCERS:
                self.assertEqual(send(call, producer, 0), (0, producer))
            for value in FILLER:
                response = share.checked(share.produce(call, TOPIC, records.batch([value])))
                clock = response["Responses"][0]["PartitionResponses"][0]["LogAppendTimeMs"]
                self.assertGreater(clock / 1000, time.time() + DECADE_SECONDS, __doc__)
            (nodes.stop_together if name == "clean" else nodes.kill_together)(cluster.everyone())

    def check_producers(self, folder: pathlib.Path) -> None:
        """On the replica that was the leader, and on one that followed it."""
        values = [b"%d" % producer for producer in PRODUCERS] + FILLER
        with producers_cluster(folder) as cluster:
            for sequence, replicas in enumerate(([1, 2, 3], [2, 3, 1]), 1):
                call = self.connect_to_leader(cluster, replicas)
                self.assertEqual(send(call, 1, 5)[0], OUT_OF_ORDER_SEQUENCE_NUMBER)
                for producer in PRODUCERS:
                    self.assertEqual(send(call, producer, 0), (0, producer), "a retry")
                self.assertEqual(send(call, 0, sequence), (0, len(values)))
                values.append(b"0")
            stored = read_partitions(cluster.bootstrap, TOPIC, 1)[0]
            self.assertTrue(stored == list(enumerate(values)), "the log has other records")


if __name__ == "__main__":
    case = ProducersCase()
    store_both(case, case.store_producers, *sys.argv[1:])
