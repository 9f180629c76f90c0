# SPDX-License-Identifier: Apache-2.0
"""SCRAM by RFC 5802, the bounds on clients that have not authenticated, and their settings."""

import base64
import contextlib
import pathlib
import re
import select
import socket
import ssl
import struct

from harness.wire import WireClient
from security_case import (
    AUTHENTICATION_FAILED,
    INVALID_REQUEST,
    SecurityCase,
    client_context,
    scram,
)

CAROL = "SCRAM-SHA-256=[name=carol,password=carol-secret]"


class SaslTest(SecurityCase):
    def server_first(self, message: str) -> tuple[WireClient, str]:
        client = self.handshake("SCRAM-SHA-256")
        return client, client.call("SaslAuthenticate", 1, AuthBytes=message)["AuthBytes"].decode()

    def scram(self, header: str = "n,,", final_nonce: str = "abc") -> int:
        """The error code for carol."""
        client = self.handshake("SCRAM-SHA-256")
        return scram(client, "carol", "carol-secret", header=header, final_nonce=final_nonce)

    def test_scram_compares_the_whole_nonce(self) -> None:
        self.start({}, flags=["--add_scram", CAROL])
        self.assertEqual(self.scram(), 0)
        for nonce in ("", "xyz", "xabc"):
            self.assertEqual(self.scram(final_nonce=nonce), AUTHENTICATION_FAILED)

    def test_scram_accepts_a_client_that_supports_channel_binding(self) -> None:
        self.start({}, flags=["--add_scram", CAROL])
        self.assertEqual(self.scram("y,,"), 0)

    def test_first_users_come_from_a_file(self) -> None:
        users = self.write("users", f"# the first\n\n{CAROL}\n")
        self.start({}, flags=[f"--add_scram_file={users}"])
        self.assertEqual(self.scram(), 0)

    def test_salts_of_known_and_unknown_users_have_one_form(self) -> None:
        self.start({}, flags=["--add_scram", CAROL])
        for user in ("carol", "nobody"):
            salt = self.server_first(f"n,,n={user},r=abc")[1].split(",")[1][2:]
            self.assertRegex(base64.b64decode(salt), b"^1?[0-9a-z]{25}$")

    def test_long_scram_names_hold_no_memory(self) -> None:
        self.start({})

        def kilobytes() -> int:
            status = pathlib.Path(f"/proc/{self.broker.pid}/status").read_text()
            return int(re.findall(r"RssAnon:\s+(\d+)", status)[0])

        before = kilobytes()
        responses = {self.server_first(f"n,,n={'x' * 500_000},r=abc")[1] for _ in range(100)}
        self.assertLess(kilobytes() - before, 100_000)
        self.assertEqual(responses, {""})

    def test_a_trickle_does_not_extend_the_time_for_authentication(self) -> None:
        self.start({"connections.max.idle.ms": 500})
        peer = socket.create_connection(("127.0.0.1", self.broker.port))
        # The broker may close at any moment, so a send can be the first to notice.
        with peer, contextlib.suppress(BrokenPipeError, ConnectionResetError):
            peer.sendall(struct.pack(">i", 4000))
            self.wait_until(lambda: select.select([peer], [], [], 0)[0] or peer.sendall(b"\0"))

    def test_authentications_are_logged_with_the_user(self) -> None:
        self.start({})
        self.authenticate("eve")
        self.authenticate("mallory")
        self.scram()
        self.assertRegex(self.log(), "(?m)^I.*failed authentication user=mallory mechanism=PLAIN")
        self.assertIn("failed authentication user=carol mechanism=SCRAM-SHA-256", self.log())
        self.assertIn("authenticated user=eve mechanism=PLAIN", self.log())
        self.assertNotIn("-secret", self.log())
        self.assertIn("gneiss_failed_authentications_total 2\n", self.metrics())

    def is_refused(self, user: str, tls: ssl.SSLContext | None = None) -> bool:
        with contextlib.suppress(EOFError):  # it was revoked while it authenticated
            return not self.authenticate(user, tls)
        return False

    def test_users_can_be_removed_while_the_key_store_is_damaged(self) -> None:
        self.start({}, ["SASL_SSL"])
        self.assertTrue(self.authenticate("eve", client_context()))
        self.write("broker.pem", "damaged")
        self.set_users("admin")
        self.wait_until(lambda: self.is_refused("eve", client_context()))

    def test_the_last_user_can_be_removed(self) -> None:
        self.start({})
        self.set_users()
        self.wait_until(lambda: self.is_refused("admin"))

    def test_a_client_cannot_name_the_jaas_file(self) -> None:
        self.start({})
        for prefix in ("", "listener.name.sasl_plaintext."):
            name, file = prefix + "java.security.auth.login.config", self.folder / "jaas.conf"
            self.assertEqual(self.alter(self.authenticate("admin"), name, file), INVALID_REQUEST)

    def test_settings_whose_checks_would_be_lost_stop_the_start(self) -> None:
        for name, value in {
            "principal.builder.class": "com.example.Own",
            "ssl.engine.factory.class": "com.example.Own",
            "listener.name.a.oauthbearer.sasl.oauthbearer.jwt.validator.class": "com.example.Own",
            "listener.name.sasl_plaintext.plain.connections.max.reauth.ms": "1h",
        }.items():
            with self.subTest(name), self.assertRaisesRegex(RuntimeError, name):
                self.start({name: value})

    def test_only_a_new_listener_takes_read_only_settings(self) -> None:
        self.start({})
        for listener, code in (("new", 0), ("sasl_plaintext", INVALID_REQUEST)):
            name = f"listener.name.{listener}.connections.max.reauth.ms"
            self.assertEqual(self.alter(self.authenticate("admin"), name, 1000), code)

    def test_a_removed_user_cannot_reauthenticate(self) -> None:
        self.start({"connections.max.reauth.ms": 600_000})
        clients = {user: self.authenticate(user) for user in ("admin", "eve")}
        self.set_users("admin")
        clients["admin"].call("SaslHandshake", 1, Mechanism="PLAIN")
        response = clients["admin"].call("SaslAuthenticate", 1, AuthBytes="\0admin\0admin-secret")
        self.assertEqual(response["ErrorCode"], 0)
        with self.assertRaises((EOFError, ConnectionError)):
            clients["eve"].call("SaslHandshake", 1, Mechanism="PLAIN")
