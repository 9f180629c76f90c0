# SPDX-License-Identifier: Apache-2.0
"""The Helm chart under Kubernetes' API server and controllers, with kubelet.py for the pods."""

import base64
import contextlib
import json
import pathlib
import re
import shutil
import ssl
import tempfile
import urllib.error
import urllib.request
from collections.abc import Iterator
from typing import Any

import yaml
from confluent_kafka import KafkaException, Producer

import image
from exchange import ExchangeCase
from harness.certificates import Authority
from harness.control_plane import CommandError, ControlPlane, Namespace, require
from harness.ports import reserve_port
from harness.stored import check_partition, read_partitions
from harness.waiting import wait_until
from harness.writers import Writer
from kubelet import ADDRESS_ANNOTATION, Kubelet

HOST = "127.0.0.1{id}"
PARTITIONS = 5
PASSWORDS = {user: f"hush-{user} $x;=/+'" for user in ("node", "admin", "alice")}


class ChartTest(ExchangeCase):
    plane: ControlPlane

    @classmethod
    def setUpClass(cls) -> None:
        cls.plane = ControlPlane(cls.enterClassContext(contextlib.ExitStack()))
        cls.plane.start_controllers()

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.authority = Authority(self.folder)
        self.space = Namespace(self.plane)
        self.kubelet = Kubelet(self.space, self.folder)
        self.addCleanup(self.kubelet.close)
        port = reserve_port()
        self.bootstrap = f"{HOST.format(id=0)}:{port}"
        self.security: dict[str, str] = {}
        self.values: dict[str, Any] = {
            "minReadySeconds": 0,  # readiness alone has to keep the ISRs
            "config": {"offsets.topic.num.partitions": 3, "group.initial.rebalance.delay.ms": 0},
            "sasl": {"enabled": False},
            "external": {
                "type": "LoadBalancer",
                "host": HOST,
                "port": port,
                "annotations": {ADDRESS_ANNOTATION: HOST},
                "allowAnonymous": True,
            },
        }

    def secret(self, name: str, data: dict[str, str]) -> str:
        self.space.call("POST", "secrets", {"metadata": {"name": name}, "stringData": data})
        return name

    def use_tls(self) -> None:
        names = [f"IP:{HOST.format(id=node)}" for node in range(5)]
        names.append(f"DNS:*.gneiss-headless.{self.space.name}.svc.cluster.local")
        self.authority.issue("tls", "/CN=gneiss", alt_names=names)
        files = {name: (self.folder / name).read_text() for name in ("tls.crt", "tls.key")}
        files["ca.crt"] = self.authority.certificate.read_text()
        self.values["tls"] = {"secret": self.secret("tls", files)}
        self.security["security.protocol"] = "SSL"
        self.security["ssl.ca.location"] = str(self.authority.certificate)

    def use_sasl(self) -> None:
        self.values["sasl"] = {
            "secret": self.secret("sasl", PASSWORDS),
            "users": ["admin", "alice"],
        }
        self.security |= {
            "security.protocol": "SASL_SSL" if "tls" in self.values else "SASL_PLAINTEXT",
            "sasl.mechanism": "PLAIN",
            "sasl.username": "admin",
            "sasl.password": PASSWORDS["admin"],
        }

    def deploy(self, **changes: object) -> None:
        try:
            self.space.deploy(self.values | changes)
            self.values |= changes
            self.space.run("kubectl", "rollout", "status", "statefulset/gneiss", "--timeout=180s")
            self.wait_for_pods()
        except AssertionError as error:
            error.add_note("\n".join(log[-2500:] for log in self.kubelet.all_logs()[-5:]))
            raise

    def ready_pods(self) -> set[str]:
        return {name for name, pod in list(self.kubelet.pods.items()) if pod.state[1]}

    def wait_for_pods(self) -> None:
        names = {f"gneiss-{node}" for node in range(self.values.get("replicas", 3))}
        self.wait_until(lambda: names <= self.ready_pods(), "ready pods", 180)

    def restarts(self) -> list[tuple[str, int]]:
        return [end for end in self.kubelet.exit_codes if "check" not in end[0]]

    def uninstall(self) -> None:
        self.space.run("helm", "uninstall", "gneiss")
        self.wait_until(lambda: not self.kubelet.pods, "the end of all pods", 180)

    def admin(self, line: str, pod: str = "gneiss-0") -> str:
        command = ["bash", "-c", f"/etc/gneiss/admin {line}"]
        code, output = self.kubelet.pods[pod].container.exec_run(command)
        self.assertEqual(code, 0, output)
        return str(output.decode())

    def assert_voters(self, count: int) -> None:
        table = self.admin("metadata-quorum describe --replication")
        voters = re.findall(r"(?m)^(\d)\s.*\s(?:Leader|Follower)\s*$", table)
        self.assertEqual(sorted(map(int, voters)), list(range(count)))

    def assert_upgrade_is_refused(self, reason: str, **changes: object) -> None:
        with self.assertRaisesRegex(CommandError, "pre-upgrade"):
            self.space.deploy(self.values | changes)
        self.assertIn(reason, "".join(self.kubelet.all_logs()))

    def http(self, port: str, path: str, user: str = "", body: object = None) -> int:
        headers = {"Content-Type": "application/json"}
        if user:
            login = base64.b64encode(f"{user}:{PASSWORDS[user]}".encode()).decode()
            headers["Authorization"] = f"Basic {login}"
        url = f"https://{self.kubelet.pods['gneiss-0'].address(port)}{path}"
        request = urllib.request.Request(url, json.dumps(body).encode() if body else None, headers)
        context = ssl.create_default_context(cafile=self.authority.certificate)
        try:
            with urllib.request.urlopen(request, timeout=30, context=context) as response:
                return int(response.status)
        except urllib.error.HTTPError as error:
            return error.code

    def assert_refuses(self, port: str, security: dict[str, str], reason: str) -> None:
        errors: list[object] = []
        address = self.kubelet.pods["gneiss-0"].address(port)
        client = Producer(
            {"bootstrap.servers": address, "error_cb": errors.append, "log_level": 0, **security}
        )

        def is_refused() -> bool:
            with self.assertRaises(KafkaException):
                client.list_topics(timeout=0.5)
            client.poll(0)
            return reason in str(errors)

        wait_until(is_refused, lambda: f"{reason} on {port}: {errors}", 45)

    @contextlib.contextmanager
    def load(self, options: str = "") -> Iterator[Writer]:
        self.admin(f"topics --create --topic orders --partitions {PARTITIONS} {options}")
        writer = Writer(
            "writer",
            self.bootstrap,
            "orders",
            PARTITIONS,
            True,
            "none",
            0.03,
            security=self.security,
        )
        writer.start()
        try:
            self.wait_until(writer.acknowledged_count, "an acknowledgement")
            yield writer
        finally:
            unanswered = writer.stop()
        self.assertEqual((unanswered, writer.failed), (0, 0))
        self.assert_stored(writer)

    def assert_stored(self, writer: Writer) -> None:
        stored = read_partitions(self.bootstrap, "orders", PARTITIONS, self.security)
        for partition, records in stored.items():
            self.assertEqual(check_partition(partition, records, [writer]), [])

    def test_a_secured_cluster_is_updated_under_load_and_installed_again(self) -> None:
        self.use_tls()
        self.use_sasl()
        self.deploy(schemaRegistry={"enabled": True})
        for port in ("kafka", "external"):
            self.assert_refuses(port, self.security | {"sasl.password": "x"}, "_AUTHENTICATION")
        for port in ("internal", "controller"):
            self.assert_refuses(port, self.security, "_AUTHENTICATION")
        for user, status in (("", 401), ("alice", 403), ("admin", 200)):
            self.assertEqual(self.http("http", "/metrics", user), status)
            schema = {"schema": '"int"'}
            self.assertEqual(self.http("registry", "/subjects/s/versions", user, schema), status)
        self.assertEqual([self.http("http", "/topics", user) for user in ("", "admin")], [401, 200])
        self.admin("configs --alter --user eve --add-config 'SCRAM-SHA-512=[password=hush]'")
        self.admin("acls --add --allow-principal User:eve --topic '*' --group '*'")
        eve = {"sasl.mechanism": "SCRAM-SHA-512", "sasl.username": "eve", "sasl.password": "hush"}
        self.exchange(self.bootstrap, **self.security | eve)

        with self.load() as writer:
            self.space.call("PATCH", "secrets/sasl", {"stringData": {"node": "hush-new"}})
            self.kubelet.project("secrets/sasl")
            self.deploy(config=self.values["config"] | {"num.partitions": 2})
        self.assertEqual(self.restarts(), [(f"gneiss-{node}", 0) for node in (2, 1, 0)])
        logs = "".join(self.kubelet.all_logs())
        sizes = {len(isr.split(",")) for isr in re.findall(r"ISR shrunk.* isr=(\S+)", logs)}
        self.assertEqual(sizes, {2})
        self.assertNotIn("hush", logs)

        self.uninstall()
        with self.assertRaisesRegex(CommandError, "belongs to a voter"):
            self.space.deploy(self.values | {"controllers": 1})
        self.kubelet.held = {"gneiss-1", "gneiss-2"}
        self.space.deploy(self.values)
        alone = wait_until(lambda: self.kubelet.pods.get("gneiss-0"), "the first pod", 60)
        self.wait_until(lambda: alone.passes("livenessProbe"), "liveness without a quorum")
        self.assertFalse(alone.passes("readinessProbe"))
        self.kubelet.held = set()
        self.wait_for_pods()
        self.assert_stored(writer)

    def test_three_brokers_become_five_and_three_again(self) -> None:
        self.use_tls()
        self.use_sasl()
        self.deploy()
        with self.load():
            self.deploy(replicas=5)
            self.admin("cluster balance")
            self.assert_voters(3)
            self.assert_upgrade_is_refused("broker 4 would be removed", replicas=3)
            self.admin("cluster drain 3 4")
            self.deploy(replicas=3)
            self.wait_until(lambda: len(self.restarts()) >= 2, "the end of two pods")
            for node in (3, 4):
                self.admin(f"cluster unregister --id {node}")
            self.admin("cluster status --wait 30")
        self.assertCountEqual(self.restarts(), [("gneiss-3", 0), ("gneiss-4", 0)])

    def test_no_upgrade_begins_until_a_lost_volume_is_replaced(self) -> None:
        self.use_tls()
        self.deploy()
        for port in ("internal", "controller"):
            self.assert_refuses(port, self.security, "certificate required")
        with self.load():
            self.kubelet.held = {"gneiss-1"}
            # kubectl may take the recreated objects for the old ones, and wait for ever.
            self.space.run("kubectl", "delete", "--wait=false", "pvc/data-gneiss-1", "pod/gneiss-1")
            self.wait_until(self.restarts, "the end of the pod")
            self.assert_upgrade_is_refused("broker 1 is out of sync", podLabels={"a": "b"})
            with self.assertRaisesRegex(urllib.error.HTTPError, "429"):
                eviction = {"apiVersion": "policy/v1", "kind": "Eviction"}
                body = {**eviction, "metadata": {"name": "gneiss-0"}}
                self.space.call("POST", "pods/gneiss-0/eviction", body)
            self.kubelet.held = set()
            self.wait_for_pods()
        self.assert_voters(3)

    def test_a_bad_setting_stops_one_pod_until_the_next_upgrade(self) -> None:
        self.deploy()
        with self.load():
            self.space.deploy(self.values | {"config": {"num.partitions": "many"}})
            self.wait_until(
                lambda: "num.partitions" in "".join(self.kubelet.all_logs()), "an error"
            )
            self.kubelet.restart("gneiss-1")
            self.wait_until(lambda: self.ready_pods() == {"gneiss-0", "gneiss-1"}, "the quorum")
            self.deploy()
        self.assertEqual(self.restarts(), [("gneiss-2", 0), ("gneiss-1", 0), ("gneiss-2", 1)])

    def test_an_update_that_stopped_at_the_middle_pod_is_repaired(self) -> None:
        self.deploy()
        with self.load():
            self.kubelet.held = {"gneiss-1"}
            self.space.deploy(self.values | {"podLabels": {"a": "bad"}})
            self.wait_until(lambda: len(self.restarts()) == 2, "the end of the second pod")
            self.values["podLabels"] = {"a": "good"}
            self.space.deploy(self.values | {"updateStrategy": "OnDelete"})
            self.space.run("kubectl", "delete", "--wait=false", "pod/gneiss-1")
            self.kubelet.held = set()
            self.wait_for_pods()
            self.assertEqual(len(self.restarts()), 2)
            self.deploy()
        self.assertEqual(self.restarts(), [(f"gneiss-{node}", 0) for node in (2, 1, 2, 0)])

    def test_two_brokers_become_voters(self) -> None:
        self.deploy(replicas=5)
        with self.load():
            self.space.run("kubectl", "delete", "statefulset/gneiss", "--cascade=orphan")
            self.deploy(controllers=5, persistence={"size": "30Gi"})
        self.assertEqual(self.restarts(), [(f"gneiss-{node}", 0) for node in (4, 3, 2, 1, 0)])
        self.assert_voters(5)

    def test_one_node_becomes_three(self) -> None:
        self.use_sasl()
        self.deploy(replicas=1, controllers=1)
        with self.load():
            self.space.run("kubectl", "delete", "statefulset/gneiss", "--cascade=orphan")
            self.deploy(replicas=3, controllers=3)
            self.admin("cluster set-replication 3 --all-topics")
        self.assertEqual(self.restarts(), [("gneiss-0", 0)])
        self.assert_voters(3)

    def test_client_certificates_are_turned_on_later_behind_a_node_port(self) -> None:
        port = reserve_port()
        self.bootstrap = f"127.0.0.1:{port}"
        external = {"type": "NodePort", "firstNodePort": port, "allowAnonymous": True}
        self.deploy(replicas=1, controllers=1, external=external)
        with self.load() as writer:
            self.exchange(self.bootstrap)
        self.space.run("kubectl", "delete", "statefulset/gneiss", "--cascade=foreground")
        self.use_tls()
        anonymous = dict(self.security)
        self.use_sasl()
        self.values["tls"]["clientAuth"] = True
        self.values["sasl"]["superUsers"] = ["CN=bob"]
        self.deploy()
        for name in ("kafka", "external"):
            self.assert_refuses(name, anonymous, "certificate required")
        bob = str(self.authority.issue("bob", "/CN=bob"))
        self.security = anonymous | {"ssl.key.location": bob, "ssl.certificate.location": bob}
        self.assert_stored(writer)

    def test_a_password_with_a_line_break_stops_the_start(self) -> None:
        sasl = {"secret": self.secret("sasl", PASSWORDS | {"admin": "hush\n"})}
        self.space.deploy({"replicas": 1, "controllers": 1, "sasl": sasl})
        self.wait_until(lambda: "of admin is" in "".join(self.kubelet.all_logs()), "the reason")

    def start_minio(self, user: str, password: str) -> str:
        require("minio")
        switches = ("MINIO_UPDATE", "MINIO_BROWSER", "MINIO_CALLHOME_ENABLE")
        server = image.start(
            self.kubelet.engine,
            ["sh", "-c", "mkdir -p /tmp/s3/bucket && exec /minio server /tmp/s3"],
            name=f"s3-{self.space.name}",
            environment={"MINIO_ROOT_USER": user, "MINIO_ROOT_PASSWORD": password}
            | dict.fromkeys(switches, "off"),
            volumes=[f"{shutil.which('minio')}:/minio:ro"],
            network=self.kubelet.network.name,
        )
        self.addCleanup(server.remove, force=True, v=True)
        self.wait_until(lambda: b"API:" in server.logs(), "MinIO")
        return f"http://{server.name}:9000"

    def test_tiered_records_are_restored_after_the_loss_of_all_volumes(self) -> None:
        keys = {"AWS_ACCESS_KEY_ID": "gneiss", "AWS_SECRET_ACCESS_KEY": "hush-bucket"}
        store = {"url": "s3://bucket/a", "endpoint": self.start_minio(*keys.values())}
        self.values["config"]["gneiss.remote.upload.interval.ms"] = 1000
        self.values["config"]["remote.log.manager.task.interval.ms"] = 500
        self.deploy(tieredStorage=store | {"secret": self.secret("s3", keys)})
        with self.load("--config remote.storage.enable=true") as writer:
            pass
        ends = [f"orders:{partition}:{sent - 1}" for partition, sent in enumerate(writer.sent)]
        tiered = "get-offsets --topic orders --time latest-tiered"
        self.wait_until(lambda: self.admin(tiered).split() == ends, "uploads")
        self.uninstall()
        self.space.run("kubectl", "delete", "pvc", "-l", "app.kubernetes.io/instance=gneiss")
        self.deploy(replicas=1, controllers=1, extraArgs=["--restore"])
        self.assert_stored(writer)
        self.space.run("kubectl", "delete", "statefulset/gneiss", "--cascade=orphan")
        self.deploy(replicas=3, controllers=3, extraArgs=[])
        self.assert_stored(writer)

    def test_the_manuals_mirror_takes_over_from_another_release(self) -> None:
        passwords = {"node": "hush-node", "user1": "hush-old", "client-passwords": "hush-old"}
        sasl = {"secret": self.secret("kafka-user-passwords", passwords), "users": ["user1"]}
        single = {"replicas": 1, "controllers": 1, "persistence": {"enabled": False}}
        self.space.deploy({**single, "sasl": sasl | {"acls": False}}, "old")
        self.wait_until(self.ready_pods, "the old broker")
        self.admin("console-producer --topic orders <<<first", "old-gneiss-0")

        page = (image.ROOT / "docs" / "kubernetes-bitnami.md").read_text()
        old = f"old-gneiss-0.old-gneiss-headless.{self.space.name}.svc.cluster.local:9092"
        (example,) = re.findall(r"(?s)```yaml\n(.*?)```", page)
        self.use_sasl()
        self.deploy(**yaml.safe_load(example.replace("kafka:9092", old)))
        self.wait_until(lambda: "orders" in self.admin("topics --list"), "the mirror")
        self.admin("configs --alter --topic orders --add-config gneiss.upstream=promote")
        describe = "configs --describe --topic orders"
        self.wait_until(lambda: "gneiss.upstream=none" in self.admin(describe), "the promotion")
        self.space.run("helm", "uninstall", "old")
        self.assertEqual(
            read_partitions(self.bootstrap, "orders", 1, self.security), {0: [(0, b"first")]}
        )
