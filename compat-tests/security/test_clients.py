# SPDX-License-Identifier: Apache-2.0
"""Programs in five languages log in by each mechanism, with right and wrong passwords, tokens and
certificates, against Gneiss or Kafka."""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import time
import unittest
from typing import ClassVar

from harness import java_programs, packages
from harness.case import CompatCase
from secured_broker import PASSWORDS, USER, SecuredBroker

CLIENTS = pathlib.Path(__file__).resolve().parent / "clients"
WORK_DIR = os.environ["COMPAT_WORK_DIR"]
DEADLINE = 60
# What a program says that is refused, or that refuses, in the words of its library. KafkaJS and
# kafka-python do not always read why the connection was closed.
NO_LOGIN = re.compile(
    r"authenticat|sasl|oauth response|credential|closed|disconnect", re.IGNORECASE
)
NO_TLS = re.compile(r"certificate|ssl|tls|handshake|disconnect|closed|EOF|reset", re.IGNORECASE)

BROKER = None


def setUpModule():
    global BROKER  # noqa: PLW0603  the way of unittest
    BROKER = SecuredBroker()
    unittest.addModuleCleanup(BROKER.close)


class Cases:
    """The tests of one program. Subclasses say how it is started."""

    class Case(CompatCase):
        needs: ClassVar = ()
        command: ClassVar = ()
        environment: ClassVar = {}

        @classmethod
        def setUpClass(cls):
            if missing := [tool for tool in cls.needs if shutil.which(tool) is None]:
                raise unittest.SkipTest(f"needs {', '.join(missing)}")
            cls.prepare()

        @classmethod
        def prepare(cls):
            """Fetches and compiles."""

        def run_program(self, listener, protocol=None, **settings):
            """Writes a record and reads it back; returns how that ended."""
            known = {
                "bootstrap": BROKER.address(listener),
                "protocol": protocol or listener,
                "authority": BROKER.authority.certificate,
                "topic": self.unique("client"),
            }
            return subprocess.run(
                self.command,
                input="".join(f"{name}={value}\n" for name, value in (known | settings).items()),
                env={**os.environ, **self.environment},
                capture_output=True,
                text=True,
                timeout=DEADLINE,
                check=False,
            )

        def assert_passes(self, *listener, **settings):
            ended = self.run_program(*listener, **settings)
            self.assertEqual((ended.returncode, ended.stdout), (0, "hello\n"), ended.stderr)

        def assert_fails(self, reason, *listener, **settings):
            ended = self.run_program(*listener, **settings)
            self.assertNotEqual(ended.returncode, 0, ended.stdout)
            self.assertRegex(ended.stderr, reason)

        def test_passwords(self):
            for mechanism, password in PASSWORDS.items():
                with self.subTest(mechanism=mechanism):
                    login = {"mechanism": mechanism, "user": USER}
                    self.assert_passes("SASL_SSL", **login, password=password)
                    self.assert_fails(NO_LOGIN, "SASL_SSL", **login, password="wrong")

        def test_tokens(self):
            def login(**claims):
                token = BROKER.issuer.token(sub="robot", iss="home", iat=time.time(), **claims)
                return {"mechanism": "OAUTHBEARER", "token": token}

            later = time.time() + 600
            self.assert_passes("SASL_SSL", **login(aud="kafka", exp=later))
            self.assert_fails(NO_LOGIN, "SASL_SSL", **login(aud="others", exp=later))
            self.assert_fails(NO_LOGIN, "SASL_SSL", **login(aud="kafka", exp=later - 1200))

        def test_certificates_of_clients(self):
            known, other = BROKER.authority, BROKER.other
            self.assert_passes("SSL", certificate=known.issue("alice", "/CN=alice"))
            for wrong in (
                known.issue("late", "/CN=alice", days=-1),
                other.issue("stranger", "/CN=alice"),
            ):
                with self.subTest(wrong=wrong.stem):
                    self.assert_fails(NO_TLS, "SSL", certificate=wrong)

        def test_certificates_of_brokers(self):
            for listener in ("EXPIRED", "UNKNOWN"):
                with self.subTest(listener=listener):
                    self.assert_fails(NO_TLS, listener, "SSL")
            self.assert_passes("UNKNOWN", "SSL", authority=BROKER.other.certificate)

        def test_a_renewed_certificate(self):
            own = BROKER.authority.issue("alice", "/CN=alice")
            BROKER.show_certificate(BROKER.other.issue("renewed", "/CN=broker"))
            try:
                self.assert_passes("SSL", certificate=own, authority=BROKER.other.certificate)
                self.assert_fails(NO_TLS, "SSL", certificate=own)
            finally:
                BROKER.show_certificate(BROKER.folder / "broker.pem")


class LibrdkafkaTest(Cases.Case):
    command = (sys.executable, str(CLIENTS / "librdkafka_client.py"))


class PythonTest(Cases.Case):
    command = (sys.executable, str(CLIENTS / "kafka_python_client.py"))


class JavaTest(Cases.Case):
    needs = ("java", "javac", "mvn")

    @classmethod
    def prepare(cls):
        archives = packages.classpath(WORK_DIR, CLIENTS.parents[1] / "kafka" / "pom.xml")
        classes = pathlib.Path(WORK_DIR, "security-classes")
        java_programs.compile_into(classes, archives, [CLIENTS / "java" / "Client.java"])
        quiet = "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"
        options = java_programs.kafka_options(WORK_DIR, classes)
        cls.command = ("java", quiet, *packages.FRUGAL_JVM, *options, "Client")


class NodeTest(Cases.Case):
    needs = ("node", "npm")

    @classmethod
    def prepare(cls):
        modules = packages.node_modules(WORK_DIR, CLIENTS / "node")
        cls.command = ("node", str(CLIENTS / "node" / "client.js"))
        cls.environment = {"NODE_PATH": str(modules)}


class GoTest(Cases.Case):
    needs = ("go",)

    @classmethod
    def prepare(cls):
        cls.command = (str(packages.go_program(WORK_DIR, CLIENTS / "go")),)


if __name__ == "__main__":
    unittest.main()
