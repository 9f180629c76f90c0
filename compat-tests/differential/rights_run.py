# SPDX-License-Identifier: Apache-2.0
"""Asks one broker everything as each of several users with different ACLs."""

import json
import random

import conversation
import rights_cases
from harness import share, wire
from rights_cases import (
    ALL,
    ALLOW,
    ALTER,
    ALTER_CONFIGS,
    ANY_ACL,
    CLUSTER,
    CLUSTER_ACTION,
    CREATE,
    DELETE,
    DENY,
    DESCRIBE,
    DESCRIBE_CONFIGS,
    GROUP,
    IDEMPOTENT_WRITE,
    LITERAL,
    PREFIXED,
    READ,
    TOPIC,
    TRANSACTION,
    WRITE,
)

ADMIN = "admin"
CLUSTER_NAME = "kafka-cluster"
# What each user may do and may not: type, name, operation, and what is not usual.
RIGHTS = {
    ADMIN: [],  # a super user
    "nobody": [],
    "watcher": [
        *[(TOPIC, name, DESCRIBE) for name in ("orders", "absent")],
        (GROUP, "readers", DESCRIBE),
        (TRANSACTION, "payments", DESCRIBE),
        (CLUSTER, CLUSTER_NAME, DESCRIBE),
        (CLUSTER, CLUSTER_NAME, DESCRIBE_CONFIGS),
    ],
    "reader": [
        *[(TOPIC, name, READ) for name in ("orders", "absent")],
        *[(GROUP, name, READ) for name in ("readers", "new-", "own-reader")],
        (GROUP, "new-", READ, PREFIXED),
        (GROUP, "own-reader", DELETE),
    ],
    "writer": [
        (TOPIC, "ord", WRITE, PREFIXED),
        (TRANSACTION, "pay", WRITE, PREFIXED),
        (GROUP, "readers", READ),
        (CLUSTER, CLUSTER_NAME, IDEMPOTENT_WRITE),
    ],
    "keeper": [
        *[
            (TOPIC, name, operation, PREFIXED)
            for name in ("orders", "own-keeper", "made-by-keeper")
            for operation in (CREATE, DELETE, ALTER, ALTER_CONFIGS)
        ],
        (GROUP, "own-keeper", DELETE),
        (GROUP, "readers", ALTER_CONFIGS),
    ],
    "operator": [(CLUSTER, CLUSTER_NAME, ALL)],
    "broker": [(CLUSTER, CLUSTER_NAME, CLUSTER_ACTION)],
    "barred": [
        *[(kind, "*", ALL) for kind in (TOPIC, GROUP, TRANSACTION)],
        *[(kind, "secret", ALL, PREFIXED, DENY) for kind in (TOPIC, GROUP, TRANSACTION)],
        (TOPIC, "orders", READ, LITERAL, DENY),
        (CLUSTER, CLUSTER_NAME, ALL),
        (CLUSTER, CLUSTER_NAME, ALTER, LITERAL, DENY),
    ],
}


def settings_for(users):
    """A broker with ACLs, where each of the users logs in by his name as password."""
    accounts = " ".join(f'user_{name}="{name}"' for name in users)
    return {
        "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT",
        "inter.broker.listener.name": "SASL_PLAINTEXT",
        "sasl.enabled.mechanisms": "PLAIN",
        "sasl.mechanism.inter.broker.protocol": "PLAIN",
        "listener.name.sasl_plaintext.plain.sasl.jaas.config": (
            "org.apache.kafka.common.security.plain.PlainLoginModule required "
            f'username="{ADMIN}" password="{ADMIN}" {accounts};'
        ),
        "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
        # Kafka's node says to its own controller that it is ANONYMOUS.
        "super.users": f"User:{ADMIN};User:ANONYMOUS",
        "offsets.topic.num.partitions": "1",
        # The records are some years old.
        "log.retention.ms": "-1",
        "transaction.state.log.num.partitions": "1",
        "share.coordinator.state.topic.num.partitions": "1",
        # Members send no heartbeats, and must stay however long the run takes.
        **{
            f"group.{kind}.{bound}session.timeout.ms": "3600000"
            for kind in ("consumer", "share")
            for bound in ("", "max.")
        },
    }


SETTINGS = settings_for([*RIGHTS, "left", "right"])
OPEN_SETTINGS = {**SETTINGS, "allow.everyone.if.no.acl.found": "true"}

# Both sides answer these in the same way whoever asks, or are asked for them elsewhere.
EXCLUDED = {
    "ApiVersions": "has no rights",
    "SaslHandshake": "the suite security",
    "SaslAuthenticate": "the suite security",
    "GetTelemetrySubscriptions": "has no rights",
    "PushTelemetry": "has no rights",
    "CreateDelegationToken": "the document tokens",
    "RenewDelegationToken": "the document tokens",
    "ExpireDelegationToken": "the document tokens",
    "DescribeDelegationToken": "the document tokens",
}

# What differs from run to run. Only whether there is something is compared.
DRAWN_NUMBERS = {
    "InitProducerId": {"ProducerId"},
    "DescribeTransactions": {"ProducerId", "TransactionStartTimeMs"},
    "ListTransactions": {"ProducerId"},
    "Metadata": {"Port"},
    "FindCoordinator": {"Port"},
    "DescribeCluster": {"Port"},
    "DescribeTopicPartitions": {"Port"},
    "DescribeLogDirs": {"LogDir", "PartitionSize", "TotalBytes", "UsableBytes"},
    "DescribeQuorum": {
        "HighWatermark",
        "LogEndOffset",
        "LeaderEpoch",
        "LastFetchTimestamp",
        "LastCaughtUpTimestamp",
        "Port",
    },
    "Produce": {"Port"},
    "Fetch": {"Port"},
}


# Lists in the order of Kafka's hash tables, at any depth of an answer.
HASHED = {
    "AddPartitionsToTxn": {"ResultsByTopicV3AndBelow", "TopicResults"},
    "AlterConfigs": {"Responses"},
    "IncrementalAlterConfigs": {"Responses"},
    "AlterReplicaLogDirs": {"Results"},
    "CreatePartitions": {"Results"},
    "CreateTopics": {"Topics"},
    "DeleteRecords": {"Topics"},
    "DeleteTopics": {"Responses"},
    "DescribeAcls": {"Resources"},
    "DescribeDelegationToken": {"Tokens"},
    "DescribeConfigs": {"Results"},
    "DescribeLogDirs": {"Topics"},
    "ElectLeaders": {"ReplicaElectionResults"},
    "Fetch": {"Responses"},
    "ListConfigResources": {"ConfigResources"},
    "ListOffsets": {"Topics", "Partitions"},
    "OffsetForLeaderEpoch": {"Topics"},
    "Produce": {"Responses"},
    "TxnOffsetCommit": {"Topics"},
}
# TOPIC_, GROUP_, CLUSTER_, TRANSACTIONAL_ID_ and DELEGATION_TOKEN_AUTHORIZATION_FAILED.
UNAUTHORIZED = {29, 30, 31, 53, 65}


def _shown(error, message):
    """What is compared of an error's text."""
    if error and error not in UNAUTHORIZED:
        return "our own words"
    # Kafka shows the inside of its request.
    return "Cluster authorization failed." if message and message[:8] == "Request " else message


class UserTalk(conversation.Conversation):
    """A conversation of a user, who logs in by his name as password."""

    def __init__(self, user, address, topic_ids, title=None):
        super().__init__(title or user, address, topic_ids)
        self._user = user

    def _connect(self):
        client = super()._connect()
        log_in(client, self._user)
        return client

    def _normal(self, api, name, value):
        if name in DRAWN_NUMBERS.get(api, ()):
            return "none" if value in (None, -1) else "some"
        if isinstance(value, dict) and "ErrorMessage" in value:
            value = {**value, "ErrorMessage": _shown(value["ErrorCode"], value["ErrorMessage"])}
        if name == "AcknowledgeErrorMessage":
            return "our own words"
        normal = super()._normal(api, name, value)
        return sorted(normal, key=json.dumps) if name in HASHED.get(api, ()) else normal


def log_in(client, user):
    client.call("SaslHandshake", 1, Mechanism="PLAIN")
    answer = client.call("SaslAuthenticate", 2, AuthBytes=f"\0{user}\0{user}".encode())
    if answer["ErrorCode"]:
        raise RuntimeError(f"{user} cannot log in: {answer['ErrorMessage']}")


class Admin(UserTalk):
    """Prepares what the others ask for, off the record. Kafka answers before its changes are in
    force, so each method waits until they are."""

    def __init__(self, address):
        super().__init__(ADMIN, address, {})

    def ensure_topic(self, name, partitions=1):
        topic = {"Name": name, "NumPartitions": partitions, "ReplicationFactor": 1}
        answer = self.until(
            "CreateTopics",
            7,
            lambda answer: answer["Topics"][0]["ErrorCode"] in (0, 36),
            Topics=[topic],
        )["Topics"][0]
        id_ = answer["TopicId"] if answer["ErrorCode"] == 0 else self.topic_ids.get(name)
        found = self._until_topic(
            name, lambda topic: topic["Partitions"] and id_ in (None, topic["TopicId"])
        )
        if found["TopicId"] != self.topic_ids.get(name):
            self.add_topic(name, found["TopicId"])

    def remove_topic(self, name):
        self.until(
            "DeleteTopics",
            6,
            lambda answer: answer["Responses"][0]["ErrorCode"] in (0, 3),
            Topics=[{"Name": name}],
            TimeoutMs=30_000,
        )
        self._until_topic(name, lambda topic: topic["ErrorCode"] == 3)

    def _until_topic(self, name, condition):
        return self.until(
            "Metadata",
            12,
            lambda answer: condition(answer["Topics"][0]),
            Topics=[{"Name": name}],
            AllowAutoTopicCreation=False,
        )["Topics"][0]

    def learn_topics(self):
        """So that their ids have names, not numbers in the order of Kafka's hash tables."""
        for topic in self.until("Metadata", 12, lambda _: True, Topics=None)["Topics"]:
            if self.topic_ids.get(topic["Name"]) != topic["TopicId"]:
                self.add_topic(topic["Name"], topic["TopicId"])

    def find_coordinators(self):
        """Kafka makes their topics when somebody first asks for them."""
        for kind in (0, 1):
            self.until(
                "FindCoordinator",
                4,
                lambda answer: not answer["Coordinators"][0]["ErrorCode"],
                KeyType=kind,
                CoordinatorKeys=["any"],
            )

    def ensure_group(self, name, topics=("orders", "secret")):
        parts = [{"PartitionIndex": 0, "CommittedOffset": 1}]
        self.until(
            "OffsetCommit",
            9,
            lambda answer: not answer["Topics"][0]["Partitions"][0]["ErrorCode"],
            GroupId=name,
            Topics=[{"Name": topic, "Partitions": parts} for topic in topics],
        )

    def ensure_member(self, group, topics):
        """Of KIP-848; he stays for the time of a session."""
        self.until(
            "ConsumerGroupHeartbeat",
            1,
            lambda answer: not answer["ErrorCode"] and answer["MemberEpoch"] > 0,
            GroupId=group,
            MemberId=f"member of {group}",
            MemberEpoch=0,
            RebalanceTimeoutMs=30_000,
            TopicPartitions=[],
            SubscribedTopicNames=topics,
        )

    def ensure_share_member(self, group, topics):
        """Returns when all topics are assigned to it."""
        self.until(
            "ShareGroupHeartbeat",
            1,
            lambda answer: (
                len((answer["Assignment"] or {}).get("TopicPartitions", ())) == len(topics)
            ),
            GroupId=group,
            MemberId="worker",
            SubscribedTopicNames=topics,
        )

    def ensure_share_offsets(self, group, topics):
        self.until(
            "AlterShareGroupOffsets",
            0,
            lambda answer: not share.errors(answer),
            GroupId=group,
            Topics=[{"TopicName": topic, "Partitions": [{"StartOffset": 0}]} for topic in topics],
        )

    def ensure_transaction(self, name):
        self.until(
            "InitProducerId",
            4,
            lambda answer: not answer["ErrorCode"],
            TransactionalId=name,
            TransactionTimeoutMs=60_000,
        )

    def create_acls(self, acls, before=0):
        """`before`: how many there are."""
        self.until(
            "CreateAcls",
            3,
            lambda answer: not any(one["ErrorCode"] for one in answer["Results"]),
            Creations=acls,
        )
        self._until_acls(before + len({repr(acl) for acl in acls}))

    def delete_acls(self):
        self.until("DeleteAcls", 3, lambda _: True, Filters=[ANY_ACL_OF_ALL])
        self._until_acls(0)

    def _until_acls(self, count):
        self.until(
            "DescribeAcls",
            3,
            lambda answer: sum(len(one["Acls"]) for one in answer["Resources"]) == count,
            **ANY_ACL_OF_ALL,
        )

    def served(self):
        """The versions of each API, by name: those that both the broker and the schema have."""
        names = {
            message.key: message.name.removesuffix("Request")
            for message in wire.messages().values()
            if message.kind == "request" and not message.removed
        }
        answer = self.until("ApiVersions", 0, lambda _: True)
        return {
            names[api["ApiKey"]]: range(
                max(api["MinVersion"], wire.versions(names[api["ApiKey"]])[0]),
                api["MaxVersion"] + 1,
            )
            for api in answer["ApiKeys"]
        }


ANY_ACL_OF_ALL = {
    **ANY_ACL,
    "ResourceNameFilter": None,
    "PrincipalFilter": None,
    "HostFilter": None,
}


def acl(user, kind, name, operation, pattern=LITERAL, permission=ALLOW, host="*"):
    return {
        "ResourceType": kind,
        "ResourceName": name,
        "ResourcePatternType": pattern,
        "Principal": f"User:{user}",
        "Host": host,
        "Operation": operation,
        "PermissionType": permission,
    }


class RightsProgram:
    """All of it on one broker, one request after the other. Threads: one."""

    def __init__(self, address, path, users=tuple(RIGHTS)):
        self._address = address
        self._path = path
        self._users = users
        self._lines = {}

    def run(self):
        """Writes the document."""
        admin = Admin(self._address)
        try:
            if self._users:
                self._prepare(admin)
            for user in self._users:
                self._ask_as(user, admin)
            self._try_rules(admin)
        finally:
            admin.close()
        with open(self._path, "w", encoding="utf-8") as document:
            document.writelines(f"{path}\t{value}\n" for path, value in self._lines.items())

    def _prepare(self, admin):
        admin.find_coordinators()
        admin.ensure_topic("orders", 2)
        admin.ensure_topic("secret")
        for name in ("readers", "secrets"):
            admin.ensure_group(name)
        for name in ("payments", "secrets"):
            admin.ensure_transaction(name)
        admin.ensure_share_offsets(rights_cases.EMPTY_SHARE_GROUP, ["orders", "secret"])
        for name, topics in rights_cases.SHARE_GROUPS.items():
            admin.ensure_share_member(name, topics)
        admin.create_acls([acl(user, *right) for user, own in RIGHTS.items() for right in own])

    def _ask_as(self, user, admin):
        admin.learn_topics()
        served = admin.served()
        if unknown := served.keys() - rights_cases.REQUESTS.keys() - EXCLUDED.keys():
            raise RuntimeError(f"APIs that are neither asked nor excluded: {unknown}")
        talk = UserTalk(user, self._address, admin.topic_ids)
        talk.admin = admin
        try:
            for api, requests in rights_cases.REQUESTS.items():
                for version in served.get(api, ()):
                    for title, fields in requests(talk, version):
                        talk.call(f"{api} {version} {title}", api, version, **fields)
            if user in (ADMIN, "reader", "barred"):
                talk.record("by a pattern", "ConsumerGroupHeartbeat", _subscribed_by_pattern(talk))
        finally:
            talk.close()
        self._lines.update(talk.lines)

    def _try_rules(self, admin):
        """Rules at random, the same for each seed, and what they come to."""
        for name in NAMES[:-1]:
            admin.ensure_topic(name)
        admin.ensure_transaction(None)  # Kafka fetches its first producer ids upon this
        admin.delete_acls()
        for seed in range(SEEDS):
            rules = _random_rules(random.Random(seed))
            admin.create_acls(rules)
            for user in ("left", "right"):
                title = f"rules {seed}/{user}"
                self._lines.update(_operations(self._address, user, title, admin.topic_ids))
            admin.delete_acls()


def _subscribed_by_pattern(talk):
    """The names of the topics that a pattern stands for which fits both."""
    member = {"GroupId": f"new-{talk.title}", "MemberId": "somebody"}
    talk.until(
        "ConsumerGroupHeartbeat",
        1,
        lambda answer: not answer["ErrorCode"],
        **member,
        MemberEpoch=0,
        RebalanceTimeoutMs=30_000,
        TopicPartitions=[],
        SubscribedTopicRegex="orders|secret",
    )
    answer = talk.until(
        "ConsumerGroupHeartbeat",
        1,
        lambda answer: (answer["Assignment"] or {}).get("TopicPartitions"),
        **member,
        MemberEpoch=0,
        RebalanceTimeoutMs=30_000,
        TopicPartitions=[],
        SubscribedTopicRegex="orders|secret",
    )
    talk.until("ConsumerGroupHeartbeat", 1, lambda _: True, **member, MemberEpoch=-1)
    return {"Assignment": answer["Assignment"]}


SEEDS = 24
NAMES = ["a", "ab", "abc", "b", "*"]
HOSTS = ["*", "*", "127.0.0.1", "127.0.0.0/8", "10.1.2.3", "10.0.0.0/8", "::1"]
KINDS = {
    TOPIC: [ALL, READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS],
    GROUP: [ALL, READ, DELETE, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS],
    CLUSTER: [ALL, CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS],
}


def _random_rules(dice):
    rules = {}
    for _ in range(dice.choice([1, 4, 12, 30])):
        kind = dice.choice([TOPIC, TOPIC, GROUP, CLUSTER])
        rule = acl(
            dice.choice(["left", "right", "*"]),
            kind,
            CLUSTER_NAME if kind == CLUSTER else dice.choice(NAMES),
            dice.choice(KINDS[kind]),
            LITERAL if kind == CLUSTER else dice.choice([LITERAL, PREFIXED]),
            dice.choice([ALLOW, ALLOW, ALLOW, DENY]),
            dice.choice(HOSTS),
        )
        rules[repr(rule)] = rule
    return list(rules.values())


def _operations(address, user, title, topic_ids):
    """Lines that tell what the user may do with everything."""
    talk = UserTalk(user, address, topic_ids, title)
    try:
        talk.call(
            "topics",
            "Metadata",
            12,
            Topics=[{"Name": name} for name in (*NAMES[:-1], "abcd")],
            AllowAutoTopicCreation=False,
            IncludeTopicAuthorizedOperations=True,
        )
        talk.call("groups", "DescribeGroups", 6, Groups=NAMES, IncludeAuthorizedOperations=True)
        talk.call("cluster", "DescribeCluster", 1, IncludeClusterAuthorizedOperations=True)
        talk.call("any topic", "InitProducerId", 4, TransactionalId=None, TransactionTimeoutMs=1)
        for name in NAMES[:-1]:
            configs = [{"Name": "retention.ms", "Value": "50000"}]
            resource = {"ResourceType": TOPIC, "ResourceName": name, "Configs": configs}
            talk.call(
                f"configure {name}",
                "IncrementalAlterConfigs",
                1,
                ValidateOnly=True,
                Resources=[resource],
            )
        talk.call(
            "create",
            "CreateTopics",
            7,
            ValidateOnly=True,
            Topics=[
                {"Name": name, "NumPartitions": 1, "ReplicationFactor": 1}
                for name in ("aa", "abb", "bb", "cc")
            ],
        )
    finally:
        talk.close()
    return talk.lines
