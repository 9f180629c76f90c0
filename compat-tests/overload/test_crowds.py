# SPDX-License-Identifier: Apache-2.0
"""Clients that leave, TLS sessions, and the number of threads."""

import pathlib
import socket
import ssl
import struct
import time

from harness import crowds
from harness.certificates import Authority, openssl
from harness.waiting import wait_until
from overload_case import SECONDS, OverloadCase

BROKER_RESOURCE = 4


class CrowdsTest(OverloadCase):
    def test_queued_requests_of_clients_that_have_left_are_dropped(self) -> None:
        self.start(before=["env", "GNEISS_CORES=2"])
        self.create("t", 5000)
        clients = [self.connect(self.broker.port) for _ in range(300)]
        for client in clients:
            client.call("Metadata", 12)
        self.broker.sleep()
        for client in clients:
            client.send("Metadata", 12, {"Topics": None})
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.close()
        self.broker.wake()
        self.call("Metadata", 12, Topics=None)
        wait_until(lambda: self.metric("gneiss_queue_dropped_total"), "dropped requests", SECONDS)

    def test_threads_and_stores_follow_the_cores_and_kafkas_settings(self) -> None:
        self.start("num.network.threads=5", before=["env", "GNEISS_CORES=8"])
        tasks = pathlib.Path(f"/proc/{self.broker.pid}/task")
        self.assertIn("loop-4\n", [name.read_text() for name in tasks.glob("*/comm")])
        self.assertEqual(len(list(self.folder.glob("data/store-*"))), 4)
        self.assertEqual(self.metric("gneiss_queue_threads_max", queue="cpu"), 8)
        change = {
            "ResourceType": BROKER_RESOURCE,
            "Configs": [{"Name": "num.io.threads", "Value": "12"}],
        }
        self.call("IncrementalAlterConfigs", 1, Resources=[change])
        for queue in "cpu", "read":
            self.assertEqual(self.metric("gneiss_queue_threads_max", queue=queue), 12)

    def test_the_threads_of_many_cores_can_be_doubled(self) -> None:
        self.start(before=["env", "GNEISS_CORES=16"])
        for value in "32", None:
            entry = {"Name": "num.io.threads", "Value": value, "ConfigOperation": int(not value)}
            change = {"ResourceType": BROKER_RESOURCE, "Configs": [entry]}
            self.call("IncrementalAlterConfigs", 1, Resources=[change])
            self.assertEqual(self.metric("gneiss_queue_threads_max", queue="cpu"), int(value or 16))

    def test_a_small_broker_starts_with_the_thread_counts_of_a_large_kafka(self) -> None:
        settings = ["num.network.threads=48", "num.io.threads=48"]
        self.start(*settings, before=["prlimit", f"--rss={512 * crowds.MEGABYTE}"])
        tasks = pathlib.Path(f"/proc/{self.broker.pid}/task")
        self.assertNotIn("loop-8\n", [name.read_text() for name in tasks.glob("*/comm")])
        self.assertEqual(self.metric("gneiss_queue_threads_max", queue="cpu"), 8)


class SessionsTest(OverloadCase):
    def setUp(self) -> None:
        super().setUp()
        self.authority = Authority(self.folder)
        self.start(
            f"ssl.keystore.location={self.authority.issue('broker', '/CN=broker')}",
            f"ssl.truststore.location={self.authority.certificate}",
            "ssl.client.auth=required",
            "authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            "super.users=User:CN=app",
            listeners=["SSL"],
        )
        self.sessions: dict[ssl.SSLContext, ssl.SSLSession | None] = {}

    def log_in(self, context: ssl.SSLContext) -> str:
        client = self.connect(self.broker.ports["SSL"])
        try:
            secured = context.wrap_socket(client.socket, session=self.sessions.get(context))
            client.socket = secured
            response = client.call("DescribeLogDirs", 3)
        except OSError, EOFError:
            return "refused"
        self.assertEqual(response["ErrorCode"], 0, "the principal is the certificate's")
        self.sessions[context] = secured.session
        return "resumed" if secured.session_reused else "verified"

    def begin_sessions(self, seconds: int) -> None:
        """With a certificate that is valid for so long."""
        self.authority.issue("app", "/CN=app")
        at = self.folder
        (at / "index").touch()
        (at / "ca.cnf").write_text(
            f"[ca]\ndatabase={at}/index\nserial={at}/ca.srl\npolicy=any\n[any]\ncommonName=supplied\n"
        )
        end = time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + seconds))
        files = {
            "config": "ca.cnf",
            "cert": "ca.pem",
            "keyfile": "ca.key",
            "in": "app.csr",
            "out": "app.crt",
        }
        options = [
            "-batch",
            "-name=ca",
            "-md=sha256",
            f"-outdir={at}",
            f"-enddate={end}",
        ]
        openssl("ca", *options, *(f"-{name}={at / file}" for name, file in files.items()))
        for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
            context = crowds.trusting_context()
            context.maximum_version = version
            context.load_cert_chain(at / "app.crt", at / "app.key")
            self.assertEqual(
                [self.log_in(context) for _ in range(3)], ["verified", "resumed", "resumed"]
            )

    def await_refusals(self) -> None:
        wait_until(
            lambda: {*map(self.log_in, self.sessions)} == {"refused"}, "refusals", SECONDS, 0.3
        )

    def test_a_session_ends_with_its_certificate(self) -> None:
        self.begin_sessions(12)
        self.await_refusals()

    def test_a_session_ends_with_the_trust_in_its_authority(self) -> None:
        self.begin_sessions(3600)
        Authority(self.folder, "other").certificate.replace(self.authority.certificate)
        self.await_refusals()
