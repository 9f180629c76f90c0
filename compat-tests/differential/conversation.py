# SPDX-License-Identifier: Apache-2.0
"""What one case says to a broker, request by request, and what it was answered, field by field."""

import json
import re
import time

from harness import records, wire

UNTIL_SECONDS = 30
POLL_SECONDS = 0.02
THROTTLE_STEP_MS = 10_000  # pauses become shorter while a case runs

# Lists that are sets to Kafka, by API.
UNORDERED = {
    "JoinGroup": {"Members"},
    "DescribeGroups": {"Groups", "Members"},
    "ListGroups": {"Groups"},
    "ConsumerGroupDescribe": {
        "Groups",
        "Members",
        "TopicPartitions",
        "Partitions",
        "SubscribedTopicNames",
    },
    "ConsumerGroupHeartbeat": {"TopicPartitions", "Partitions"},
    "ShareGroupHeartbeat": {"TopicPartitions", "Partitions"},
    "ShareGroupDescribe": {"Members", "TopicPartitions", "Partitions", "SubscribedTopicNames"},
    "ShareFetch": {"Responses", "Partitions"},
    "ShareAcknowledge": {"Responses", "Partitions"},
    "DescribeShareGroupOffsets": {"Topics", "Partitions"},
    "AlterShareGroupOffsets": {"Responses", "Partitions"},
    "DeleteShareGroupOffsets": {"Responses"},
    "StreamsGroupHeartbeat": {"PartitionsByUserEndpoint"},
    "StreamsGroupDescribe": {"Groups", "Members", "Subtopologies", "SourceTopics"},
    "OffsetCommit": {"Topics", "Partitions"},
    "OffsetFetch": {"Topics", "Partitions"},
    "OffsetDelete": {"Topics", "Partitions"},
    "DeleteGroups": {"Results"},
    "Metadata": {"Topics"},
    "DescribeClientQuotas": {"Entries", "Entity", "Values"},
    "AlterClientQuotas": {"Entries", "Entity"},
    "Fetch": {"AbortedTransactions"},
    "ListOffsets": {"Topics", "Partitions"},
    "AddPartitionsToTxn": {
        "ResultsByTransaction",
        "TopicResults",
        "ResultsByTopicV3AndBelow",
        "ResultsByPartition",
    },
    "TxnOffsetCommit": {"Topics", "Partitions"},
    "WriteTxnMarkers": {"Markers", "Topics", "Partitions"},
    "DescribeProducers": {"ActiveProducers"},
    "DescribeTransactions": {"Topics", "Partitions"},
    "ListTransactions": {"TransactionStates", "UnknownStateFilters"},
    "TransactionLogValue": {"TransactionPartitions", "PartitionIds"},
}
# Ids that a broker draws: a uuid as Java prints it, and as Kafka does.
DRAWN = re.compile(r"\b[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}\b|(?<![\w-])[\w-]{22}(?![\w-])")


class Conversation:
    """The calls of one case. Every answer becomes lines "case/step/field<TAB>value".

    With `counts_partitions` assignments show how many partitions there are, not which: where
    several members get their first ones at once, that hangs on drawn ids.
    Ids that the broker has drawn are shown as <id N>, in the order in which they were first seen;
    topics' ids as <id of TOPIC>. Connections are made as `client_id`; with `reconnects` there is a
    new one for each call.
    Threads: one.
    """

    def __init__(self, title, address, topic_ids):
        self.title = title
        self.topic_ids = {}  # by name
        self.lines = {}
        self.counts_partitions = False
        self.client_id = "tester"
        self.reconnects = False
        self.throttle_step_ms = THROTTLE_STEP_MS
        self._address = address
        self._client = None
        self._clients = []
        self._names = {wire.ZERO_UUID: wire.ZERO_UUID}
        self._drawn = 0
        for name, id_ in topic_ids.items():
            self.add_topic(name, id_)

    def add_topic(self, name, topic_id):
        """Tells of a topic that there is now; it may have the name of a former one."""
        label = f"<new id of {name}>" if name in self.topic_ids else f"<id of {name}>"
        self._names[topic_id] = label
        self.topic_ids[name] = topic_id

    def call(self, step, api, version, **fields):
        """Returns the answer, or None if the broker closed the connection instead."""
        if self.reconnects or self._client is None:
            self._client = self._connect()
        return Pending(self, self._client, step, api, version, fields).end()

    def begin(self, step, api, version, **fields):
        """A call on a connection of its own, which may take until something else happens."""
        return Pending(self, self._connect(), step, api, version, fields)

    def until(self, api, version, condition, **fields):
        """Asks, off the record, until the answer fulfils `condition`; returns that answer."""
        client = self._connect()
        deadline = time.monotonic() + UNTIL_SECONDS
        while True:
            answer = client.call(api, version, **fields)
            if condition(answer):
                return answer
            if time.monotonic() > deadline:
                raise RuntimeError(f"{self.title}: gave up waiting; {api} answers {answer}")
            time.sleep(POLL_SECONDS)

    def close(self):
        for client in self._clients:
            client.close()

    def record(self, step, api, answer):
        """Adds the lines of an answer."""
        if f"{self.title}/{step}" in self.lines:
            raise RuntimeError(f"{self.title}: there are two steps {step}")
        self.lines[f"{self.title}/{step}"] = "closed" if answer is None else api
        if answer is not None:
            self._flatten(f"{self.title}/{step}", self._normal(api, "", answer))

    def forget(self, client):
        if client is self._client:
            self._client = None

    def _connect(self):
        self._clients.append(wire.WireClient(self._address, self.client_id))
        return self._clients[-1]

    def _normal(self, api, name, value):
        if isinstance(value, dict):
            return {key: self._normal(api, key, one) for key, one in value.items()}
        if isinstance(value, list):
            if name == "Partitions" and self.counts_partitions and isinstance(value[0], int):
                return f"{len(value)} of them"
            parts = [self._normal(api, "", one) for one in value]
            is_set = name in UNORDERED.get(api, ())
            return sorted(parts, key=json.dumps) if is_set else parts
        if name == "ThrottleTimeMs":
            return f"{-(-value // self.throttle_step_ms)} x {self.throttle_step_ms} ms at most"
        if name == "PartitionIndex" and self.counts_partitions:
            return "one of them"
        if isinstance(value, bytes):
            if name == "Records":
                value = records.without_default_time(value)
            is_counted = name == "Assignment" and self.counts_partitions
            return f"{len(value)} bytes" if is_counted else DRAWN.sub(self._name, repr(value))
        return DRAWN.sub(self._name, value) if isinstance(value, str) else value

    def _name(self, match):
        drawn = match.group()
        if drawn not in self._names:
            self._drawn += 1
            self._names[drawn] = f"<id {self._drawn}>"
        return self._names[drawn]

    def _flatten(self, path, value):
        if isinstance(value, dict) and value:
            for key, one in value.items():
                self._flatten(f"{path}/{key}", one)
        elif isinstance(value, list) and value and not isinstance(value[0], int):
            for at, one in enumerate(value):
                self._flatten(f"{path}/{at}", one)
        else:
            self.lines[path] = json.dumps(value)


class Pending:
    """A request that was sent and is not answered yet."""

    def __init__(self, conversation, client, step, api, version, fields):
        self._conversation = conversation
        self._client = client
        self._step, self._api, self._version = step, api, version
        self._client.send(api, version, fields)

    def end(self):
        """Waits for the answer, records and returns it."""
        try:
            answer = self._client.receive(self._api, self._version)
        except EOFError, ConnectionError:
            answer = None
            self._conversation.forget(self._client)
        self._conversation.record(self._step, self._api, answer)
        return answer
