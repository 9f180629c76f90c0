# SPDX-License-Identifier: Apache-2.0
"""What the tests do to either side as its clients."""

import contextlib
import functools
import time
from collections.abc import Callable, Iterable, Mapping
from typing import Any, NamedTuple

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaError,
    KafkaException,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import AdminClient, NewTopic

from harness import replicas
from harness.case import DEADLINE_SECONDS
from harness.retries import COORDINATOR_ERRORS
from harness.wire import WireClient
from harness.writers import RECONNECT

TOPIC = 2  # a type of resource
LATEST, EARLIEST = -1, -2
RETRY_BACKOFF_SECONDS = 0.02


class Record(NamedTuple):
    key: bytes | None
    value: bytes | None
    timestamp: int
    headers: Any


class Endpoint:
    """Raw requests go to the first bootstrap server."""

    def __init__(self, bootstrap: str, security: Mapping[str, object] | None = None) -> None:
        self.bootstrap = bootstrap
        self._settings = {"bootstrap.servers": bootstrap, **RECONNECT, **(security or {})}

    @functools.cached_property
    def admin(self) -> AdminClient:
        return AdminClient(self._settings)

    def connect(self) -> contextlib.closing[WireClient]:
        return contextlib.closing(WireClient(self.bootstrap.split(",")[0], "test"))

    def call(self, api: str, version: int, **fields: Any) -> Any:
        with self.connect() as client:
            return client.call(api, version, **fields)

    def create(
        self, topic: str, partitions: int = 1, configs: Mapping[str, str] | None = None
    ) -> None:
        wanted = NewTopic(topic, partitions, config=dict(configs or {}))
        self.admin.create_topics([wanted])[topic].result(DEADLINE_SECONDS)

    def delete(self, topic: str) -> None:
        self.admin.delete_topics([topic])[topic].result(DEADLINE_SECONDS)

    def delete_records(self, topic: str, before: int) -> None:
        (done,) = self.admin.delete_records([TopicPartition(topic, 0, before)]).values()
        done.result(DEADLINE_SECONDS)

    def config(self, topic: str, name: str) -> str | None:
        asked = [{"ResourceType": TOPIC, "ResourceName": topic, "ConfigurationKeys": [name]}]
        configs = self.call("DescribeConfigs", 4, Resources=asked)["Results"][0]["Configs"]
        return configs[0]["Value"] if configs else None

    def alter(self, topic: str, name: str, value: str) -> None:
        configs = [{"Name": name, "Value": value}]
        asked = [{"ResourceType": TOPIC, "ResourceName": topic, "Configs": configs}]
        (result,) = self.call("IncrementalAlterConfigs", 1, Resources=asked)["Responses"]
        assert result["ErrorCode"] == 0, result

    def commit(self, group: str, topic: str, offset: int) -> None:
        wanted = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, 0, offset)])
        done = _call_coordinator(self.admin.alter_consumer_group_offsets, wanted)
        assert done.error is None, done

    def committed(self, group: str, topic: str, partition: int = 0) -> int:
        asked = ConsumerGroupTopicPartitions(group, [TopicPartition(topic, partition)])
        return _call_coordinator(self.admin.list_consumer_group_offsets, asked).offset

    def offset(self, topic: str, partition: int = 0, which: int = LATEST) -> int:
        """Of this broker's own log, also for a copy; -1 if it has none."""
        asked = [{"Name": topic, "Partitions": [{"PartitionIndex": partition, "Timestamp": which}]}]
        response = self.call("ListOffsets", 5, ReplicaId=replicas.DEBUGGING_CONSUMER, Topics=asked)
        return response["Topics"][0]["Partitions"][0]["Offset"]

    def producer(self, settings: Mapping[str, object] | None = None) -> Producer:
        return Producer({**self._settings, "enable.idempotence": True, **(settings or {})})

    def produce(self, topic: str, batch: bytes, partition: int = 0) -> tuple[int, int]:
        """One request without a retry. Returns the error code and the base offset."""
        data = [{"Name": topic, "PartitionData": [{"Index": partition, "Records": batch}]}]
        response = self.call("Produce", 9, Acks=-1, TimeoutMs=30_000, TopicData=data)
        (result,) = response["Responses"][0]["PartitionResponses"]
        return result["ErrorCode"], result["BaseOffset"]

    def write(self, topic: str, values: Iterable[bytes | None], **fields: Any) -> None:
        send(self.producer({"enable.idempotence": False}), topic, values, **fields)

    def read(self, topic: str, partition: int = 0) -> dict[int, Record]:
        """The committed records by offset."""
        settings = {
            "group.id": "reader",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "fetch.wait.max.ms": 10,
            "check.crcs": True,
        }
        found = {}
        deadline = time.monotonic() + DEADLINE_SECONDS
        with contextlib.closing(Consumer({**self._settings, **settings})) as consumer:
            consumer.list_topics(topic, DEADLINE_SECONDS)
            consumer.assign([TopicPartition(topic, partition, OFFSET_BEGINNING)])
            while (one := consumer.poll(max(0, deadline - time.monotonic()))) is not None:
                if error := one.error():
                    if error.code() == KafkaError._PARTITION_EOF:
                        return found
                    raise KafkaException(error)
                _, timestamp = one.timestamp()
                found[one.offset()] = Record(one.key(), one.value(), timestamp, one.headers())
        raise AssertionError(f"{topic}-{partition} has no end after {len(found)} records")

    def values(self, topic: str, partition: int = 0) -> list[bytes | None]:
        return [record.value for record in self.read(topic, partition).values()]

    def batches(self, topic: str, partition: int = 0) -> dict[int, bytes]:
        """By base offset: all bytes after the leader epoch, which each side sets itself."""
        found = {}
        with self.connect() as client:
            for data in replicas.fetch_all(client, topic, partition):
                at = 0
                for batch in replicas.batches(data):
                    end = at + replicas.BEFORE_LENGTH + replicas.HEADER.unpack_from(data, at)[1]
                    found[batch.first] = data[at + replicas.BEFORE_LENGTH + 4 : end]
                    at = end
        return found


def _call_coordinator(call: Callable[..., Any], request: ConsumerGroupTopicPartitions) -> Any:
    """Retries while the coordinator loads or moves. Java's Admin does, librdkafka's does not."""
    deadline = time.monotonic() + DEADLINE_SECONDS
    while True:
        try:
            (result,) = call([request])[request.group_id].result(DEADLINE_SECONDS).topic_partitions
        except KafkaException as failure:
            error = failure.args[0]
        else:
            error = result.error
            if error is None or error.code() not in COORDINATOR_ERRORS:
                return result
        if error.code() not in COORDINATOR_ERRORS or time.monotonic() > deadline:
            raise KafkaException(error)
        time.sleep(RETRY_BACKOFF_SECONDS)


def send(producer: Producer, topic: str, values: Iterable[bytes | None], **fields: Any) -> None:
    """Returns when all are acknowledged. `fields`: of Producer.produce; partition 0 by default."""
    errors = []
    fields = {"partition": 0, "on_delivery": lambda error, _: errors.append(error), **fields}
    producer.list_topics(topic, DEADLINE_SECONDS)  # else librdkafka may take a second to ask
    for value in values:
        producer.produce(topic, value, **fields)
    assert producer.flush(DEADLINE_SECONDS) == 0, f"no acknowledgement for {topic}"
    assert not any(errors), next(filter(None, errors))
