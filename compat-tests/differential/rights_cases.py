# SPDX-License-Identifier: Apache-2.0
"""What each API is asked by each user of the document "rights": about what he may see, what he may
not, and what there is not. Cases leave things as they find them, or as the next user needs them."""

import members
from harness import records

TOPICS = ("orders", "secret", "absent")
GROUPS = ("readers", "secrets", "absent")
SHARE_GROUPS = {"new-workers": ["orders"], "new-secret-workers": ["orders", "secret"]}
EMPTY_SHARE_GROUP = "new-queue"
TRANSACTIONS = ("payments", "secrets", "absent")
UNKNOWN_ID = "BEJaXWtHQ5mGhWnC8zYwVA"
ACKNOWLEDGEMENT = {"FirstOffset": 0, "LastOffset": 0, "AcknowledgeTypes": [1]}
NO_PRODUCER = {"ProducerId": 999_999_999, "ProducerEpoch": 0}

TOPIC, GROUP, CLUSTER, TRANSACTION, TOKEN, USER = range(2, 8)
LITERAL, PREFIXED = 3, 4
DENY, ALLOW = 2, 3
(
    ALL,
    READ,
    WRITE,
    CREATE,
    DELETE,
    ALTER,
    DESCRIBE,
    CLUSTER_ACTION,
    DESCRIBE_CONFIGS,
    ALTER_CONFIGS,
    IDEMPOTENT_WRITE,
    CREATE_TOKENS,
    DESCRIBE_TOKENS,
) = range(2, 15)
BROKER_CONFIG, GROUP_CONFIG, METRICS_CONFIG = 4, 32, 16


def _topics(key="Name", names=TOPICS, **fields):
    return [{key: name, **fields} for name in names]


def _topics_or_ids(talk, key="Name", names=TOPICS, **fields):
    """For APIs whose later versions take ids: a version's encoder leaves out what it has not."""
    return [
        {**topic, "TopicId": talk.topic_ids.get(topic[key], UNKNOWN_ID)}
        for topic in _topics(key, names, **fields)
    ]


# Of the first two names what each user may delete, so that nobody does. Others may delete nothing.
DELETABLE_TOPICS = {"admin": TOPICS[:2], "operator": TOPICS[:2], "barred": TOPICS[:2]}
DELETABLE_TOPICS["keeper"] = TOPICS[:1]
DELETABLE_GROUPS = {"admin": GROUPS[:2], "barred": GROUPS[:1]}


def _without(names, deletable, talk):
    return [name for name in names if name not in deletable.get(talk.title, ())]


def _produce(talk, _):
    fields = {"Acks": -1, "TimeoutMs": 30_000}
    data = [{"Index": 0, "Records": records.batch([b"x"])}]
    yield "", {**fields, "TopicData": _topics_or_ids(talk, PartitionData=data)}
    batch = records.batch(
        [b"x"],
        producer_id=NO_PRODUCER["ProducerId"],
        epoch=0,
        sequence=0,
        attributes=records.TRANSACTIONAL,
    )
    topics = _topics_or_ids(talk, PartitionData=[{"Index": 0, "Records": batch}])
    for id_ in TRANSACTIONS:
        yield f"for {id_}", {**fields, "TransactionalId": id_, "TopicData": topics}


def _fetch(talk, _):
    part = [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": 1}]
    limits = {"MaxWaitMs": 0, "MinBytes": 0, "MaxBytes": 1}
    yield "", {**limits, "Topics": _topics_or_ids(talk, "Topic", Partitions=part)}
    yield "one", {**limits, "Topics": _topics_or_ids(talk, "Topic", ["secret"], Partitions=part)}


def _list_offsets(*_):
    for time in (-1, -2):
        parts = [{"PartitionIndex": 0, "Timestamp": time}, {"PartitionIndex": 7, "Timestamp": time}]
        yield f"at {time}", {"ReplicaId": -1, "Topics": _topics(Partitions=parts)}


def _metadata(talk, version):
    flags = {
        "AllowAutoTopicCreation": False,
        "IncludeTopicAuthorizedOperations": True,
        "IncludeClusterAuthorizedOperations": True,
    }
    # Before version 4 whoever may create a topic does when he asks for it.
    yield "", {**flags, "Topics": _topics(names=TOPICS if version >= 4 else TOPICS[:2])}
    yield "all", {**flags, "Topics": None if version else []}
    if version >= 12:
        ids = [{"TopicId": talk.topic_ids.get(name, UNKNOWN_ID), "Name": None} for name in TOPICS]
        yield "by id", {**flags, "Topics": ids}
    names = ["secret", "a/b"]  # the latter can never be
    yield "creating", {"AllowAutoTopicCreation": True, "Topics": _topics(names=names)}


def _offset_commit(talk, _):
    parts = [{"PartitionIndex": 0, "CommittedOffset": 1}]
    for group in GROUPS[:2]:
        yield group, {"GroupId": group, "Topics": _topics_or_ids(talk, Partitions=parts)}


def _offset_fetch(talk, version):
    if version < 8:
        for group in GROUPS:
            asked = _topics(PartitionIndexes=[0])
            yield group, {"GroupId": group, "Topics": asked}
            if version >= 2:
                yield f"all of {group}", {"GroupId": group, "Topics": None}
        return
    asked = _topics_or_ids(talk, PartitionIndexes=[0])
    yield "", {"Groups": [{"GroupId": group, "Topics": asked} for group in GROUPS]}
    yield "all", {"Groups": [{"GroupId": group, "Topics": None} for group in GROUPS]}


def _find_coordinator(_, version):
    kinds = {0: GROUPS} if version == 0 else {0: GROUPS, 1: TRANSACTIONS}
    for kind, keys in kinds.items():
        if version >= 4:
            yield f"kind {kind}", {"KeyType": kind, "CoordinatorKeys": keys}
            continue
        for key in keys:
            yield f"kind {kind} {key}", {"Key": key, "KeyType": kind}


def _join_group(*_):
    """With a session time that nobody may have, so that nobody joins."""
    for group in GROUPS:
        yield (
            group,
            {
                "GroupId": group,
                "SessionTimeoutMs": 1,
                "ProtocolType": "consumer",
                "Protocols": members.protocols("range"),
            },
        )


def _as_stranger(**fields):
    def requests(*_):
        for group in GROUPS:
            yield group, {"GroupId": group, "MemberId": "stranger", **fields}

    return requests


def _leave_group(_, version):
    member = [{"MemberId": "stranger"}] if version >= 3 else []
    for group in GROUPS:
        yield group, {"GroupId": group, "MemberId": "stranger", "Members": member}


def _create_topics(talk, version):
    own = f"made-by-{talk.title}"
    topics = _topics(names=[own, *TOPICS], NumPartitions=1, ReplicationFactor=1)
    yield "", {"Topics": topics, "ValidateOnly": True}
    if version >= 5:
        yield "really", {"Topics": topics[:1]}
        talk.admin.remove_topic(own)


def _delete_topics(talk, version):
    own = f"own-{talk.title}"
    talk.admin.ensure_topic(own)
    names = [own, *_without(TOPICS, DELETABLE_TOPICS, talk)]
    if version < 6:
        yield "", {"TopicNames": names, "TimeoutMs": 30_000}
        talk.admin.ensure_topic(own)
        return
    yield "", {"Topics": _topics(names=names), "TimeoutMs": 30_000}
    talk.admin.ensure_topic(own)
    ids = [talk.admin.topic_ids.get(name, UNKNOWN_ID) for name in names]
    yield "by id", {"Topics": [{"TopicId": id_} for id_ in ids], "TimeoutMs": 30_000}
    talk.admin.ensure_topic(own)


def _delete_records(*_):
    parts = [{"PartitionIndex": 0, "Offset": 0}]
    yield "", {"TimeoutMs": 30_000, "Topics": _topics(Partitions=parts)}


def _init_producer_id(*_):
    for id_ in (None, *TRANSACTIONS[:2]):
        yield f"{id_}", {"TransactionalId": id_, "TransactionTimeoutMs": 60_000}


def _offset_for_leader_epoch(*_):
    parts = [{"Partition": 0, "LeaderEpoch": 0}]
    yield "", {"ReplicaId": -1, "Topics": _topics("Topic", Partitions=parts)}


def _add_partitions_to_txn(_, version):
    """For a producer that there is not, so that nothing is added."""
    if version >= 4:
        topics = _topics(Partitions=[0])
        transactions = [
            {"TransactionalId": id_, **NO_PRODUCER, "Topics": topics} for id_ in TRANSACTIONS
        ]
        yield "", {"Transactions": transactions}
        return
    for names in (TOPICS[:1], TOPICS):
        for id_ in TRANSACTIONS:
            yield (
                f"{id_} {len(names)}",
                {
                    "V3AndBelowTransactionalId": id_,
                    "V3AndBelowProducerId": NO_PRODUCER["ProducerId"],
                    "V3AndBelowTopics": _topics(names=names, Partitions=[0]),
                },
            )


def _add_offsets_to_txn(*_):
    for id_ in TRANSACTIONS:
        for group in GROUPS[:2]:
            yield f"{id_} {group}", {"TransactionalId": id_, "GroupId": group, **NO_PRODUCER}


def _end_txn(*_):
    for id_ in TRANSACTIONS:
        yield id_, {"TransactionalId": id_, **NO_PRODUCER}


def _write_txn_markers(*_):
    absent = _topics(names=["absent"], PartitionIndexes=[0])
    yield "", {"Markers": [{**NO_PRODUCER, "Topics": absent}]}


def _share_group_state(*_):
    # A topic id of zero: no state is changed.
    yield "", {"GroupId": "absent", "Topics": [{"Partitions": [{"Partition": 0}]}]}


def _txn_offset_commit(talk, _):
    parts = [{"PartitionIndex": 0, "CommittedOffset": 1}]
    for id_, group in zip(TRANSACTIONS, GROUPS, strict=True):
        yield (
            id_,
            {
                "TransactionalId": id_,
                "GroupId": group,
                **NO_PRODUCER,
                "Topics": _topics_or_ids(talk, Partitions=parts),
            },
        )


ANY_ACL = {"ResourceTypeFilter": 1, "PatternTypeFilter": 1, "Operation": 1, "PermissionType": 1}


def _describe_acls(*_):
    yield "", {**ANY_ACL, "PrincipalFilter": "User:watcher"}


def _create_acls(talk, _):
    acl = {
        "ResourceType": GROUP,
        "ResourceName": f"made by {talk.title}",
        "Principal": "User:somebody",
        "Host": "*",
        "Operation": READ,
        "PermissionType": ALLOW,
    }
    yield "", {"Creations": [acl, {**acl, "ResourceName": ""}, {**acl, "Principal": "somebody"}]}


def _delete_acls(talk, _):
    yield "", {"Filters": [{**ANY_ACL, "ResourceNameFilter": f"made by {talk.title}"}]}


CONFIGS = [
    (TOPIC, "orders", "retention.ms"),
    (TOPIC, "secret", "retention.ms"),
    (TOPIC, "absent", "retention.ms"),
    (BROKER_CONFIG, "1", "log.retention.ms"),
    (GROUP_CONFIG, "readers", "consumer.session.timeout.ms"),
    (GROUP_CONFIG, "secrets", "consumer.session.timeout.ms"),
    (METRICS_CONFIG, "absent", "interval.ms"),
]


def _describe_configs(*_):
    resources = [
        {"ResourceType": kind, "ResourceName": name, "ConfigurationKeys": [key]}
        for kind, name, key in CONFIGS
    ]
    yield "", {"Resources": resources}
    yield "backwards", {"Resources": resources[::-1]}


def _alter_configs(*_):
    resources = [
        {
            "ResourceType": kind,
            "ResourceName": name,
            "Configs": [{"Name": key, "Value": "50000"}],
        }
        for kind, name, key in CONFIGS
    ]
    yield "", {"ValidateOnly": True, "Resources": resources}
    yield "backwards", {"ValidateOnly": True, "Resources": resources[::-1]}


def _alter_replica_log_dirs(*_):
    yield "", {"Dirs": [{"Path": "/nowhere", "Topics": _topics(Partitions=[0])}]}


def _describe_log_dirs(*_):
    yield "", {"Topics": _topics("Topic", Partitions=[0])}


def _create_partitions(*_):
    for count in (1, 5):
        topics = _topics(Count=count, Assignments=None)
        yield f"{count}", {"Topics": topics, "ValidateOnly": True, "TimeoutMs": 30_000}


def _delete_groups(talk, _):
    own = f"own-{talk.title}"
    talk.admin.ensure_group(own)
    yield "", {"GroupsNames": [own, *_without(GROUPS, DELETABLE_GROUPS, talk)]}


def _elect_leaders(*_):
    yield "", {"TopicPartitions": _topics("Topic", Partitions=[0])}
    yield "all", {"TopicPartitions": None}


def _alter_partition_reassignments(*_):
    yield "", {"Topics": _topics(Partitions=[{"PartitionIndex": 0}])}


def _list_partition_reassignments(*_):
    yield "", {"Topics": _topics(PartitionIndexes=[0])}
    yield "all", {}


def _offset_delete(talk, _):
    own = f"own-{talk.title}"
    talk.admin.ensure_group(own)
    topics = _topics(Partitions=[{"PartitionIndex": 0}])
    for group in (own, *_without(GROUPS, DELETABLE_GROUPS, talk)):
        yield group, {"GroupId": group, "Topics": topics}


def _describe_client_quotas(*_):
    yield "", {"Components": []}


def _alter_client_quotas(*_):
    entity = [{"EntityType": "user", "EntityName": "somebody"}]
    operation = {"Key": "producer_byte_rate", "Value": 1e9}
    yield "", {"ValidateOnly": True, "Entries": [{"Entity": entity, "Ops": [operation]}]}


def _describe_user_scram_credentials(talk, _):
    yield "", {"Users": [{"Name": "somebody"}, {"Name": "admin"}]}
    if talk.title in ("admin", "watcher", "operator", "barred"):  # Kafka has no answer for others
        yield "all", {"Users": None}


def _alter_user_scram_credentials(*_):
    names = ("somebody", "admin", "any")
    yield "", {"Deletions": [{"Name": name, "Mechanism": 1} for name in names]}


def _describe_quorum(*_):
    topic = {"TopicName": "__cluster_metadata", "Partitions": [{"PartitionIndex": 0}]}
    yield "", {"Topics": [topic]}


def _update_features(_, version):
    update = {"Feature": "no.such.feature", "MaxVersionLevel": 1}
    yield "", {"FeatureUpdates": [update], **({"ValidateOnly": True} if version else {})}


def _describe_cluster(*_):
    yield "", {"IncludeClusterAuthorizedOperations": True}


def _describe_producers(*_):
    yield "", {"Topics": _topics(PartitionIndexes=[0, 7])}


def _unregister_broker(*_):
    yield "", {"BrokerId": 99}


def _describe_transactions(*_):
    yield "", {"TransactionalIds": TRANSACTIONS}


def _list_transactions(*_):
    yield "", {}


def _consumer_group_heartbeat(*_):
    """With an assignor that there is not, so that nobody joins."""
    for group in GROUPS:
        for topics in (TOPICS, TOPICS[:1], TOPICS[2:]):
            yield (
                f"{group} {len(topics)} {topics[0]}",
                {
                    "GroupId": group,
                    "MemberId": "somebody",
                    "RebalanceTimeoutMs": 30_000,
                    "TopicPartitions": [],
                    "SubscribedTopicNames": topics,
                    "ServerAssignor": "none",
                },
            )


def _consumer_group_describe(talk, _):
    talk.admin.ensure_member("new-readers", ["orders"])
    talk.admin.ensure_member("new-secrets", ["orders", "secret"])
    groups = ["new-readers", "new-secrets", *GROUPS]
    yield "", {"GroupIds": groups, "IncludeAuthorizedOperations": True}


def _streams_group_heartbeat(*_):
    """Without a rebalance timeout, so that nobody joins."""
    for group in GROUPS:
        for topics in (TOPICS, TOPICS[:1], TOPICS[2:]):
            topology = {"Subtopologies": [{"SubtopologyId": "0", "SourceTopics": topics}]}
            fields = {"GroupId": group, "MemberId": "somebody", "Topology": topology}
            yield f"{group} {len(topics)} {topics[0]}", fields


def _streams_group_describe(*_):
    yield "", {"GroupIds": list(GROUPS), "IncludeAuthorizedOperations": True}


def _streams_topology_description_update(*_):
    for group in GROUPS:
        yield group, {"GroupId": group, "MemberId": "somebody"}


def _share_group_heartbeat(*_):
    """With a member epoch, so that nobody joins."""
    for group in GROUPS:
        for topics in (TOPICS, TOPICS[:1], TOPICS[2:]):
            member = {"GroupId": group, "MemberId": "somebody", "MemberEpoch": 1}
            yield f"{group} {len(topics)} {topics[0]}", {**member, "SubscribedTopicNames": topics}


def _share_acknowledge(talk, version):
    """In the session that _share_fetch has opened for this version."""
    yield from _without_share_session()
    yield "in a session", _share_session(talk, version, 2, ACKNOWLEDGEMENT)


def _share_fetch(talk, version):
    yield from _without_share_session()
    yield "opens a session", _share_session(talk, version, 0)
    yield "in a session", _share_session(talk, version, 1, ACKNOWLEDGEMENT)


def _without_share_session():
    for group in GROUPS:
        yield group, {"GroupId": group, "MemberId": "somebody", "ShareSessionEpoch": 1}


def _share_session(talk, version, epoch, *batches):
    """For a partition that does not exist, so that nothing is acquired."""
    partitions = [{"PartitionIndex": 7, "AcknowledgementBatches": batches}]
    return {
        "GroupId": "new-secret-workers",
        "MemberId": f"{talk.title} {version}",
        "ShareSessionEpoch": epoch,
        "Topics": [
            {"TopicId": talk.topic_ids[name], "Partitions": partitions} for name in TOPICS[:2]
        ],
    }


def _share_group_describe(*_):
    for group in (*GROUPS, *SHARE_GROUPS):
        yield group, {"GroupIds": [group], "IncludeAuthorizedOperations": True}


def _describe_share_group_offsets(*_):
    for group in (*GROUPS, EMPTY_SHARE_GROUP):
        yield (
            group,
            {"Groups": [{"GroupId": group, "Topics": _topics("TopicName", Partitions=[0])}]},
        )
        yield f"all of {group}", {"Groups": [{"GroupId": group, "Topics": None}]}


def _alter_share_group_offsets(*_):
    topics = _topics("TopicName", Partitions=[{"PartitionIndex": 0, "StartOffset": 0}])
    for group in (*GROUPS[:2], EMPTY_SHARE_GROUP):
        yield group, {"GroupId": group, "Topics": topics}


def _delete_share_group_offsets(talk, _):
    for group in (*GROUPS, EMPTY_SHARE_GROUP):
        yield group, {"GroupId": group, "Topics": _topics("TopicName")}
    talk.admin.ensure_share_offsets(EMPTY_SHARE_GROUP, TOPICS[:2])


def _list_config_resources(_, version):
    yield "", {}
    for kind in (TOPIC, BROKER_CONFIG, GROUP_CONFIG, METRICS_CONFIG) if version else ():
        yield f"{kind}", {"ResourceTypes": [kind]}


def _describe_topic_partitions(*_):
    yield "", {"Topics": _topics()}
    yield "all", {"Topics": []}


def _add_raft_voter(*_):
    yield "", {"ClusterId": None, "VoterId": 9, "VoterDirectoryId": UNKNOWN_ID}


def _unregister_controller(*_):
    yield "", {"ControllerId": 99}


def _describe_groups(*_):
    yield "", {"Groups": GROUPS, "IncludeAuthorizedOperations": True}


def _nothing_more(*_):
    yield "", {}


REQUESTS = {
    "Produce": _produce,
    "Fetch": _fetch,
    "ListOffsets": _list_offsets,
    "Metadata": _metadata,
    "OffsetCommit": _offset_commit,
    "OffsetFetch": _offset_fetch,
    "FindCoordinator": _find_coordinator,
    "JoinGroup": _join_group,
    "Heartbeat": _as_stranger(),
    "LeaveGroup": _leave_group,
    "SyncGroup": _as_stranger(ProtocolType="consumer", ProtocolName="range"),
    "DescribeGroups": _describe_groups,
    "ListGroups": _nothing_more,
    "CreateTopics": _create_topics,
    "DeleteTopics": _delete_topics,
    "DeleteRecords": _delete_records,
    "InitProducerId": _init_producer_id,
    "OffsetForLeaderEpoch": _offset_for_leader_epoch,
    "AddPartitionsToTxn": _add_partitions_to_txn,
    "AddOffsetsToTxn": _add_offsets_to_txn,
    "EndTxn": _end_txn,
    "WriteTxnMarkers": _write_txn_markers,
    "TxnOffsetCommit": _txn_offset_commit,
    "DescribeAcls": _describe_acls,
    "CreateAcls": _create_acls,
    "DeleteAcls": _delete_acls,
    "DescribeConfigs": _describe_configs,
    "AlterConfigs": _alter_configs,
    "AlterReplicaLogDirs": _alter_replica_log_dirs,
    "DescribeLogDirs": _describe_log_dirs,
    "CreatePartitions": _create_partitions,
    "DeleteGroups": _delete_groups,
    "ElectLeaders": _elect_leaders,
    "IncrementalAlterConfigs": _alter_configs,
    "AlterPartitionReassignments": _alter_partition_reassignments,
    "ListPartitionReassignments": _list_partition_reassignments,
    "OffsetDelete": _offset_delete,
    "DescribeClientQuotas": _describe_client_quotas,
    "AlterClientQuotas": _alter_client_quotas,
    "DescribeUserScramCredentials": _describe_user_scram_credentials,
    "AlterUserScramCredentials": _alter_user_scram_credentials,
    "DescribeQuorum": _describe_quorum,
    "UpdateFeatures": _update_features,
    "DescribeCluster": _describe_cluster,
    "DescribeProducers": _describe_producers,
    "UnregisterBroker": _unregister_broker,
    "DescribeTransactions": _describe_transactions,
    "ListTransactions": _list_transactions,
    "ConsumerGroupHeartbeat": _consumer_group_heartbeat,
    "ConsumerGroupDescribe": _consumer_group_describe,
    "ShareGroupHeartbeat": _share_group_heartbeat,
    "ShareGroupDescribe": _share_group_describe,
    "ShareFetch": _share_fetch,
    "ShareAcknowledge": _share_acknowledge,
    "DescribeShareGroupOffsets": _describe_share_group_offsets,
    "DeleteShareGroupOffsets": _delete_share_group_offsets,
    "AlterShareGroupOffsets": _alter_share_group_offsets,
    "StreamsGroupHeartbeat": _streams_group_heartbeat,
    "StreamsGroupDescribe": _streams_group_describe,
    "StreamsGroupTopologyDescriptionUpdate": _streams_topology_description_update,
    "ListConfigResources": _list_config_resources,
    "DescribeTopicPartitions": _describe_topic_partitions,
    "AddRaftVoter": _add_raft_voter,
    "RemoveRaftVoter": _add_raft_voter,
    "InitializeShareGroupState": _share_group_state,
    "ReadShareGroupState": _share_group_state,
    "WriteShareGroupState": _share_group_state,
    "DeleteShareGroupState": _share_group_state,
    "ReadShareGroupStateSummary": _share_group_state,
    "UnregisterController": _unregister_controller,
}
