# SPDX-License-Identifier: Apache-2.0
"""Tunnels and MSK IAM in both modes, and the PROXY protocol, with other people's programs."""

import http.server
import json
import os
import pathlib
import shutil
import socket
import ssl
import threading
from collections.abc import Mapping
from unittest import mock

from confluent_kafka.admin import AclBinding

from brokers import AUTHORIZATION, HOST
from harness import packages
from harness.case import DEADLINE_SECONDS
from harness.ports import reserve_port
from harness.process import WITH_PARENT, Process
from harness.waiting import wait_until
from harness.wire import WireClient
from proxy_case import ProxyCase, nodes_of
from test_security import SecuredCase

SERVERS = pathlib.Path(__file__).with_name("servers")
BALANCER, CLIENT = "127.0.0.2", "127.0.0.3"
KEYS = {
    "AWS_ACCESS_KEY_ID": "AKID",
    "AWS_SECRET_ACCESS_KEY": "s/e+cret",
    "AWS_SESSION_TOKEN": "to/k+e~n==",
}


class CredentialsHandler(http.server.BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        fields = dict(zip(("AccessKeyId", "SecretAccessKey", "Token"), KEYS.values(), strict=True))
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(json.dumps(fields | {"Expiration": "2999-01-01T00:00:00Z"}).encode())


class RoutesCase(ProxyCase, SecuredCase):
    def serve(self, port: int, program: str, *arguments: object) -> Process:
        path = shutil.which(program) or shutil.which(program, path="/usr/sbin")
        if path is None:
            self.skipTest(f"needs {program}")
        (self.folder / str(port)).mkdir()
        server = Process([*WITH_PARENT, path, *map(str, arguments)], self.folder / f"{port}/log")
        server.spawn()
        self.addCleanup(server.kill)
        wait_until(
            lambda: socket.create_connection((HOST, port)),
            program,
            DEADLINE_SECONDS,
            retry_on=(OSError,),
        ).close()
        return server

    def serve_script(self, name: str, port: int, *arguments: object) -> Process:
        python = packages.python_with(os.environ["COMPAT_WORK_DIR"], SERVERS / "requirements.txt")
        return self.serve(port, python, SERVERS / name, port, *arguments)

    def assert_both_modes_work(self, settings: Mapping[str, object]) -> None:
        self.create_upstream()
        self.grant(self.upstream, "ALL")
        proxy = self.start_proxy(str(settings["upstream.bootstrap.servers"]), settings)
        proxy.write(self.topic, [bytes(900_000)])
        self.assertEqual(self.start("cache", settings).values(self.topic), [bytes(900_000)])

    def assert_refused(self, settings: Mapping[str, object], reason: str) -> None:
        proxy = self.start_proxy(str(settings["upstream.bootstrap.servers"]), settings)
        self.wait_until(lambda: reason in proxy.page("/readyz"), reason)
        self.assertEqual(proxy.log_lines("mistyped"), [])


class TunnelTest(RoutesCase):
    def test_ssh_resolves_the_mapped_name_and_tls_keeps_the_advertised_one(self) -> None:
        ssh, socks, target = reserve_port(), reserve_port(), self.upstream.ports["SASL_SSL"]
        server = self.serve_script("ssh_server.py", ssh, target)
        options = [
            "-Fnone",
            "-oStrictHostKeyChecking=no",
            "-oUserKnownHostsFile=/dev/null",
            "-oPubkeyAuthentication=no",
        ]
        self.serve(socks, "ssh", *options, "-N", f"-D{HOST}:{socks}", f"-p{ssh}", HOST)
        settings = self.link("SASL_SSL") | {
            "upstream.tunnel.url": f"socks5://{HOST}:{socks}",
            "upstream.address.map": f"*=localhost:{target}",
        }
        self.assert_both_modes_work(settings)
        self.assertIn("forwarding to localhost", server.log_tail())
        self.assert_refused(
            settings | {"upstream.bootstrap.servers": "other.invalid:1"}, "hostname mismatch"
        )

    def test_http_proxy_with_a_password(self) -> None:
        port, config = reserve_port(), self.folder / "tinyproxy.conf"
        config.write_text(
            f"Listen {HOST}\nPort {port}\nBasicAuth site secret\n"
            f"ConnectPort {self.upstream.process.port}\n"
        )
        self.serve(port, "tinyproxy", "-d", "-c", config)
        settings = self.link("PLAINTEXT") | {
            "upstream.tunnel.url": f"http://{HOST}:{port}",
            "upstream.tunnel.username": "site",
        }
        self.assert_both_modes_work(settings | {"upstream.tunnel.password": "secret"})
        self.assert_refused(
            settings | {"upstream.tunnel.password": "mistyped"}, "upstream.tunnel.password"
        )


class MskTest(RoutesCase):
    def setUp(self) -> None:
        super().setUp()
        self.enterContext(
            mock.patch.dict(
                os.environ, KEYS, AWS_REGION="eu-west-1", AWS_EC2_METADATA_DISABLED="true"
            )
        )
        port, pem = reserve_port(), self.upstream.settings["ssl.keystore.location"]
        self.msk = self.serve_script("msk_server.py", port, self.upstream.process.port, pem)
        self.settings = self.link("SASL_SSL") | {
            "upstream.address.map": f"*={HOST}:{port}",
            "upstream.sasl.mechanism": "AWS_MSK_IAM",
            "upstream.sasl.jaas.config": "software.amazon.msk.auth.iam.IAMLoginModule required;",
        }

    def test_tokens_are_those_of_aws_signer(self) -> None:
        self.assert_both_modes_work(self.settings)
        self.assert_refused(
            self.settings | {"upstream.sasl.aws.region": "us-east-1"}, "cannot authenticate"
        )

    def test_session_with_a_containers_credentials_is_renewed(self) -> None:
        server = self.enterContext(http.server.HTTPServer((HOST, 0), CredentialsHandler))
        threading.Thread(target=server.serve_forever, args=(0.05,)).start()
        self.addCleanup(server.shutdown)
        os.environ["AWS_SECRET_ACCESS_KEY"] = os.environ[
            "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"
        ] = ""
        os.environ["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = f"http://{HOST}:{server.server_port}/"
        proxy = self.start_proxy(
            self.upstream.bootstrap, self.settings | {"upstream.sasl.aws.credentials": "container"}
        )
        client = self.connect(proxy.bootstrap)
        self.wait_until(lambda: nodes_of(client) and "renewal" in self.msk.log_tail(), "a renewal")


class ProxyProtocolTest(RoutesCase):
    def trusting(self, listener: str) -> dict[str, object]:
        return {
            "gneiss.proxy.protocol.listeners": listener,
            "gneiss.proxy.protocol.trusted.addresses": BALANCER,
        }

    def start_haproxy(self, target: str, option: str) -> int:
        port = reserve_port()
        config = self.folder / f"{port}.cfg"
        config.write_text(
            f"global\n maxconn 20\nlisten kafka\n mode tcp\n bind {HOST}:{port}\n"
            f" server one {target} source {BALANCER} {option}\n"
        )
        self.serve(port, "haproxy", "-f", config)
        return port

    def connect_from(self, source: str, port: int) -> WireClient:
        client = self.connect(self.upstream.bootstrap)
        client.socket.close()
        client.socket = socket.create_connection((HOST, port), DEADLINE_SECONDS, (source, 0))
        return client

    def test_brokers_acls_see_the_clients_address_and_nobody_else_can_claim_one(self) -> None:
        acls = AUTHORIZATION | {"super.users": "", "allow.everyone.if.no.acl.found": "true"}
        broker = self.start_broker(acls | self.trusting("PLAINTEXT"))
        broker.create(self.topic)
        acl = AclBinding("TOPIC", self.topic, "LITERAL", "User:*", CLIENT, "DESCRIBE", "ALLOW")
        broker.admin.create_acls([acl])[acl].result(DEADLINE_SECONDS)
        for option in ("send-proxy check", "send-proxy-v2 check"):
            port = self.start_haproxy(broker.bootstrap, option)
            for source in (CLIENT, HOST):
                metadata = self.connect_from(source, port).call("Metadata", 12, Topics=None)
                self.assertEqual(self.topic in str(metadata), source == CLIENT)
                self.assertEqual(metadata["Brokers"][0]["Port"], port)
        self.assertEqual(broker.log_lines("PROXY protocol"), [])
        self.assert_closes(self.connect_from(BALANCER, broker.process.port))
        forger = self.connect(broker.bootstrap)
        forger.socket.sendall(f"PROXY TCP4 {CLIENT} {HOST} 1 1\r\n".encode())
        self.assert_closes(forger)

    def test_proxy_takes_it_before_tls_and_limits_each_client(self) -> None:
        log, pem = self.folder / "requests", self.upstream.settings["ssl.keystore.location"]
        settings = {
            "ssl.keystore.location": pem,
            "upstream.proxy.request.log": log,
            "max.connections.per.ip": 1,
        }
        proxy = self.start_proxy(self.upstream.bootstrap, settings | self.trusting("SSL"), "SSL")
        port = self.start_haproxy(proxy.bootstrap, "send-proxy-v2")
        context = ssl.create_default_context(cafile=self.upstream.authority.certificate)
        context.check_hostname = False
        for source in (CLIENT, "127.0.0.4"):
            client = self.connect_from(source, port)
            client.start_tls(context)
            self.assertTrue(nodes_of(client))
        self.assertRaises(OSError, self.connect_from(CLIENT, port).start_tls, context)
        self.wait_until(lambda: f'"client":"{CLIENT}:' in log.read_text(), "the address")
