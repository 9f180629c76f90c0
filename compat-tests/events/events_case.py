# SPDX-License-Identifier: Apache-2.0
"""The base of the tests. Most share one standalone broker, or one cluster of three nodes."""

import atexit
import contextlib
import functools
import http
import itertools
import os
import pathlib
import re
import tempfile
import time
import unittest
from collections.abc import Callable, Iterator, Mapping, Sequence
from typing import Any

from harness import event_topics, share
from harness.case import CompatCase
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.event_topics import INVALID_RECORD, delay_to, record
from harness.network import Network
from harness.nodes import Node
from harness.raw_producer import RawProducer, list_offset, produce
from harness.records import NewRecord
from harness.share import ShareMember
from harness.waiting import wait_until
from harness.wire import WireClient

MESSAGE_TOO_LARGE, UNSUPPORTED_VERSION, INVALID_CONFIG, POLICY_VIOLATION = 10, 35, 40, 44
REFUSALS = (MESSAGE_TOO_LARGE, INVALID_CONFIG, POLICY_VIOLATION, INVALID_RECORD)
UNKNOWN_TOPIC, TOPIC_ALREADY_EXISTS, ELECTION_NOT_NEEDED = 3, 36, 84
TOPIC_RESOURCE = 2
SOURCE = "gneiss.delay.source"
EAGERLY_COMPACTED = {
    "cleanup.policy": "compact",
    "segment.ms": "50",
    "delete.retention.ms": "50",
    "min.cleanable.dirty.ratio": "0.0",
}
SETTINGS = {
    "auto.leader.rebalance.enable": "false",
    "group.initial.rebalance.delay.ms": "0",
    "replica.lag.time.max.ms": "30000",  # the default: a short cut must not shrink the ISR
    "log.retention.check.interval.ms": "100",
    "group.share.assignment.interval.ms": "0",
    "group.share.min.heartbeat.interval.ms": "50",
    "group.share.heartbeat.interval.ms": "50",
    "group.share.min.record.lock.duration.ms": "1000",
    # Raw members neither keep sending heartbeats nor renew their locks.
    "group.share.max.session.timeout.ms": "600000",
    "group.share.session.timeout.ms": "600000",
    "group.share.max.record.lock.duration.ms": "600000",
    "group.share.record.lock.duration.ms": "600000",
}
NONE: Mapping[str, str] = {}

UNTIL_EXIT = contextlib.ExitStack()
atexit.register(UNTIL_EXIT.close)


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def wait_for(condition: Callable[[], Any], what: str | Callable[[], str]) -> Any:
    return wait_until(condition, what, SECONDS, 0.01, (UnavailableError,))


def await_equal(find: Callable[[], object], expected: object) -> None:
    wait_for(lambda: find() == expected, lambda: f"{expected}, not {find()}")


def due_times() -> Iterator[int]:
    """For a test that has to act before a timer is due, and starts again if it was too slow."""
    for attempt in range(8):
        yield now_ms() + (400 << attempt)
    raise AssertionError("the timer was always due too soon")


def header(found: Any, name: str) -> str:
    (value,) = (one["value"]["data"] for one in found["headers"] if one["key"] == name)
    return value


def values(found: Sequence[Any]) -> list[str | None]:
    return [one["value"] and one["value"]["data"] for one in found]


def offsets(found: Sequence[Any]) -> list[int]:
    return [one["offset"] for one in found]


class Brokers(Deployment):
    def __init__(self, stack: contextlib.ExitStack, size: int, settings: Mapping[str, str]) -> None:
        scratch = tempfile.TemporaryDirectory(prefix="events-", dir=os.environ["COMPAT_WORK_DIR"])
        self.folder = pathlib.Path(stack.enter_context(scratch))
        self.network = stack.enter_context(contextlib.closing(Network())) if size > 1 else None
        super().__init__(stack, self.folder, size, {**SETTINGS, **settings}, self.network, True)
        self.first = self.nodes[0]
        self.data = self.first.place.folder / "data"
        self.await_ready()

    @functools.cached_property
    def producer(self) -> RawProducer:
        return RawProducer(self.final_call)

    def final_call(self, api: str, version: int, **fields: Any) -> Any:
        """Does not retry after a refusal."""
        return self.call(api, version, **{"allowed": REFUSALS, **fields})

    def read(self, path: str) -> Any:
        """Through the last node, which in a cluster is usually not the leader."""

        def found() -> Any:
            page = self.get(self.present[-1], path, [http.HTTPStatus.BAD_REQUEST])
            assert "error" not in page, page
            return page

        return wait_for(found, path)

    def tool(self, *arguments: str) -> str:
        done = self.run(*arguments)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout

    def metric(self, node: Node, name: str, label: str = "") -> list[float]:
        text = self.request(node, "/metrics").text
        return list(map(float, re.findall(rf"^{name}{{.*{label}.*}} (.*)", text, re.MULTILINE)))

    @contextlib.contextmanager
    def down(self, node: Node, kills: bool = True) -> Iterator[None]:
        (node.kill if kills else node.stop)()
        try:
            with self.without(node):
                yield
        finally:
            self.start(node)

    def crash(self) -> None:
        self.first.kill()
        self.start(self.first)

    def controller_first(self) -> list[Node]:
        """All nodes, beginning with the active controller."""
        asked = [{"TopicName": "__cluster_metadata", "Partitions": [{}]}]
        quorum = self.call("DescribeQuorum", 2, Topics=asked)["Topics"][0]["Partitions"][0]
        return sorted(self.nodes, key=lambda node: node.id != quorum["LeaderId"])

    def try_create(self, name: str, configs: Mapping[str, str], *replicas: Sequence[Node]) -> Any:
        """`replicas`: of each partition. By default there is one, which the first node leads."""
        topic = {
            "Name": name,
            "NumPartitions": -1,
            "ReplicationFactor": -1,
            "Configs": [{"Name": key, "Value": value} for key, value in configs.items()],
            "Assignments": [
                {"PartitionIndex": index, "BrokerIds": [node.id for node in nodes]}
                for index, nodes in enumerate(replicas or [self.nodes])
            ],
        }
        allowed = [*REFUSALS, TOPIC_ALREADY_EXISTS]  # the latter after a retry
        return self.call("CreateTopics", 7, allowed=allowed, Topics=[topic])["Topics"][0]

    def describe(self, topic: str, node: Node) -> Any:
        asked = {"Topics": [{"Name": topic}], "AllowAutoTopicCreation": False}
        return self.ask(node, "Metadata", 12, **asked)["Topics"][0]

    def topics(self) -> set[str]:
        """That any node knows, without the internal ones."""

        def known() -> list[Any]:
            return [self.ask(node, "Metadata", 12, Topics=None) for node in self.present]

        topics = [one for seen in wait_for(known, "the metadata") for one in seen["Topics"]]
        return {one["Name"] for one in topics if not one["IsInternal"]}

    def configs(self, topic: str) -> dict[str, str]:
        asked = {"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "ConfigurationKeys": None}
        found = self.call("DescribeConfigs", 4, Resources=[asked])["Results"][0]["Configs"]
        return {one["Name"]: one["Value"] for one in found}

    def alter(self, topic: str, name: str, value: str | None) -> set[int]:
        """None deletes the config. Returns the errors."""
        change = {"Name": name, "Value": value, "ConfigOperation": int(value is None)}
        resource = {"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "Configs": [change]}
        return share.errors(self.final_call("IncrementalAlterConfigs", 1, Resources=[resource]))

    def move(self, topic: str, *replicas: Node) -> None:
        """Until the first of them leads."""
        ids = [node.id for node in replicas]
        wanted = [{"Name": topic, "Partitions": [{"Replicas": ids}]}]
        self.call("AlterPartitionReassignments", 0, Topics=wanted)

        def leader() -> int:
            elected = [{"Topic": topic, "Partitions": [0]}]
            self.call("ElectLeaders", 2, allowed=[ELECTION_NOT_NEEDED], TopicPartitions=elected)
            return self.describe(topic, replicas[0])["Partitions"][0]["LeaderId"]

        await_equal(leader, ids[0])

    def send(self, topic: str, *new: NewRecord) -> int:
        return self.producer.send(topic, *new)

    def end(self, topic: str) -> int:
        return list_offset(self.call, topic)

    def records(self, topic: str) -> list[Any]:
        return event_topics.read_pages(self.read, topic, "limit=500")

    def history(self, topic: str, key: str) -> list[int]:
        return offsets(event_topics.history(self.read, topic, key))

    def newest(self, topic: str, key: str) -> int:
        return event_topics.newest_offset(self.call, self.producer, topic, key)

    def pending(self, topic: str) -> list[str | None]:
        return values(self.read(f"/topics/{topic}/timers")["timers"])

    def delivered(self, target: str) -> list[str | None]:
        """Without duplicates."""
        return values([*{header(one, SOURCE): one for one in self.records(target)}.values()])

    def delivered_by_now(self, timers: str, target: str, at: int = 0) -> list[str | None]:
        """A further timer, which is not returned, shows that all earlier ones had their turn."""
        name = f"marker-{time.monotonic_ns()}"
        self.send(timers, record(name, name, at=max(at, now_ms()) + 1))
        wait_for(lambda: name in self.delivered(target), f"a delivery from {timers}")
        return [one for one in self.delivered(target) if not one.startswith("marker-")]

    def compact_until(self, topic: str, offset: int) -> None:
        """Until the record at this offset is gone."""

        def is_gone() -> bool:
            self.send(topic, record("filler", None))
            return offset not in offsets(self.records(topic))

        wait_until(is_gone, f"the compaction of {topic}", SECONDS)


@functools.cache
def _shared(size: int) -> Brokers:
    return Brokers(UNTIL_EXIT, size, NONE)


class EventsCase(CompatCase):
    size = 1

    def run(self, result: unittest.TestResult | None = None) -> unittest.TestResult | None:
        result = result or self.defaultTestResult()
        before = len(result.failures + result.errors)
        self._used: list[Brokers] = []
        with contextlib.ExitStack() as self._stack:
            super().run(result)
            if len(result.failures + result.errors) > before:
                for node in itertools.chain(*(one.nodes for one in self._used)):
                    print(f"--- {self.id()}, node {node.id}:\n{node.log_tail(3000)}", flush=True)
        return result

    @functools.cached_property
    def brokers(self) -> Brokers:
        """The shared ones, unless the test has called start()."""
        shared = _shared(self.size)
        self._used.append(shared)
        shared.await_ready()
        self.addCleanup(self.delete_topics, shared)
        return shared

    def start(self, settings: Mapping[str, str] = NONE) -> Brokers:
        self.brokers = Brokers(self._stack, self.size, settings)
        self._used.append(self.brokers)
        return self.brokers

    def create(
        self, configs: Mapping[str, str] = NONE, *replicas: Sequence[Node], name: str = ""
    ) -> str:
        name = name or self.unique("topic")
        response = self.brokers.try_create(name, configs, *replicas)
        self.assertNotIn(response["ErrorCode"], REFUSALS, response)
        for node in self.brokers.present:
            wait_for(functools.partial(self.brokers.describe, name, node), name)
        return name

    def create_timers(self, configs: Mapping[str, str] = NONE) -> tuple[str, str]:
        """A delay topic and its target. In a cluster they have different leaders."""
        target = self.create(NONE, self.brokers.nodes[::-1])
        return self.create({**delay_to(target), **configs}), target

    def begin(self, *topics: str) -> RawProducer:
        name = self.unique("transaction")
        self.brokers.call("FindCoordinator", 3, Key=name, KeyType=1)
        producer = RawProducer(self.brokers.final_call, name)
        producer.begin(*topics)
        return producer

    def assert_refused(
        self, code: int, topic: str, *new: NewRecord, by: RawProducer | None = None
    ) -> Any:
        by = by or self.brokers.producer
        batch = by.batch(topic, *new, compressed=len(new) > 1)
        return self.assert_batch_refused(code, topic, batch, TransactionalId=by.transactional_id)

    def assert_batch_refused(self, code: int, topic: str, batch: bytes, **fields: Any) -> Any:
        end = self.brokers.end(topic)
        response = produce(self.brokers.final_call, topic, batch, **fields)
        self.assertEqual(response["ErrorCode"], code, response)
        self.assertEqual(self.brokers.end(topic), end, "something was stored")
        return response

    def assert_not_created(self, configs: Mapping[str, str], named: str) -> None:
        name = self.unique("refused")
        response = self.brokers.try_create(name, configs)
        self.assertEqual(response["ErrorCode"], INVALID_CONFIG, (configs, response))
        self.assertRegex(response["ErrorMessage"], named)
        self.assertNotIn(name, self.brokers.topics())

    def create_queue(
        self, keys: str, group: Mapping[str, str] = NONE, configs: Mapping[str, str] = NONE
    ) -> str:
        """A topic with order by key, and a share group of its name. One compressed batch has a
        record for each letter of `keys`, where `-` is no key. Values are like `a0`, `b1`."""
        name = self.unique("queue")
        settings = {"share.auto.offset.reset": "earliest", **group}
        share.configure_group(self.brokers.call, name, settings)
        self.create({**event_topics.KEY_ORDER, **configs}, name=name)
        new = [record(None if key == "-" else key, f"{key}{at}") for at, key in enumerate(keys)]
        self.brokers.producer.send(name, *new, compressed=True)
        return name

    def join(self, queue: str, name: str = "") -> ShareMember:
        """With a connection of its own to the leader."""
        brokers, name = self.brokers, name or self.unique("member")
        brokers.call("FindCoordinator", 3, Key=queue)

        def leader() -> Node | None:
            for node in brokers.present:
                if brokers.describe(queue, node)["Partitions"][0]["LeaderId"] == node.id:
                    return node
            return None

        node = wait_for(leader, f"a leader of {queue}")
        topic_id = brokers.describe(queue, node)["TopicId"]
        member = ShareMember(brokers.call, queue, name, topic_id)
        wait_for(lambda: member.poll_assignment(queue), "an assignment")
        client = self.enterContext(contextlib.closing(WireClient(node.place.address, "test")))
        return ShareMember(client.call, queue, name, topic_id)

    def assert_acquires(self, member: ShareMember, *expected: int) -> dict[int, int]:
        """These offsets and no others. Returns their delivery counts."""
        found: dict[int, int] = {}

        def has_enough() -> bool:
            found.update(share.delivery_counts(member.fetch(MaxWaitMs=10)))
            return len(found) >= len(expected)

        wait_for(has_enough, lambda: f"the offsets {expected}, not {found}")
        has_enough()
        self.assertEqual(sorted(found), list(expected))
        return found

    def acknowledge(self, member: ShareMember, offset: int, kind: int = share.ACCEPT) -> None:
        share.checked(member.acknowledge((offset, offset, [kind])))

    @staticmethod
    def delete_topics(brokers: Brokers) -> None:
        names = list(brokers.topics())
        brokers.call("DeleteTopics", 5, allowed=[UNKNOWN_TOPIC], TopicNames=names, TimeoutMs=9000)
        wait_for(lambda: brokers.topics().isdisjoint(names), "the deletion")
