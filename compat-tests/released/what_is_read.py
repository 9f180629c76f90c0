# SPDX-License-Identifier: Apache-2.0
"""What a client reads from a broker, as a dictionary that goes into JSON and compares equal.

"cluster"        the cluster id
"config TOPIC"   the settings that were made on the topic
"TOPIC-PARTITION"   start and end offset and, but for topics with retention.bytes,
                 of a compacted topic a hash of the newest value of each key,
                 of others the number of records and one hash of all there is to them
GROUP            [topic, partition, committed offset]...
"acls", "users"  all ACLs, and each user's SCRAM mechanisms with their iterations

Records are read as read_committed.
"""

import hashlib
import time

from confluent_kafka import (
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaError,
    KafkaException,
    TopicPartition,
)
from confluent_kafka.admin import (
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    ConfigResource,
    ConfigSource,
    ResourcePatternType,
    ResourceType,
)

SECONDS = 60
# Of the brokers and controllers whose data have ACLs.
AUTHORIZER = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
}
AUTHORIZER_FLAGS = [f"--set={name}={value}" for name, value in AUTHORIZER.items()]


def what_is_read(bootstrap, with_security=True):
    admin = AdminClient({"bootstrap.servers": bootstrap})
    cluster = admin.list_topics(timeout=SECONDS)
    found = {"cluster": cluster.cluster_id}
    reader = Consumer(
        {
            "bootstrap.servers": bootstrap,
            "group.id": "reader",
            "isolation.level": "read_committed",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "auto.offset.reset": "error",
            "fetch.wait.max.ms": 1,
        }
    )
    for name, topic in cluster.topics.items():
        if name.startswith("__") or name == "_schemas":
            continue
        config = found["config " + name] = topic_config(admin, name)
        for partition in topic.partitions:
            found[f"{name}-{partition}"] = read_partition(reader, name, partition, config)
    reader.close()
    for group in admin.list_consumer_groups().result(SECONDS).valid:
        found[group.group_id] = committed_offsets(admin, group.group_id)
    if with_security:
        found |= {"acls": acls(admin), "users": users(admin)}
    return found


def acls(admin):
    every = AclBindingFilter(
        ResourceType.ANY,
        None,
        ResourcePatternType.ANY,
        None,
        None,
        AclOperation.ANY,
        AclPermissionType.ANY,
    )
    return sorted(map(repr, admin.describe_acls(every).result(SECONDS)))


def users(admin):
    return {
        name: [[one.mechanism.name, one.iterations] for one in user.scram_credential_infos]
        for name, user in admin.describe_user_scram_credentials().result(SECONDS).items()
    }


def topic_config(admin, topic):
    resource = ConfigResource(ConfigResource.Type.TOPIC, topic)
    entries = admin.describe_configs([resource])[resource].result(SECONDS)
    return {
        name: entry.value
        for name, entry in entries.items()
        if entry.source == ConfigSource.DYNAMIC_TOPIC_CONFIG.value
    }


def committed_offsets(admin, group):
    future = admin.list_consumer_group_offsets([ConsumerGroupTopicPartitions(group)])[group]
    return sorted(
        [part.topic, part.partition, part.offset]
        for part in future.result(SECONDS).topic_partitions
    )


def read_partition(reader, topic, partition, config):
    start, end = reader.get_watermark_offsets(TopicPartition(topic, partition), SECONDS)
    found = {"start": start, "end": end}
    if config.get("retention.bytes", "-1") != "-1":
        return found
    records = read_records(reader, topic, partition, start)
    if config.get("cleanup.policy") == "compact":
        newest = {record.key().decode(): record for record in records}
        found["keys"] = {
            key: digest([(record.offset(), record.value())])[:12]
            for key, record in newest.items()
            if record.value() is not None
        }
    else:
        found["records"] = len(records)
        found["hash"] = digest(
            (record.offset(), record.timestamp(), record.key(), record.value(), record.headers())
            for record in records
        )
    return found


def read_records(reader, topic, partition, start):
    reader.assign([TopicPartition(topic, partition, start)])
    records, deadline = [], time.monotonic() + SECONDS
    while time.monotonic() < deadline:
        for message in reader.consume(5000, 0.002):
            if message.error() is None:
                records.append(message)
            elif message.error().code() == KafkaError._PARTITION_EOF:
                return records
            else:
                raise KafkaException(message.error())
    raise AssertionError(f"{topic}-{partition} was not read in {SECONDS} s")


def digest(parts):
    total = hashlib.sha256()
    for part in parts:
        total.update(repr(part).encode())
    return total.hexdigest()
