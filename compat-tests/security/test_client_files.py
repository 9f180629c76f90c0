# SPDX-License-Identifier: Apache-2.0
"""Gneiss's tools with files of Java's clients: by their own connections, and by librdkafka's."""

import base64
import subprocess
from collections.abc import Mapping

from certificates import PASSWORD, Authority, as_pkcs12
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
        done = self.run_tool(TOOLS[0], settings)
        self.assertEqual(done.returncode, 0, done.stdout)
