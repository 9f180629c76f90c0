# SPDX-License-Identifier: Apache-2.0
"""A session ends with its credential, whether the connection is idle, waiting or busy."""

import base64
import http.client
import json
import time
from typing import Any

from harness import certificates, records
from harness.broker_process import BrokerProcess
from harness.wire import WireClient
from security_case import (
    AUTHENTICATION_FAILED,
    GNEISS,
    PLAIN,
    SecurityCase,
    client_context,
    scram,
)

CAROL = "--add_scram=SCRAM-SHA-256=[name=carol,password=carol-secret]"
TOKENS = {"delegation.token.secret.key": "key"}
PLAIN_USERS = "listener.name.sasl_plaintext.plain.sasl.jaas.config"


class RevocationTest(SecurityCase):
    def plain(self, user: str) -> WireClient:
        client = self.authenticate(user)
        assert client is not None
        return client

    def carol(self) -> WireClient:
        client = self.handshake("SCRAM-SHA-256")
        self.assertEqual(scram(client, "carol", "carol-secret"), 0)
        return client

    def assert_serves(self, client: WireClient) -> None:
        self.assertTrue(client.call("Metadata", 4, Topics=[])["Brokers"])

    def assert_closes(self, *clients: WireClient) -> None:
        """Without a request, and without a byte of a response."""
        for client in clients:
            with self.assertRaises((EOFError, ConnectionResetError)):
                client.read(1)

    def change_carol(self, admin: WireClient, **changes: Any) -> None:
        changes = {"Deletions": [], "Upsertions": []} | changes
        (result,) = admin.call("AlterUserScramCredentials", 0, **changes)["Results"]
        self.assertEqual(result["ErrorCode"], 0)

    def delete_carol(self, admin: WireClient) -> None:
        self.change_carol(admin, Deletions=[{"Name": "carol", "Mechanism": 1}])

    def create_token(self, owner: WireClient) -> Any:
        token = owner.call("CreateDelegationToken", 1, Renewers=[], MaxLifetimeMs=-1)
        self.assertEqual(token["ErrorCode"], 0)
        return token

    def use_token(self, token: Any, expected: int = 0) -> WireClient:
        client, password = self.handshake("SCRAM-SHA-256"), base64.b64encode(token["Hmac"]).decode()
        code = scram(client, token["TokenId"], password, extensions=",tokenauth=true")
        self.assertEqual(code, expected)
        return client

    def test_a_deleted_user_gets_no_later_record_and_keeps_no_token(self) -> None:
        self.start(TOKENS, flags=[CAROL])
        admin, idle, waiting, busy = self.plain("admin"), self.carol(), self.carol(), self.carol()
        admin.call("Metadata", 4, Topics=[{"Name": "a"}], AllowAutoTopicCreation=True)
        own, others = self.create_token(idle), self.create_token(admin)
        by_own, by_others = self.use_token(own), self.use_token(others)
        topics = [{"Topic": "a", "Partitions": [{"PartitionMaxBytes": 1000}]}]
        waiting.send("Fetch", 4, {"MaxWaitMs": 60_000, "MinBytes": 1, "Topics": topics})
        self.assert_serves(busy)
        self.delete_carol(admin)
        data = [{"Name": "a", "PartitionData": [{"Records": records.batch([b"later"])}]}]
        admin.call("Produce", 3, Acks=1, TimeoutMs=1000, TopicData=data)
        busy.send("Metadata", 4, {"Topics": []})
        self.assert_closes(busy, waiting, idle, by_own)
        self.use_token(own, AUTHENTICATION_FAILED)
        self.assert_serves(by_others)

    def test_only_a_new_password_of_its_own_user_ends_a_session(self) -> None:
        self.start({}, flags=[CAROL])
        admin, carol = self.plain("admin"), self.carol()
        new = {"Mechanism": 1, "Iterations": 4096, "Salt": b"salt", "SaltedPassword": bytes(32)}
        self.change_carol(admin, Upsertions=[{"Name": "dave", **new}])
        self.assert_serves(carol)
        self.change_carol(admin, Upsertions=[{"Name": "carol", **new}])
        self.assert_closes(carol)

    def test_a_client_that_revokes_its_own_credential_gets_the_response(self) -> None:
        self.set_users("admin", "dave")
        self.start({}, flags=[CAROL])
        carol, dave = self.carol(), self.plain("dave")
        self.delete_carol(carol)
        self.assertEqual(self.alter(dave, PLAIN_USERS, f'{PLAIN} user_admin="admin-secret";'), 0)
        self.assert_closes(carol, dave)

    def test_a_delegation_token_is_removed_or_expires(self) -> None:
        self.start(TOKENS)
        admin = self.plain("admin")
        tokens = {period: self.create_token(admin) for period in (-1, 200)}
        clients = [self.use_token(token) for token in tokens.values()]
        for period, token in tokens.items():
            admin.call("ExpireDelegationToken", 1, Hmac=token["Hmac"], ExpiryTimePeriodMs=period)
        self.assert_closes(*clients)

    def test_a_plain_user_is_removed_from_a_file_or_by_a_dynamic_config(self) -> None:
        self.set_users("admin", "eve", "dave")
        self.start({})
        admin, eve, dave = map(self.plain, ("admin", "eve", "dave"))
        self.set_users("admin", "dave")
        self.assert_closes(eve)
        self.assert_serves(dave)
        self.assertEqual(self.alter(admin, PLAIN_USERS, f'{PLAIN} user_admin="admin-secret";'), 0)
        self.assert_closes(dave)
        self.assert_serves(admin)

    def test_a_bearer_token_expires_or_loses_its_key(self) -> None:
        issuer = certificates.TokenIssuer(self.folder)
        settings = {
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.oauthbearer.jwks.endpoint.url": f"file://{issuer.keys}",
            "sasl.oauthbearer.expected.issuer": "home",
            "sasl.oauthbearer.expected.audience": "kafka",
            "sasl.oauthbearer.clock.skew.seconds": 0,
        }
        self.start(settings)

        def authenticated_for(seconds: int) -> WireClient:
            client, now = self.handshake("OAUTHBEARER"), time.time()
            token = issuer.token(sub="robot", iss="home", aud="kafka", iat=now, exp=now + seconds)
            message = f"n,,\x01auth=Bearer {token}\x01\x01"
            self.assertEqual(
                client.call("SaslAuthenticate", 1, AuthBytes=message)["AuthBytes"], b""
            )
            return client

        lasting, expiring = authenticated_for(600), authenticated_for(3)
        self.write(issuer.keys.name, issuer.keys.read_text() + "\n")
        self.assert_closes(expiring)
        self.assert_serves(lasting)
        self.write(issuer.keys.name, json.dumps({"keys": []}))
        self.assert_closes(lasting)

    def test_a_certificate_leaves_the_trust_store(self) -> None:
        other = certificates.Authority(self.folder, "other")
        kept = client_context(self.authority.issue("alice", "/CN=alice"))
        removed = client_context(other.issue("mallory", "/CN=mallory"))
        own = self.authority.certificate.read_text()
        settings = {
            "listener.security.protocol.map": "SSL:SSL,HTTP:SSL",
            "ssl.client.auth": "required",
            "ssl.truststore.location": self.write("trusted", own + other.certificate.read_text()),
        }
        self.start(settings, ["SSL"])
        alice, mallory = self.connect(kept), self.connect(removed)
        self.assert_serves(mallory)
        alices, mallorys = (self.send_http("/metrics", tls=one) for one in (kept, removed))

        def is_served(connection: http.client.HTTPConnection) -> bool:
            try:
                connection.getresponse().read()
                connection.request("GET", "/metrics")
            except OSError:
                return False
            return True

        self.assertTrue(is_served(mallorys))
        self.write("trusted", own)
        self.assert_closes(mallory)
        self.wait_until(lambda: not is_served(mallorys))
        self.assert_serves(alice)
        self.assertTrue(is_served(alices) and is_served(alices))

    def test_a_proxy_ends_the_session_of_its_own_user(self) -> None:
        upstream = BrokerProcess(GNEISS, self.folder / "upstream", self.folder / "upstream.log")
        upstream.start()
        self.addCleanup(upstream.kill)
        self.start({}, flags=[f"--proxy={upstream.bootstrap}"])
        admin, eve = self.plain("admin"), self.plain("eve")
        self.assert_serves(eve)
        self.set_users("admin")
        self.assert_closes(eve)
        self.assert_serves(admin)
