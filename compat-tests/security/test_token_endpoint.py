# SPDX-License-Identifier: Apache-2.0
"""Gneiss's tools with an OAuth token endpoint."""

import json
import ssl
import threading
import time

from harness.certificates import Authority, TokenIssuer
from harness.token_server import TokenServer
from security_case import SecurityCase, properties
from test_oauth import OAUTH, URL

CLIENT = 'clientId=app clientSecret="s:t" scope="a b"'


class TokenEndpointTest(SecurityCase):
    def setUp(self) -> None:
        super().setUp()
        issuer = TokenIssuer(self.folder)
        self.start(OAUTH | {URL: issuer.keys.as_uri()})
        token = issuer.token(sub="eve", iat=time.time(), exp=time.time() + 600)
        self.granted = 200, json.dumps({"access_token": token, "expires_in": 600})

    def serve(
        self, *responses: tuple[int, str], scheme: str = "http", is_mutual: bool = False
    ) -> None:
        self.endpoint = self.enterContext(TokenServer(*responses))
        if scheme == "https":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.key_store)
            if is_mutual:
                context.verify_mode = ssl.CERT_REQUIRED
                context.load_verify_locations(self.authority.certificate)
            self.endpoint.socket = context.wrap_socket(self.endpoint.socket, server_side=True)
        threading.Thread(target=self.endpoint.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.endpoint.shutdown)
        self.settings = {
            "security.protocol": "SASL_PLAINTEXT",
            "sasl.mechanism": "OAUTHBEARER",
            "sasl.oauthbearer.token.endpoint.url": f"{scheme}://127.0.0.1:{self.endpoint.server_port}/",
        }

    def produce(self, options: str = CLIENT, expect: int = 0, **environment: str) -> str:
        jaas = {"sasl.jaas.config": f"OAuthBearerLoginModule required {options};"}
        file = self.write("client.properties", properties(self.settings | jaas))
        common = ("--bootstrap-server", self.broker.bootstrap, "--command-config", file)
        tool = ("console-producer", "--topic=a", "--sync", "--timeout=0")
        done = self.gneiss(*tool, *common, **environment)
        self.assertEqual(done.returncode, expect, done.stdout)
        return done.stdout

    def test_one_token_serves_all_connections_after_a_retry(self) -> None:
        self.serve((503, ""), self.granted)
        self.produce()
        request = "app:s:t", "grant_type=client_credentials&scope=a%20b"
        self.assertEqual(self.endpoint.requests, [request] * 2)

    def test_settings_override_the_login_module(self) -> None:
        self.serve(self.granted)
        self.settings |= {
            "sasl.oauthbearer.client.credentials.client.id": "other",
            "sasl.oauthbearer.header.urlencode": "true",
            "sasl.oauthbearer.scope": "c",
        }
        self.produce()
        request = "other:s%3At", "grant_type=client_credentials&scope=c"
        self.assertEqual(self.endpoint.requests, [request])

    def test_an_expired_token_is_replaced(self) -> None:
        self.serve((200, '{"access_token": "old", "expires_in": 0}'), self.granted)
        self.produce()
        self.assertEqual(len(self.endpoint.requests), 2)

    def test_refusals_are_named_and_not_retried(self) -> None:
        for reason, response in {
            "invalid_client": (401, '{"error": "invalid_client"}'),
            "HTTP status 307": (307, ""),
            "no access_token": (200, "<html>"),
        }.items():
            self.serve(response, self.granted)
            self.assertIn(reason, self.produce(expect=1))
        self.assertIn("clientSecret", self.produce("clientId=app", expect=1))
        allowed = "-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=file:///token"
        self.assertIn("allowed.urls", self.produce(expect=1, KAFKA_OPTS=allowed))

    def test_https_needs_a_trusted_certificate(self) -> None:
        self.serve(self.granted, scheme="https")
        self.settings["sasl.login.retry.backoff.max.ms"] = "0"
        self.assertIn("SSL certificate", self.produce(expect=1))
        self.produce(f'{CLIENT} ssl.truststore.location="{self.authority.certificate}"')

    def test_https_uses_the_modules_tls_settings_and_no_others(self) -> None:
        self.serve(self.granted, scheme="https", is_mutual=True)
        self.settings["sasl.login.retry.backoff.max.ms"] = "0"
        trust = f'{CLIENT} ssl.truststore.location="{self.authority.certificate}"'
        self.assertIn("HTTP request failed", self.produce(trust, expect=1))
        key = f' ssl.keystore.location="{self.authority.issue("app", "/CN=app")}"'
        other = f'{CLIENT} ssl.truststore.location="{Authority(self.folder, "other").certificate}"'
        system = str(self.authority.certificate)
        refusal = self.produce(other + key, expect=1, SSL_CERT_FILE=system, CURL_CA_BUNDLE=system)
        self.assertIn("SSL certificate", refusal)
        self.assertEqual(self.endpoint.requests, [])
        self.produce(trust + key, https_proxy="http://127.0.0.1:0")

    def test_https_needs_a_certificate_for_the_host(self) -> None:
        of_authority = (self.folder / "ca.key").read_text() + self.authority.certificate.read_text()
        self.key_store = self.write("nameless.pem", of_authority)
        self.serve(self.granted, scheme="https")
        self.settings["sasl.login.retry.backoff.max.ms"] = "0"
        trust = f'{CLIENT} ssl.truststore.location="{self.authority.certificate}"'
        self.assertIn("subject name", self.produce(trust, expect=1))
