# SPDX-License-Identifier: Apache-2.0
"""Client quotas: what can be asked of them, and what those who are beyond them are told."""

import math

from harness import records, wire

USER, CLIENT, IP = "user", "client-id", "ip"
PRODUCE, FETCH, REQUEST, MUTATION = (
    "producer_byte_rate",
    "consumer_byte_rate",
    "request_percentage",
    "controller_mutation_rate",
)
CONNECTIONS = "connection_creation_rate"
EXACT, DEFAULT, ANY = 0, 1, 2
# A burst of 11 partitions, and a refill so slow that the duration of the case does not matter.
SECONDS_PER_PARTITION = 100
SETTINGS = {"controller.quota.window.size.seconds": str(SECONDS_PER_PARTITION)}


def _entry(entity, *ops):
    """Ops are (key, value), where None removes the key. A pair list as entity may repeat itself."""
    pairs = entity.items() if isinstance(entity, dict) else entity
    return {
        "Entity": [{"EntityType": kind, "EntityName": name} for kind, name in pairs],
        "Ops": [{"Key": key, "Value": value or 0.0, "Remove": value is None} for key, value in ops],
    }


def _alter(talk, step, *entries, version=1, validate_only=False):
    return talk.call(
        step, "AlterClientQuotas", version, Entries=list(entries), ValidateOnly=validate_only
    )


def _settle(talk):
    """Returns when earlier changes are in force. Kafka describes a change before it applies it,
    but applies it before it describes the next."""
    _mark(talk)
    _mark(talk)


def _mark(talk):
    mark = {"EntityType": CLIENT, "EntityName": "mark"}
    talk.marks = getattr(talk, "marks", 0) + 1
    value = 1e9 + talk.marks
    talk.until(
        "AlterClientQuotas",
        1,
        lambda _: True,
        Entries=[{"Entity": [mark], "Ops": [{"Key": PRODUCE, "Value": value}]}],
    )
    talk.until(
        "DescribeClientQuotas",
        1,
        lambda answer: (
            [value] == [one["Value"] for entry in answer["Entries"] for one in entry["Values"]]
        ),
        Strict=True,
        Components=[{"EntityType": CLIENT, "MatchType": EXACT, "Match": "mark"}],
    )


def _describe(talk, step, *components, strict=False, version=1):
    return talk.call(
        step,
        "DescribeClientQuotas",
        version,
        Strict=strict,
        Components=[
            {"EntityType": kind, "MatchType": match, "Match": name}
            for kind, match, name in components
        ],
    )


def _altering(talk):
    for version in wire.versions("AlterClientQuotas"):
        app = {CLIENT: f"app {version}"}
        _alter(
            talk,
            f"set by version {version}",
            _entry(app, (PRODUCE, 1e9), (REQUEST, 90.5)),
            version=version,
        )
        _settle(talk)
        _describe(
            talk,
            f"describe by version {version}",
            (CLIENT, EXACT, f"app {version}"),
            version=version,
        )
        _alter(talk, f"remove by version {version}", _entry(app, (PRODUCE, None)), version=version)
        _settle(talk)
        _describe(talk, f"describe what is left by version {version}", version=version)
    for title, entity, key, value in [
        ("nothing", {}, PRODUCE, 1e9),
        ("an unknown type", {"team": "a"}, PRODUCE, 1e9),
        ("an empty type", {"": "a"}, PRODUCE, 1e9),
        ("an empty name", {USER: ""}, PRODUCE, 1e9),
        ("a user and an address", {USER: "a", IP: "127.0.0.9"}, PRODUCE, 1e9),
        ("an address", {IP: "127.0.0.9"}, CONNECTIONS, 1e3),
        ("any address", {IP: None}, CONNECTIONS, 1e6),
        ("an address in six", {IP: "::7"}, CONNECTIONS, 1e3),
        ("no address", {IP: "no.such.host.invalid"}, CONNECTIONS, 1e3),
        ("bytes of an address", {IP: "127.0.0.9"}, PRODUCE, 1e9),
        ("connections of a user", {USER: "a"}, CONNECTIONS, 1e3),
        ("an unknown key", {USER: "a"}, "no_such_rate", 1e3),
        ("an empty key", {USER: "a"}, "", 1e3),
        ("zero", {USER: "a"}, PRODUCE, 1e-300),
        ("below zero", {USER: "a"}, PRODUCE, -1.0),
        ("half a byte", {USER: "a"}, PRODUCE, 1000.5),
        ("nearly whole", {USER: "a"}, PRODUCE, 1000.0000001),
        ("too many bytes", {USER: "a"}, PRODUCE, 1e30),
        ("as many as fit", {USER: "a"}, PRODUCE, float(2**63)),
        ("endless", {USER: "a"}, PRODUCE, math.inf),
        ("no number", {USER: "none"}, PRODUCE, math.nan),
        ("no percentage", {USER: "none"}, REQUEST, math.nan),
        ("an endless percentage", {USER: "b"}, REQUEST, math.inf),
        ("half a connection", {IP: "127.0.0.9"}, CONNECTIONS, 1000.5),
        ("too many connections", {IP: "127.0.0.9"}, CONNECTIONS, 1e10),
        ("half a partition", {USER: "a"}, MUTATION, 1000.5),
        ("much of a thread", {USER: "a"}, REQUEST, 1e9),
    ]:
        _alter(talk, f"set {title}", _entry(entity, (key, value)))
    _alter(talk, "remove no number", _entry({USER: "none"}, (PRODUCE, None), (REQUEST, None)))
    _alter(talk, "remove what is not there", _entry({USER: "absent"}, (PRODUCE, None)))
    _alter(talk, "remove an unknown key", _entry({USER: "absent"}, ("no_such_rate", None)))
    _alter(talk, "remove from an unknown type", _entry({"team": "a"}, (PRODUCE, None)))
    _alter(talk, "say nothing", _entry({USER: "a"}))
    _alter(talk, "ask for nothing")
    _alter(
        talk,
        "one right and one wrong",
        _entry({USER: "half"}, (PRODUCE, 1e9), ("no_such_rate", 1.0)),
    )
    _alter(
        talk,
        "validate only",
        _entry({USER: "not yet"}, (PRODUCE, 1e9)),
        _entry({USER: "never"}, (PRODUCE, -1.0)),
        validate_only=True,
    )
    _alter(talk, "a key twice", _entry({USER: "twice"}, (PRODUCE, 1e9), (PRODUCE, 2e9)))
    _alter(talk, "a type twice", _entry([(USER, "first"), (USER, "second")], (PRODUCE, 1e9)))
    _alter(
        talk,
        "an entity twice",
        _entry({USER: "again"}, (PRODUCE, 1e9)),
        _entry({USER: "again"}, (PRODUCE, 2e9), (FETCH, 2e9)),
    )
    _alter(
        talk,
        "pairs",
        _entry({USER: "a", CLIENT: None}, (PRODUCE, 1e9)),
        _entry({USER: None, CLIENT: "b"}, (PRODUCE, 1e9)),
    )
    _settle(talk)
    _describe(talk, "describe all")
    _describe(talk, "describe all strictly", strict=True)
    for title, *components in [
        ("a user", (USER, EXACT, "a")),
        ("any user", (USER, ANY, None)),
        ("the default user", (USER, DEFAULT, None)),
        ("an address", (IP, EXACT, "127.0.0.9")),
        ("any pair", (USER, ANY, None), (CLIENT, ANY, None)),
        ("an unknown type", ("team", ANY, None)),
        ("an empty type", ("", ANY, None)),
        ("an unknown match", (USER, 3, None)),
        ("an exact nothing", (USER, EXACT, None)),
        ("an exact empty name", (USER, EXACT, "")),
        ("a named default", (USER, DEFAULT, "a")),
        ("any by name", (USER, ANY, "a")),
        ("a type twice", (USER, ANY, None), (USER, EXACT, "a")),
        ("a user and an address", (USER, ANY, None), (IP, ANY, None)),
    ]:
        _describe(talk, f"describe {title}", *components)
        _describe(talk, f"describe {title} strictly", *components, strict=True)


def _limited(talk, name, key, value):
    """From now on the conversation's next connections are of a client with this quota."""
    talk.client_id = "admin"
    _alter(talk, f"limit {name}", _entry({CLIENT: name}, (key, value)))
    _settle(talk)
    talk.client_id = name


def _produce(talk, step, size, version=9, acks=-1):
    batch = records.batch([b"x" * size])
    talk.call(
        step,
        "Produce",
        version,
        Acks=acks,
        TimeoutMs=30_000,
        TopicData=[{"Name": "orders", "PartitionData": [{"Index": 0, "Records": batch}]}],
    )


def _fetch(talk, step, version=11, **more):
    talk.call(
        step,
        "Fetch",
        version,
        MaxWaitMs=100,
        MinBytes=1,
        MaxBytes=1 << 20,
        **more,
        Topics=[
            {
                "Topic": "orders",
                "Partitions": [{"Partition": 0, "FetchOffset": 0, "PartitionMaxBytes": 1 << 20}],
            }
        ],
    )


def _throttling(talk):
    """Each connection is used once: the broker takes up nothing more from it for a while."""
    talk.reconnects = True
    _limited(talk, "producer", PRODUCE, 1.0)  # so a byte is a second
    for version in (3, 9):
        _produce(talk, f"produce by version {version}", 100, version)
    _produce(talk, "produce a little more", 1)
    talk.client_id = "another"
    _produce(talk, "produce as another", 100)
    _limited(talk, "consumer", FETCH, 1e6)
    _fetch(talk, "fetch below the quota")
    _limited(talk, "slow consumer", FETCH, 100.0)
    _fetch(talk, "fetch what fits")
    _fetch(talk, "fetch what does not fit any more")
    _fetch(talk, "fetch in a new session", SessionEpoch=0)
    _limited(talk, "worker", REQUEST, 1e-6)
    talk.call("ask for versions", "ApiVersions", 3)
    talk.call("ask for groups", "ListGroups", 4, StatesFilter=["Dead"])
    _fetch(talk, "fetch without time")
    _produce(talk, "produce without time", 1)


def _changing_partitions(talk):
    talk.reconnects = True
    _limited(talk, "creator", MUTATION, 1 / SECONDS_PER_PARTITION)
    talk.throttle_step_ms *= SECONDS_PER_PARTITION

    def create(step, name, count, version=7, validate_only=False):
        talk.call(
            step,
            "CreateTopics",
            version,
            TimeoutMs=30_000,
            ValidateOnly=validate_only,
            Topics=[{"Name": name, "NumPartitions": count, "ReplicationFactor": 1}],
        )

    create("create within the quota", "q1", 5)
    create("create, only validated", "q0", 3, validate_only=True)
    create("create beyond the quota", "q2", 100)
    create("create while owing", "q3", 1)
    create("create again while owing", "q1", 1)
    create("create a wrong name while owing", "q/3", 1)
    create("create by version 5 while owing", "q4", 1, version=5)
    for version in (2, 3):
        talk.call(
            f"grow by version {version}",
            "CreatePartitions",
            version,
            TimeoutMs=30_000,
            Topics=[{"Name": "q1", "Count": 4 + version, "Assignments": None}],
        )
    for version in (5, 4):
        talk.call(
            f"delete by version {version}",
            "DeleteTopics",
            version,
            TimeoutMs=30_000,
            TopicNames=["q1"],
        )


def quotas(talk):
    """All of them, in this order: quotas are the broker's, and the first look at all."""
    _altering(talk)
    _throttling(talk)
    _changing_partitions(talk)
