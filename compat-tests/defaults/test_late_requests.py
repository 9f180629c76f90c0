# SPDX-License-Identifier: Apache-2.0
"""A request that the network has held back must not act on the producer's next transaction."""

import contextlib
import itertools
from typing import Any

from defaults_case import DefaultsCase
from harness import share
from harness.raw_producer import RawProducer
from harness.records import NewRecord
from harness.wire import WireClient

CONCURRENT_TRANSACTIONS = 51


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
            late = given_up.call("EndTxn", 3, Committed=commits, **producer.ids)
            self.assertEqual(late["ErrorCode"], CONCURRENT_TRANSACTIONS)
            producer.end(not commits)
        self.assertEqual(self.read("ledger"), [b"first", b"second"])

    def test_a_pool_of_connections_only_has_to_retry(self) -> None:
        self.deploy()
        self.create("ledger")
        pool = itertools.cycle([self.connect() for _ in range(4)])

        def call(api: str, version: int, **fields: Any) -> Any:
            if api not in ("AddPartitionsToTxn", "EndTxn"):
                return self.call(api, version, **fields)
            for client in itertools.islice(pool, 5):
                response = client.call(api, version, **fields)
                if CONCURRENT_TRANSACTIONS not in share.errors(response):
                    break
            return share.checked(response)

        producer = RawProducer(call, "payer")
        for number in range(6):
            producer.begin("ledger")
            producer.send("ledger", NewRecord(None, b"%d" % number))
            producer.end(commits=number % 2 == 0)
        self.assertEqual(self.read("ledger"), [b"0", b"2", b"4"])


class ClusterTest(StandaloneTest):
    size = 3
