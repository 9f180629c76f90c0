# SPDX-License-Identifier: Apache-2.0
"""Who may use the console, and what they get from it."""

from harness.console_case import LOGIN, WRITABLE, ConsoleCase

RECORDS = "/topics/orders/records"
KEY = "/topics/orders/keys/k"
READS = (
    "/session",
    "/topics",
    "/topics/orders",
    RECORDS,
    KEY,
    "/groups",
    "/groups/billing",
    "/cluster",
    "/history",
    "/acls",
    "/users",
    "/brokers/1/configs",
)
WRITES = {
    "/topics": {"name": "new"},
    RECORDS: {"value": "v"},
    "/groups/billing/offsets": {"to": "earliest", "topic": "orders"},
}


class AccessTest(ConsoleCase):
    def fill(self) -> None:
        self.tool(
            "topics --create --topic orders --replica-assignment 1 --config cleanup.policy=compact"
        )
        self.tool("console-producer --topic orders --reader-property parse.key=true", "k\tsecret\n")
        self.tool(
            "console-consumer --topic orders --group billing --from-beginning --max-messages 1"
        )

    def assert_all_refused(
        self, status: int, user: str = "", headers: dict[str, str] | None = None
    ) -> None:
        for path, body in (*dict.fromkeys(READS).items(), *WRITES.items()):
            self.assertEqual(self.request(path, body, user, headers).status, status, path)

    def test_on_loopback_it_is_on_and_read_only(self) -> None:
        self.start()
        self.fill()
        self.assertIn(f"http://127.0.0.1:{self.broker.http_port}/", self.broker.log_tail(1 << 20))
        for path in ("/", "/assets/app.js", *READS):
            response = self.get(path)
            self.assertEqual(response.status, 200, path)
            self.assertIn("default-src 'none'", response.headers["Content-Security-Policy"])
        for path, body in WRITES.items():
            self.assertIn("console.allow", self.request(path, body).text)
        self.assertEqual(self.request("/assets/..%2Fconsole.cc").status, 404)
        self.assertEqual(self.broker.stop(), 0)

    def test_each_write_is_allowed_separately(self) -> None:
        self.start({"console.allow": "create-topic"})
        self.assertEqual(self.api("/session")["allow"], ["create-topic"])
        self.api("/topics", {"name": "orders"})
        self.assertEqual(self.request(RECORDS, {"value": "v"}).status, 403)

    def test_other_sites_and_proxies_are_refused(self) -> None:
        self.start(WRITABLE)
        for name, value in (
            ("Origin", "http://other.example"),
            ("Host", "other.example"),
            ("Sec-Fetch-Site", "cross-site"),
            ("X-Forwarded-For", "192.0.2.1"),
        ):
            with self.subTest(name):
                self.assert_all_refused(403, headers={name: value})

    def test_a_secured_broker_needs_the_setting(self) -> None:
        authorizer = {name: LOGIN[name] for name in ("authorizer.class.name", "super.users")}
        sasl = {
            "listeners": "SASL_PLAINTEXT://127.0.0.1:0",
            "sasl.enabled.mechanisms": "SCRAM-SHA-256",
        }
        http_login = {name: value for name, value in LOGIN.items() if name != "console.access"}
        for settings in (authorizer, sasl, http_login, sasl | {"console.access": "container"}):
            with self.subTest(settings):
                self.start(settings | WRITABLE, "--add_scram=SCRAM-SHA-256=[name=a,password=b]")
                self.assert_all_refused(403, "admin")
                self.assertEqual(self.request("/metrics", user="admin").status, 200)

    def test_off(self) -> None:
        self.start({"console.access": "off"})
        self.assert_all_refused(404)

    def test_bad_settings_stop_the_start(self) -> None:
        for name, value, hint in (
            ("console.access", "yes", "loopback"),
            ("console.access", "login", "HTTP:SASL_SSL"),
            ("console.allow", "all", "reset-offsets"),
        ):
            with self.assertRaisesRegex(RuntimeError, f"{name}.*{value}.*{hint}"):
                self.start({name: value})

    def test_login(self) -> None:
        self.start(LOGIN | WRITABLE)
        self.assertEqual(self.request("/").status, 200)
        self.assert_all_refused(401)
        self.assert_all_refused(401, "mallory")
        self.assert_all_refused(403, "admin", {"Origin": "http://other.example"})
        self.assertEqual(self.api("/session", user="eve")["user"], "eve")

    def test_acls_apply_on_the_leader_and_through_another_broker(self) -> None:
        brokers = self.start_cluster(LOGIN | WRITABLE)
        self.fill()
        self.tool("acls --add --allow-principal User:eve --operation Describe --topic orders")
        for broker in brokers:
            self.broker = broker
            self.wait_until(lambda: self.api("/topics", user="eve")["total"], "the ACL")
            self.wait_until(lambda: self.api("/groups", user="admin")["total"] == 1, "the group")
            self.assertEqual(self.api("/groups", user="eve")["total"], 0)
            for path in (RECORDS, KEY, "/groups/billing", "/history"):
                self.api(path, user="admin")
                self.assertEqual(self.request(path, user="eve").status, 403, path)
            for path, body in WRITES.items():
                self.assertEqual(self.request(path, body, "eve").status, 403, path)
        self.tool("acls --add --allow-principal User:eve --operation Read --topic orders")
        self.wait_until(lambda: "secret" in self.request(RECORDS, user="eve").text, "the ACL")
        self.assertEqual(self.api(RECORDS, {"key": "k", "value": "v"}, "admin")["offset"], 1)

    def test_quotas_apply(self) -> None:
        self.start(LOGIN | WRITABLE | {"super.users": LOGIN["super.users"] + ";User:eve"})
        self.api("/topics", {"name": "orders"}, "admin")
        self.tool("configs --alter --user eve --add-config producer_byte_rate=1")
        large = {"value": "x" * 10_000}
        self.wait_until(lambda: self.request(RECORDS, large, "eve").status == 429, "the quota")
        self.api(RECORDS, large, "admin")
