# SPDX-License-Identifier: Apache-2.0
"""Gneiss's tools with files of Java's clients."""

import base64
import subprocess
import time
from collections.abc import Mapping

from harness.certificates import PASSWORD, Authority, TokenIssuer, as_pkcs12, keytool
from security_case import DIRECTORY_PROVIDER, PLAIN, SecurityCase, client_context, properties

TOOLS = (("topics", "--list"), ("console-producer", "--topic", "a", "--sync"))
SASL = {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN"}
SSL = {"security.protocol": "SSL", "ssl.truststore.type": "PEM"}


class ClientFilesTest(SecurityCase):
    def run_tool(
        self, tool: tuple[str, ...], settings: Mapping[str, object], **environment: str
    ) -> subprocess.CompletedProcess[str]:
        file = self.write("client.properties", properties(settings))
        common = ("--bootstrap-server", self.broker.bootstrap, "--command-config", file)
        return self.gneiss(*tool, *common, **environment)

    def assert_works(self, name: str, settings: Mapping[str, object], **environment: str) -> None:
        with self.subTest(name):
            for tool in TOOLS:
                done = self.run_tool(tool, settings, **environment)
                self.assertEqual(done.returncode, 0, done.stdout)
                self.assertNotIn("ERROR", done.stdout)

    def test_credentials_are_found_where_java_finds_them(self) -> None:
        self.start({})
        self.write("password", "eve-secret")
        for name, options in {
            "blanks": 'username = "eve" password = "eve-secret"',
            "tab": 'username="eve"\tpassword="eve-secret"',
            "joined": 'username="eve"\\\n  password="eve-secret"',
            "provider": f'username="eve" password="${{dir:{self.folder}:password}}"',
        }.items():
            self.assert_works(
                name, SASL | DIRECTORY_PROVIDER | {"sasl.jaas.config": f"{PLAIN} {options};"}
            )
        file = self.write(
            "client.conf", f"KafkaClient {{ {PLAIN} username=eve password=eve-secret; }};"
        )
        self.assert_works("file", SASL, KAFKA_OPTS=f"-Djava.security.auth.login.config={file}")
        module = f'{PLAIN}\r\n username="${{who}}" // a comment\r\n password="eve-secret";'
        file.write_text(f"KafkaClient {{\r\n{module}\r\n}};", encoding="utf-8-sig")
        options = f"-Dwho=eve -Djava.security.auth.login.config=={file.as_uri()}"
        self.assert_works("saved by Notepad", SASL, JAVA_TOOL_OPTIONS=options)
        librdkafka = {
            "security.protocol": "sasl_plaintext",
            "sasl.mechanisms": "PLAIN",
            "sasl.username": "eve",
            "sasl.password": "eve-secret",
        }
        self.assert_works("librdkafka", librdkafka)

    def assert_refused(self, reason: str, settings: Mapping[str, object]) -> None:
        with self.subTest(reason):
            for tool in TOOLS:
                done = self.run_tool(tool, settings)
                self.assertEqual(done.returncode, 1, done.stdout)
                self.assertIn(reason, done.stdout)

    def test_wrong_credentials_are_named_and_not_retried(self) -> None:
        self.start({})
        for reason, text in {
            "KafkaClient": "",
            "semicolon": f"{PLAIN} username=eve password=eve-secret",
            "password not specified": f"{PLAIN} username=eve;",
            "No LoginModule": "PlainLoginModul required username=eve password=eve-secret;",
            "Authentication failed": f"{PLAIN} username=eve password=other;",
        }.items():
            self.assert_refused(reason, SASL | {"sasl.jaas.config": text})
        eve = SASL | {"sasl.jaas.config": f"{PLAIN} username=eve password=eve-secret;"}
        self.assert_refused("sasl.mechanism=plain", eve | {"sasl.mechanism": "plain"})
        self.assert_refused("not enabled", eve | {"sasl.mechanism": "SCRAM-SHA-512"})

    def test_a_bearer_token_is_read_from_a_file(self) -> None:
        issuer = TokenIssuer(self.folder)
        self.start(
            {
                "sasl.enabled.mechanisms": "OAUTHBEARER",
                "sasl.oauthbearer.jwks.endpoint.url": issuer.keys.as_uri(),
                "sasl.oauthbearer.expected.issuer": "a",
                "sasl.oauthbearer.expected.audience": "b",
            }
        )
        token = issuer.token(sub="eve", iss="a", aud="b", iat=time.time(), exp=time.time() + 600)
        settings = SASL | {
            "sasl.mechanism": "OAUTHBEARER",
            "sasl.jaas.config": "OAuthBearerLoginModule required;",
            "sasl.oauthbearer.token.endpoint.url": self.write("token", token + "\n").as_uri(),
        }
        self.assert_works("valid", settings)
        self.write("token", token[:-8])
        self.assert_refused("SaslAuthenticationException", settings)

    def test_java_key_stores_give_mutual_tls(self) -> None:
        trust = {"ssl.truststore.location": self.authority.certificate}
        self.start(trust | {"ssl.client.auth": "required"}, ["SSL"])
        self.assert_refused("SSL handshake failed", SSL | trust)
        source = ("-srckeystore", str(as_pkcs12(self.key_store)), "-srcstorepass", PASSWORD)
        for kind in ("JKS", "JCEKS"):
            store = self.folder / kind
            keytool("-importkeystore", store, "-deststoretype", kind, *source)
            own = SSL | {
                "ssl.enabled.protocols": "TLSv1.2,TLSv1.1,TLSv1",
                "ssl.keystore.type": kind,
                "ssl.keystore.location": f"{store} ",
                "ssl.keystore.password": f"{PASSWORD} ",
            }
            self.assert_works(kind, own, KAFKA_OPTS=f"-Djavax.net.ssl.trustStore={store}")
            self.assert_refused("ssl.keystore.location", own | {"ssl.key.password": "other"})
            self.assert_refused("password is wrong", own | {"ssl.keystore.password": "other"})
            self.assert_refused("ssl.keystore.type", own | {"ssl.keystore.type": "P12"})

    def test_any_certificate_of_a_chain_can_be_trusted(self) -> None:
        middle = Authority(self.folder, "middle", self.authority)
        leaf = middle.issue("leaf", "/CN=leaf")
        chain = self.write("chain.pem", leaf.read_text() + middle.certificate.read_text())
        trust = {
            "ssl.client.auth": "required",
            "ssl.truststore.location": self.authority.certificate,
        }
        self.start(trust | {"ssl.keystore.location": chain}, ["SSL"])
        own = SSL | {"ssl.keystore.location": as_pkcs12(chain), "ssl.keystore.password": PASSWORD}
        for file in (middle.certificate, leaf.with_suffix(".crt")):
            self.assert_works(file.name, own | {"ssl.truststore.location": file})
        joined = " \\\n".join(self.authority.certificate.read_text().splitlines())
        self.assert_works("inline", own | {"ssl.truststore.certificates": joined})
        done = self.run_tool(
            TOOLS[0], own | {"ssl.truststore.location": self.folder / "broker.crt"}
        )
        self.assertIn("certificate is not accepted", done.stdout)

    def test_an_unknown_protocol_is_not_taken_for_plain_text(self) -> None:
        self.start({}, ["PLAINTEXT"])
        for tool in TOOLS:
            done = self.run_tool(tool, {"security.protocol": "SASL-SSL"})
            self.assertEqual(done.returncode, 1)
            self.assertIn("security.protocol", done.stdout)

    def test_stores_are_not_opened_without_tls(self) -> None:
        self.start({}, ["PLAINTEXT"])
        self.assert_works("missing", {"ssl.truststore.location": self.folder / "missing.jks"})

    def test_a_delegation_token_works_over_tls(self) -> None:
        self.start({"delegation.token.secret.key": "key"}, ["SASL_SSL"])
        token = self.authenticate("eve", client_context()).call("CreateDelegationToken", 2)
        login = (
            f'username="{token["TokenId"]}" password="{base64.b64encode(token["Hmac"]).decode()}"'
        )
        settings = {
            "security.protocol": "SASL_SSL",
            "ssl.truststore.location": self.authority.certificate,
            "sasl.mechanism": "SCRAM-SHA-256",
            "sasl.jaas.config": f"ScramLoginModule required {login} tokenauth=true;",
        }
        self.assert_works("token", settings)
