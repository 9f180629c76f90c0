# SPDX-License-Identifier: Apache-2.0
"""SASL and TLS on both sides of --proxy."""

import pathlib
import random
import signal
import ssl
import struct
import tempfile
import time
from collections.abc import Mapping

from confluent_kafka import KafkaError
from confluent_kafka.admin import ScramCredentialInfo, ScramMechanism, UserScramCredentialUpsertion

from brokers import AUTHORIZATION, PASSWORD, PLAIN_MODULE, USER, Broker, gneiss_command
from endpoint import Endpoint, send
from harness.case import DEADLINE_SECONDS
from harness.certificates import TokenIssuer, openssl
from harness.records import batch
from harness.wire import WireClient
from proxy_case import Proxy, ProxyCase, nodes_of
from test_security import DENIED, AuthenticatedEndpoint, SecuredCase

TOKEN = f"\0{USER}\0{PASSWORD}".encode()
OWN_USERS = {
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config": f'{PLAIN_MODULE} user_bob="local";',
}
OWN_TOKEN = b"\0bob\0local"


def authenticate(client: WireClient, token: bytes) -> int:
    client.call("SaslHandshake", 1, Mechanism="PLAIN")
    return int(client.call("SaslAuthenticate", 2, AuthBytes=token)["ErrorCode"])


def credentials(user: str = USER, password: str = PASSWORD) -> dict[str, object]:
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.username": user,
        "sasl.password": password,
    }


class ProxySecurityTest(ProxyCase, SecuredCase):
    def start_linked(self, settings: Mapping[str, object], listener: str = "PLAINTEXT") -> Proxy:
        return self.start_proxy(str(settings["upstream.bootstrap.servers"]), settings, listener)

    def tls(self) -> dict[str, object]:
        """Of a listener."""
        return {
            key: value for key, value in self.upstream.settings.items() if key.startswith("ssl.")
        }

    def start_sasl_broker(self, settings: Mapping[str, object]) -> Broker:
        broker = Broker(pathlib.Path(tempfile.mkdtemp(dir=self.folder)), gneiss_command(), settings)
        broker.ports = {"SASL_PLAINTEXT": broker.ports["PLAINTEXT"]}
        broker.start()
        self.addCleanup(broker.stop)
        return broker

    def assert_records_pass(self, side: Endpoint) -> None:
        self.create_upstream()
        self.grant(self.upstream, "READ", "WRITE")
        self.grant(self.upstream, "READ", kind="GROUP", name="reader")
        values = [random.Random(size).randbytes(size) for size in (5, 900_000, 65_536)] * 10
        side.write(self.topic, values)
        self.assertTrue(side.values(self.topic) == values)

    def assert_bare_token_works(self, proxy: Proxy, token: bytes) -> None:
        client = self.connect(proxy.bootstrap)
        client.call("SaslHandshake", 0, Mechanism="PLAIN")
        client.socket.sendall(struct.pack(">i", len(token)) + token)
        self.assertEqual(client.read_frame(), b"")
        self.assertNotIn(*nodes_of(client).values(), self.upstream.addresses.values())

    def test_clients_keep_their_credentials_and_acls(self) -> None:
        log = self.folder / "requests"
        proxy = self.start_proxy(
            self.upstream.addresses["SASL_PLAINTEXT"], {"upstream.proxy.request.log": log}
        )
        self.assert_closes(self.connect(proxy.bootstrap))
        refused = authenticate(self.connect(proxy.bootstrap), TOKEN + b"!")
        self.assertEqual(refused, KafkaError.SASL_AUTHENTICATION_FAILED)
        self.assertEqual(
            AuthenticatedEndpoint(proxy.bootstrap).produce(self.topic, batch([b"no"])), (DENIED, -1)
        )
        self.assert_bare_token_works(proxy, TOKEN)
        self.assert_records_pass(Endpoint(proxy.bootstrap, credentials()))
        self.await_equal(lambda: proxy.page("/readyz"), "ready\n")
        self.assertIn("SaslAuthenticate", log.read_text())
        self.assertIn(f'"principal":"User:{USER}"', log.read_text())
        self.assertNotIn(PASSWORD, log.read_text() + proxy.log.read_text())

    def test_node_port_serves_before_any_client_has_bootstrapped(self) -> None:
        proxy = self.start_proxy(self.upstream.addresses["SASL_PLAINTEXT"])
        self.await_equal(lambda: proxy.page("/readyz"), "ready\n")
        (node,) = AuthenticatedEndpoint(self.upstream.addresses["SASL_PLAINTEXT"]).call(
            "Metadata", 12
        )["Brokers"]
        address = proxy.log_lines(f"listening for node={node['NodeId']} ")[-1].split("://")[1]
        with AuthenticatedEndpoint(address).connect() as client:
            self.assertEqual(nodes_of(client), {node["NodeId"]: address})

    def test_client_certificate_has_to_match_a_rule(self) -> None:
        proxy = self.start_linked(self.link() | self.tls() | {"ssl.client.auth": "required"}, "SSL")

        def connect(subject: str) -> WireClient:
            context = ssl.create_default_context(cafile=self.upstream.authority.certificate)
            context.check_hostname = False
            context.load_cert_chain(self.upstream.authority.issue("app", subject))
            client = self.connect(proxy.bootstrap)
            client.start_tls(context)
            return client

        self.assertTrue(nodes_of(connect("/CN=app")))
        self.assert_closes(connect("/O=other"))

    def test_scram_passes_with_tls_on_both_sides(self) -> None:
        scram = ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096)
        user = UserScramCredentialUpsertion(USER, scram, PASSWORD.encode())
        self.upstream.admin.alter_user_scram_credentials([user])[USER].result(DEADLINE_SECONDS)
        link = {key: value for key, value in self.link("SASL_SSL").items() if ".sasl." not in key}
        client = credentials() | {
            "security.protocol": "SASL_SSL",
            "sasl.mechanism": "SCRAM-SHA-512",
            "ssl.ca.location": str(self.upstream.authority.certificate),
        }
        self.assert_records_pass(
            Endpoint(self.start_linked(link | self.tls(), "SASL_SSL").bootstrap, client)
        )

    def test_documented_tls_listener_advertises_the_name_in_its_certificate(self) -> None:
        key, certificate = self.folder / "key", self.folder / "certificate"
        subject = ["-subj", "/CN=proxy.test", "-addext", "subjectAltName=DNS:proxy.test"]
        files = ["-keyout", str(key), "-out", str(certificate)]
        openssl("req", "-x509", "-newkey", "ed25519", "-nodes", *subject, *files)
        key.write_text(key.read_text() + certificate.read_text())
        settings = {"ssl.keystore.location": key}
        proxy = self.start_proxy(self.upstream.addresses["SASL_PLAINTEXT"], settings, "SASL_SSL")
        client = self.connect(proxy.bootstrap)
        context = ssl.create_default_context(cafile=certificate)
        client.socket = context.wrap_socket(client.socket, server_hostname="proxy.test")
        self.assertEqual(authenticate(client, TOKEN), 0)
        self.assertRegex(*nodes_of(client).values(), "^proxy.test:")

    def test_sasl_listener_stays_closed_if_upstream_authenticates_nobody(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap, listener="SASL_PLAINTEXT")
        self.assert_closes(self.connect(proxy.bootstrap))
        client = self.connect(proxy.bootstrap)
        self.assertEqual(authenticate(client, TOKEN), KafkaError.ILLEGAL_SASL_STATE)
        self.assert_closes(client)

    def test_proxy_authenticates_for_its_clients(self) -> None:
        proxy = self.start_linked(self.link("SASL_SSL"))
        self.assertEqual(proxy.produce(self.topic, batch([b"no"])), (DENIED, -1))
        self.assert_records_pass(proxy)
        self.assertTrue(proxy.log_lines("whoever connects uses the proxy's credentials"))
        refused = proxy.call("SaslHandshake", 1, Mechanism="PLAIN")
        self.assertEqual(refused["ErrorCode"], KafkaError.ILLEGAL_SASL_STATE)

    def test_client_is_not_idle_while_the_proxy_connects_for_it(self) -> None:
        proxy = self.start_linked(self.link() | {"connections.max.idle.ms": 1000})
        self.await_equal(lambda: proxy.page("/readyz"), "ready\n")
        upstream = self.upstream.process.process
        upstream.send_signal(signal.SIGSTOP)
        self.addCleanup(upstream.send_signal, signal.SIGCONT)
        with proxy.paused():
            waiting = self.connect(proxy.bootstrap)
            waiting.send("Metadata", 12, {"Topics": []})
        for _ in range(2):  # two idle times pass
            self.assertRaises(EOFError, self.connect(proxy.bootstrap).read_frame)
        upstream.send_signal(signal.SIGCONT)
        self.assertTrue(waiting.receive("Metadata", 12)["Brokers"])

    def test_wrong_password_is_reported(self) -> None:
        proxy = self.start_linked(self.link(password="mistyped"))
        self.assert_closes(self.connect(proxy.bootstrap))
        self.wait_until(
            lambda: "cannot authenticate as alice" in proxy.page("/readyz"), "the reason"
        )
        self.assertEqual(proxy.log_lines("mistyped"), [])

    def test_own_users_guard_every_port(self) -> None:
        proxy = self.start_linked(self.link() | OWN_USERS, "SASL_PLAINTEXT")
        client = self.connect(proxy.bootstrap)
        self.assertEqual(authenticate(client, OWN_TOKEN), 0)
        for address in (proxy.bootstrap, *nodes_of(client).values()):
            self.assert_closes(self.connect(address))
            wrong = self.connect(address)
            self.assertEqual(authenticate(wrong, TOKEN), KafkaError.SASL_AUTHENTICATION_FAILED)
            self.assert_closes(wrong)
        self.assert_bare_token_works(proxy, OWN_TOKEN)
        self.assert_records_pass(Endpoint(proxy.bootstrap, credentials("bob", "local")))

    def test_sessions_are_renewed_on_both_sides_without_a_new_connection(self) -> None:
        self.assertTrue(self.outlasts_sessions(3000) or self.outlasts_sessions(30_000))

    def outlasts_sessions(self, session_ms: int) -> bool:
        """False if a connection was closed after delays that may have let a session expire. Any
        other closed connection raises."""
        short = {"connections.max.reauth.ms": session_ms}
        broker = self.start_sasl_broker(AUTHORIZATION | short | {"super.users": f"User:{USER}"})
        passing = self.start_proxy(broker.bootstrap)
        own = self.start_proxy(broker.bootstrap, self.link() | OWN_USERS | short, "SASL_PLAINTEXT")
        Endpoint(passing.bootstrap, credentials()).create(self.topic)
        topics = [{"Topic": self.topic, "Partitions": [{"PartitionMaxBytes": 100}]}]
        wait_ms = session_ms * 17 // 30
        began, fetches = time.monotonic(), 0
        clients = {self.connect(passing.bootstrap): TOKEN, self.connect(own.bootstrap): OWN_TOKEN}
        try:
            for turn in range(4):
                for client, token in clients.items():
                    self.assertEqual(authenticate(client, token), 0)
                    client.send(
                        "Fetch", 12, {"MaxWaitMs": wait_ms, "MinBytes": 1, "Topics": topics}
                    )
                for client in clients:
                    client.receive("Fetch", 12)
                    fetches = turn + 1
        except EOFError, ConnectionError:
            delay_ms = (time.monotonic() - began) * 1000 - fetches * wait_ms
            if delay_ms < session_ms - wait_ms:
                raise
            print(
                f"\nexcused: a session of {session_ms} ms ended after {delay_ms:.0f} ms of delays"
            )
            return False
        return True

    def test_oauthbearer(self) -> None:
        issuer = TokenIssuer(self.folder)
        token = self.folder / "token"
        token.write_text(
            issuer.token(sub=USER, iat=0, aud="kafka", iss="home", exp=int(time.time()) + 3600)
        )
        broker = self.start_sasl_broker(
            {
                "sasl.enabled.mechanisms": "OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url": issuer.keys.as_uri(),
                "sasl.oauthbearer.expected.audience": "kafka",
                "sasl.oauthbearer.expected.issuer": "home",
            }
        )
        link = {
            "upstream.security.protocol": "SASL_PLAINTEXT",
            "upstream.sasl.mechanism": "OAUTHBEARER",
            "upstream.sasl.jaas.config": "OAuthBearerLoginModule required;",
            "upstream.sasl.oauthbearer.token.endpoint.url": token.as_uri(),
        }
        proxy = self.start_proxy(broker.bootstrap, link)
        send(proxy.producer(), self.topic, [b"one"])
        self.assertEqual(proxy.values(self.topic), [b"one"])

    def test_server_name_finds_a_broker_that_only_the_client_may_look_up(self) -> None:
        (node,) = nodes_of(self.connect(self.upstream.bootstrap))
        settings = self.tls() | {"upstream.proxy.sni.host": "b{id}.test"}
        proxy = self.start_proxy(self.upstream.addresses["SASL_PLAINTEXT"], settings, "SSL")
        context = ssl.create_default_context(cafile=self.upstream.authority.certificate)
        context.check_hostname = False

        def connect(name: str) -> WireClient:
            client = self.connect(proxy.bootstrap)
            client.socket = context.wrap_socket(client.socket, server_hostname=name)
            self.assertEqual(authenticate(client, TOKEN), 0)
            return client

        for name in (f"b{node}.test", "bootstrap.test"):
            self.assertEqual(nodes_of(connect(name)), {node: f"b{node}.test:{proxy.process.port}"})
        self.assertRaises((EOFError, OSError), connect, "b77.test")
