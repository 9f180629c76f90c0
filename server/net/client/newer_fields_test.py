# SPDX-License-Identifier: Apache-2.0
"""Each source that sets a request field which Kafka 3.9 lacks is listed here, with the reason.

Unless the schema marks such a field as ignorable, the request cannot be encoded for that Kafka,
and tests with current nodes do not notice. Either set it by version, in the Build of a typed call,
or only for what an older node has to refuse anyway. Only assignments by name are found.
"""

import pathlib
import re
import sys
import unittest
from collections.abc import Iterator

ROOT = pathlib.Path(__file__).resolve().parents[3]
sys.path.insert(0, str(ROOT / "protocol" / "gen"))
import schema

# The highest versions of Kafka 3.9. Any other API counts with its first version.
OLDEST = {
    "AddPartitionsToTxn": 5,
    "AlterPartition": 3,
    "BrokerHeartbeat": 1,
    "BrokerRegistration": 4,
    "CreateDelegationToken": 3,
    "DeleteTopics": 6,
    "DescribeCluster": 1,
    "DescribeConfigs": 4,
    "DescribeGroups": 5,
    "ElectLeaders": 2,
    "Fetch": 17,
    "FindCoordinator": 6,
    "Heartbeat": 4,
    "InitProducerId": 5,
    "JoinGroup": 9,
    "LeaveGroup": 5,
    "ListGroups": 5,
    "ListOffsets": 9,
    "ListTransactions": 1,
    "Metadata": 12,
    "OffsetCommit": 9,
    "OffsetFetch": 9,
    "SyncGroup": 5,
    "TxnOffsetCommit": 4,
    "UpdateFeatures": 1,
}
KNOWN = {
    # By version.
    ("cluster/member/broker_lifecycle.cc", "CordonedLogDirs"),
    ("tools/config_calls.cc", "ResourceTypes"),
    # A field of the same name in a response or a record.
    ("cluster/controller/reassignments.cc", "AllowReplicationFactorChange"),
    ("cluster/controller/replication/broker_plans.cc", "CordonedLogDirs"),
    # Sent only to the broker itself.
    ("admin/console/overview/cluster_resource.cc", "IncludeFencedBrokers"),
    # For an option that must not be ignored, or a command that checks for Kafka 4.1.
    ("tools/cluster_calls.cc", "IncludeFencedBrokers"),
    ("tools/reassignment_calls.cc", "AllowReplicationFactorChange"),
    ("tools/streams_groups_describe.cc", "IncludeTopologyDescription"),
    ("tools/transaction_calls.cc", "TransactionalIdPattern"),
}


def newer_fields(fields: list[schema.Field], version: int) -> Iterator[str]:
    for field in fields:
        if field.versions[0] <= version:
            yield from newer_fields(field.fields, version)
        elif "ign" not in field.flags:
            yield field.name


def newer_request_fields() -> Iterator[tuple[str, str]]:
    for path in (ROOT / "protocol" / "schema").glob("*.gks"):
        for message in schema.parse(path.read_text(encoding="utf-8")):
            if message.kind == "request":
                version = OLDEST.get(message.name.removesuffix("Request"), message.valid[0])
                structs = [one for one in message.structs if one.versions[0] <= version]
                for part in (message, *structs):
                    yield from ((message.name, name) for name in newer_fields(part.fields, version))


def sources() -> Iterator[tuple[str, str]]:
    """Each with its header, which may be what names the request."""
    for path in (ROOT / "server").rglob("*.cc"):
        name = str(path.relative_to(ROOT / "server"))
        if not re.search(r"_test\.cc$|\b(testing|fuzz)/", name):
            pair = [one for one in (path, path.with_suffix(".h")) if one.exists()]
            yield name, "".join(one.read_text(encoding="utf-8") for one in pair)


def sets(text: str, field: str) -> bool:
    member = re.sub("(?<=[a-z0-9])(?=[A-Z])", "_?", field).lower()
    return bool(re.search(rf"[.>]{member}( =\s|(\.|->)(push_back|emplace|assign|insert))", text))


class NewerFieldsTest(unittest.TestCase):
    def test_only_known_sources_set_them(self) -> None:
        fields = list(newer_request_fields())
        found = {
            (name, field)
            for name, text in sources()
            for request, field in fields
            if request in text and sets(text, field)
        }
        self.assertEqual(found, KNOWN, __doc__)


if __name__ == "__main__":
    unittest.main()
