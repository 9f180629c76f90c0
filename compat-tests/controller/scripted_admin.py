# SPDX-License-Identifier: Apache-2.0
"""The requests of an operator, chosen at random from the state of the cluster."""

from controller_pair import CONTROLLER_ID
from harness.nodes import new_uuid
from scripted_brokers import BROKERS, FEATURES, Script

TOPICS_MAX = 3
TOPIC, BROKER = 2, 4  # config resources
SET, DELETE = 0, 1
UPGRADE, SAFE_DOWNGRADE = 1, 2
TIMEOUT = {"TimeoutMs": 60_000}


class ScriptedAdmin(Script):
    def create_topic(self, *replicas: list[int]) -> None:
        topic = {
            "Name": f"topic-{len(self.image.topic_names)}",
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Assignments": [
                {"PartitionIndex": i, "BrokerIds": one} for i, one in enumerate(replicas)
            ],
        }
        self.pair.call("CreateTopics", 7, Topics=[topic])

    def replace_topic(self) -> None:
        factor = self.random.choice([1, 2, 3, 3, 4])
        self.create_topic(self._replicas(factor), self._replicas(factor))
        topics = {topic for topic, _ in self.image.partitions}
        # Those with an empty ISR stay; see README.md.
        topics -= {topic for (topic, _), one in self.image.partitions.items() if not one["Isr"]}
        for topic in self.random.sample(sorted(topics), max(0, len(topics) - TOPICS_MAX)):
            self.pair.call("DeleteTopics", 6, Topics=[{"Name": topic}], **TIMEOUT)

    def add_partition(self) -> None:
        topic = self.any_partition()[0]
        factors = [
            len(one["Replicas"]) for key, one in self.image.partitions.items() if key[0] == topic
        ]
        if len(set(factors)) > 1:
            return  # Kafka takes the replication factor from an arbitrary partition
        assignments = [{"BrokerIds": self._replicas(factors[0])}]
        grown = {"Name": topic, "Count": len(factors) + 1, "Assignments": assignments}
        self.pair.call("CreatePartitions", 3, Topics=[grown], **TIMEOUT)

    def reassign(self) -> None:
        topic, index, partition = self.any_partition()
        in_progress = partition["AddingReplicas"] or partition["RemovingReplicas"]
        cancels = self.random.random() < (0.7 if in_progress else 0.1)
        target = None if cancels else self._replicas(self.random.randint(1, 4))
        listed = {*partition["EligibleLeaderReplicas"], *partition["LastKnownElr"]}
        if listed.intersection(target or []).difference(partition["Replicas"]):
            return  # see README.md
        wanted = {"PartitionIndex": index, "Replicas": target}
        wanted |= self.rarely({"Replicas": []}, {"Replicas": [1, 1]}, {"Replicas": [9]})
        options = self.rarely({"AllowReplicationFactorChange": False})
        topics = [{"Name": topic, "Partitions": [wanted]}]
        self.pair.call("AlterPartitionReassignments", 1, Topics=topics, **options)
        self.pair.call("ListPartitionReassignments", 0)

    def elect(self) -> None:
        topic, index, _ = self.any_partition()
        named = self.random.choice([None, [{"Topic": topic, "Partitions": [index, 99]}]])
        self.pair.call(
            "ElectLeaders", 2, ElectionType=self.random.randrange(2), TopicPartitions=named
        )

    def alter_config(self) -> None:
        name, value = self.random.choice(
            [
                ("min.insync.replicas", self.random.choice("1223")),
                ("unclean.leader.election.enable", self.random.choice(["true", "false", "false"])),
            ]
        )
        topic = TOPIC, self.any_partition()[0]
        kind, resource = self.random.choice(
            [topic, topic, topic, (BROKER, ""), (BROKER, "2"), (BROKER, "9")]
        )
        affected = [one for key, one in self.image.partitions.items() if resource in ("", key[0])]
        if name == "min.insync.replicas" and any(one["EligibleLeaderReplicas"] for one in affected):
            return  # see README.md
        self.set_config(kind, resource, name, self.random.choice([value, value, None]))

    def set_config(self, kind: int, resource: str, name: str, value: str | None) -> None:
        config = {"Name": name, "Value": value, "ConfigOperation": SET if value else DELETE}
        resources = [{"ResourceType": kind, "ResourceName": resource, "Configs": [config]}]
        self.pair.call("IncrementalAlterConfigs", 1, Resources=resources)

    def set_feature(self, name: str, level: int, **overrides: object) -> None:
        direction = SAFE_DOWNGRADE if level < self.image.features.get(name, 0) else UPGRADE
        update = {"Feature": name, "MaxVersionLevel": level, "UpgradeType": direction}
        self.pair.call("UpdateFeatures", 2, FeatureUpdates=[update | overrides])

    def update_feature(self) -> None:
        name, level = self.random.choice(
            [
                ("metadata.version", self.image.features["metadata.version"] - 1),
                ("eligible.leader.replicas.version", self.random.choice([0, 1, 1, 1])),
                ("transaction.version", self.random.randrange(4)),
                ("unknown", self.random.randrange(2)),
            ]
        )
        self.set_feature(name, level, **self.rarely({"UpgradeType": UPGRADE}))

    def register_controller(self) -> None:
        self.pair.call(
            "ControllerRegistration",
            0,
            ControllerId=CONTROLLER_ID + 1,
            IncarnationId=new_uuid(),
            Listeners=self.pair.listeners,
            Features=self.random.choice([FEATURES, FEATURES[:-1]]),
        )
        self.pair.call(
            "UnregisterController", 0, ControllerId=CONTROLLER_ID + self.random.randrange(3)
        )

    def _replicas(self, count: int) -> list[int]:
        return self.random.sample(BROKERS, count)
