# SPDX-License-Identifier: Apache-2.0
"""The state that a metadata log describes, in a form that can be compared between controllers."""

from typing import Any

from harness import wire

Record = dict[str, Any]

RECORD_TYPES = {
    message.key: message.name
    for path in (wire.ROOT / "protocol" / "schema" / "metadata").glob("*.gks")
    for message in wire.parse(path.read_text(encoding="utf-8"), path.name)
}
IGNORED = ("NoOpRecord", "BeginTransactionRecord", "EndTransactionRecord")
ELR_FIELDS = ("EligibleLeaderReplicas", "LastKnownElr")
UNCHANGED = {"Leader": -2, "LeaderRecoveryState": -1}  # other fields are null

# The configs in which our controllers keep state that Kafka's do not have.
CONTROLLER_STATE = (
    "gneiss.internal.min.isr.checked",
    "gneiss.kept.",
    "gneiss.min.insync.replicas.source",
    "gneiss.replication",
)


class Image:
    def __init__(self) -> None:
        # These differ between controllers.
        self.offset = -1
        self.topic_names: dict[str, str] = {}  # by id
        self.broker_epochs: dict[int, int] = {}
        # These must not. Partitions and brokers include the version of their record.
        self.partitions: dict[tuple[str, int], Record] = {}
        self.brokers: dict[int, Record] = {}
        self.controllers: dict[int, Record] = {}
        self.configs: dict[tuple[int, str, str], str] = {}
        self.features: dict[str, int] = {}
        self.next_producer_id = 0

    def state(self) -> dict[object, object]:
        parts = ("partitions", "brokers", "controllers", "configs", "features")
        entries = {(part, key): one for part in parts for key, one in getattr(self, part).items()}
        return {**entries, "next producer id": self.next_producer_id}

    def replay(self, frame: bytes) -> None:
        name, version = RECORD_TYPES[frame[1]], frame[2]
        record: Record = {**wire.decode(name, version, frame[3:]), "Version": version}
        if name in ("PartitionRecord", "PartitionChangeRecord"):
            self._replay_partition(name, record)
        elif "Broker" in name or "Controller" in name:
            self._replay_node(name, record)
        elif name == "TopicRecord":
            self.topic_names[record["TopicId"]] = record["Name"]
        elif name == "RemoveTopicRecord":
            topic = self.topic_names[record["TopicId"]]
            self.partitions = {key: one for key, one in self.partitions.items() if key[0] != topic}
            self.configs = {key: one for key, one in self.configs.items() if key[1] != topic}
        elif name == "ClearElrRecord":
            self._clear_elr(record["TopicName"])
        elif name == "ConfigRecord":
            key = record["ResourceType"], record["ResourceName"], record["Name"]
            if not record["Name"].startswith(CONTROLLER_STATE):
                _set_or_remove(self.configs, key, record["Value"])
        elif name == "FeatureLevelRecord":
            _set_or_remove(self.features, record["Name"], record["FeatureLevel"] or None)
        elif name == "ProducerIdsRecord":
            self.next_producer_id = record["NextProducerId"]
        else:
            assert name in IGNORED, name

    def _replay_partition(self, name: str, record: Record) -> None:
        key = self.topic_names[record.pop("TopicId")], record["PartitionId"]
        if name == "PartitionRecord":
            self.partitions[key] = record | {field: record.get(field) or [] for field in ELR_FIELDS}
            return
        changes = {field: one for field, one in record.items() if one != UNCHANGED.get(field)}
        partition = self.partitions[key]
        partition.update(changes)
        partition["LeaderEpoch"] += "Leader" in changes
        partition["PartitionEpoch"] += 1

    def _clear_elr(self, topic: str) -> None:
        for (name, _), partition in self.partitions.items():
            if topic in ("", name) and any(partition[field] for field in ELR_FIELDS):
                partition.update({field: [] for field in ELR_FIELDS})
                partition["PartitionEpoch"] += 1

    def _replay_node(self, name: str, record: Record) -> None:
        if "Controller" in name:
            registration = record if name == "RegisterControllerRecord" else None
            _set_or_remove(self.controllers, record["ControllerId"], registration)
            return
        node, epoch = record["BrokerId"], record.pop("BrokerEpoch")
        if name == "RegisterBrokerRecord":
            self.broker_epochs[node] = epoch
            self.brokers[node] = {"LogDirs": [], **record, "CordonedLogDirs": []}
            return
        assert epoch == self.broker_epochs[node], record
        if name == "UnregisterBrokerRecord":
            del self.brokers[node]
            return
        broker = self.brokers[node]
        broker["Fenced"] = record["Fenced"] > 0 if record["Fenced"] else broker["Fenced"]
        broker["InControlledShutdown"] |= bool(record.get("InControlledShutdown"))
        broker["LogDirs"] = record.get("LogDirs") or broker["LogDirs"]
        if record.get("CordonedLogDirs") is not None:
            broker["CordonedLogDirs"] = record["CordonedLogDirs"]


def _set_or_remove(entries: dict[Any, Any], key: object, value: object) -> None:
    if value is None:
        entries.pop(key, None)
    else:
        entries[key] = value
