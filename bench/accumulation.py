#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What deleted topics and idle groups cost a broker; all in turn.

    bench/accumulation.py --only gneiss --load topics --count 2000
    bench/accumulation.py --only gneiss --load groups --count 50000

`topics` creates a topic of 5 partitions, writes to each and deletes it. `groups` commits 20 offsets
for each group. The broker is then killed and started again.
"""

import argparse
import os
import struct
from functools import partial

from brokers import Broker, Command, Figures, flag_parser, print_spreads, run_in_turn, size_mb
from harness.waiting import wait_until
from raw_client import GIVE_UP, Client, one_record_batch, produce_all, text

TOPIC, OFFSETS = "a-topic-with-a-name-of-usual-length", 20
OFFSET_COMMIT = 8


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
    body = struct.pack(">ihqi", -1, 0, -1, 1) + text(TOPIC) + struct.pack(">i", OFFSETS)
    body += b"".join(struct.pack(">iqh", index, 1, 0) for index in range(OFFSETS))

    def commit(group: str) -> bool:
        return client.call_encoded(OFFSET_COMMIT, 2, text(group) + body).endswith(b"\0\0")

    for number in range(count):
        wait_until(partial(commit, f"group-{number}"), "a commit", GIVE_UP)


LOADS = {"topics": churn_topics, "groups": commit_offsets}


def costs(broker: Broker, phase: str) -> Figures:
    broker.settle()
    return {
        f"{phase}: CPU (s)": broker.cpu_seconds(),
        f"{phase}: private memory (MB)": broker.private_mb(),
    }


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    data = os.path.join(directory, "data")
    broker = Broker(command, data)
    LOADS[flags.load](Client(broker.port), flags.count)
    figures = costs(broker, "load") | {"disk (MB)": size_mb(data)}
    broker.kill()
    broker = Broker(command, data)
    figures |= costs(broker, "restart")
    broker.kill()
    return figures


def main() -> None:
    parser = flag_parser(__doc__)
    parser.add_argument("--load", choices=LOADS, default="topics")
    parser.add_argument("--count", type=int, default=2000)
    flags = parser.parse_args()
    print_spreads(run_in_turn(flags, one_run, f"{flags.count} {flags.load}"))


if __name__ == "__main__":
    main()
