# SPDX-License-Identifier: Apache-2.0
"""ssl.client.auth on a SASL_SSL listener of --proxy."""

import pathlib
import ssl
from collections.abc import Mapping

from brokers import PASSWORD, PLAIN_MODULE, USER
from harness.certificates import Authority
from harness.wire import WireClient
from proxy_case import Proxy, ProxyCase, nodes_of
from test_proxy_security import TOKEN, authenticate

CLIENT_AUTH = "ssl.client.auth"
PREFIXED = f"listener.name.sasl_ssl.{CLIENT_AUTH}"
OWN_USERS = {
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_ssl.plain.sasl.jaas.config": f'{PLAIN_MODULE} user_{USER}="{PASSWORD}";',
}
WARNING = "ssl.client.auth does not apply"
EVERYONE = {"trusted", "untrusted", "none"}


class ProxyCertificatesTest(ProxyCase):
    def setUp(self) -> None:
        super().setUp()
        self.authority, self.other = Authority(self.folder), Authority(self.folder, "other")
        self.trust = self.folder / "trust.pem"
        self.trust.write_bytes(self.authority.certificate.read_bytes())
        self.certificates: dict[str, pathlib.Path | None] = {
            "trusted": self.authority.issue("trusted", "/CN=app"),
            "untrusted": self.other.issue("untrusted", "/CN=app"),
            "none": None,
        }

    def start_with(self, settings: Mapping[str, object], upstream: str = "SASL_PLAINTEXT") -> Proxy:
        stores = {
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": self.authority.issue("proxy", "/CN=proxy"),
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.trust,
        }
        address = self.upstream.addresses[upstream]
        proxy = self.start_proxy(address, {**stores, **settings}, "SASL_SSL")
        self.await_equal(lambda: proxy.page("/readyz"), "ready\n")
        return proxy

    def connect_as(self, name: str, address: str) -> WireClient:
        context = ssl.create_default_context(cafile=self.authority.certificate)
        context.check_hostname = False
        if certificate := self.certificates[name]:
            context.load_cert_chain(certificate)
        client = self.connect(address)
        client.start_tls(context)
        return client

    def admitted(self, address: str) -> set[str]:
        """The certificates with which the right password is accepted."""
        names = set()
        for name in self.certificates:
            try:
                self.assertEqual(authenticate(self.connect_as(name, address), TOKEN), 0)
            except EOFError, ConnectionError, ssl.SSLError:
                continue
            names.add(name)
        return names

    def test_required_applies_to_every_port_when_sasl_passes_through(self) -> None:
        for link in ({}, {"upstream.security.protocol": "SASL_PLAINTEXT"}):
            with self.subTest(link):
                proxy = self.start_with(link | {CLIENT_AUTH: "required"})
                self.assertEqual(self.admitted(proxy.bootstrap), {"trusted"})
                client = self.connect_as("trusted", proxy.bootstrap)
                self.assertEqual(authenticate(client, TOKEN), 0)
                self.assertEqual(self.admitted(*nodes_of(client).values()), {"trusted"})
                self.assertEqual(proxy.log_lines(WARNING), [])

    def test_certificate_does_not_replace_sasl(self) -> None:
        proxy = self.start_with({CLIENT_AUTH: "required"}, "PLAINTEXT")
        self.assert_closes(self.connect_as("trusted", proxy.bootstrap))

    def test_required_outlasts_a_reload(self) -> None:
        proxy = self.start_with({CLIENT_AUTH: "required"})
        self.other.certificate.replace(self.trust)
        self.await_equal(lambda: self.admitted(proxy.bootstrap), {"untrusted"})

    def test_requested_refuses_only_an_untrusted_certificate(self) -> None:
        proxy = self.start_with({CLIENT_AUTH: "requested"})
        self.assertEqual(self.admitted(proxy.bootstrap), {"trusted", "none"})

    def test_setting_of_the_listener_takes_precedence(self) -> None:
        proxy = self.start_with({CLIENT_AUTH: "required", PREFIXED: "none"})
        self.assertEqual(self.admitted(proxy.bootstrap), EVERYONE)
        proxy = self.start_with({CLIENT_AUTH: "none", PREFIXED: "required"})
        self.assertEqual(self.admitted(proxy.bootstrap), {"trusted"})

    def test_listener_with_own_users_needs_the_prefix_as_on_a_broker(self) -> None:
        with self.assertRaisesRegex(RuntimeError, f"write {PREFIXED}=required"):
            self.start_with(OWN_USERS | {CLIENT_AUTH: "required"}, "PLAINTEXT")
        proxy = self.start_with(OWN_USERS | {PREFIXED: "required"}, "PLAINTEXT")
        self.assertEqual(self.admitted(proxy.bootstrap), {"trusted"})
        self.assertEqual(proxy.log_lines(WARNING), [])
