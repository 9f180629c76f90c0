#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What deleted topics, idle groups, aborted transactions and leader epochs cost; brokers in turn.

    bench/accumulation.py --only gneiss --load topics --count 2000
    bench/accumulation.py --only gneiss --load groups --count 50000

`topics` creates a topic of 5 partitions, writes to each and deletes it. `groups` commits 20 offsets
for each group. `aborted` aborts transactions that have each written to 500 partitions. `epochs`
writes to as many after each restart. The broker is then killed and started again.
"""

import argparse
import os
import sys
from collections.abc import Callable
from functools import partial
from typing import Any

from brokers import Broker, Command, Figures, flag_parser, print_spreads, run_in_turn, size_mb
from harness import records
from harness.waiting import wait_until
from raw_client import GIVE_UP, Client, one_record_batch, produce_all

TOPIC, OFFSETS = "a-topic-with-a-name-of-usual-length", 20
PARTITIONS = 500


def churn_topics(client: Client, count: int) -> None:
    batch = one_record_batch(100)
    for number in range(count):
        topic = f"topic-{number}"
        client.create({topic: 5})
        produce_all(client, [(topic, index) for index in range(5)], batch)
        client.require("DeleteTopics", 3, "Responses", TopicNames=[topic], TimeoutMs=30_000)


def commit_offsets(client: Client, count: int) -> None:
    client.create({TOPIC: OFFSETS})
    client.wait_for_coordinator("group-0")
    for number in range(count):
        wait_until(partial(client.commit, f"group-{number}", TOPIC, OFFSETS), "a commit", GIVE_UP)


def abort_transactions(client: Client, count: int) -> None:
    def call(api: str, **fields: Any) -> Any:
        def succeed() -> Any:
            response: Any = client.call(api, 1, **fields)
            topics = response.get("ResultsByTopicV3AndBelow")
            if topics:  # all partitions are added, or none
                return not topics[0]["ResultsByPartition"][0]["PartitionErrorCode"]
            return not response["ErrorCode"] and response

        return wait_until(succeed, api, GIVE_UP, 0.001)

    indexes = list(range(PARTITIONS))
    client.create({TOPIC: len(indexes)})
    client.wait_for_coordinator(TOPIC, key_type=1)
    given = call("InitProducerId", TransactionalId=TOPIC, TransactionTimeoutMs=60_000)
    number, epoch = given["ProducerId"], given["ProducerEpoch"]
    producer = {"TransactionalId": TOPIC, "ProducerId": number, "ProducerEpoch": epoch}
    added = producer | {"Topics": [{"Name": TOPIC, "Partitions": indexes}]}
    for sequence in range(count):
        call("AddPartitionsToTxn", **{f"V3AndBelow{key}": value for key, value in added.items()})
        batch = records.batch(
            [b"value"], records.BEGAN_MS, number, epoch, sequence, records.TRANSACTIONAL
        )
        if client.produce([(TOPIC, index) for index in indexes], batch, transactional_id=TOPIC):
            sys.exit("a transactional batch was refused")
        call("EndTxn", **producer, Committed=False)


def change_epochs(broker: Broker, start: Callable[[], Broker], count: int) -> Broker:
    Client(broker.port).create({TOPIC: PARTITIONS})
    partitions = [(TOPIC, index) for index in range(PARTITIONS)]
    for _ in range(count):
        broker.stop()
        broker = start()
        produce_all(Client(broker.port), partitions, one_record_batch(100))
    return broker


LOADS = {"topics": churn_topics, "groups": commit_offsets, "aborted": abort_transactions}


def costs(broker: Broker, phase: str) -> Figures:
    broker.settle()
    return {
        f"{phase}: CPU (s)": broker.cpu_seconds(),
        f"{phase}: private memory (MB)": broker.private_mb(),
    }


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    data = os.path.join(directory, "data")
    broker = Broker(command, data)
    if flags.load == "epochs":
        broker = change_epochs(broker, partial(Broker, command, data), flags.count)
    else:
        LOADS[flags.load](Client(broker.port), flags.count)
    figures = costs(broker, "load") | {"disk (MB)": size_mb(data)}
    broker.kill()
    broker = Broker(command, data)
    figures |= costs(broker, "restart")
    broker.kill()
    return figures


def main() -> None:
    parser = flag_parser(__doc__)
    parser.add_argument("--load", choices=[*LOADS, "epochs"], default="topics")
    parser.add_argument("--count", type=int, default=2000)
    flags = parser.parse_args()
    print_spreads(run_in_turn(flags, one_run, f"{flags.count} {flags.load}"))


if __name__ == "__main__":
    main()
