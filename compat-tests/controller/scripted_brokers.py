# SPDX-License-Identifier: Apache-2.0
"""The requests of brokers, chosen at random from the state of the cluster. A few are invalid."""

import random

from controller_pair import CLUSTER_ID, ControllerPair, broker_epoch, topic_id
from harness.nodes import new_uuid
from metadata_replay import Record

BROKERS = [1, 2, 3, 4, 5]
STALE_EPOCH = -7
UNASSIGNED, LOST = "AAAAAAAAAAAAAAAAAAAAAQ", "AAAAAAAAAAAAAAAAAAAAAg"
FEATURES = [
    {"Name": name, "MinSupportedVersion": low, "MaxSupportedVersion": high}
    for name, low, high in [
        ("metadata.version", 7, 33),
        ("eligible.leader.replicas.version", 0, 1),
        ("group.version", 0, 1),
        ("kraft.version", 0, 1),
        ("share.version", 0, 2),
        ("streams.version", 0, 1),
        ("transaction.version", 0, 2),
    ]
]


class Script:
    def __init__(self, pair: ControllerPair, seed: int) -> None:
        self.pair = pair
        self.image = pair.image
        self.random = random.Random(seed)

    def rarely(self, *overrides: Record) -> Record:
        return self.random.choice(overrides) if self.random.random() < 0.2 else {}

    def any_partition(self) -> tuple[str, int, Record]:
        topic, index = self.random.choice(sorted(self.image.partitions))
        return topic, index, self.image.partitions[topic, index]


class ScriptedBrokers(Script):
    def __init__(self, pair: ControllerPair, seed: int) -> None:
        super().__init__(pair, seed)
        self._directories = {one: [new_uuid() for _ in range(1 + one // 4)] for one in BROKERS}

    def register(self, broker: int, **overrides: object) -> None:
        fields = {
            "BrokerId": broker,
            "ClusterId": CLUSTER_ID,
            "IncarnationId": new_uuid(),
            "Listeners": self.pair.listeners,
            "Features": FEATURES,
            "Rack": f"rack-{broker % 2}",
            "LogDirs": self._directories[broker],
        }
        self.pair.call("BrokerRegistration", 4, **fields | overrides)

    def heartbeat(self, broker: int, **overrides: object) -> Record:
        fields = _sender(broker) | {"CurrentMetadataOffset": lambda image: image.offset}
        return self.pair.call("BrokerHeartbeat", 2, **fields | overrides)

    def restart(self, broker: int) -> None:
        self.pair.call("UnregisterBroker", 0, BrokerId=broker)  # ends the session
        self.register(broker)

    def crash(self) -> None:
        self.restart(self.random.choice(BROKERS))

    def unfence(self) -> None:
        broker = self.random.choice(BROKERS)
        if self.image.brokers[broker]["InControlledShutdown"]:
            self.restart(broker)
        self.heartbeat(
            broker, **self.rarely({"CurrentMetadataOffset": 0}, {"BrokerEpoch": STALE_EPOCH})
        )

    def fence(self) -> None:
        self.heartbeat(self.random.choice(BROKERS), WantFence=True)

    def shut_down(self) -> None:
        broker = self.random.choice(BROKERS)
        self.heartbeat(broker, WantShutDown=True, **self.rarely({"WantFence": True}))
        self.alter_partition()
        self.heartbeat(broker, WantShutDown=True)
        for other in self._active():
            self.heartbeat(other)
        assert self.heartbeat(broker, WantShutDown=True)["ShouldShutDown"]

    def register_again(self) -> None:
        for broker in self._one_active():
            amendment = {"IncarnationId": self.image.brokers[broker]["IncarnationId"]}
            variants: list[Record] = [
                {"Rack": None},
                {"IncarnationId": new_uuid()},
                {"ClusterId": new_uuid()},
                {"IsMigratingZkBroker": True},
                {"LogDirs": []},
                {"LogDirs": [LOST]},
                {"LogDirs": self._directories[broker] * 2},
                {"Features": FEATURES[1:]},
                {"Features": FEATURES[:-1]},
                {"Features": [*FEATURES, {**FEATURES[0], "Name": "unknown"}]},
            ]
            self.register(broker, **amendment | self.random.choice(variants))

    def report_directories(self) -> None:
        for broker in self._one_active():
            own = self._directories[broker]
            trouble = self.random.choice(
                [{"OfflineLogDirs": own[1:]}, {"CordonedLogDirs": own[:1]}, {"CordonedLogDirs": []}]
            )
            self.heartbeat(broker, **trouble)

    def assign_directory(self) -> None:
        topic, index, partition = self.any_partition()
        broker = self.random.choice([*partition["Replicas"], 1])
        if broker in partition["LastKnownElr"]:
            return  # see README.md
        named = {"TopicId": topic_id(topic), "Partitions": [{"PartitionIndex": index}]}
        named |= self.rarely({"TopicId": new_uuid()}, {"Partitions": [{"PartitionIndex": 99}]})
        directory = {"Id": self.random.choice(self._directories[broker]), "Topics": [named]}
        directory |= self.rarely({"Id": LOST}, {"Id": UNASSIGNED})
        is_online = directory["Id"] in [UNASSIGNED, *self.image.brokers[broker]["LogDirs"]]
        pending = ("AddingReplicas", "RemovingReplicas", "EligibleLeaderReplicas")
        if not is_online and (partition["Leader"] < 0 or any(map(partition.get, pending))):
            return  # two changes in one request; see README.md
        self.pair.call("AssignReplicasToDirs", 0, **_sender(broker), Directories=[directory])

    def alter_partition(self) -> None:
        topic, index, partition = self.any_partition()
        leader, replicas = partition["Leader"], partition["Replicas"]
        isr = [
            one
            for one in replicas
            if one == leader or (one in self._active() and self.random.random() < 0.8)
        ]
        proposal = {
            "PartitionIndex": index,
            "LeaderEpoch": partition["LeaderEpoch"],
            "PartitionEpoch": partition["PartitionEpoch"],
            **_isr(isr),
        }
        proposal |= self.rarely(
            *(
                {key: partition[key] + by}
                for key in ("LeaderEpoch", "PartitionEpoch")
                for by in (-1, 1)
            ),
            *map(_isr, (replicas, BROKERS, isr[1:], isr * 2)),
            {"NewIsrWithEpochs": [{"BrokerId": leader, "BrokerEpoch": STALE_EPOCH}]},
            {"LeaderRecoveryState": 1},
            {"PartitionIndex": -1},
        )
        topics = [{"TopicId": topic_id(topic), "Partitions": [proposal]}]
        sender = _sender(leader) | self.rarely(_sender(replicas[0]))
        self.pair.call("AlterPartition", self.random.choice([2, 3]), **sender, Topics=topics)

    def allocate_producer_ids(self) -> None:
        self.pair.call("AllocateProducerIds", 0, **_sender(self.random.choice([*BROKERS, 9])))

    def _active(self) -> list[int]:
        states = sorted(self.image.brokers.items())
        return [
            one for one, state in states if not (state["Fenced"] or state["InControlledShutdown"])
        ]

    def _one_active(self) -> list[int]:
        """Empty if there is none."""
        return [self.random.choice(active)] if (active := self._active()) else []


def _sender(broker: int) -> Record:
    return {"BrokerId": broker, "BrokerEpoch": broker_epoch(broker)}


def _isr(brokers: list[int]) -> Record:
    return {"NewIsr": brokers, "NewIsrWithEpochs": [_sender(one) for one in brokers]}
