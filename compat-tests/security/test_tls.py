# SPDX-License-Identifier: Apache-2.0
"""Key stores and trust stores in the forms that Kafka accepts, and their renewal."""

import os
import pathlib
import re
import ssl
import textwrap
import time
from unittest import mock

from harness.certificates import PASSWORD, Authority, as_jks, as_pkcs12, keytool, openssl
from security_case import DIRECTORY_PROVIDER, INVALID_REQUEST, SecurityCase, client_context

MUTUAL = {"ssl.client.auth": "required", "ssl.truststore.password": PASSWORD}


def presents(port: int, pem: pathlib.Path) -> bool:
    return ssl.get_server_certificate(("127.0.0.1", port)) in pem.read_text()


class TlsTest(SecurityCase):
    def setUp(self) -> None:
        super().setUp()
        self.other = Authority(self.folder, "other")
        self.neighbour = self.authority.issue("neighbour", "/CN=neighbour")
        self.client = self.other.issue("client", "/CN=client")

    def accepts(self, pem: pathlib.Path | None = None) -> bool:
        try:
            return self.connect(client_context(pem)).call("ApiVersions", 0)["ErrorCode"] == 0
        except OSError, EOFError:
            return False

    def combined_store(self, trusted: Authority) -> pathlib.Path:
        """The broker's key with its chain, and a trusted entry."""
        chain = self.key_store.read_text() + self.authority.certificate.read_text()
        store = as_pkcs12(self.write("combined.pem", chain))
        keytool("-importcert", store, "-alias", "trusted", "-file", str(trusted.certificate))
        return store

    def rsa_store(self) -> pathlib.Path:
        options = "req -x509 -newkey rsa:2048 -nodes -subj /CN=rsa -keyout -"
        return self.write("rsa.pem", openssl(*options.split()).decode())

    def test_the_issuer_of_a_key_entry_is_not_trusted(self) -> None:
        store = self.combined_store(self.other)
        for file in (store, as_jks(store)):
            with self.subTest(file.suffix):
                self.start(MUTUAL | {"ssl.truststore.location": file}, ["SSL"])
                self.assertTrue(self.accepts(self.client))
                self.assertTrue(self.accepts(self.key_store))
                self.assertFalse(self.accepts(self.neighbour))
                self.wait_until(lambda: "failed authentication user=CN=neighbour" in self.log())

    def test_an_issuer_that_is_also_a_trusted_entry_is_trusted(self) -> None:
        self.start(
            MUTUAL | {"ssl.truststore.location": self.combined_store(self.authority)}, ["SSL"]
        )
        self.assertTrue(self.accepts(self.neighbour))

    def test_a_listeners_own_stores_beat_general_inline_ones(self) -> None:
        inline = {
            "ssl.truststore.certificates": self.authority.certificate,
            "ssl.keystore.key": self.key_store,
        }
        settings = MUTUAL | {
            name: " ".join(pem.read_text().split()) for name, pem in inline.items()
        }
        own = {
            "listener.name.ssl.ssl.truststore.location": self.other.certificate,
            "listener.name.ssl.ssl.keystore.location": self.neighbour,
        }
        self.start(settings | own, ["SSL"])
        self.assertFalse(self.accepts(self.neighbour))
        self.assertTrue(self.accepts(self.client))
        self.assertTrue(presents(self.broker.port, self.neighbour))
        with self.assertRaisesRegex(RuntimeError, "give either"):
            self.start(settings, ["SSL"])

    def test_stores_and_suites_that_kafka_accepts_work(self) -> None:
        def encrypted(cipher: str) -> dict[str, object]:
            options = (
                f"pkcs8 -topk8 -provider legacy -provider default -passout pass:pw -v1 {cipher}"
            )
            key = openssl(*options.split(), "-in", str(self.key_store)).decode()
            file = self.write(cipher, key + (self.folder / "broker.crt").read_text())
            return {"ssl.keystore.location": file, "ssl.key.password": "pw"}

        indented = self.write("indented", textwrap.indent(self.key_store.read_text(), "    "))
        jks = as_jks(as_pkcs12(self.client))
        keytool("-keypasswd", jks, "-alias", "broker", "-new", "schlüssel")
        suites = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,TLS_EMPTY_RENEGOTIATION_INFO_SCSV"
        for name, settings in {
            "indented": {"ssl.keystore.location": indented},
            "DES": encrypted("PBE-MD5-DES"),
            "RC2": encrypted("PBE-SHA1-RC2-40"),
            "umlaut": {"ssl.keystore.location": jks, "ssl.key.password": "schlüssel"},
            "foreign key in the trust store": MUTUAL | {"ssl.truststore.location": jks},
            "SCSV": {"ssl.cipher.suites": suites},
        }.items():
            with self.subTest(name):
                self.start(settings, ["SSL"])
                self.assertTrue(self.accepts(self.client))

    def test_trusted_entries_are_not_sent_as_the_chain(self) -> None:
        store = self.combined_store(self.other)
        self.start({"ssl.keystore.location": store, "ssl.keystore.password": PASSWORD}, ["SSL"])
        shown = openssl("s_client", "-connect", self.broker.bootstrap).decode()
        self.assertEqual(re.findall(r"\d s:CN ?= ?(\w+)", shown), ["broker", "ca"])

    def test_a_key_of_another_type_than_its_certificate_is_no_renewal(self) -> None:
        store = self.rsa_store()
        self.start({"ssl.keystore.location": store}, ["SSL"])
        certificate = openssl("x509", "-in", str(store)).decode()
        self.write(store.name, (self.folder / "broker.key").read_text() + certificate)
        self.wait_until(lambda: self.accepts() and "keeping the previous" in self.log())

    def test_a_client_cannot_name_a_pipe_or_a_huge_file_as_a_key_store(self) -> None:
        self.start({}, ["PLAINTEXT", "SSL"])
        os.mkfifo(self.folder / "pipe")
        self.write("huge", self.key_store.read_text() + "\n" * (8 << 20))
        for name in ("pipe", "huge"):
            change = ("listener.name.ssl.ssl.keystore.location", self.folder / name)
            for only in (False, True):
                self.assertEqual(
                    self.alter(self.connect(), *change, ValidateOnly=only), INVALID_REQUEST
                )

    def test_key_and_certificate_in_two_files_are_renewed(self) -> None:
        """As Kubernetes mounts a secret: links through ..data, which is swapped."""

        def mount(name: str, days: int) -> pathlib.Path:
            (self.folder / name).mkdir()
            pem = self.authority.issue(f"{name}/tls", f"/CN={name}", days)
            (self.folder / "..new").symlink_to(name)
            (self.folder / "..new").rename(self.folder / "..data")
            return pem

        def days_left() -> dict[str, int]:
            found = re.findall(
                r'expiry_timestamp_seconds\{listener="(\w+)"\} (\S+)',
                self.metrics(client_context()),
            )
            return {name: round((float(at) - time.time()) / 86400) for name, at in found}

        first = mount("first", 1)
        for name in ("tls.key", "tls.crt"):
            (self.folder / name).symlink_to(f"..data/{name}")
        settings = {
            "listener.security.protocol.map": "SSL:SSL,IDLE:SSL,HTTP:SSL",
            "ssl.keystore.location": "",
            "ssl.keystore.key": f"${{dir:{self.folder}:tls.key}}",
            "ssl.keystore.certificate.chain": f"${{dir:{self.folder}:tls.crt}}",
        }
        self.start(DIRECTORY_PROVIDER | settings, ["SSL", "IDLE"])
        ports = (self.broker.port, self.broker.http_port)
        self.assertTrue(all(presents(port, first) for port in ports))
        second = mount("second", 30)
        self.wait_until(lambda: all(presents(port, second) for port in ports))
        self.assertEqual(days_left(), {"SSL": 30, "IDLE": 30, "HTTP": 30})
        self.write("second/tls.crt", "")
        self.wait_until(lambda: presents(ports[0], second) and "has become empty" in self.log())

    def test_a_restart_does_not_fall_back_to_a_replaced_trust_store(self) -> None:
        self.start(MUTUAL | {"ssl.truststore.location": self.authority.certificate}, ["SSL"])
        admin, store = self.connect(client_context(self.neighbour)), self.other.certificate
        self.assertEqual(self.alter(admin, "listener.name.ssl.ssl.truststore.location", store), 0)
        self.broker.stop()
        away = store.rename(self.folder / "away")
        self.broker.start()
        self.assertFalse(self.accepts(self.neighbour))
        away.rename(store)
        self.wait_until(lambda: self.accepts(self.client))

    def test_the_systems_authorities_authenticate_no_client(self) -> None:
        with mock.patch.dict(os.environ, SSL_CERT_FILE=str(self.other.certificate)):
            self.start(MUTUAL, ["SSL"])
        self.assertFalse(self.accepts(self.client))
