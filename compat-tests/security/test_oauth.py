# SPDX-License-Identifier: Apache-2.0
"""Which bearer tokens are accepted, and how the issuer's keys are fetched."""

import base64
import http.server
import json
import pathlib
import re
import ssl
import threading
import time

from harness.certificates import base64url, openssl
from security_case import INVALID_REQUEST, SecurityCase

URL = "sasl.oauthbearer.jwks.endpoint.url"
OAUTH = {
    "sasl.enabled.mechanisms": "PLAIN,OAUTHBEARER",
    "sasl.oauthbearer.allow.unverified.issuer": "true",
    "sasl.oauthbearer.allow.unverified.audience": "true",
}


class Key:
    """RSA from 1024 bits on, else on the curve of that size. Signs with SHA-256."""

    def __init__(self, folder: pathlib.Path, bits: int) -> None:
        self._file, self._size = str(folder / f"{bits}.key"), bits // 8
        if bits >= 1024:
            openssl("genrsa", "-out", self._file, str(bits))
            modulus = openssl("rsa", "-in", self._file, "-noout", "-modulus").decode().split("=")[1]
            padded = base64.urlsafe_b64encode(bytes.fromhex(modulus)).decode()
            self.jwk = {"kty": "RSA", "e": "AQAB", "n": padded.rstrip("=")}
            self.padded_jwk = self.jwk | {"n": padded}
        else:
            openssl("ecparam", "-genkey", "-name", f"P-{bits}", "-out", self._file)
            point = openssl("ec", "-in", self._file, "-pubout", "-outform", "DER")
            x, y = point[-2 * self._size : -self._size], point[-self._size :]
            self.jwk = {"kty": "EC", "crv": f"P-{bits}", "x": base64url(x), "y": base64url(y)}

    def token(self, payload: str, zeros: int = 0, **header: object) -> str:
        """`zeros` stand before each number of an elliptic curve's signature."""
        header["alg"] = "RS256" if self.jwk["kty"] == "RSA" else "ES256"
        text = ".".join(base64url(part.encode()) for part in (json.dumps(header), payload))
        signature = openssl("dgst", "-sha256", "-sign", self._file, data=text.encode())
        if self.jwk["kty"] == "EC":
            parsed = openssl("asn1parse", "-inform", "DER", data=signature)
            numbers = re.findall(rb"INTEGER +:(\w+)", parsed)
            signature = b"".join(int(one, 16).to_bytes(self._size + zeros) for one in numbers)
        return f"{text}.{base64url(signature)}"


def claims(**changes: object) -> str:
    usual = {"sub": "robot", "iat": time.time() - 60, "exp": time.time() + 600, "x": {'":{': 1}}
    return json.dumps({name: value for name, value in (usual | changes).items() if value})


class Issuer(http.server.BaseHTTPRequestHandler):
    """Serves its server's `keys`. /to/LOCATION redirects."""

    def do_GET(self) -> None:
        self.server.paths.append(self.path)
        if self.path.startswith("/to/") or self.path == "/loop":
            self.send_response_only(302)
            self.send_header("Location", self.path.removeprefix("/to/"))
        else:
            is_blocked = self.path == "/firewall" and not self.headers["User-Agent"]
            self.send_response_only(403 if is_blocked else 200)
        if self.path == "/long-headers":
            self.send_header("Content-Security-Policy", "x" * 12_000)
        self.send_header("Content-Length", str(len(self.server.keys)))
        self.end_headers()
        self.wfile.write(self.server.keys)


class OAuthTest(SecurityCase):
    def setUp(self) -> None:
        super().setUp()
        self.rsa = Key(self.folder, 2048)
        self.requested: list[str] = []

    def start_with_keys(self, *keys: dict[str, object]) -> None:
        self.start(OAUTH | {URL: self.write("keys.json", json.dumps({"keys": keys})).as_uri()})

    def session_ms(self, token: str) -> int:
        """0: the token is refused."""
        message = f"n,,\x01auth=Bearer {token}\x01\x01"
        response = self.handshake("OAUTHBEARER").call("SaslAuthenticate", 1, AuthBytes=message)
        return response["SessionLifetimeMs"]

    def serve_keys(self, scheme: str) -> str:
        server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Issuer))
        server.keys, server.paths = json.dumps({"keys": [self.rsa.jwk]}).encode(), self.requested
        if scheme == "https":
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(self.key_store)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=(0.02,)).start()
        self.addCleanup(server.shutdown)
        return f"{scheme}://127.0.0.1:{server.server_port}"

    def start_with_url(self, url: str) -> None:
        """Trusts the server's own certificate, and not its authority."""
        module = f'Module required ssl.truststore.location="{self.folder}/broker.crt";'
        self.start(
            OAUTH | {URL: url, "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config": module}
        )

    def test_tokens_that_break_a_rule_are_refused(self) -> None:
        rsa = self.rsa
        short, p256, p384 = (Key(self.folder, bits) for bits in (1024, 256, 384))
        self.start_with_keys(
            rsa.jwk | {"kid": "good", "use": "sig", "alg": "RS256", "key_ops": ["verify"]},
            rsa.jwk | {"kid": "use", "use": "enc"},
            rsa.jwk | {"kid": "ops", "key_ops": ["encrypt"]},
            rsa.jwk | {"kid": "alg", "alg": "PS256"},
            *(key.jwk for key in (short, p256, p384)),
        )
        self.assertTrue(self.session_ms(rsa.token(claims(), kid="good")))
        self.assertTrue(self.session_ms(p256.token(claims())))
        for name, token in {
            **{f"key's {kid}": rsa.token(claims(), kid=kid) for kid in ("use", "ops", "alg")},
            "crit": rsa.token(claims(), crit=["own"], own=1),
            "b64": rsa.token(claims(), b64=False),
            "1024 bits": short.token(claims()),
            "curve": p384.token(claims()),
            "signature's length": p256.token(claims(), zeros=1),
            "nbf": rsa.token(claims(nbf="tomorrow")),
            "iat": rsa.token(claims(iat=None)),
            "blank sub": rsa.token(claims(sub=" ")),
            "sub twice": rsa.token(claims()[:-1] + ', "s\\u0075b": "admin"}'),
        }.items():
            with self.subTest(name):
                self.assertEqual(self.session_ms(token), 0)
        self.assertRegex(self.log(), "failed authentication user=robot .*it has no iat")
        self.assertIn("JWKS key ignored kid=use", self.log())

    def test_a_token_within_the_clock_skew_has_a_session_for_the_rest_of_it(self) -> None:
        self.start_with_keys(self.rsa.jwk)
        token = self.rsa.token(claims(exp=time.time() - 10))
        self.assertIn(self.session_ms(token), range(1000, 20_001))

    def test_a_key_may_have_base64_padding(self) -> None:
        self.start_with_keys(self.rsa.padded_jwk)
        self.assertTrue(self.session_ms(self.rsa.token(claims())))

    def test_keys_are_fetched_from_ordinary_issuers(self) -> None:
        plain, secure = self.serve_keys("http"), self.serve_keys("https")
        paths = ("firewall", "long-headers", "to//keys", f"to/{secure}")
        for url in (secure, *(f"{plain}/{path}" for path in paths)):
            with self.subTest(url):
                self.start_with_url(url)
                self.assertTrue(self.session_ms(self.rsa.token(claims())))

    def test_redirects_end_and_never_leave_https(self) -> None:
        plain, secure = self.serve_keys("http"), self.serve_keys("https")
        with self.assertRaisesRegex(RuntimeError, "from https to http"):
            self.start_with_url(f"{secure}/to/{plain}")
        with self.assertRaisesRegex(RuntimeError, "redirects followed"):
            self.start_with_url(f"{plain}/loop")

    def test_a_client_cannot_name_the_url_of_the_keys(self) -> None:
        self.start_with_keys(self.rsa.jwk)
        url, admin = self.serve_keys("http"), self.authenticate("admin")
        for prefix in ("sasl_plaintext", "sasl_plaintext.oauthbearer", "with.dots"):
            self.assertEqual(
                self.alter(admin, f"listener.name.{prefix}.{URL}", url), INVALID_REQUEST
            )
        self.assertEqual(self.requested, [])

    def test_the_last_key_can_be_withdrawn_while_the_jaas_file_is_damaged(self) -> None:
        self.start_with_keys(self.rsa.jwk)
        token = self.rsa.token(claims())
        self.assertTrue(self.session_ms(token))
        self.write("jaas.conf", "damaged")
        self.write("keys.json", '{"keys": []}')
        self.wait_until(lambda: self.session_ms(token) == 0)
        self.assertTrue(self.authenticate("admin"))
