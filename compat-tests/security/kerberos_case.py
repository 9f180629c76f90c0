# SPDX-License-Identifier: Apache-2.0
"""The base of tests with a KDC, in which the brokers and alice have keytabs."""

import os
import pathlib
import re
import subprocess
import unittest
from collections.abc import Mapping, Sequence
from unittest import mock

import kdc
from harness.ports import reserve_port
from security_case import SecurityCase, properties

SERVICE = "kafka/localhost"
MODULE = "com.sun.security.auth.module.Krb5LoginModule required"
CLIENT = {"security.protocol": "SASL_PLAINTEXT", "sasl.kerberos.service.name": "kafka"}


def keytab_login(principal: str, keytab: pathlib.Path) -> str:
    options = f'keyTab="{keytab}" principal="{principal}@{kdc.REALM}"'
    return f"{MODULE} useKeyTab=true storeKey=true {options};"


@unittest.skipUnless(kdc.PROGRAM.exists(), "krb5-kdc is not installed")
class KerberosCase(SecurityCase):
    def setUp(self) -> None:
        super().setUp()
        self.kdc = kdc.Kdc(self.folder)
        self.addCleanup(self.kdc.kill)
        self.kdc.start()
        self.enterContext(mock.patch.dict(os.environ, self.kdc.environment))
        self.keytab, self.alice = self.kdc.add(SERVICE), self.kdc.add("alice")
        self.write("jaas.conf", f"KafkaServer {{ {keytab_login(SERVICE, self.keytab)} }};")
        self.use_client({"sasl.jaas.config": keytab_login("alice", self.alice)})

    def use_client(self, settings: Mapping[str, object]) -> None:
        self.client_file = self.write("client.properties", properties({**CLIENT, **settings}))

    def listener(self, protocol: str = "SASL_PLAINTEXT") -> dict[str, object]:
        """Settings for a new address, to which tools go from now on."""
        port = reserve_port("127.0.0.1")
        self.address = f"localhost:{port}"
        return {
            "listeners": f"{protocol}://127.0.0.1:{port}",
            "advertised.listeners": f"{protocol}://{self.address}",
            "sasl.enabled.mechanisms": "GSSAPI",
            "group.initial.rebalance.delay.ms": 0,
        }

    def serve(
        self, settings: Mapping[str, object] | None = None, flags: Sequence[str] = ()
    ) -> None:
        self.start({**self.listener(), **(settings or {})}, (), flags)

    def tool(self, words: str = "topics --list") -> subprocess.CompletedProcess[str]:
        options = ["--bootstrap-server", self.address, "--command-config", self.client_file]
        return self.gneiss(*words.split(), *options)

    def assert_accepted(self, words: str = "topics --list") -> str:
        ended = self.tool(words)
        self.assertEqual(ended.returncode, 0, ended.stdout + self.log())
        return ended.stdout

    def assert_refused(self, pattern: str) -> None:
        ended = self.tool()
        self.assertNotEqual(ended.returncode, 0)
        self.assertRegex(ended.stdout, pattern)

    def wait_for_log(self, pattern: str) -> None:
        self.wait_until(lambda: re.search(pattern, self.log()))

    def kinit(self, *options: str) -> None:
        self.kdc.run("kinit", *options, "-k", "-t", str(self.alice), "alice")
