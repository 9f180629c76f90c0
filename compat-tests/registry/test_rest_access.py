# SPDX-License-Identifier: Apache-2.0
"""Who may use the REST API: TLS, logins, ACLs by subject, and web pages."""

import contextlib
import http.client
import pathlib
import ssl
import tempfile

from harness.case import DEADLINE_SECONDS
from harness.certificates import Authority
from harness.console_case import LOGIN
from harness.ports import reserve_port
from registry_case import RegistryCase, avro_record

OWN, OTHER = avro_record("own"), avro_record("other")
ACLS = {key: LOGIN[key] for key in ("authorizer.class.name", "super.users")}


def with_protocol(protocol: str) -> dict[str, str]:
    return {"listener.security.protocol.map": f"PLAINTEXT:PLAINTEXT,REGISTRY:{protocol}"}


USERS = {
    **with_protocol("SASL_PLAINTEXT"),
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
    "listener.name.registry.plain.sasl.jaas.config": LOGIN[
        "listener.name.http.plain.sasl.jaas.config"
    ],
    "connection.failed.authentication.delay.ms": "0",
}


class RestAccessTest(RegistryCase):
    def start_with_subjects(self, *operations: str) -> None:
        """Eve has `operations` on the topic orders. Her subject has id 2, but not id 1."""
        self.start_registry({**USERS, **ACLS})
        for subject, schema in (
            ("hr", OTHER),
            (":.c:orders-key", OTHER),
            ("orders-value", OWN),
            ("hr", OWN),
            ("pay", OWN),
        ):
            self.register(subject, schema, "admin")
        flags = " ".join(f"--operation {operation}" for operation in operations)
        self.tool(f"acls --add --allow-principal User:eve --topic orders {flags}")

    def test_a_reader_sees_only_the_subjects_of_her_topics(self) -> None:
        self.start_with_subjects("Read")
        for path in ("/subjects", "/schemas/ids/2/subjects"):
            self.assertEqual(self.call(f"GET {path}", user="eve"), ["orders-value"])
        self.assertEqual(self.call("GET /schemas/ids/2", user="eve")["subject"], "orders-value")
        self.assertEqual(len(self.call("GET /schemas?subjectPrefix=:*:", user="eve")), 1)
        self.assertEqual(self.call("GET /contexts", user="eve"), ["."])
        guid = self.call("GET /schemas/ids/1", user="admin")["guid"]
        for line in (
            "GET /schemas/ids/1",
            "GET /schemas/ids/1/schema",
            "GET /schemas/ids/1/versions",
            f"GET /schemas/guids/{guid}",
            "GET /subjects/hr/versions",
            "GET /subjects/absent/versions",
            "GET /subjects/orders-key/versions/1",
            "GET /config/hr",
            "POST /subjects/hr",
            "POST /compatibility/subjects/hr/versions",
            "POST /subjects/orders-value/versions",
            "DELETE /subjects/orders-value",
            "DELETE /subjects/orders-value/versions/1",
            "PUT /config/orders-value",
            "PUT /mode/orders-value",
        ):
            self.assert_error(40301, line, {"schema": OWN}, "eve")

    def test_the_owner_of_a_topic_reaches_nothing_else(self) -> None:
        self.start_with_subjects("Write", "Delete", "AlterConfigs")
        self.register("orders-value", avro_record("own", "more"), "eve")
        self.call("DELETE /subjects/orders-value", user="eve")
        self.call("PUT /config/orders-key", {"alias": "hr"}, "eve")
        references = [{"name": "Order", "subject": "hr", "version": 1}]
        for line, body in (
            ("GET /subjects/orders-key/versions/1", None),
            ("POST /subjects/orders/versions", {"schema": '["Order"]', "references": references}),
            ("PUT /mode/orders", {"mode": "IMPORT"}),
            ("PUT /mode", {"mode": "READONLY"}),
            ("PUT /config/:.:", {"compatibility": "NONE"}),
            ("DELETE /config", None),
            ("DELETE /contexts/.c", None),
        ):
            self.assert_error(40301, line, body, "eve")

    def test_a_reference_does_not_reveal_another_subject(self) -> None:
        self.start_with_subjects("Write")
        direct = [{"name": "Order", "subject": "hr", "version": 1}]
        body = {"schema": '["Order"]', "references": direct}
        self.call("POST /subjects/orders/versions", body, "admin")
        path = "GET /subjects/orders/versions/1"
        self.assertEqual(self.call(path, user="eve")["schema"], '["Order"]')
        self.assert_error(40301, f"{path}?format=resolved", user="eve")
        body["references"] = [{"name": "Union", "subject": "orders", "version": 1}]
        self.assert_error(40301, "POST /subjects/orders-value/versions", body, "eve")

    def test_a_changed_password_takes_effect_at_once(self) -> None:
        self.start_registry(USERS)
        self.assertIn("Basic", self.send("GET /subjects").headers["WWW-Authenticate"])
        self.assert_error(401, "GET /subjects", user="bob")
        for password, status in (("bob-secret", 200), ("changed", 401)):
            self.tool(
                f"configs --alter --user bob --add-config SCRAM-SHA-256=[password={password}]"
            )
            for _ in range(2):
                self.assertEqual(self.send("GET /subjects", user="bob").status, status)

    def test_a_secured_broker_serves_anonymous_callers_only_if_told_to(self) -> None:
        self.start_registry(ACLS)
        self.assertIn("REGISTRY:PLAINTEXT", self.assert_error(403, "GET /subjects"))
        self.start_registry({**ACLS, **with_protocol("PLAINTEXT"), "super.users": "User:admin"})
        self.assertEqual(self.call("GET /subjects"), [])
        self.assert_error(40301, "POST /subjects/s/versions", {"schema": OWN})

    def test_web_pages_are_refused(self) -> None:
        self.start_registry()
        for name, value, status in (
            ("Origin", "http://other.example", 403),
            ("Sec-Fetch-Site", "cross-site", 403),
            ("Host", "other.example:8081", 403),
            ("Host", "gneiss:8081", 200),
            ("Sec-Fetch-Site", "none", 200),
        ):
            self.assertEqual(
                self.send("GET /subjects", headers={name: value}).status, status, value
            )

    def test_https(self) -> None:
        authority = Authority(pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())))
        address = f"127.0.0.1:{reserve_port('127.0.0.1')}"
        keys = {
            "listener.name.registry.ssl.keystore.type": "PEM",
            "listener.name.registry.ssl.keystore.location": authority.issue("node", "/CN=node"),
        }
        with self.assertRaisesRegex(RuntimeError, "use https://"):
            self.start_registry({**keys, **with_protocol("SSL")})
        self.start({"schema.registry.listeners": f"https://{address}", **keys})
        context = ssl.create_default_context(cafile=authority.certificate)
        connection = http.client.HTTPSConnection(address, timeout=DEADLINE_SECONDS, context=context)
        with contextlib.closing(connection):
            connection.request("GET", "/subjects")
            self.assertEqual(connection.getresponse().read(), b"[]")
