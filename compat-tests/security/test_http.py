# SPDX-License-Identifier: Apache-2.0
"""Who gets what from the HTTP port."""

from security_case import AUTHORIZER, INVALID_REQUEST, SecurityCase, client_context

MAP = "listener.security.protocol.map"
LISTENER = "SASL_PLAINTEXT:SASL_PLAINTEXT"
CLIENT_AUTH = "listener.name.http.ssl.client.auth"


class HttpTest(SecurityCase):
    def test_a_secured_broker_makes_no_snapshot_without_authentication(self) -> None:
        for settings, listener in ((AUTHORIZER, "PLAINTEXT"), ({}, "SASL_PLAINTEXT")):
            with self.subTest(listener):
                self.start(settings, [listener])
                self.assertEqual(self.status(f"/snapshot?to={self.home}/copy"), 403)
                self.assertEqual(self.status("/metrics"), 200)
                made = self.gneiss(
                    "snapshot", f"--data_dir={self.home}/data", f"--to={self.home}/copy"
                )
                self.assertEqual(made.returncode, 0, made.stdout)

    def test_an_open_broker_makes_no_snapshot_for_a_proxy(self) -> None:
        self.start({}, ["PLAINTEXT"])
        path = f"/snapshot?to={self.home}/copy"
        for header in ("X-Real-IP", "X-Forwarded-Proto"):
            self.assertEqual(self.status(path, **{header: "x"}), 403)
        self.assertEqual(self.status(path), 200)

    def test_a_new_protocol_map_leaves_the_authentication_on(self) -> None:
        self.start({MAP: f"{LISTENER},HTTP:SASL_PLAINTEXT"})
        self.assertEqual(self.status("/metrics"), 401)
        self.assertEqual(self.alter(self.authenticate("admin"), MAP, LISTENER), 0)
        self.set_users("later")  # shows when the port has read its settings again
        self.wait_until(lambda: self.status("/metrics", "later") == 200)
        self.assertEqual(self.status("/metrics"), 401)

    def start_with_certificates(self, protocol: str) -> None:
        trust = {CLIENT_AUTH: "required", "ssl.truststore.location": self.authority.certificate}
        rules = {"ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/"}
        self.start(AUTHORIZER | trust | rules | {MAP: f"{LISTENER},HTTP:{protocol}"})

    def test_required_certificates_cannot_be_turned_off_at_run_time(self) -> None:
        self.start_with_certificates("SSL")
        self.assertEqual(
            self.alter(self.authenticate("admin"), CLIENT_AUTH, "none"), INVALID_REQUEST
        )

    def test_with_sasl_ssl_the_password_names_the_user(self) -> None:
        self.start_with_certificates("SASL_SSL")
        admin = client_context(self.authority.issue("admin", "/CN=admin"))
        self.assertEqual(self.status("/metrics", tls=admin), 401)
        self.assertEqual(self.status("/metrics", "admin", client_context(self.key_store)), 200)
        self.assertEqual(self.status(f"/snapshot?to={self.home}/copy", "eve", admin), 403)
        self.assertRegex(self.log(), "denied principal=User:eve .*operation=ALTER")

    def test_failed_authentications_keep_no_health_check_out(self) -> None:
        delay = {"connection.failed.authentication.delay.ms": 100_000}
        self.start(delay | {MAP: f"{LISTENER},HTTP:SASL_PLAINTEXT"})
        for count in range(100):
            if count == 40:
                self.assertEqual(self.status("/metrics", "admin"), 200)
            self.send_http("/metrics", "mallory")
            self.assertEqual(self.status("/healthz"), 200)
        self.assertEqual(self.status("/metrics", "admin"), 503)
        self.assertIn("failed authentication user=mallory mechanism=Basic", self.log())
