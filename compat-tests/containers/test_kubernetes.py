# SPDX-License-Identifier: Apache-2.0
"""The Kubernetes manifest: its schema, and its pods as plain containers. No Kubernetes runs."""

import re
import urllib.request
from typing import Any

import kubernetes_validate
import yaml
from docker.models.containers import Container

import image
from harness.case import CompatCase

MANIFEST = image.ROOT / "packaging" / "kubernetes" / "gneiss.yaml"
RESOURCES = list(yaml.safe_load_all(MANIFEST.read_text(encoding="utf-8")))
(STATEFUL_SET,) = [one for one in RESOURCES if one["kind"] == "StatefulSet"]
POD = STATEFUL_SET["spec"]["template"]["spec"]
(CONTAINER,) = POD["containers"]
NAMESPACE = "streaming"


def pod_name(index: int) -> str:
    return f"{STATEFUL_SET['metadata']['name']}-{index}"


def dns_name(index: int) -> str:
    return f"{pod_name(index)}.{STATEFUL_SET['spec']['serviceName']}.{NAMESPACE}.svc"


def variables_of(index: int) -> dict[str, str]:
    """As the kubelet resolves them."""
    fields = {
        "metadata.name": pod_name(index),
        "metadata.namespace": NAMESPACE,
        "metadata.labels['apps.kubernetes.io/pod-index']": str(index),
    }
    variables: dict[str, str] = {}
    for one in CONTAINER["env"]:
        if "valueFrom" in one:
            value = fields[one["valueFrom"]["fieldRef"]["fieldPath"]]
        else:
            value = re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], one["value"])
        variables[one["name"]] = value
    return variables


def port_named(name: str) -> str:
    (port,) = [one["containerPort"] for one in CONTAINER["ports"] if one["name"] == name]
    return f"{port}/tcp"


def passes(pod: Container, probe: str) -> bool:
    request = CONTAINER[probe]["httpGet"]
    port = pod.ports[port_named(request["port"])][0]["HostPort"]
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{request['path']}", timeout=5):
            return True
    except OSError:
        return False


class SchemaTest(CompatCase):
    def test_every_resource_is_valid(self) -> None:
        for resource in RESOURCES:
            kubernetes_validate.validate(resource, kubernetes_validate.latest_version(), True)


class PodsTest(CompatCase):
    def setUp(self) -> None:
        self.engine = image.engine()
        self.network = self.engine.networks.create(self.unique("pods"))
        self.addCleanup(self.network.remove)
        self.pods: dict[int, Container] = {}

    def new_volume(self) -> Any:
        volume = self.engine.volumes.create()
        self.addCleanup(volume.remove)
        return volume

    def start(self, index: int, volume: Any) -> None:
        security = CONTAINER["securityContext"]
        endpoint = self.engine.api.create_endpoint_config(aliases=[dns_name(index)])
        pod = image.start(
            self.engine,
            CONTAINER["args"],
            environment=variables_of(index),
            hostname=pod_name(index),
            user="{runAsUser}:{runAsGroup}".format(**POD["securityContext"]),
            read_only=security["readOnlyRootFilesystem"],
            cap_drop=security["capabilities"]["drop"],
            volumes=[f"{volume.name}:{CONTAINER['volumeMounts'][0]['mountPath']}"],
            network=self.network.name,
            networking_config={self.network.name: endpoint},
            ports={port_named("http"): ("127.0.0.1", None)},
        )
        self.addCleanup(pod.remove, force=True)
        pod.reload()
        self.pods[index] = pod

    def wait_for(self, probe: str) -> None:
        self.wait_until(lambda: all(passes(pod, probe) for pod in self.pods.values()), probe)

    def tool(self, command: str) -> str:
        line = f"{command} --topic orders --bootstrap-server {dns_name(0)}:9092"
        code, output = self.pods[0].exec_run(["sh", "-c", line])
        self.assertEqual(code, 0, output)
        return output.decode()

    def test_pods_form_a_cluster_and_are_replaced_in_turn(self) -> None:
        volumes = [self.new_volume() for _ in range(STATEFUL_SET["spec"]["replicas"])]
        self.start(0, volumes[0])
        self.wait_for("livenessProbe")
        self.assertFalse(passes(self.pods[0], "readinessProbe"))
        for index in range(1, len(volumes)):
            self.start(index, volumes[index])
        self.wait_for("readinessProbe")
        self.tool("echo first-order | kafka-console-producer")

        volumes[1] = self.new_volume()  # a lost disk
        for index in reversed(range(len(volumes))):
            self.pods[index].stop(timeout=POD["terminationGracePeriodSeconds"])
            self.assertEqual(self.pods[index].wait()["StatusCode"], 0)
            self.start(index, volumes[index])
            self.wait_for("readinessProbe")
            self.wait_until(
                lambda: re.search(r"Isr: \d,\d,\d", self.tool("kafka-topics --describe")),
                "a full ISR",
            )
        consumer = "kafka-console-consumer --from-beginning --max-messages 1 --timeout-ms 30000"
        self.assertIn("first-order\n", self.tool(consumer))
