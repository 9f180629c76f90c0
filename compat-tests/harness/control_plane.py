# SPDX-License-Identifier: Apache-2.0
"""Helm, and a Kubernetes control plane on loopback: no scheduler and no worker nodes."""

import contextlib
import json
import os
import pathlib
import secrets
import shutil
import ssl
import subprocess
import tempfile
import unittest
import urllib.request
from collections.abc import Mapping
from typing import Any

from harness.certificates import Authority
from harness.child import Child
from harness.ports import reserve_port
from harness.waiting import wait_until

CHART = pathlib.Path(__file__).resolve().parents[2] / "packaging" / "helm" / "gneiss"
Values = Mapping[str, Any]


class CommandError(AssertionError):
    """Has the command's output."""


def require(*programs: str) -> None:
    for program in programs:
        if not shutil.which(program):
            raise unittest.SkipTest(f"{program} is not installed")


def run(*command: str, stdin: str = "", home: pathlib.Path = pathlib.Path(os.devnull)) -> str:
    """Runs helm or kubectl where they cannot find the user's own cluster."""
    done = subprocess.run(
        command,
        input=stdin,
        env={"PATH": os.environ["PATH"], "HOME": str(home), "KUBECONFIG": f"{home}/kubeconfig"},
        text=True,
        capture_output=True,
        check=False,
    )
    if done.returncode != 0:
        raise CommandError(done.stdout + done.stderr)
    return done.stdout


def helm_offline(*arguments: str, values: Values) -> str:
    with tempfile.TemporaryDirectory() as home:
        command = ["helm", *arguments, str(CHART), "--kube-version=1.28.0", "--values=-"]
        return run(*command, stdin=json.dumps(values), home=pathlib.Path(home))


class ControlPlane:
    """Runs until `stack` is closed. Threads: any, but the creator has to outlive it."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        require("helm", "kubectl", "etcd", "kube-apiserver")
        self._stack = stack
        self._folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory()))
        self._token = secrets.token_hex()
        port = reserve_port("127.0.0.1")
        self._url = f"https://127.0.0.1:{port}"
        authority = Authority(self._folder)
        self._tls = ssl.create_default_context(cafile=authority.certificate)
        self._write_credentials(authority.certificate)
        identity = authority.issue("server", "/CN=server")
        server = self._start(
            "kube-apiserver",
            f"--etcd-servers={self._start_etcd()}",
            "--bind-address=127.0.0.1",
            "--advertise-address=127.0.0.1",
            "--endpoint-reconciler-type=none",
            f"--secure-port={port}",
            f"--tls-cert-file={identity}",
            f"--tls-private-key-file={identity}",
            f"--token-auth-file={self._folder}/tokens",
            f"--service-account-issuer={self._url}",
            f"--service-account-key-file={identity}",
            f"--service-account-signing-key-file={identity}",
            "--service-cluster-ip-range=10.96.0.0/16",
            "--service-node-port-range=1024-65535",
        )
        wait_until(lambda: self._send("GET", "/readyz"), server.log_tail, 180, 0.2, (OSError,))

    def start_controllers(self) -> None:
        require("kube-controller-manager")
        self._start(
            "kube-controller-manager",
            f"--kubeconfig={self._folder}/kubeconfig",
            "--controllers=statefulset,job,disruption,garbagecollector,pvc-protection",
            "--leader-elect=false",
            "--secure-port=0",
        )

    def call(self, method: str, path: str, body: object = None) -> Any:
        return json.loads(self._send(method, path, body))

    def run(self, *command: str, stdin: str = "") -> str:
        return run(*command, stdin=stdin, home=self._folder)

    def _send(self, method: str, path: str, body: object = None) -> bytes:
        kind = "merge-patch+json" if method == "PATCH" else "json"
        headers = {"Authorization": f"Bearer {self._token}", "Content-Type": f"application/{kind}"}
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self._url + path, data, headers, method=method)
        with urllib.request.urlopen(request, context=self._tls, timeout=60) as response:
            return bytes(response.read())

    def _start(self, *command: str) -> Child:
        child = Child(command, self._folder / f"{command[0]}.log")
        child.start()
        self._stack.callback(child.kill)
        return child

    def _start_etcd(self) -> str:
        clients, peers = (f"http://127.0.0.1:{reserve_port('127.0.0.1')}" for _ in range(2))
        self._start(
            "etcd",
            f"--data-dir={self._folder}/etcd",
            "--unsafe-no-fsync",
            f"--listen-client-urls={clients}",
            f"--advertise-client-urls={clients}",
            f"--listen-peer-urls={peers}",
            f"--initial-advertise-peer-urls={peers}",
            f"--initial-cluster=default={peers}",
        )
        return clients

    def _write_credentials(self, authority: pathlib.Path) -> None:
        (self._folder / "tokens").write_text(f"{self._token},test,test,system:masters\n")
        cluster = {"server": self._url, "certificate-authority": str(authority)}
        config = {
            "clusters": [{"name": "test", "cluster": cluster}],
            "users": [{"name": "test", "user": {"token": self._token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "current-context": "test",
        }
        (self._folder / "kubeconfig").write_text(json.dumps(config))


class Namespace:
    """A new one, which admits only pods of the security standard `restricted`."""

    def __init__(self, plane: ControlPlane) -> None:
        self.name = f"test-{secrets.token_hex(4)}"
        self._plane = plane
        labels = {f"pod-security.kubernetes.io/{way}": "restricted" for way in ("enforce", "warn")}
        metadata = {"name": self.name, "labels": labels}
        plane.call("POST", "/api/v1/namespaces", {"metadata": metadata})

    def call(self, method: str, path: str, body: object = None) -> Any:
        return self._plane.call(method, f"/api/v1/namespaces/{self.name}/{path}", body)

    def run(self, *command: str, stdin: str = "") -> str:
        return self._plane.run(*command, f"--namespace={self.name}", stdin=stdin)

    def deploy(self, values: Values, release: str = "gneiss") -> None:
        command = ["helm", "upgrade", "--install", release, str(CHART), "--values=-"]
        self.run(*command, stdin=json.dumps(values))
