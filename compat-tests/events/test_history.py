# SPDX-License-Identifier: Apache-2.0
"""GET /topics/T/history."""

import base64
import contextlib
import http.client
import json
import resource
import urllib.parse
from typing import Any

from events_case import EventsCase, await_equal, offsets, wait_for
from harness.cluster import links
from harness.console_case import LOGIN
from harness.event_topics import CONDITIONAL, record
from harness.records import NewRecord
from harness.seeds import random_bytes

ANONYMOUS = "gneiss.history.anonymous.enable"
CONNECTIONS = 1000


def encoded(data: bytes | None) -> str | None:
    return None if data is None else base64.b64encode(data).decode()


class HistoryCase(EventsCase):
    def page(self, topic: str, query: str) -> Any:
        return self.brokers.read(f"/topics/{topic}/history?{query}")

    def status(self, topic: str, query: str = "key=a", user: str = "") -> int:
        path = f"/topics/{topic}/history?{query}"
        return self.brokers.request(self.brokers.nodes[-1], path, user=user).status


class HistoryTest(HistoryCase):
    def test_fields_are_whole_and_pages_are_bounded(self) -> None:
        topic, key = self.create(CONDITIONAL), bytes(range(256))
        headers = [("a", b"\xff"), ("a", None), ('"\u00e9', b"")]
        written = [*(random_bytes(300_000) for _ in range(3)), b"", None]
        for value in written:
            self.brokers.send(topic, NewRecord(key, value, headers), record("other"))
        query = urllib.parse.urlencode({"key": key})
        first = self.page(topic, query)
        self.assertEqual((first["next"], first["expected_offset"]), (4, None))
        last = self.page(topic, urllib.parse.urlencode({"key_base64": encoded(key), "from": 4}))
        self.assertEqual((last["next"], last["expected_offset"]), (None, 8))
        self.assertEqual(last["key"], encoded(key))
        found = first["records"] + last["records"]
        self.assertEqual([one["value"] for one in found], list(map(encoded, written)))
        self.assertEqual(
            found[-1]["headers"], [{"key": name, "value": encoded(data)} for name, data in headers]
        )
        self.assertEqual(self.page(topic, f"{query}&limit=1&from=5")["next"], 8)
        self.brokers.send(topic, record(key, expected=last["expected_offset"]))

    def test_a_key_without_records_is_expected_at_minus_one(self) -> None:
        page = self.page(self.create(CONDITIONAL), "key=")
        self.assertEqual((page["records"], page["next"], page["expected_offset"]), ([], None, -1))

    def test_mistakes_are_errors(self) -> None:
        topic = self.create(CONDITIONAL)
        for query in ("", "key=a&key_base64=", "key_base64=a", "key=a&limit=0", "key=a&form=1"):
            self.assertEqual(self.status(topic, query), 400, query)
        self.assertEqual(self.status("absent"), 404)
        self.assertEqual(self.status(self.create()), 409)  # as if it was created automatically

    def test_meets_transactions_only_one_on_its_key_makes_it_wait(self) -> None:
        brokers, topic = self.brokers, self.create(CONDITIONAL)
        transaction = self.begin(topic)
        transaction.send(topic, record("b", expected=-1))
        brokers.send(topic, record("a", expected=-1))
        self.assertEqual(offsets(self.page(topic, "key=a")["records"]), [1])
        search = f"/topics/{topic}/records?key=a&key_index=true&isolation=read_committed"
        self.assertEqual(brokers.request(brokers.first, search).status, 503)
        connection = http.client.HTTPConnection(brokers.http_address(brokers.nodes[-1]))
        self.addCleanup(connection.close)
        connection.request("GET", f"/topics/{topic}/history?key=b")
        transaction.end(commits=True)
        response = connection.getresponse()
        if response.status != http.HTTPStatus.SERVICE_UNAVAILABLE:
            self.assertEqual(offsets(json.load(response)["records"]), [0])
        self.assertEqual(offsets(self.page(topic, "key=b")["records"]), [0])

    def test_a_thousand_connections_are_served_at_once(self) -> None:
        brokers, topic = self.brokers, self.create(CONDITIONAL)
        brokers.send(topic, record("a"))
        self.page(topic, "key=a")
        hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        node, count = brokers.nodes[-1], min(CONNECTIONS, hard // 8 - 32)
        pool = [http.client.HTTPConnection(brokers.http_address(node)) for _ in range(count)]
        for connection in pool:
            self.enterContext(contextlib.closing(connection))
        for _ in range(2):  # they stay open
            for connection in pool:
                connection.request("GET", f"/topics/{topic}/history?key=a")
            self.assertEqual(brokers.request(node, "/readyz").status, 200)
            for connection in pool:
                self.assertEqual(json.load(connection.getresponse()).get("expected_offset"), 0)

    def test_it_needs_read_on_the_topic_and_no_console(self) -> None:
        brokers = self.start(LOGIN | {"console.access": "off"})
        topic = self.create(CONDITIONAL)
        self.assertEqual(self.status(topic), 401)
        for name in (topic, "absent"):
            self.assertEqual(self.status(name, user="eve"), 403)
        rule = ["--allow-principal=User:eve", "--operation=Read", f"--topic={topic}"]
        brokers.tool("acls", f"--bootstrap-server={brokers.bootstrap}", "--add", *rule)
        await_equal(lambda: self.status(topic, user="eve"), 200)


class AnonymousTest(HistoryCase):
    def test_anonymous_callers_of_a_secured_broker_need_the_setting_and_an_acl(self) -> None:
        acls = {"authorizer.class.name": LOGIN["authorizer.class.name"]}
        acls["allow.everyone.if.no.acl.found"] = "true"
        for settings in (acls, {"console.access": "off"}):
            self.start(settings)
            self.assertEqual(self.status(self.create(CONDITIONAL)), 403)
        brokers = self.start(acls | {ANONYMOUS: "true"})
        topic = self.create(CONDITIONAL)
        self.assertEqual(self.status(topic), 200)
        rule = ["--allow-principal=User:eve", "--operation=Read", f"--topic={topic}"]
        brokers.tool("acls", f"--bootstrap-server={brokers.bootstrap}", "--add", *rule)
        await_equal(lambda: self.status(topic), 403)


class HistoryClusterTest(HistoryTest):
    size = 3

    def test_rule_12_a_deposed_leader_returns_no_outdated_history(self) -> None:
        brokers = self.brokers
        *others, deposed = brokers.controller_first()
        topic = self.create(CONDITIONAL, [deposed, *others])
        brokers.send(topic, record("a"))
        path = f"/topics/{topic}/history?key=a"
        wait_for(lambda: brokers.get(deposed, path), "the history")
        self.addCleanup(brokers.network.heal)
        brokers.network.cut(links(deposed.id, [one.id for one in others]))
        with brokers.without(deposed):
            brokers.move(topic, *others)
            brokers.send(topic, record("a", expected=0))
            self.assertEqual(brokers.request(deposed, path).status, 503)
