# SPDX-License-Identifier: Apache-2.0
"""Runs the pods of a namespace as plain containers, and reports their status as a kubelet does.

An external Service becomes a port on loopback. Nothing restarts unasked: a crash stays visible.
"""

import base64
import contextlib
import dataclasses
import pathlib
import ssl
import threading
import time
import urllib.error
import urllib.request
from typing import Any

import docker
from docker.models.containers import Container

import image
from harness.control_plane import Namespace
from harness.waiting import wait_until

ADDRESS_ANNOTATION = "test/address"  # of a LoadBalancer
PERIOD_SECONDS = 0.5
# A kubelet does not verify certificates either.
PROBE_TLS = ssl._create_unverified_context()


@dataclasses.dataclass
class Pod:
    uid: str
    spec: Any
    container: Container
    state: tuple[str, bool] = ("Pending", False)
    restarting: bool = False  # set by the test's thread

    def address(self, port_name: str) -> str:
        ports = self.spec["containers"][0]["ports"]
        (port,) = [one["containerPort"] for one in ports if one["name"] == port_name]
        return "{HostIp}:{HostPort}".format(**self.container.ports[f"{port}/tcp"][0])

    def passes(self, probe: str) -> bool:
        get = self.spec["containers"][0][probe]["httpGet"]
        url = f"{get['scheme'].lower()}://{self.address(get['port'])}{get['path']}"
        try:
            with urllib.request.urlopen(url, timeout=3, context=PROBE_TLS):
                return True
        except OSError:
            return False


class Kubelet:
    """Threads: its own changes `pods`, `logs` and `exit_codes`; the test's changes `held`."""

    def __init__(self, space: Namespace, folder: pathlib.Path) -> None:
        self.pods: dict[str, Pod] = {}
        self.held: set[str] = set()  # pods that do not start, as if they could not be scheduled
        self.logs: list[str] = []  # of the pods that are gone
        self.exit_codes: list[tuple[str, int]] = []
        self.engine = image.engine(timeout=180)
        image.name()  # builds it, in the thread of the test
        self.network = self.engine.networks.create(space.name)
        self._space = space
        self._folder = folder
        self._volumes: dict[str, Any] = {}  # by the uid of the claim
        self._removal = threading.Lock()  # keeps a container while its log is read
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._run)
        self._thread.start()

    def close(self) -> None:
        self._stopping.set()
        self._thread.join()
        for container in self.engine.containers.list(True, filters={"label": self._space.name}):
            container.remove(force=True, v=True)
        for volume in self._volumes.values():
            volume.remove()
        self.network.remove()

    def all_logs(self) -> list[str]:
        with self._removal:
            return self.logs + [pod.container.logs().decode() for pod in list(self.pods.values())]

    def restart(self, name: str) -> None:
        """Gives a pod a new container, as after a crash or a reboot."""
        old = self.pods[name]
        old.restarting = True
        wait_until(lambda: self.pods.get(name, old) is not old, f"the restart of {name}", 180)

    def project(self, path: str) -> pathlib.Path:
        """Brings the files of `secrets/NAME` or `configmaps/NAME` up to date."""
        return self._write(path, self._data(path))

    def _write(self, path: str, files: dict[str, str]) -> pathlib.Path:
        folder = self._folder / path
        folder.mkdir(parents=True, exist_ok=True)
        for key, text in files.items():
            new = folder / f".{key}"
            new.write_text(text)
            new.chmod(0o555)
            new.replace(folder / key)
        return folder

    def _run(self) -> None:
        while not self._stopping.wait(PERIOD_SECONDS):
            items = self._space.call("GET", "pods")["items"]
            wanted = {one["metadata"]["uid"]: one for one in items}
            self._stop([name for name, pod in self.pods.items() if pod.uid not in wanted])
            self._stop([name for name, pod in self.pods.items() if pod.restarting])
            for uid, one in wanted.items():
                name = one["metadata"]["name"]
                try:
                    if name in self.pods:
                        self._report(name)
                    elif name not in self.held:
                        self.pods[name] = Pod(uid, one["spec"], self._start(one))
                except urllib.error.HTTPError as error:
                    if error.code not in (404, 409, 422):  # deleted or replaced meanwhile
                        raise

    def _stop(self, names: list[str]) -> None:
        for name in names:
            with contextlib.suppress(docker.errors.APIError):  # it has ended
                self.pods[name].container.kill("TERM")
        for name in names:
            pod = self.pods[name]
            end = pod.container.wait(timeout=pod.spec["terminationGracePeriodSeconds"])
            self.exit_codes.append((name, end["StatusCode"]))
            with self._removal:
                self.logs.append(pod.container.logs().decode())
                del self.pods[name]
            pod.container.remove(force=True, v=True)

    def _report(self, name: str) -> None:
        pod = self.pods[name]
        if pod.spec["restartPolicy"] == "Never":
            state = ("Failed" if pod.container.wait()["StatusCode"] else "Succeeded", False)
        else:
            state = ("Running", pod.passes("readinessProbe"))
        if state != pod.state:
            now = time.strftime("%FT%TZ", time.gmtime())
            ready = {"type": "Ready", "status": str(state[1]), "lastTransitionTime": now}
            status = {"phase": state[0], "conditions": [ready]}
            patch = {"metadata": {"uid": pod.uid}, "status": status}
            self._space.call("PATCH", f"pods/{name}/status", patch)
            pod.state = state

    def _start(self, pod: Any) -> Container:
        name, spec = pod["metadata"]["name"], pod["spec"]
        (main,) = spec["containers"]
        volumes = {one["name"]: one for one in spec["volumes"]}
        mounts = {one["mountPath"]: volumes[one["name"]] for one in main["volumeMounts"]}
        host = f"{name}.{spec.get('subdomain', 'none')}.{self._space.name}.svc.cluster.local"
        endpoint = self.engine.api.create_endpoint_config(aliases=[host])
        container = image.start(
            self.engine,
            main.get("args", []),
            entrypoint=main["command"],
            environment={one["name"]: self._value(name, one) for one in main["env"]},
            hostname=name,
            user="{runAsUser}:{runAsGroup}".format(**spec["securityContext"]),
            read_only=main["securityContext"]["readOnlyRootFilesystem"],
            cap_drop=main["securityContext"]["capabilities"]["drop"],
            tmpfs={path: "mode=1777" for path, one in mounts.items() if "emptyDir" in one},
            volumes=[
                f"{self._source(pod, one)}:{path}"
                for path, one in mounts.items()
                if "emptyDir" not in one
            ],
            network=self.network.name,
            networking_config={self.network.name: endpoint},
            ports=self._ports(name, main),
            healthcheck={"test": ["NONE"]},
            labels=[self._space.name],
        )
        container.reload()
        return container

    def _ports(self, name: str, main: Any) -> dict[int, tuple[str, int | None]]:
        ports: dict[int, tuple[str, int | None]] = {
            one["containerPort"]: ("127.0.0.1", None) for one in main.get("ports", [])
        }
        for service in self._space.call("GET", "services")["items"]:
            if service["spec"]["selector"] == {"statefulset.kubernetes.io/pod-name": name}:
                (port,) = service["spec"]["ports"]
                ports[port["targetPort"]] = (
                    ("127.0.0.1", port["nodePort"])
                    if service["spec"]["type"] == "NodePort"
                    else (service["metadata"]["annotations"][ADDRESS_ANNOTATION], port["port"])
                )
        return ports

    def _source(self, pod: Any, volume: Any) -> pathlib.Path | str:
        if "downwardAPI" in volume:
            (item,) = volume["downwardAPI"]["items"]
            text = pod["metadata"]["annotations"][item["fieldRef"]["fieldPath"].split("'")[1]]
            return self._write(f"pods/{pod['metadata']['uid']}", {item["path"]: text})
        if "secret" in volume:
            return self.project(f"secrets/{volume['secret']['secretName']}")
        if "configMap" in volume:
            return self.project(f"configmaps/{volume['configMap']['name']}")
        claim = f"persistentvolumeclaims/{volume['persistentVolumeClaim']['claimName']}"
        uid = str(self._space.call("GET", claim)["metadata"]["uid"])
        if uid not in self._volumes:
            self._volumes[uid] = self.engine.volumes.create(uid)
        return uid

    def _value(self, pod: str, variable: Any) -> str:
        if "valueFrom" not in variable:
            return str(variable["value"])
        if secret := variable["valueFrom"].get("secretKeyRef"):
            return self._data(f"secrets/{secret['name']}")[secret["key"]]
        fields = {"metadata.name": pod, "status.hostIP": "127.0.0.1"}
        return fields[variable["valueFrom"]["fieldRef"]["fieldPath"]]

    def _data(self, path: str) -> dict[str, str]:
        found = self._space.call("GET", path)
        if found["kind"] == "Secret":
            return {key: base64.b64decode(text).decode() for key, text in found["data"].items()}
        return dict(found["data"])
