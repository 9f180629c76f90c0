# SPDX-License-Identifier: Apache-2.0
"""The base of tests that start a Gneiss of their own, and speak to it without a client library."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import os
import pathlib
import shlex
import ssl
import subprocess
import tempfile
import unittest
from collections.abc import Callable, Mapping, Sequence

from harness import certificates
from harness.broker_process import BrokerProcess
from harness.waiting import wait_until
from harness.wire import WireClient

GNEISS = shlex.split(os.environ["COMPAT_BROKER"])
DEADLINE = 20
PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
AUTHORIZER = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:admin",
}
DIRECTORY_PROVIDER = {
    "config.providers": "dir",
    "config.providers.dir.class": "org.apache.kafka.common.config.provider.DirectoryConfigProvider",
}
INVALID_REQUEST, AUTHENTICATION_FAILED = 42, 58


def properties(settings: Mapping[str, object]) -> str:
    return "".join(f"{name}={value}\n" for name, value in settings.items())


def client_context(pem: pathlib.Path | None = None) -> ssl.SSLContext:
    """Accepts any server, and presents `pem`."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    if pem:
        context.load_cert_chain(pem)
    return context


def scram(
    client: WireClient,
    user: str,
    password: str,
    header: str = "n,,",
    final_nonce: str = "abc",
    extensions: str = "",
) -> int:
    """The error code of SCRAM-SHA-256 after its handshake. The client's nonce is at first abc."""
    bare = f"n={user},r=abc{extensions}"
    first = client.call("SaslAuthenticate", 1, AuthBytes=header + bare)["AuthBytes"].decode()
    nonce, salt, iterations = (part[2:] for part in first.split(","))
    key = hashlib.pbkdf2_hmac("sha256", password.encode(), base64.b64decode(salt), int(iterations))
    key = hmac.digest(key, b"Client Key", "sha256")
    final = f"c={base64.b64encode(header.encode()).decode()},r={final_nonce}{nonce[3:]}"
    signature = hmac.digest(
        hashlib.sha256(key).digest(), f"{bare},{first},{final}".encode(), "sha256"
    )
    proof = base64.b64encode(bytes(a ^ b for a, b in zip(key, signature, strict=True)))
    return int(
        client.call("SaslAuthenticate", 1, AuthBytes=f"{final},p={proof.decode()}")["ErrorCode"]
    )


class SecurityCase(unittest.TestCase):
    """The users of PLAIN are admin and eve, with the passwords NAME-secret."""

    broker: BrokerProcess  # the one that was started last

    def setUp(self) -> None:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self.folder = pathlib.Path(self.enterContext(scratch))
        self.authority = certificates.Authority(self.folder)
        self.key_store = self.authority.issue("broker", "/CN=broker")
        self.set_users("admin", "eve")

    def write(self, name: str, text: str) -> pathlib.Path:
        (self.folder / "new").write_text(text)
        return (self.folder / "new").rename(self.folder / name)

    def set_users(self, *names: str) -> None:
        users = " ".join(f'user_{name}="{name}-secret"' for name in names)
        self.write("jaas.conf", f"KafkaServer {{ {PLAIN} {users}; }};")

    def start(
        self,
        settings: Mapping[str, object],
        listeners: Sequence[str] = ("SASL_PLAINTEXT",),
        flags: Sequence[str] = (),
    ) -> None:
        """Raises RuntimeError, with the log, if the broker refuses to start."""
        usual = {
            "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256",
            "java.security.auth.login.config": self.folder / "jaas.conf",
            "connection.failed.authentication.delay.ms": 0,
            "ssl.keystore.location": self.key_store,
            "offsets.topic.num.partitions": 1,
        }
        config = self.write("server.properties", properties({**usual, **settings}))
        self.home = pathlib.Path(tempfile.mkdtemp(dir=self.folder))
        command = [*GNEISS, f"--config={config}", "--http_address=127.0.0.1:0", *flags]
        self.broker = BrokerProcess(command, self.home / "data", self.home / "log", listeners)
        self.broker.start()
        self.addCleanup(self.broker.kill)

    def log(self) -> str:
        return (self.home / "log").read_text()

    def connect(self, tls: ssl.SSLContext | None = None) -> WireClient:
        client = WireClient(self.broker.bootstrap, "test", DEADLINE)
        self.addCleanup(client.close)
        if tls:
            client.start_tls(tls)
        return client

    def handshake(self, mechanism: str, tls: ssl.SSLContext | None = None) -> WireClient:
        client = self.connect(tls)
        client.call("SaslHandshake", 1, Mechanism=mechanism)
        return client

    def authenticate(self, user: str, tls: ssl.SSLContext | None = None) -> WireClient | None:
        client = self.handshake("PLAIN", tls)
        response = client.call("SaslAuthenticate", 1, AuthBytes=f"\0{user}\0{user}-secret")
        return None if response["ErrorCode"] else client

    def alter(self, client: WireClient, name: str, value: object, **fields: bool) -> int:
        """Sets a config of the broker, and returns the error code."""
        configs = [{"Name": name, "Value": str(value)}]
        resource = {"ResourceType": 4, "ResourceName": "1", "Configs": configs}
        response = client.call("IncrementalAlterConfigs", 1, Resources=[resource], **fields)
        return response["Responses"][0]["ErrorCode"]

    def send_http(
        self, path: str, user: str = "", tls: ssl.SSLContext | None = None, **headers: str
    ) -> http.client.HTTPConnection:
        address = f"127.0.0.1:{self.broker.http_port}"
        if tls:
            connection = http.client.HTTPSConnection(address, timeout=DEADLINE, context=tls)
        else:
            connection = http.client.HTTPConnection(address, timeout=DEADLINE)
        self.addCleanup(connection.close)
        if user:
            pair = base64.b64encode(f"{user}:{user}-secret".encode()).decode()
            headers["Authorization"] = f"Basic {pair}"
        connection.request("POST" if path.startswith("/snapshot") else "GET", path, headers=headers)
        return connection

    def status(
        self, path: str, user: str = "", tls: ssl.SSLContext | None = None, **headers: str
    ) -> int:
        with contextlib.closing(self.send_http(path, user, tls, **headers)) as connection:
            return connection.getresponse().status

    def metrics(self, tls: ssl.SSLContext | None = None) -> str:
        return self.send_http("/metrics", tls=tls).getresponse().read().decode()

    def gneiss(self, *arguments: object, **environment: str) -> subprocess.CompletedProcess[str]:
        """Runs a command with one line of input. Its errors are in its stdout."""
        return subprocess.run(
            [GNEISS[0], *map(str, arguments)],
            input="one\n",
            env=os.environ | environment,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=DEADLINE,
            check=False,
        )

    def wait_until(self, condition: Callable[[], object]) -> None:
        wait_until(condition, lambda: f"the broker:\n{self.broker.log_tail(1000)}", DEADLINE)
