# SPDX-License-Identifier: Apache-2.0
"""A request that the network has held back must not act on the producer's next transaction."""

import contextlib

from defaults_case import DefaultsCase
from harness.raw_producer import RawProducer
from harness.records import NewRecord
from harness.wire import WireClient


class StandaloneTest(DefaultsCase):
    def connect(self) -> WireClient:
        found = self.call("FindCoordinator", 2, Key="payer", KeyType=1)
        address = self.nodes[max(found["NodeId"], 1) - 1].place.address
        client = self.enterContext(contextlib.closing(WireClient(address, "payer")))
        client.call("ApiVersions", 3, ClientSoftwareName="test", ClientSoftwareVersion="1")
        return client

    def test_a_late_end_decides_nothing(self) -> None:
        self.deploy()
        self.create("ledger")
        for commits in (True, False):
            given_up = self.connect()
            self.deployment.reconnect()
            producer = RawProducer(self.call, "payer")
            for value in (b"first", b"second"):
                producer.begin("ledger")
                producer.send("ledger", NewRecord(None, value))
                if value == b"first":
                    producer.end(commits)  # the retry, on a newer connection
            with self.assertRaises((OSError, EOFError)):
                given_up.call("EndTxn", 3, Committed=commits, **producer.ids)
            producer.end(not commits)
        self.assertEqual(self.read("ledger"), [b"first", b"second"])


class ClusterTest(StandaloneTest):
    size = 3
