#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""smoke_test.py GNEISS: produces records, and fetches them after a kill and after a shutdown.

It needs only what `make build-broker` installs and builds.
"""

import contextlib
import pathlib
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "compat-tests"))
from harness import records, share
from harness.broker_process import BrokerProcess
from harness.wire import WireClient

TOPIC = "smoke"
VALUES = [b"record %d" % number for number in range(100)]


def fetch(call: share.Call) -> list[bytes | None]:
    wanted = [{"Topic": TOPIC, "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]
    (found,) = share.partitions_of(share.checked(call("Fetch", 12, Topics=wanted)))
    return [value for batch in records.batches(found["Records"]) for _, value in batch.records]


def main(program: str) -> None:
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        broker = BrokerProcess([program], f"{folder}/data", f"{folder}/log")

        def start() -> share.Call:
            broker.start()
            stack.callback(broker.kill)
            return stack.enter_context(contextlib.closing(WireClient(broker.bootstrap, TOPIC))).call

        call = start()
        share.create_topic(call, TOPIC, 1)
        share.checked(share.produce(call, TOPIC, records.batch(VALUES)))
        broker.kill()
        for event in ("a kill", "a shutdown"):
            if fetch(start()) != VALUES or broker.stop() != 0:
                sys.exit(f"wrong records or exit code after {event}:\n{broker.log_tail()}")
    print(f"fetched {len(VALUES)} records after a kill and after a shutdown")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
