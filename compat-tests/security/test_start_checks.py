# SPDX-License-Identifier: Apache-2.0
"""Settings that would leave a door open or be ignored, at a start and in `gneiss check-config`."""

import os
import re
import subprocess
from collections.abc import Mapping

import yaml

from harness.control_plane import CHART
from security_case import AUTHORIZER, DEADLINE, GNEISS, PLAIN, SecurityCase, properties

# No interface has it, so a node that wrongly passes the checks still listens nowhere.
ELSEWHERE = "192.0.2.1"
MAP = "listener.security.protocol.map"
LOGIN = f'{PLAIN} username="admin" password="a" user_admin="a";'
SECURED = {
    "listeners": "CLIENT://127.0.0.1:0",
    MAP: "CLIENT:SASL_PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.client.plain.sasl.jaas.config": LOGIN,
}
TWO_DOORS = SECURED | {"listeners": f"CLIENT://127.0.0.1:0,PLAINTEXT://{ELSEWHERE}:0"}
BROKER = SECURED | {
    "node.id": "1",
    "process.roles": "broker",
    "inter.broker.listener.name": "CLIENT",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": f"2@{ELSEWHERE}:9093",
}
COMBINED = BROKER | {
    "process.roles": "broker,controller",
    "listeners": f"CLIENT://127.0.0.1:0,CONTROLLER://{ELSEWHERE}:9093",
    "controller.quorum.voters": f"1@{ELSEWHERE}:9093,2@{ELSEWHERE}:9094,3@{ELSEWHERE}:9095",
}
UPSTREAM = {
    "listeners": f"PLAINTEXT://{ELSEWHERE}:0",
    "upstream.bootstrap.servers": "127.0.0.1:1",
    "upstream.security.protocol": "SASL_PLAINTEXT",
    "upstream.sasl.mechanism": "PLAIN",
    "upstream.sasl.jaas.config": LOGIN,
}
PROXY = {"upstream.proxy.enable": "true", "upstream.bootstrap.servers": "127.0.0.1:1"}
SASL_SSL = SECURED | {MAP: "CLIENT:SASL_SSL"}
ZOOKEEPER = {"zookeeper.connect": "zookeeper:2181"}

OPEN_DOORS = [
    (TWO_DOORS, "PLAINTEXT"),
    (TWO_DOORS | AUTHORIZER | {"super.users": "User:ANONYMOUS"}, "PLAINTEXT"),
    (TWO_DOORS | AUTHORIZER | {"allow.everyone.if.no.acl.found": "true"}, "PLAINTEXT"),
    (TWO_DOORS | PROXY, "PLAINTEXT"),
    (COMBINED, "CONTROLLER"),
    (UPSTREAM, "PLAINTEXT"),
    (UPSTREAM | PROXY, "PLAINTEXT"),
]
IGNORED = [
    (SASL_SSL | {"ssl.client.auth": "required"}, "listener.name.client.ssl.client.auth=required"),
    (SASL_SSL | PROXY | {"ssl.client.auth": "required"}, "no listener would ask"),
    ({"ssl.client.auth": "required"}, "no listener has TLS"),
    (SECURED | {"listener.name.client.ssl.client.auth": "required"}, "has no TLS"),
    (SASL_SSL | {"listener.name.CLIENT.ssl.client.auth": "required"}, "names no listener"),
    (SASL_SSL | {"listener.name.clients.connections.max.reauth.ms": "9"}, "names no listener"),
    (SASL_SSL | {"listener.name.client.ssl.client.aut": "required"}, "client.ssl.client.auth,"),
    ({"flush.messages": "1"}, "write log.flush.interval.messages"),
    ({"retention.ms": "-1"}, "write log.retention.ms"),
    ({"retention.hours": "720"}, "write log.retention.hours"),
    ({"log.retention.days": "30"}, "write log.retention."),
    ({"log.min.insync.replicas": "2"}, "write min.insync.replicas"),
    ({"authorizer.class.nam": "x"}, "write authorizer.class.name"),
    ({"authorizer.class": "x"}, "write authorizer.class.name"),
    ({"KAFKA_SUPER_USERS": "User:a"}, "write super.users"),
    ({"ssl.client.authentication": "required"}, "write ssl.client.auth"),
    ({"delete.topic.enabled": "false"}, "write delete.topic.enable"),
    ({"gneiss.conditional.append": "true"}, "on a topic"),
    ({"allow.everyone.if.no.acl.found": "false"}, "without an authorizer"),
    (SECURED | {"super.users": "User:admin"}, "without an authorizer"),
    ({"delegation.token.secret.key": "${env:KEY}"}, "taken literally"),
    ({"create.topic.policy.class.name": "com.example.Policy"}, "cannot enforce"),
    ({"ssl.crl.location": "/revoked.pem"}, "not checked"),
    ({"log.dirs": "~/data"}, "exactly that name"),
    (ZOOKEEPER | {"offsets.topic.replication.factor": "2"}, "zookeeper.connect"),
    (ZOOKEEPER | {"min.insync.replicas": "2"}, "zookeeper.connect"),
    (PROXY | {"delete.topic.enable": "false"}, "would still relay"),
    # These are found only when a start opens the part that uses them.
    (SASL_SSL | {"ssl.keystore.location": "/nowhere.pem"}, "cannot be read"),
    (SECURED | {"sasl.enabled.mechanisms": "SCRAM-SHA-256"}, "there are no users"),
    (
        {
            MAP: "PLAINTEXT:PLAINTEXT,REGISTRY:SSL",
            "schema.registry.listeners": "http://127.0.0.1:0",
        },
        "use https",
    ),
]
HARMLESS = [
    {"listeners": f"PLAINTEXT://{ELSEWHERE}:0"},
    TWO_DOORS | AUTHORIZER,
    TWO_DOORS | {"listeners": "CLIENT://127.0.0.1:0,PLAINTEXT://localhost:0"},
    COMBINED | {"controller.quorum.voters": f"1@{ELSEWHERE}:9093"},  # standalone
    COMBINED | {MAP: "CLIENT:PLAINTEXT,CONTROLLER:PLAINTEXT"},
    UPSTREAM | {"listeners": "PLAINTEXT://127.0.0.1:0"},
    PROXY | {"listeners": f"SASL_PLAINTEXT://{ELSEWHERE}:0,PLAINTEXT://{ELSEWHERE}:0"},
    PROXY | {"delete.topic.enable": "false", "upstream.read.only": "true"},
    SASL_SSL | {"ssl.client.auth": "requested"},
    SASL_SSL | {"ssl.client.auth": "required", "listener.name.client.ssl.client.auth": "required"},
    ZOOKEEPER | {"offsets.topic.replication.factor": "1"},
    {"offset.topic.replication.factor": "1", "delete.topic.enabled": "true", "num.partition": "3"},
    {"confluent.license.topic.replication.factor": "3", "sasl.mechanism": "PLAIN"},
]
# What Testcontainers' modules set, with the login that their users add.
TESTCONTAINERS = {
    "KAFKA_PROCESS_ROLES": "broker,controller",
    "KAFKA_CONTROLLER_LISTENER_NAMES": "CONTROLLER",
    "KAFKA_CONTROLLER_QUORUM_VOTERS": "1@localhost:9094",
    "KAFKA_LISTENERS": "PLAINTEXT://0.0.0.0:9092,BROKER://0.0.0.0:9093,CONTROLLER://0.0.0.0:9094",
    "KAFKA_ADVERTISED_LISTENERS": "PLAINTEXT://localhost:32768,BROKER://10.88.0.5:9093",
    "KAFKA_INTER_BROKER_LISTENER_NAME": "BROKER",
    "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP": (
        "PLAINTEXT:SASL_PLAINTEXT,BROKER:PLAINTEXT,CONTROLLER:PLAINTEXT"
    ),
    "KAFKA_SASL_ENABLED_MECHANISMS": "PLAIN",
    "KAFKA_LISTENER_NAME_PLAINTEXT_PLAIN_SASL_JAAS_CONFIG": LOGIN,
    "KAFKA_SUPER_USERS": "User:admin",
}


class StartChecksTest(SecurityCase):
    def run_with(
        self, command: str, settings: Mapping[str, str], *flags: str
    ) -> subprocess.CompletedProcess[str]:
        usual = {
            "listeners": "PLAINTEXT://127.0.0.1:0",
            "log.dirs": self.folder / "data",
            "ssl.keystore.location": self.key_store,
            "ssl.truststore.location": self.authority.certificate,
        }
        file = self.write("checked.properties", properties({**usual, **settings}))
        return self.gneiss(command, file, *flags)

    def assert_refused(self, settings: Mapping[str, str], text: str) -> None:
        """By the check and by a start, in the same words."""
        checked = self.run_with("check-config", settings)
        (reason,) = re.findall(r"(?m)^refused: (.*)", checked.stdout)
        self.assertIn(text, reason)
        started = self.run_with("run", settings)
        self.assertIn(reason, started.stdout)
        self.assertEqual((checked.returncode, started.returncode), (1, 1))

    def assert_passes(self, settings: Mapping[str, str]) -> None:
        checked = self.run_with("check-config", settings)
        self.assertEqual(checked.returncode, 0, checked.stdout)

    def check_container(self, variables: Mapping[str, object]) -> str:
        """The refusals."""
        texts = {name: str(value) for name, value in variables.items()}
        checked = subprocess.run(
            [GNEISS[0], "check-config", "container", f"--data_dir={self.folder}/data"],
            env={"PATH": os.environ["PATH"], **texts},
            capture_output=True,
            text=True,
            timeout=DEADLINE,
            check=False,
        )
        return checked.stdout + checked.stderr if checked.returncode else ""

    def test_an_open_door_is_refused_with_the_line_that_accepts_it(self) -> None:
        for settings, name in OPEN_DOORS:
            with self.subTest(settings):
                self.assert_refused(settings, f"the line gneiss.open.listeners={name} ")
                self.assert_passes(settings | {"gneiss.open.listeners": name})
        self.assertIn("listeners=CONTROLLER ", self.run_with("check-config", BROKER).stdout)

    def test_a_protection_without_effect_is_refused(self) -> None:
        for settings, text in IGNORED:
            with self.subTest(settings):
                self.folder = self.folder / "next"
                self.folder.mkdir()
                self.assert_refused(settings, text)

    def test_what_is_harmless_passes(self) -> None:
        for settings in HARMLESS:
            with self.subTest(settings):
                self.assert_passes(settings)

    def test_a_container_for_one_machine_may_have_open_listeners(self) -> None:
        self.assertEqual(self.check_container(TESTCONTAINERS), "")
        for file in sorted((CHART.parents[2] / "compat-tests/containers/compose").iterdir()):
            text = re.sub(r"\$\{\w*PORT\w*\}", "19092", file.read_text())
            for name, service in yaml.safe_load(text)["services"].items():
                if "command" in service:  # a client
                    continue
                variables = service.get("environment", {})
                if isinstance(variables, list):
                    variables = dict(line.split("=", 1) for line in variables)
                with self.subTest(file.name, service=name):
                    self.assertEqual(self.check_container(variables), "")

    def test_a_container_for_other_machines_may_not(self) -> None:
        advertised = "PLAINTEXT://kafka.example.com:9092,BROKER://10.0.0.5:9093"
        for change in (
            {"KAFKA_ADVERTISED_LISTENERS": advertised},
            {"KUBERNETES_SERVICE_HOST": "10.96.0.1"},
        ):
            self.assertIn("OPEN_LISTENERS=BROKER)", self.check_container(TESTCONTAINERS | change))

    def test_a_container_refuses_a_protection_that_it_would_not_read(self) -> None:
        bitnami = {"KAFKA_CFG_NODE_ID": "1"}
        for variables, text in (
            ({"KAFKA_RETENTION_MS": "-1"}, "write log.retention.ms"),
            ({"KAFKA_EXTRA_FLAGS": "--override log.retention.ms=-1"}, "KAFKA_EXTRA_FLAGS"),
            ({"KAFKA_CFG_AUTHORIZER_CLASS_NAME_FILE": "/nowhere"}, "cannot be read"),
            ({"KAFKA_MOUNTED_CONF_DIR": "/nowhere"}, "no such directory"),
            ({"KAFKA_TLS_CLIENT_AUTH": "required"}, "no listener with TLS"),
        ):
            self.assertIn(text, self.check_container(bitnami | variables))

    def test_the_check_reports_all_problems_and_only_changes_that_apply(self) -> None:
        wrong = {"num.partitions": "x", "log.retention.ms": "y", "flush.ms": "0", "plugin.a": "1"}
        report = self.run_with("check-config", TWO_DOORS | wrong).stdout
        self.assertEqual(report.count("refused: "), 4, report)
        self.assertRegex(report, "(?m)^warning: unknown settings.*plugin.a")
        self.assertNotIn("omits the series", report)
        report = self.run_with("check-config", SECURED, "--http_address=127.0.0.1:0").stdout
        self.assertRegex(report, "(?m)^changed: .*omits the series")
        self.assertNotIn("fsync", self.run_with("check-config", PROXY).stdout)
        self.assertFalse((self.folder / "data").exists())

    def test_the_check_runs_beside_a_broker(self) -> None:
        self.start({})
        flags = [
            f"--data_dir={self.home}/data",
            f"--listeners=SASL_PLAINTEXT://{self.broker.bootstrap}",
        ]
        checked = self.gneiss("check-config", self.folder / "server.properties", *flags)
        self.assertEqual(checked.returncode, 0, checked.stdout)

    def test_an_open_listener_cannot_be_added_at_run_time(self) -> None:
        self.start({})
        admin = self.authenticate("admin")
        assert admin is not None
        listeners = f"SASL_PLAINTEXT://{self.broker.bootstrap},PLAINTEXT://{ELSEWHERE}:0"
        resource = {"ResourceType": 4, "ResourceName": "1"}
        resources = [resource | {"Configs": [{"Name": "listeners", "Value": listeners}]}]
        (response,) = admin.call("IncrementalAlterConfigs", 1, Resources=resources)["Responses"]
        self.assertIn("gneiss.open.listeners=PLAINTEXT", response["ErrorMessage"])

    def test_stored_acls_need_the_authorizer(self) -> None:
        self.start(AUTHORIZER)
        admin = self.authenticate("admin")
        assert admin is not None
        acl = {"ResourceType": 2, "ResourceName": "a", "Principal": "User:eve", "Host": "*"}
        admin.call("CreateAcls", 1, Creations=[acl | {"Operation": 3, "PermissionType": 3}])
        self.broker.stop()
        file = self.folder / "server.properties"
        file.write_text(file.read_text().replace(properties(AUTHORIZER), ""))
        with self.assertRaisesRegex(RuntimeError, "has ACLs.*open.listeners=SASL_PLAINTEXT "):
            self.broker.start()
        file.write_text(file.read_text() + "gneiss.open.listeners=SASL_PLAINTEXT\n")
        self.broker.start()
