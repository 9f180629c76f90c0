# SPDX-License-Identifier: Apache-2.0
"""Two writers withdraw from one account at the same time, and never overdraw it.

gneiss topics --bootstrap-server localhost:9092 --create --topic accounts \\
  --config gneiss.conditional.append=true --config retention.ms=-1
pip install confluent-kafka
python3 account.py localhost:9092 http://localhost:9644
"""

import base64
import json
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from confluent_kafka import KafkaError, KafkaException, Producer

TOPIC = "accounts"
ATTEMPTS = 100


def get_json(url: str) -> Any:
    for _ in range(ATTEMPTS):
        try:
            with urllib.request.urlopen(url, timeout=30) as response:
                return json.load(response)
        except urllib.error.HTTPError as error:
            if error.code not in (429, 503):  # a quota, or a wait as after a failover
                raise
        time.sleep(0.2)
    raise TimeoutError(url)


class Account:
    """For one thread. It has its own producer, because a conflict fails the whole batch."""

    def __init__(self, bootstrap: str, http: str, key: str) -> None:
        self.http = http
        self.key = key
        self.producer = Producer(
            {
                "bootstrap.servers": bootstrap,
                "enable.idempotence": True,
                "partitioner": "murmur2_random",  # Java's, which the topic requires
            }
        )

    def read(self) -> tuple[dict[str, int], int]:
        """The amounts by event id, and the offset to expect."""
        amounts: dict[str, int] = {}
        start = 0
        while True:
            query = urllib.parse.urlencode({"key": self.key, "from": start})
            page = get_json(f"{self.http}/topics/{TOPIC}/history?{query}")
            for record in page["records"]:
                if record["value"] is None:  # a tombstone closes the account
                    amounts.clear()
                    continue
                event = json.loads(base64.b64decode(record["value"]))
                amounts[event["id"]] = event["amount"]
            if page["next"] is None:
                return amounts, page["expected_offset"]
            start = page["next"]

    def add(self, amount: int) -> bool:
        """Books the amount once. False if it would overdraw the account."""
        event_id = str(uuid.uuid4())  # the same in all attempts
        error = None
        for attempt in range(ATTEMPTS):
            amounts, offset = self.read()
            if event_id in amounts:  # stored, despite the error
                return True
            if sum(amounts.values()) + amount < 0:
                return False
            error = self.append(json.dumps({"id": event_id, "amount": amount}), offset)
            if error is None:
                return True
            if error.code() == KafkaError.POLICY_VIOLATION:  # misuse, which no retry fixes
                break
            # A conflict, or an unknown outcome. Either way, read and decide again.
            time.sleep(0.01 * attempt)
        raise KafkaException(error)

    def append(self, event: str, expected: int) -> KafkaError | None:
        errors: list[KafkaError | None] = []
        self.producer.produce(
            TOPIC,
            key=self.key,
            value=event,
            headers={"gneiss.expected.offset": str(expected)},
            on_delivery=lambda error, _: errors.append(error),
        )
        self.producer.flush()
        return errors[0]


def withdraw_all(account: Account) -> int:
    withdrawals = 0
    while account.add(-10):
        withdrawals += 1
    return withdrawals


def main(bootstrap: str, http: str) -> None:
    key = f"account-{uuid.uuid4()}"
    alice, bob = Account(bootstrap, http, key), Account(bootstrap, http, key)
    alice.add(100)
    with ThreadPoolExecutor() as threads:
        withdrawals = sum(threads.map(withdraw_all, [alice, bob]))
    amounts, _ = alice.read()
    print(f"{withdrawals} withdrawals, balance {sum(amounts.values())}")


if __name__ == "__main__":
    main(*sys.argv[1:])
