# SPDX-License-Identifier: Apache-2.0
"""GET /topics/T/keys/K and the topic config gneiss.key.index."""

from confluent_kafka import Producer

from harness.case import DEADLINE_SECONDS
from harness.console_case import LOGIN, ConsoleCase


class KeysTest(ConsoleCase):
    def create(self, flags: str) -> None:
        self.tool(f"topics --create --topic users --config cleanup.policy=compact {flags}")

    def set_index(self, value: str) -> None:
        self.tool(f"configs --alter --topic users --add-config gneiss.key.index={value}")

    def put(self, *records: tuple[bytes, str | None], partition: int = 0, time: int = 0) -> None:
        producer = Producer({"bootstrap.servers": self.broker.bootstrap, "compression.type": "lz4"})
        producer.list_topics("users", DEADLINE_SECONDS)
        for key, value in records:
            producer.produce("users", value, key, partition, timestamp=time)
        self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)

    def put_more_than_a_scan(self) -> None:
        self.put(*[(b"filler", "x" * 500_000)] * 40)

    def status(self, key: str, user: str = "") -> int:
        return self.get(f"/topics/users/keys/{key}", user).status

    def value(self, key: str, user: str = "") -> str:
        return str(self.api(f"/topics/users/keys/{key}", user=user)["value"]["data"])

    def wait_for(self, status: int, key: str, user: str = "") -> None:
        self.wait_until(lambda: self.status(key, user) == status, f"status {status} for {key}")

    def test_the_newest_record_of_any_partition(self) -> None:
        self.start()
        self.assertEqual(self.status("a"), 404)
        self.create("--partitions 2 --config gneiss.key.index=true")
        self.put((b"a", "1"), (b"a", "2"), (b"\0/\xff +", "binary"), partition=1, time=1000)
        self.assertEqual(self.value("a"), "2")
        self.assertEqual(self.value("%00%2F%FF%20+"), "binary")
        self.put((b"a", "3"), time=2000)
        self.assertEqual(self.value("a"), "3")
        self.assertEqual(self.value("a?partition=1&format=hex"), "32")
        self.put((b"a", None))
        for key, status in {"a": 404, "b": 404, "a?partition=2": 400, "a?typo=1": 400}.items():
            self.assertEqual(self.status(key), status, key)

    def test_a_long_log_needs_the_index_which_survives_a_kill(self) -> None:
        self.start()
        self.create("--partitions 1")
        self.put((b"a", "1"), (b"b", "1"))
        self.assertEqual(self.value("a"), "1")
        self.put_more_than_a_scan()
        self.assertEqual(self.status("a"), 409)
        self.set_index("true")
        self.wait_for(200, "a")
        self.put((b"b", "2"))
        self.broker.kill()
        self.broker.start()
        self.wait_for(200, "a")
        self.assertEqual((self.value("a"), self.value("b")), ("1", "2"))
        self.set_index("false")
        self.wait_for(409, "a")

    def test_through_another_broker_with_acls_and_after_a_failover(self) -> None:
        self.broker, leader = self.start_cluster(LOGIN)
        self.create("--replica-assignment 2:1 --config gneiss.key.index=true")
        self.put((b"a", "1"))
        self.put_more_than_a_scan()
        self.assertEqual((self.status("a", "eve"), self.status("absent", "eve")), (403, 403))
        self.tool("acls --add --allow-principal User:eve --operation Read --topic users")
        self.wait_for(200, "a", "eve")
        self.put((b"a", "2"))
        leader.kill()

        def has_failed_over() -> bool:
            partition = self.api("/topics/users", user="admin")["partitions"][0]
            return bool(partition["leader"] == 1)

        self.wait_until(has_failed_over, "the failover")
        self.assertEqual(self.value("a", "eve"), "2")
