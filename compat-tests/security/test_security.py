# SPDX-License-Identifier: Apache-2.0
"""Clients that are let in, and clients that are not, by each security protocol."""

import os
import pathlib
import shlex
import shutil
import subprocess
import tempfile
import time
import unittest

from confluent_kafka import Consumer, KafkaError, KafkaException, Producer
from confluent_kafka.admin import (
    AdminClient,
    ScramCredentialInfo,
    ScramMechanism,
    UserScramCredentialDeletion,
    UserScramCredentialUpsertion,
)

from harness import certificates
from harness.broker_process import BrokerProcess
from harness.tools import ToolCase

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule required"
LISTENERS = ("PLAINTEXT", "SASL_PLAINTEXT", "SSL", "SASL_SSL")
DEADLINE = 30


class SecurityTest(ToolCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = pathlib.Path(tempfile.mkdtemp(dir=os.environ["COMPAT_WORK_DIR"]))
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.authority = certificates.Authority(cls.folder)
        cls.alice = cls.authority.issue("alice", "/O=Gneiss/CN=alice")
        cls.stranger = certificates.Authority(cls.folder, "other").issue("stranger", "/CN=alice")
        store = certificates.as_pkcs12(cls.authority.issue("broker", "/CN=broker"))
        cls.issuer = certificates.TokenIssuer(cls.folder)
        users = f'{PLAIN} username="admin" password="admin" user_alice="wonder";'
        settings = {
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            "sasl.oauthbearer.jwks.endpoint.url": f"file://{cls.issuer.keys}",
            "sasl.oauthbearer.expected.audience": "kafka",
            "sasl.oauthbearer.allow.unverified.issuer": "true",
            "listener.name.sasl_plaintext.plain.sasl.jaas.config": users,
            "listener.name.sasl_ssl.plain.sasl.jaas.config": users,
            "ssl.keystore.location": store,
            "ssl.keystore.type": "PKCS12",
            "ssl.keystore.password": certificates.PASSWORD,
            "listener.name.sasl_ssl.ssl.keystore.location": certificates.as_jks(store),
            "listener.name.sasl_ssl.ssl.keystore.type": "JKS",
            "ssl.truststore.location": cls.authority.certificate,
            "ssl.truststore.type": "PEM",
            "ssl.client.auth": "required",
            "ssl.principal.mapping.rules": "RULE:^CN=(.*?),O=Gneiss$/$1/,DEFAULT",
            "connections.max.reauth.ms": "3000",
        }
        command = shlex.split(os.environ["COMPAT_BROKER"])
        command += [f"--set={name}={value}" for name, value in settings.items()]
        command.append("--add_scram=SCRAM-SHA-256=[name=first,password=first-secret]")
        cls.broker = BrokerProcess(
            command, cls.folder / "data", cls.folder / "broker.log", LISTENERS
        )
        cls.broker.start()
        cls.addClassCleanup(cls.broker.stop)

    def settings(self, protocol, **more):
        known = {
            "bootstrap.servers": f"127.0.0.1:{self.broker.ports[protocol]}",
            "security.protocol": protocol,
        }
        if protocol.endswith("SSL"):
            known["ssl.ca.location"] = str(self.authority.certificate)
        return known | {name.replace("_", "."): value for name, value in more.items()}

    def login(self, protocol, mechanism, user, password):
        return self.settings(
            protocol, sasl_mechanism=mechanism, sasl_username=user, sasl_password=password
        )

    def certificate(self, pem):
        return self.settings("SSL", ssl_certificate_location=str(pem), ssl_key_location=str(pem))

    def exchange(self, settings):
        """Produces some large records and reads them back."""
        topic, count = self.unique("secure"), 300
        producer, failed = Producer(settings), []
        for i in range(count):
            producer.produce(
                topic, b"%d" % i * 1000, on_delivery=lambda error, _: error and failed.append(error)
            )
        self.assertEqual(producer.flush(DEADLINE), 0)
        self.assertEqual(failed, [])
        consumer = Consumer(settings | {"group.id": topic, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        values = []
        while len(values) < count:
            message = consumer.poll(DEADLINE)
            self.assertIsNotNone(message, "no record in time")
            if message.error() is None:
                values.append(message.value())
        consumer.close()
        self.assertEqual(values, [b"%d" % i * 1000 for i in range(count)])

    def refusal(self, settings):
        """The code with which the client gives up, or the one that it goes on to try with."""
        errors = []
        admin = AdminClient(settings | {"error_cb": errors.append, "log_level": 0})
        with self.assertRaises(KafkaException):
            admin.list_topics(timeout=3)
        admin.poll(0)
        return {error.code() for error in errors}

    def test_records_pass_by_each_protocol_and_mechanism(self):
        self.exchange(self.settings("PLAINTEXT"))
        self.exchange(self.certificate(self.alice))
        for protocol in ("SASL_PLAINTEXT", "SASL_SSL"):
            with self.subTest(protocol=protocol):
                self.exchange(self.login(protocol, "PLAIN", "alice", "wonder"))
                self.exchange(self.login(protocol, "SCRAM-SHA-256", "first", "first-secret"))

    def test_wrong_passwords_are_refused(self):
        for mechanism, user in (
            ("PLAIN", "alice"),
            ("SCRAM-SHA-256", "first"),
            ("SCRAM-SHA-256", "nobody"),
            ("SCRAM-SHA-512", "first"),
        ):
            with self.subTest(mechanism=mechanism, user=user):
                self.assertIn(
                    KafkaError._AUTHENTICATION,
                    self.refusal(self.login("SASL_PLAINTEXT", mechanism, user, "x")),
                )

    def test_wrong_certificates_are_refused(self):
        self.assertTrue(self.refusal(self.certificate(self.stranger)))
        self.assertTrue(self.refusal(self.settings("SSL")))
        unknown = self.certificate(self.alice) | {"ssl.ca.location": str(self.folder / "other.pem")}
        self.assertIn(KafkaError._SSL, self.refusal(unknown))

    def test_an_admin_gives_passwords_and_takes_them_away(self):
        admin = AdminClient(self.settings("PLAINTEXT"))
        info = ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 5000)

        def alter(change):
            for done in admin.alter_user_scram_credentials([change]).values():
                done.result(DEADLINE)

        alter(UserScramCredentialUpsertion("bob", info, b"bob-secret"))
        described = admin.describe_user_scram_credentials(["bob"])["bob"].result(DEADLINE)
        self.assertEqual([one.iterations for one in described.scram_credential_infos], [5000])
        self.exchange(self.login("SASL_SSL", "SCRAM-SHA-512", "bob", "bob-secret"))
        alter(UserScramCredentialDeletion("bob", ScramMechanism.SCRAM_SHA_512))
        self.assertTrue(self.refusal(self.login("SASL_SSL", "SCRAM-SHA-512", "bob", "bob-secret")))

    def bearer(self, audience):
        expires = time.time() + 60
        token = self.issuer.token(sub="robot", aud=audience, iat=time.time(), exp=expires)
        return self.settings("SASL_SSL", sasl_mechanism="OAUTHBEARER") | {
            "oauth_cb": lambda _: (token, expires)
        }

    def test_signed_tokens_are_as_good_as_passwords(self):
        self.exchange(self.bearer("kafka"))
        self.assertIn(KafkaError._AUTHENTICATION, self.refusal(self.bearer("others")))

    def java(self, protocol, expect=0, tool="topics", arguments=("--list",), **more):
        """Runs one of Kafka's tools with a file of settings, as people do."""
        settings = {
            "security.protocol": protocol,
            "request.timeout.ms": 15000,
            "default.api.timeout.ms": 15000,
        }
        if protocol.endswith("SSL"):
            settings |= {
                "ssl.truststore.type": "PEM",
                "ssl.truststore.location": self.authority.certificate,
            }
        settings |= {name.replace("_", "."): value for name, value in more.items()}
        file = self.folder / f"{self.unique('client')}.properties"
        file.write_text("".join(f"{name}={value}\n" for name, value in settings.items()))
        address = f"127.0.0.1:{self.broker.ports[protocol]}"
        return self.run_locally(
            tool,
            "--bootstrap-server",
            address,
            "--command-config",
            str(file),
            *arguments,
            expect=expect,
        )

    def test_javas_clients_log_in_or_are_told_why_not(self):
        self.java(
            "PLAINTEXT",
            tool="configs",
            arguments=(
                "--alter",
                "--entity-type",
                "users",
                "--entity-name",
                "carol",
                "--add-config",
                "SCRAM-SHA-256=[iterations=8192,password=carol-secret]",
            ),
        )
        for protocol in ("SASL_PLAINTEXT", "SASL_SSL"):
            for mechanism, module, user, password in (
                ("PLAIN", PLAIN, "alice", "wonder"),
                ("SCRAM-SHA-256", SCRAM, "carol", "carol-secret"),
            ):
                with self.subTest(protocol=protocol, mechanism=mechanism):
                    jaas = f'{module} username="{user}" password="%s";'
                    self.java(protocol, sasl_mechanism=mechanism, sasl_jaas_config=jaas % password)
                    out = self.java(
                        protocol, sasl_mechanism=mechanism, sasl_jaas_config=jaas % "x", expect=1
                    )
                    self.assertIn("Authentication failed", out + self.stderr)
        self.java(
            "SSL",
            ssl_keystore_type="PKCS12",
            ssl_keystore_password=certificates.PASSWORD,
            ssl_keystore_location=certificates.as_pkcs12(self.alice),
        )

    def test_kcat_logs_in(self):
        """Debian's has a librdkafka whose SCRAM has a fault that Kafka lets pass."""
        for login in (("PLAIN", "alice", "wonder"), ("SCRAM-SHA-256", "first", "first-secret")):
            with self.subTest(login=login):
                settings = self.login("SASL_SSL", *login)
                flags = [
                    part for name, value in settings.items() for part in ("-X", f"{name}={value}")
                ]
                listed = subprocess.run(
                    ["kcat", "-L", *flags],
                    check=True,
                    capture_output=True,
                    text=True,
                    timeout=DEADLINE,
                )
                self.assertIn("1 brokers", listed.stdout)

    def test_logins_are_renewed_upon_the_same_connection(self):
        """connections.max.reauth.ms is 3 s; librdkafka renews before that."""
        settings = self.login("SASL_PLAINTEXT", "PLAIN", "alice", "wonder")
        dropped = []
        consumer = Consumer(
            settings | {"group.id": self.unique("reader"), "error_cb": dropped.append}
        )
        self.addCleanup(consumer.close)
        consumer.subscribe([self.unique("nothing")])
        for _ in range(14):
            consumer.poll(0.5)
        self.assertEqual([e for e in dropped if e.code() == KafkaError._AUTHENTICATION], [])
        self.assertTrue(consumer.list_topics(timeout=DEADLINE).brokers)


if __name__ == "__main__":
    unittest.main()
