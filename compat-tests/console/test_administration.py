# SPDX-License-Identifier: Apache-2.0
"""Deletions, configs, schemas, ACLs and users, and the order of lists."""

from harness.console_case import ALL_CHANGES, LOGIN, REGISTRY, WRITABLE, ConsoleCase

TRIM = "/topics/t/records/delete"
# In an order in which all succeed: the path, the body, and the ACL that it needs.
CHANGES: list[tuple[str, dict[str, object], str]] = [
    ("/subjects/t-value/versions", {"schema": '"int"', "confirm": "t-value"}, "Write --topic t"),
    (
        "/topics/t/configs",
        {"configs": {"retention.ms": -1}, "confirm": "t"},
        "AlterConfigs --topic t",
    ),
    (TRIM, {"to": "latest", "confirm": "t"}, "Delete --topic t"),
    ("/groups/-/delete?group=..", {"confirm": ".."}, "Delete --group .."),
    ("/topics/u/delete", {"confirm": "u"}, "Delete --topic u"),
]


class AdministrationTest(ConsoleCase):
    def fill(self) -> None:
        """All on broker 1."""
        for topic in ("__consumer_offsets", "t", "u"):
            self.tool(f"topics --create --topic {topic} --replica-assignment 1")
        self.tool("console-producer --topic t --timeout 0", "a\nb\nc\n")
        self.commit("..", "t", 2)

    def commit(self, group: str, topic: str, offset: int) -> None:
        self.tool(
            f"consumer-groups --reset-offsets --group {group} --topic {topic} "
            f"--to-offset {offset} --execute"
        )

    def wait_for(self, status: int, path: str, body: object, user: str) -> None:
        self.wait_until(lambda: self.request(path, body, user).status == status, path)

    def test_the_settings_of_0_3_0_allow_none_of_them(self) -> None:
        self.start(WRITABLE | {"console.access": "container"})
        for path, body, _ in CHANGES:
            self.assertIn("console.allow lacks", self.request(path, body).text)
        self.assertEqual(self.api("/acls"), {"total": 0, "acls": [], "authorizer": False})
        self.assertEqual(
            self.request("http://other.example/acls", headers={"Host": "localhost"}).status, 403
        )

    def test_each_needs_its_acl_and_a_confirmation_through_another_broker(self) -> None:
        self.start_cluster(
            LOGIN | ALL_CHANGES | REGISTRY | {"schema.registry.topic.replication.factor": 1}
        )
        self.fill()
        grant = "acls --add --allow-principal User:eve --operation "
        self.tool(grant + "Read --topic * --group *")
        for path, body, acl in CHANGES:
            self.assertEqual(self.request(path, body, "eve").status, 403, path)
            for confirm in (None, True, "other"):
                self.assertEqual(
                    self.request(path, body | {"confirm": confirm}, "admin").status, 400, path
                )
            self.tool(grant + acl)
            self.wait_for(200, path, body, "eve")
        self.assertEqual(self.api("/topics/t", user="eve")["records"], 0)
        self.assertEqual(self.api("/groups", user="eve")["total"], 0)
        self.wait_for(404, "/topics/u", None, "eve")

        self.tool("configs --alter --user bob --add-config SCRAM-SHA-512=[password=bob-secret]")
        paths = ("/acls", "/users", "/brokers/1/configs?q=jaas")
        for path in paths:
            self.assertEqual(self.request(path, user="eve").status, 403, path)
        self.tool(grant + "Describe --operation DescribeConfigs --cluster")
        for path in paths:
            self.wait_for(200, path, None, "eve")
            self.assertNotIn("-secret", self.get(path, "eve").text)
        self.assertEqual(
            self.api("/brokers/1/configs?q=node.id", user="eve")["configs"][0]["value"], "1"
        )
        bob, eve = self.api("/users", user="eve")["users"]
        self.assertEqual(
            (bob["credentials"][0]["mechanism"], eve["acl_count"]), ("SCRAM-SHA-512", 9)
        )
        self.assertEqual(self.api("/acls?q=..", user="eve")["acls"][0]["operation"], "DELETE")

    def test_only_what_was_previewed_is_deleted(self) -> None:
        self.start(ALL_CHANGES)
        self.fill()
        offsets = self.api(TRIM, {"to": "latest", "dry_run": True})["offsets"]
        self.api("/topics/t/records", {"value": "later"})
        refused: list[tuple[dict[str, object], int]] = [
            ({}, 400),
            ({"to": "offset", "offset": 99}, 400),
            ({"to": "latest", "offset": 1}, 400),
            ({"to": "latest", "partitions": []}, 400),
            ({"to": "latest", "dry_run": "true"}, 400),
            ({"offsets": [{"partition": 0, "offset": -1}]}, 400),
            ({"to": "latest", "id": "of an earlier topic"}, 409),
        ]
        for body, status in refused:
            self.assertEqual(self.request(TRIM, body | {"confirm": "t"}).status, status, body)
        self.assertEqual(self.request("/topics/t/delete", {"dry_run": True}).status, 400)
        self.assertEqual(self.api("/topics/t")["records"], 4)
        self.api(TRIM, {"offsets": offsets, "confirm": "t"})
        self.assertEqual([one["value"]["data"] for one in self.records("t", "")], ["later"])

    def test_configs_and_schemas(self) -> None:
        self.start(ALL_CHANGES | REGISTRY)
        self.fill()
        for value, dry_run, status, policy in (
            ("compact", True, 200, "delete"),
            ("typo", True, 400, "delete"),
            ("compact", False, 200, "compact"),
            (None, False, 200, "delete"),
        ):
            body = {"configs": {"cleanup.policy": value}, "dry_run": dry_run, "confirm": "t"}
            self.assertEqual(self.request("/topics/t/configs", body).status, status)
            self.assertEqual(self.api("/topics/t")["cleanup_policy"], policy)
        for schema, dry_run, status, total in (
            ('"int"', True, 200, 0),
            ("{", False, 400, 0),
            ('"int"', False, 200, 1),
            ('"string"', True, 409, 1),
        ):
            body = {"schema": schema, "dry_run": dry_run, "confirm": "s"}
            self.assertEqual(self.request("/subjects/s/versions", body).status, status)
            self.assertEqual(self.api("/subjects")["total"], total)
        for topic in ("_schemas", "__consumer_offsets"):
            for route in ("delete", "configs", "records/delete"):
                self.assertIn(
                    "own state", self.request(f"/topics/{topic}/{route}", {"confirm": topic}).text
                )

    def test_lists_are_sorted_before_they_are_paged(self) -> None:
        self.start()
        self.fill()
        self.commit("slow", "t", 0)
        self.commit("idle", "u", 0)
        for kind, query, names in (
            ("topics", "sort=size", "t u"),
            ("topics", "sort=records&order=asc&limit=1", "u"),
            ("topics", "order=desc", "u t"),
            ("groups", "sort=lag&limit=2", "slow .."),
            ("groups", "sort=lag&order=asc", "idle .. slow"),
            ("groups", "topic=t", ".. slow"),
        ):
            self.assertEqual(
                [row["name"] for row in self.api(f"/{kind}?{query}")[kind]], names.split(), query
            )
        self.commit("slow", "u", 0)
        slow = self.api("/groups?topic=u")["groups"][1]
        self.assertEqual((slow["topic_lag"], slow["lag"]), (0, 3))
        for path, status in (
            ("/topics?sort=lag", 400),
            ("/groups?topic=none", 404),
            ("/brokers/7/configs", 404),
        ):
            self.assertEqual(self.request(path).status, status, path)
