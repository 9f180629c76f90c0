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
TLS = {"tls": {"secret": "certificate"}}
MONITOR = {"podMonitor": {"enabled": True, "secret": "scraper", "labels": {"team": "a"}}}
ZONE = "topology.kubernetes.io/zone"
SINGLE: Values = {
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
    ({"tls": {"secret": "a", "clientAuth": True}}, "clientAuth needs"),
    ({"sasl": {"secret": "a", "users": ["node"]}}, "reserved"),
    ({"sasl": {"users": ["alice"]}}, "needs sasl.secret"),
    ({**SASL, "podMonitor": {"enabled": True}}, "set podMonitor.secret"),
    ({**TLS, "external": {"type": "NodePort"}}, "admit anyone"),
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
        self.assertNotIn("volumeClaimTemplates", render({"persistence": {"enabled": None}}))
        self.assertEqual(render(dict.fromkeys(defaults.keys() - {"image"})), render({}))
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
        for values, protocol in ((TLS, "SSL"), (SASL, "SASL_PLAINTEXT"), (EVERYTHING, "SASL_SSL")):
            entries = settings(values)["listener.security.protocol.map"].split(",")
            self.assertCountEqual(entries, [f"{name}:{protocol}" for name in names])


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

    def test_the_api_server_keeps_the_voters_without_helm(self) -> None:
        self.apply({})
        self.apply({"replicas": 5})
        with self.assertRaisesRegex(CommandError, "Forbidden|immutable"):
            self.apply({"replicas": 5, "controllers": 5})
