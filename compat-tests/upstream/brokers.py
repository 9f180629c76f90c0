# SPDX-License-Identifier: Apache-2.0
"""The processes on both sides of the relay."""

import atexit
import functools
import os
import pathlib
import re
import shlex
import shutil
import sys
import tempfile
import urllib.request
from collections.abc import Mapping, Sequence

from endpoint import Endpoint
from harness.broker_process import BrokerProcess
from harness.case import DEADLINE_SECONDS
from harness.certificates import Authority
from harness.ports import reserve_port
from harness.process import WITH_PARENT
from harness.relay import Relay

HOST = "127.0.0.1"
RUN_KAFKA = pathlib.Path(__file__).resolve().parents[1] / "kafka" / "run_kafka.py"
IS_KAFKA = os.environ.get("COMPAT_UPSTREAM") == "kafka"
# Listeners by their protocols. Tests use the first; the second is behind the relay.
PROTOCOLS = {"PLAINTEXT": "PLAINTEXT", "RELAYED": "PLAINTEXT"} | {
    name: name for name in ("SSL", "SASL_PLAINTEXT", "SASL_SSL")
}
USER, PASSWORD = "alice", "not-for-the-log"
PLAIN_MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SCRAM_MODULE = "org.apache.kafka.common.security.scram.ScramLoginModule required"
# Clients of the plaintext listeners may do anything, and USER only what ACLs allow.
AUTHORIZATION = {
    "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "super.users": "User:ANONYMOUS",
    "sasl.enabled.mechanisms": "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512",
} | {
    f"listener.name.{listener}.{mechanism}.sasl.jaas.config": f"{module};"
    for listener in ("sasl_plaintext", "sasl_ssl")
    for mechanism, module in {
        "plain": f'{PLAIN_MODULE} user_{USER}="{PASSWORD}"',
        "scram-sha-256": SCRAM_MODULE,
        "scram-sha-512": SCRAM_MODULE,
    }.items()
}
COMMON = {
    "offsets.topic.num.partitions": 1,
    "transaction.state.log.num.partitions": 1,
    "log.cleaner.backoff.ms": 100,
    "log.retention.check.interval.ms": 100,
}


def gneiss_command() -> list[str]:
    return shlex.split(os.environ["COMPAT_BROKER"])


class Broker(Endpoint):
    """A standalone one. Changes of `command` and `settings` apply at the next start."""

    def __init__(
        self, folder: pathlib.Path, command: Sequence[str], settings: Mapping[str, object]
    ) -> None:
        self.folder = folder
        self.data = folder / "data"
        self.log = folder / "log"
        self.command = list(command)
        self.settings = {**COMMON, **settings}
        self.ports = {"PLAINTEXT": reserve_port(HOST)}
        super().__init__(f"{HOST}:{self.ports['PLAINTEXT']}")

    def start(self) -> None:
        flags = [f"--set={name}={value}" for name, value in self.settings.items()]
        self.process = BrokerProcess([*WITH_PARENT, *self.command, *flags], self.data, self.log)
        self.process.ports = self.ports
        self.process.start()

    def stop(self) -> None:
        vars(self).pop("admin", None)
        assert self.process.stop() == 0, self.process.log_tail()

    def kill(self) -> None:
        vars(self).pop("admin", None)
        self.process.kill()

    def back_up(self) -> None:
        self.stop()
        shutil.copytree(self.data, self.folder / "backup")
        self.start()

    def restore(self) -> None:
        """Kills it, and starts it on the data that back_up() has copied."""
        self.kill()
        self.data.rename(tempfile.mkdtemp(dir=self.folder))
        shutil.copytree(self.folder / "backup", self.data)
        self.start()

    def log_lines(self, text: str) -> list[str]:
        return [line for line in self.log.read_text(errors="replace").splitlines() if text in line]

    def metric(self, name: str, **labels: str) -> float:
        """The sum of the series of gneiss_upstream_NAME that have these labels."""
        url = f"http://{HOST}:{self.process.http_port}/metrics"
        with urllib.request.urlopen(url, timeout=DEADLINE_SECONDS) as response:
            page = response.read().decode()
        series = re.findall(rf"^gneiss_upstream_{name}({{.*}})? (\S+)$", page, re.MULTILINE)
        wanted = [f'{label}="{value}"' for label, value in labels.items()]
        return sum(float(value) for found, value in series if all(one in found for one in wanted))


class Upstream(Broker):
    def __init__(self, folder: pathlib.Path) -> None:
        kafka = [sys.executable, str(RUN_KAFKA), f"--work_dir={os.environ['COMPAT_WORK_DIR']}"]
        super().__init__(folder, kafka if IS_KAFKA else gneiss_command(), {})
        self.ports |= {name: reserve_port(HOST) for name in PROTOCOLS if name not in self.ports}
        self.relay = Relay((HOST, self.ports["RELAYED"]))
        self.addresses = {name: f"{HOST}:{port}" for name, port in self.ports.items()}
        self.addresses["RELAYED"] = self.relay.address
        protocols = {"CONTROLLER": "PLAINTEXT", **PROTOCOLS}
        self.authority = Authority(folder)
        self.settings |= {
            **AUTHORIZATION,
            "ssl.keystore.type": "PEM",
            "ssl.keystore.location": self.authority.issue("broker", "/CN=broker"),
            "ssl.truststore.type": "PEM",
            "ssl.truststore.location": self.authority.certificate,
            "ssl.principal.mapping.rules": "RULE:^CN=(.*)$/$1/",
            "listener.name.ssl.ssl.client.auth": "required",
            "advertised.listeners": ",".join(map("://".join, self.addresses.items())),
            "listener.security.protocol.map": ",".join(map(":".join, protocols.items())),
            "auto.create.topics.enable": "false",
            "group.initial.rebalance.delay.ms": 0,
            "producer.id.expiration.check.interval.ms": 100,
        }


@functools.cache
def shared_upstream() -> Upstream:
    """One for the whole run, since Kafka is slow to start."""
    folder = tempfile.mkdtemp(prefix="upstream-", dir=os.environ["COMPAT_WORK_DIR"])
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    upstream = Upstream(pathlib.Path(folder))
    atexit.register(upstream.relay.close)
    upstream.start()
    atexit.register(upstream.kill)
    return upstream
