# SPDX-License-Identifier: Apache-2.0
"""Each feature with each stock client, standalone and on three nodes, and docs/examples."""

import functools
import json
import re
import shlex

from driver import EXAMPLES
from drivers import driver_of
from events_case import EventsCase, await_equal, now_ms, values, wait_for
from harness.event_topics import CONDITIONAL, DELIVER_AT, EXPECTED, FAR


class FranzGoTest(EventsCase):
    client = "franz-go"

    def setUp(self) -> None:
        self.driver = driver_of(self.client)

    def open(self, kind: str, *words: str) -> None:
        self.enterContext(self.driver.opened(kind, self.brokers.bootstrap, *words))

    def test_conditional_append(self) -> None:
        topic = self.create(CONDITIONAL, *3 * [self.brokers.nodes])
        self.open("producer")
        send = functools.partial(self.driver, "send", topic)
        self.assertEqual(send("a", "opened", f"{EXPECTED}=-1"), "0")
        refusal = send("a", "stale", f"{EXPECTED}=-1")
        self.assertRegex(refusal, "^INVALID_RECORD")
        if self.client == "java":
            self.assertIn("conflict expected=-1 actual=0", refusal)
        self.assertRegex(send("a", "malformed", f"{EXPECTED}=x"), "^POLICY_VIOLATION")
        self.assertEqual(send("a", "changed", f"{EXPECTED}=0"), "1")
        self.assertEqual(values(self.brokers.records(topic)), ["opened", "changed"])
        for key in ("b", "cc", "ddd", "eeee", "fffff", "order-17"):  # the partitioners agree
            offset = int(send(key, "opened", f"{EXPECTED}=-1"))
            self.assertEqual(self.brokers.history(topic, key), [offset])

    def test_several_events_in_a_transaction(self) -> None:
        topic = self.create(CONDITIONAL)
        self.begin(topic).end(commits=False)  # loads the coordinator, or clients back off
        self.open("transactional", topic)
        for end in ("abort", "commit"):
            self.driver("begin")
            sent = [int(self.driver("send", topic, "a", end, f"{EXPECTED}=-1")) for _ in range(2)]
            self.driver(end)
        await_equal(lambda: self.brokers.history(topic, "a"), sent)
        self.driver("begin")
        self.assertRegex(self.driver("send", topic, "a", "x", f"{EXPECTED}=-1"), "^INVALID_RECORD")
        self.driver("abort")

    def test_delayed_delivery(self) -> None:
        timers, target = self.create_timers()
        self.open("producer")
        send = functools.partial(self.driver, "send", timers)
        for key in ("moved", "cancelled", "kept"):
            int(send(key, key, f"{DELIVER_AT}={FAR}"))
        int(send("cancelled", "null"))
        at = now_ms() + 100
        int(send("moved", "sooner", f"{DELIVER_AT}={at}"))
        self.assertRegex(send("seconds", "x", f"{DELIVER_AT}={at // 1000}"), "^POLICY_VIOLATION")
        await_equal(lambda: self.brokers.delivered(target), ["sooner"])
        self.assertGreaterEqual(self.brokers.records(target)[0]["timestamp"], at)
        await_equal(lambda: self.brokers.pending(timers), ["kept"])

    def test_order_by_key(self) -> None:
        queue = self.create_queue("abcabcabc")
        slow = self.join(queue)
        self.assert_acquires(slow, 0, 1, 2)
        self.acknowledge(slow, 1)
        self.acknowledge(slow, 2)
        self.open("worker", queue)
        received: list[str] = []

        def poll() -> list[str]:
            found = self.driver("poll").split()
            self.assertEqual(len(found), len({one[0] for one in found}), found)
            received.extend(found)
            return sorted(received, key=lambda one: one[0])

        await_equal(poll, ["b4", "b7", "c5", "c8"])
        self.acknowledge(slow, 0)
        await_equal(poll, ["a3", "a6", "b4", "b7", "c5", "c8"])


class LibrdkafkaTest(FranzGoTest):
    client = "librdkafka"


class JavaTest(FranzGoTest):
    client = "java"


class FranzGoClusterTest(FranzGoTest):
    size = 3


class LibrdkafkaClusterTest(LibrdkafkaTest):
    size = 3


class JavaClusterTest(JavaTest):
    size = 3


class PythonExamplesTest(EventsCase):
    client = "librdkafka"

    def run_example(self, name: str, *arguments: str) -> str:
        """After the `gneiss` commands at the top of its source."""
        source = EXAMPLES / (f"{name}.java" if self.client == "java" else f"{name.lower()}.py")
        text = re.sub(r"\\+\n[ *]*", "", source.read_text())
        for line in re.findall(r"gneiss (topics .*)", text):
            self.brokers.tool(*shlex.split(line.replace("localhost:9092", self.brokers.bootstrap)))
        return driver_of(self.client)("example", name, self.brokers.bootstrap, *arguments)

    def test_account(self) -> None:
        console = f"http://{self.brokers.http_address(self.brokers.first)}"
        self.assertEqual(self.run_example("Account", console), "10 withdrawals, balance 0")
        amounts = [json.loads(one)["amount"] for one in values(self.brokers.records("accounts"))]
        self.assertEqual(amounts, [100, *10 * [-10]])

    def test_reminder(self) -> None:
        self.assertEqual(self.run_example("Reminder"), "Call the dentist now")
        wait_for(lambda: not self.brokers.pending("reminder-timers"), "the tombstone")
        self.assertEqual(self.brokers.delivered("reminders"), ["Call the dentist now"])


class JavaExamplesTest(PythonExamplesTest):
    client = "java"
