# SPDX-License-Identifier: Apache-2.0
"""OAUTHBEARER towards upstream, with a token endpoint."""

import json
import threading
import time

from brokers import HOST, Broker, gneiss_command
from harness.certificates import TokenIssuer
from harness.ports import reserve_port
from harness.token_server import TokenServer
from upstream_case import UpstreamCase

SECRET = "not:for-the-log"


class OAuthTest(UpstreamCase):
    def test_the_link_waits_for_a_token_and_renews_it(self) -> None:
        issuer = TokenIssuer(self.folder)
        checks = {
            "sasl.enabled.mechanisms": "OAUTHBEARER",
            "sasl.oauthbearer.jwks.endpoint.url": issuer.keys.as_uri(),
            "sasl.oauthbearer.allow.unverified.issuer": "true",
            "sasl.oauthbearer.allow.unverified.audience": "true",
            "connections.max.reauth.ms": 1000,
        }
        central = Broker(self.folder, gneiss_command(), checks)
        port = central.ports["SASL_PLAINTEXT"] = reserve_port(HOST)
        central.start()
        self.addCleanup(central.stop)
        central.create(self.topic)
        endpoint = self.enterContext(TokenServer((401, '{"error": "invalid_client"}')))
        threading.Thread(target=endpoint.serve_forever, args=(0.01,)).start()
        self.addCleanup(endpoint.shutdown)
        client = {
            "bootstrap.servers": f"{HOST}:{port}",
            "security.protocol": "SASL_PLAINTEXT",
            "sasl.mechanism": "OAUTHBEARER",
            "sasl.jaas.config": "OAuthBearerLoginModule required;",
            "sasl.login.callback.handler.class": "OAuthBearerLoginCallbackHandler",
            "sasl.login.refresh.window.factor": "0.5",
            "sasl.oauthbearer.token.endpoint.url": f"http://{HOST}:{endpoint.server_port}/",
            "sasl.oauthbearer.client.credentials.client.id": "site",
            "sasl.oauthbearer.client.credentials.client.secret": SECRET,
            "sasl.oauthbearer.header.urlencode": "true",
            "sasl.oauthbearer.scope": "kafka",
        }
        local = self.start("mirror", {f"upstream.{key}": value for key, value in client.items()})
        self.wait_until(lambda: local.log_lines("check the token endpoint"), "the advice")

        token = issuer.token(sub="site", iat=time.time(), exp=time.time() + 600)
        endpoint.responses = [(200, json.dumps({"access_token": token, "expires_in": 1}))]
        self.await_mode(local, "mirror")
        writer = self.start_writer(local, "writer")
        self.await_progress(*[lambda: len(endpoint.requests), writer.acknowledged_count] * 2)
        self.stop_writers([writer])
        self.assert_written(central, [writer])
        request = "site:not%3Afor-the-log", "grant_type=client_credentials&scope=kafka"
        self.assertEqual(set(endpoint.requests), {request})

        node = local.call("Metadata", 9, Topics=[])["Brokers"][0]["NodeId"]
        asked = [{"ResourceType": 4, "ResourceName": str(node), "ConfigurationKeys": None}]
        self.assertNotIn(SECRET, str(local.call("DescribeConfigs", 4, Resources=asked)))
        self.assertEqual(local.log_lines(SECRET) + local.log_lines(token), [])
