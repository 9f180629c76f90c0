# SPDX-License-Identifier: Apache-2.0
"""Temporary credentials, from mocks on loopback."""

import http.server
import itertools
import json
import threading
import time
import urllib.parse

from harness.s3_mock import S3Mock
from tiered_case import SECRET_KEY, TieredCase

PROOF = "proof+of/identity"
ROLES = "/latest/meta-data/iam/security-credentials/"
LIFETIME_SECONDS = 2


class Issuer(http.server.BaseHTTPRequestHandler):
    numbers = itertools.count()

    def log_message(self, *_: object) -> None:
        pass

    def keys(self, token_name: str) -> dict[str, str]:
        return {
            "AccessKeyId": "temporary",
            "SecretAccessKey": SECRET_KEY,
            token_name: f"token-{next(self.numbers)}",
            "Expiration": time.strftime("%FT%TZ", time.gmtime(time.time() + LIFETIME_SECONDS)),
        }

    def respond(self, is_allowed: bool, body: str) -> None:
        self.send_response(200 if is_allowed else 403)
        self.end_headers()
        self.wfile.write(body.encode())

    def do_POST(self) -> None:
        form = urllib.parse.parse_qs(self.rfile.read(int(self.headers["Content-Length"])).decode())
        fields = "".join(f"<{k}>{v}</{k}>" for k, v in self.keys("SessionToken").items())
        self.respond(form["WebIdentityToken"] == [PROOF], f"<Credentials>{fields}</Credentials>")

    def do_PUT(self) -> None:
        self.respond("X-aws-ec2-metadata-token-ttl-seconds" in self.headers, PROOF)

    def do_GET(self) -> None:
        header = "X-aws-ec2-metadata-token" if self.path.startswith(ROLES) else "Authorization"
        body = "role\n" if self.path == ROLES else json.dumps(self.keys("Token"))
        self.respond(self.headers[header] == PROOF, body)


class CredentialsTest(TieredCase):
    def setUp(self) -> None:
        super().setUp()
        self.s3 = S3Mock()
        self.addCleanup(self.s3.close)
        issuer = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        threading.Thread(target=issuer.serve_forever, args=[0.05]).start()
        self.addCleanup(issuer.shutdown)
        url = f"http://127.0.0.1:{issuer.server_port}"
        self.token_file = self.folder / "token"
        self.token_file.write_text(PROOF + "\n")
        self.environment |= {
            "AWS_ENDPOINT_URL_STS": url,
            "AWS_ROLE_ARN": "arn:aws:iam::1:role/broker",
            "AWS_WEB_IDENTITY_TOKEN_FILE": str(self.token_file),
            "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI": "",
            "AWS_CONTAINER_CREDENTIALS_FULL_URI": url + "/keys",
            "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": str(self.token_file),
            "AWS_EC2_METADATA_SERVICE_ENDPOINT": url,
        }
        self.settings["gneiss.remote.url"] = "s3://bucket"
        self.settings["gneiss.remote.s3.endpoint"] = self.s3.endpoint

    def assert_renews(self) -> None:
        def has_renewed() -> bool:
            self.write(1)
            return len(self.s3.session_tokens) > 1

        self.create()
        self.wait_until(has_renewed, "a second session token")
        self.assertNotIn(None, self.s3.session_tokens)
        self.assertNotRegex(self.broker.log.read_text(), f"{SECRET_KEY}|token-|proof")

    def test_web_identity_with_a_token_that_is_wrong_at_first(self) -> None:
        self.token_file.write_text("expired proof")
        self.start({"gneiss.remote.s3.credentials": "web-identity"})
        self.wait_for_log("status 403: check gneiss.remote.s3.credentials")
        self.token_file.write_text(PROOF)
        self.assert_renews()

    def test_container(self) -> None:
        self.start({"gneiss.remote.s3.credentials": "container"})
        self.assert_renews()

    def test_instance(self) -> None:
        self.settings["gneiss.remote.s3.credentials"] = "instance"
        self.assertRaisesRegex(RuntimeError, "AWS_EC2_METADATA_DISABLED", self.start)
        self.environment["AWS_EC2_METADATA_DISABLED"] = "false"
        self.start()
        self.assert_renews()
