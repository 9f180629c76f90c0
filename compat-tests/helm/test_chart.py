# SPDX-License-Identifier: Apache-2.0
"""What the chart renders and refuses, and what an API server says to it."""

import contextlib
import json
import re
import unittest
from typing import Any

import yaml

from harness.control_plane import CHART, CommandError, ControlPlane, Namespace, Values, helm_offline

SASL = {"sasl": {"secret": "passwords", "users": ["admin", "alice"]}}
OPEN = {"sasl": {"enabled": False}}
TLS = {"tls": {"secret": "certificate"}}
MONITOR = {"podMonitor": {"enabled": True, "secret": "scraper", "labels": {"team": "a"}}}
ZONE = "topology.kubernetes.io/zone"
SINGLE: Values = {
    **OPEN,
    "replicas": 1,
    "controllers": 1,
    "persistence": {"enabled": False},
    "external": {"type": "NodePort", "allowAnonymous": True},
    "podSecurityContext": dict.fromkeys(["runAsUser", "runAsGroup", "fsGroup"]),
}
EVERYTHING: Values = {
    **SASL,
    **TLS,
    "image": {"tag": "1", "pullSecrets": ["pull"]},
    "config": {"upstream.sasl.jaas.config": 'M required username="u" password="${env:P}";'},
    "persistence": {"storageClass": "fast"},
    "external": {
        "type": "LoadBalancer",
        "host": "kafka-{id}.example.com",
        "annotations": {"hostname": "kafka-{id}.example.com"},
        "sourceRanges": ["192.0.2.0/24"],
        "allocateLoadBalancerNodePorts": False,
        "externalTrafficPolicy": "Local",
    },
    "networkPolicy": {"clients": [{"podSelector": {"matchLabels": {"app": "shop"}}}]},
    "schemaRegistry": {"enabled": True},
    "tieredStorage": {"url": "s3://bucket/a", "region": "eu-west-1", "secret": "keys"},
    "antiAffinity": "preferred",
    "nodeAffinity": {
        "requiredDuringSchedulingIgnoredDuringExecution": {
            "nodeSelectorTerms": [{"matchExpressions": [{"key": ZONE, "operator": "Exists"}]}]
        }
    },
    "nodeSelector": {"disk": "ssd"},
    "tolerations": [{"key": "kafka", "operator": "Exists"}],
    "topologySpreadConstraints": [
        {"maxSkew": 1, "topologyKey": ZONE, "whenUnsatisfiable": "DoNotSchedule"}
    ],
    "priorityClassName": "high",
    "podLabels": {"a": "1"},
    "podAnnotations": {"a": "1"},
    "serviceAccountAnnotations": {"a": "1"},
    "extraArgs": ["--v=1"],
    "extraEnv": [{"name": "P", "valueFrom": {"secretKeyRef": {"name": "old", "key": "p"}}}],
    "extraVolumes": [{"name": "more", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
}
REFUSED: list[tuple[Values, str]] = [
    ({"replicaCount": 3}, "replicaCount"),
    ({"controllers": 2}, "controllers"),
    ({"replicas": 1}, "set both to 1"),
    ({"controllers": 1, "persistence": {"enabled": False}}, "would be lost"),
    ({"fullnameOverride": "a" * 50}, "at most 49"),
    ({**OPEN, "tls": {"secret": "a", "clientAuth": True}}, "clientAuth needs"),
    ({"sasl": {"secret": "a", "users": ["node"]}}, "reserved"),
    ({"sasl": {"enabled": False, "users": ["alice"]}}, "needs sasl.enabled"),
    ({"sasl": {"enabled": False, "secret": "a"}}, "no effect"),
    ({"sasl": {"acls": False, "superUsers": ["alice"]}}, "needs sasl.acls"),
    ({"networkPolicy": {"enabled": False, "clients": [{"podSelector": {}}]}}, "no effect"),
    ({"sasl": {"acls": None}}, "sasl.acls has no value"),
    ({"persistence": {"enabled": None}}, "persistence.enabled has no value"),
    ({"tls": {"secret": None}}, "tls.secret has no value"),
    ({"tls": {"secret": "a", "clientAuth": None}}, "tls.clientAuth has no value"),
    ({"upgradeCheck": None}, "upgradeCheck has no value"),
    ({"podSecurityContext": None}, "podSecurityContext has no value"),
    ({"extraEnv": [{"name": "KAFKA_SSL_CLIENT_AUTH", "value": "required"}]}, "no effect"),
    ({**SASL, "podMonitor": {"enabled": True}}, "set podMonitor.secret"),
    ({**OPEN, **TLS, "external": {"type": "NodePort"}}, "admit anyone"),
    ({**SASL, "external": {"type": "LoadBalancer", "host": "one"}}, "its own name"),
    ({**SASL, "external": {"type": "NodePort", "sourceRanges": ["::/0"]}}, "sourceRanges needs"),
    ({"tieredStorage": {"url": "s3://a"}}, "S3 needs"),
    ({"tieredStorage": {"secret": "a"}}, "need an s3://"),
    ({"tieredStorage": {"url": "file:///a"}}, "extraVolumeMounts"),
    ({"config": {"controller.quorum.voters": "0@a:1"}}, "derives"),
    ({"config": {"listener.security.protocol.map": "HTTP:PLAINTEXT"}}, "derives"),
    ({"config": {"delegation.token.secret.key": "hush"}}, "put a secret"),
    ({"config": {"upstream.sasl.jaas.config": 'M required password="hush";'}}, "put a secret"),
    ({"config": {"default.replication.factor": 4}}, "greater than replicas"),
    ({"extraEnv": [{"name": "KAFKA_CFG_NUM_PARTITIONS", "value": "2"}]}, "no effect"),
    ({"extraEnv": [{"name": "A", "value": 2}]}, "in quotes"),
    ({"config": {"log.retention.bytes": 2**53 + 1}}, "in quotes"),
    ({"config": {"console.access": True}}, "must be off"),
    ({"fullnameOverride": "on"}, "as text"),
    ({"clusterDomain": ""}, "is empty"),
    ({"image": {"repository": "host:5000/gneiss:1"}}, "no image name"),
    ({"image": {"tag": "sha256:ab"}}, "no image name"),
]


def render(values: Values) -> str:
    return helm_offline("template", "gneiss", values=values)


def resource(kind: str, values: Values) -> Any:
    (found,) = [one for one in yaml.safe_load_all(render(values)) if one["kind"] == kind]
    return found


def settings(values: Values) -> dict[str, str]:
    pod = resource("StatefulSet", values)["spec"]["template"]
    text = pod["metadata"]["annotations"]["gneiss/settings"]
    return dict(line.split("=", 1) for line in text.splitlines())


class RenderingTest(unittest.TestCase):
    def test_lint(self) -> None:
        for values in ({}, SINGLE, {**EVERYTHING, **MONITOR}):
            helm_offline("lint", "--strict", values=values)

    def test_the_version_is_the_projects(self) -> None:
        chart = yaml.safe_load((CHART / "Chart.yaml").read_text())
        project = (CHART.parents[2] / "CMakeLists.txt").read_text()
        (version,) = re.findall(r"project\(gneiss VERSION (\S+)", project)
        self.assertEqual({chart["version"], chart["appVersion"]}, {version})

    def test_the_manuals_examples_render(self) -> None:
        values: dict[str, Any] = {}
        for page in ("kubernetes.md", "kubernetes-bitnami.md"):
            text = (CHART.parents[2] / "docs" / page).read_text()
            for example in re.findall(r"(?s)```yaml\n(.*?)```", text):
                values |= yaml.safe_load(example)
                render(values)
        self.assertTrue(values)

    def test_bad_values_are_refused(self) -> None:
        for values, message in REFUSED:
            with self.subTest(values), self.assertRaisesRegex(CommandError, message):
                render(values)

    def test_rendering_is_repeatable(self) -> None:
        self.assertEqual(render(EVERYTHING), render(EVERYTHING))

    def test_a_setting_restarts_the_pods_and_scaling_does_not(self) -> None:
        def pod(**changes: object) -> Any:
            return resource("StatefulSet", {**EVERYTHING, **changes})["spec"]["template"]

        before = pod()
        self.assertEqual(pod(replicas=5), before)
        self.assertNotEqual(pod(config={"num.partitions": 2}), before)

    def test_settings_keep_their_values(self) -> None:
        config = {"a": 604800000, "b": False, "c": 0.5, "d": "x\\.\ny", "min.insync.replicas": 1}
        found = settings({"config": config})
        expected = ["604800000", "false", "0.5", r"x\\.\ny", "1"]
        self.assertEqual([found[key] for key in config], expected)

    def test_values_mean_what_they_do_elsewhere(self) -> None:
        values = yaml.safe_load("""
            config: {console.access: off, a: 9223372036854775807, b: off}
            sasl: {secret: s, superUsers: [a, "User:b", "User:CN=c,O=d; e"]}
            persistence: {storageClass: "-"}
            image: {repository: "host:5000/gneiss", tag: "1@sha256:ab"}
        """)
        found = settings(values)
        self.assertEqual(
            [found[key] for key in (*values["config"], "super.users")],
            ["off", str(2**63 - 1), "false", "User:node;User:a;User:b;User:CN=c,O=d;User:e"],
        )
        (claim,) = resource("StatefulSet", values)["spec"]["volumeClaimTemplates"]
        self.assertEqual(claim["spec"]["storageClassName"], "")

    def test_a_key_without_a_value_has_its_default(self) -> None:
        defaults = yaml.safe_load((CHART / "values.yaml").read_text())
        for key in ("replicas", "controllers", "resources", "podSecurityContext", "upgradeCheck"):
            del defaults[key]
        del defaults["sasl"]["acls"], defaults["persistence"]["enabled"]
        self.assertIn("StandardAuthorizer", render({"sasl": None}))
        self.assertEqual(render(dict.fromkeys(defaults.keys() - {"image"}) | SASL), render(SASL))
        del defaults["tls"]
        for external in ({"type": "NodePort"}, {"type": "LoadBalancer", "host": "k{id}"}):
            given: dict[str, Any] = {
                "sasl": {"secret": "s", "superUsers": None},
                "external": external,
                "tieredStorage": {"url": "s3://a", "secret": "s"},
            }
            nulls = {
                key: dict.fromkeys(section) | given.get(key, {})
                for key, section in defaults.items()
                if isinstance(section, dict)
            }
            self.assertEqual(render(nulls), render(given))

    def test_services_include_pods_that_are_not_ready(self) -> None:
        for values, expected in (
            ({}, 2),
            ({"schemaRegistry": {"enabled": True}}, 1),
            ({"service": {"publishNotReadyAddresses": False}}, 1),
        ):
            self.assertEqual(render(values).count("publishNotReadyAddresses: true"), expected)

    def test_security_covers_every_listener(self) -> None:
        names = ["CLIENT", "EXTERNAL", "INTERNAL", "CONTROLLER", "HTTP", "REGISTRY"]
        for values, protocol in (
            ({}, "SASL_PLAINTEXT"),
            ({**OPEN, **TLS}, "SSL"),
            (SASL, "SASL_PLAINTEXT"),
            (EVERYTHING, "SASL_SSL"),
        ):
            entries = settings(values)["listener.security.protocol.map"].split(",")
            self.assertCountEqual(entries, [f"{name}:{protocol}" for name in names])

    def test_only_own_pods_reach_brokers_and_controllers(self) -> None:
        nodes, clients, others = resource("NetworkPolicy", EVERYTHING)["spec"]["ingress"]
        own = resource("StatefulSet", EVERYTHING)["spec"]["selector"]
        self.assertEqual(nodes["ports"], [{"port": 9091}, {"port": 9093}])
        self.assertEqual(nodes["from"][0], {"podSelector": own})
        self.assertEqual(clients["ports"], [{"port": 9092}, {"port": 8081}])
        self.assertEqual(clients["from"], [{"podSelector": {"matchLabels": {"app": "shop"}}}])
        self.assertEqual(others, {"ports": [{"port": 9404}, {"port": 9094}]})


class ApiServerTest(unittest.TestCase):
    plane: ControlPlane

    @classmethod
    def setUpClass(cls) -> None:
        cls.plane = ControlPlane(cls.enterClassContext(contextlib.ExitStack()))

    def setUp(self) -> None:
        self.space = Namespace(self.plane)

    def apply(self, values: Values, *flags: str) -> None:
        text = helm_offline("template", "gneiss", "-n", self.space.name, values=values)
        strict = ["--validate=strict", "--warnings-as-errors"]
        self.space.run("kubectl", "apply", "--filename=-", *strict, *flags, stdin=text)

    def test_resources_are_valid_and_pods_restricted(self) -> None:
        for values in ({}, SINGLE, EVERYTHING):
            self.apply(values, "--dry-run=server")
        with self.assertRaisesRegex(CommandError, "violate PodSecurity"):
            self.apply({"podSecurityContext": {"runAsUser": 0}}, "--dry-run=server")

    def test_a_load_balancer_can_do_without_a_node_port(self) -> None:
        self.apply(EVERYTHING)
        service = self.space.call("GET", "services/gneiss-0-external")["spec"]
        self.assertNotIn("nodePort", service["ports"][0])
        self.assertEqual(service["externalTrafficPolicy"], "Local")

    def test_helm_scales_but_keeps_voters_and_protocol(self) -> None:
        self.space.deploy({})
        self.space.deploy({"updateStrategy": "OnDelete"})
        self.space.deploy({"replicas": 5})
        for change in ({"controllers": 5}, TLS):
            with self.assertRaisesRegex(CommandError, "a rolling update cannot"):
                self.space.deploy({"replicas": 5, **change})
        shrink = ["helm", "upgrade", "gneiss", str(CHART), "--set=replicas=3", "--dry-run=server"]
        shrink.append("--set=updateStrategy=OnDelete,podAnnotations.mesh=none")
        (hook,) = json.loads(self.space.run(*shrink, "--output=json"))["hooks"]
        self.space.run("kubectl", "create", "-f-", "--warnings-as-errors", stdin=hook["manifest"])
        pod = yaml.safe_load(hook["manifest"])["spec"]["template"]
        self.assertEqual(pod["metadata"]["annotations"], {"mesh": "none"})
        peers = resource("NetworkPolicy", {})["spec"]["ingress"][0]["from"]
        admitted = peers[1]["podSelector"]["matchLabels"]
        self.assertLessEqual(admitted.items(), pod["metadata"]["labels"].items())

    def passwords(self) -> dict[str, str]:
        return dict(self.space.call("GET", "secrets/gneiss-sasl")["data"])

    def test_generated_passwords_outlast_upgrades_but_not_their_users(self) -> None:
        self.space.deploy({"replicas": 3})
        first = self.passwords()
        self.assertEqual((sorted(first), len(set(first.values()))), (["admin", "node"], 2))
        self.space.deploy({"sasl": {"users": ["admin", "alice"]}})
        self.assertEqual([user for user, _ in self.passwords().items() - first.items()], ["alice"])
        self.space.deploy({"replicas": 3})
        self.assertIn("alice", self.passwords())  # for the pods that are not updated yet
        self.space.deploy({"replicas": 3})
        self.assertEqual(self.passwords(), first)
        self.space.run("helm", "uninstall", "gneiss")
        self.space.deploy({"replicas": 3})
        self.assertEqual(self.passwords(), first)

    def test_a_forgotten_secret_is_not_replaced(self) -> None:
        self.space.deploy(SASL)
        with self.assertRaisesRegex(CommandError, "name it in sasl.secret"):
            self.space.deploy({"replicas": 3})

    def test_a_release_without_sasl_gets_it_with_a_new_stateful_set(self) -> None:
        def quorum() -> str:
            return self.space.run("kubectl", "get", "statefulset/gneiss", "--output=yaml")

        self.space.deploy(OPEN)
        self.space.deploy({"replicas": 3})
        self.assertIn("protocol=PLAINTEXT", quorum())
        with self.assertRaisesRegex(CommandError, "a rolling update cannot"):
            self.space.deploy({"sasl": {"enabled": True}})
        self.space.run("kubectl", "delete", "statefulset/gneiss")
        self.space.deploy({"sasl": {"enabled": True}})
        self.assertIn("protocol=SASL_PLAINTEXT", quorum())

    def test_the_api_server_keeps_the_voters_without_helm(self) -> None:
        self.apply({})
        self.apply({"replicas": 5})
        with self.assertRaisesRegex(CommandError, "Forbidden|immutable"):
            self.apply({"replicas": 5, "controllers": 5})
