# SPDX-License-Identifier: Apache-2.0
"""The tar.gz, the wheel and the jar need only glibc 2.28 (docs/building.md). It needs root."""

import contextlib
import functools
import os
import pathlib
import re
import shutil
import ssl
import subprocess
import tempfile
import unittest
import zipfile

import bare_systems
from harness.certificates import PASSWORD, Authority, openssl
from harness.ports import reserve_port
from harness.process import Process
from harness.s3_mock import S3Mock
from harness.waiting import wait_until
from harness.wire import ROOT

PACKAGES = pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "packages")
SECONDS = 90
RECORDS = "".join(f"record {number} {'x' * 1000}\n" for number in range(3000))
# How to make each, and where it has its CAs.
SYSTEMS = {
    "glibc-2.28": (bare_systems.glibc_2_28, "etc/pki/tls/certs/ca-bundle.crt"),
    **{
        name: (functools.partial(bare_systems.debian, name), "etc/ssl/certs/ca-certificates.crt")
        for name in ("bookworm", "trixie")
    },
}


def output(*command: str | pathlib.Path, given: str = "", **variables: str) -> str:
    environment = os.environ | variables
    return subprocess.check_output(
        command, input=given, text=True, errors="replace", env=environment, timeout=SECONDS
    )


def unpack(folder: pathlib.Path) -> dict[str, pathlib.Path]:
    """The directories with bin/gneiss, by the kind of package."""
    (archive,), (wheel,), (jar,) = (PACKAGES.glob(one) for one in ("*.tar.gz", "*.whl", "*.jar"))
    assert "manylinux_2_28" in wheel.name, wheel
    (folder / "tar").mkdir()
    output("tar", "-xzf", archive, "-C", folder / "tar")
    for kind, file in (("wheel", wheel), ("jar", jar)):
        with zipfile.ZipFile(file) as zipped:
            zipped.extractall(folder / kind)
        for program in (folder / kind).glob("**/bin/*"):
            program.chmod(0o755)
    return {one.name: next(one.glob("**/bin/gneiss")).parents[1] for one in folder.iterdir()}


class Cluster:
    """Three combined nodes that use TLS for clients, for each other and for their bucket."""

    def __init__(
        self, stack: contextlib.ExitStack, gneiss: list[str], folder: pathlib.Path, ca: Authority
    ) -> None:
        self._gneiss = gneiss
        identity = ca.issue("node", "/CN=node")
        self.bucket = S3Mock()
        stack.callback(self.bucket.close)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(identity)
        self.bucket.socket = context.wrap_socket(self.bucket.socket, server_side=True)
        # With RC2, which needs OpenSSL's legacy provider. No node has a trust store.
        store = folder / "node.p12"
        export = ["pkcs12", "-export", "-legacy", "-in", str(identity)]
        store.write_bytes(openssl(*export, "-passout", f"pass:{PASSWORD}"))
        self._client = folder / "client.properties"
        self._client.write_text("security.protocol=SSL\n")
        ports = {node: (reserve_port(), reserve_port()) for node in (1, 2, 3)}
        self._servers = ",".join(f"127.0.0.1:{port}" for port, _ in ports.values())
        voters = ",".join(f"{node}@127.0.0.1:{port}" for node, (_, port) in ports.items())
        self.nodes = []
        for node, (port, controller_port) in ports.items():
            settings = {
                "process.roles": "broker,controller",
                "node.id": node,
                "controller.quorum.voters": voters,
                "controller.listener.names": "CONTROLLER",
                "inter.broker.listener.name": "SSL",
                "listeners": f"SSL://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller_port}",
                "listener.security.protocol.map": "SSL:SSL,CONTROLLER:SSL",
                "ssl.keystore.location": store,
                "ssl.keystore.type": "PKCS12",
                "ssl.keystore.password": PASSWORD,
                "log.retention.check.interval.ms": 200,
                "remote.log.manager.task.interval.ms": 200,
                "remote.log.storage.system.enable": "true",
                "gneiss.remote.url": "s3://bucket/portable",
                "gneiss.remote.s3.endpoint": self.bucket.endpoint.replace("http", "https"),
                "gneiss.remote.s3.access.key.id": "key",
                "gneiss.remote.s3.secret.access.key": "secret",
            }
            flags = [f"--set={name}={value}" for name, value in settings.items()]
            flags.append(f"--data_dir={folder}/node-{node}")
            process = Process([*gneiss, *flags], folder / f"node-{node}.log")
            stack.callback(process.kill)
            process.spawn()
            self.nodes.append(process)
        wait_until(
            lambda: all("ready listeners" in one.log.read_text() for one in self.nodes),
            self.nodes[0].log_tail,
            SECONDS,
        )

    def tool(self, name: str, *arguments: str, given: str = "") -> str:
        common = ["--bootstrap-server", self._servers, "--command-config", str(self._client)]
        return output(*self._gneiss, name, *common, "--topic", "a", *arguments, given=given)


class PortableTest(unittest.TestCase):
    folder: pathlib.Path
    packages: dict[str, pathlib.Path]

    @classmethod
    def setUpClass(cls) -> None:
        work = tempfile.TemporaryDirectory(prefix="portable-", dir=os.environ["COMPAT_WORK_DIR"])
        cls.folder = pathlib.Path(cls.enterClassContext(work))
        (cls.folder / "shared").mkdir()
        cls.packages = unpack(cls.folder / "shared")

    def check_cluster(self, cluster: Cluster) -> None:
        configs = ["remote.storage.enable=true", "local.retention.ms=1", "segment.ms=500"]
        create = [part for config in configs for part in ("--config", config)]
        cluster.tool("topics", "--create", "--replication-factor=3", *create)
        cluster.tool("console-producer", given=RECORDS)
        wait_until(
            lambda: cluster.tool("get-offsets", "--time=earliest-local") != "a:0:0\n",
            cluster.nodes[0].log_tail,
            SECONDS,
        )
        cluster.nodes[0].kill()
        sent = cluster.bucket.sent_bytes
        read = cluster.tool("console-consumer", "--from-beginning", "--max-messages=3000")
        self.assertTrue(read == RECORDS, read[:2000])
        self.assertGreater(cluster.bucket.sent_bytes, sent)

    def test_three_nodes_with_tls_and_s3(self) -> None:
        shared = self.folder / "shared"
        for system, (make, ca_file) in SYSTEMS.items():
            root = self.folder / system
            make(root)
            for kind, package in self.packages.items():
                with self.subTest(f"{kind} on {system}"), contextlib.ExitStack() as stack:
                    folder = pathlib.Path(tempfile.mkdtemp(dir=shared))
                    authority = Authority(folder)
                    (root / ca_file).parent.mkdir(parents=True, exist_ok=True)
                    shutil.copy(authority.certificate, root / ca_file)
                    gneiss = [*bare_systems.entering(root, shared), str(package / "bin/gneiss")]
                    self.check_cluster(Cluster(stack, gneiss, folder, authority))

    def test_each_has_its_libraries_licences_and_no_path_of_the_environment(self) -> None:
        for kind, package in self.packages.items():
            with self.subTest(kind):
                index = next(package.glob("**/licenses/PACKAGES"))
                names = re.findall(r"^(\S+) \S+ \S+: ", index.read_text(), re.MULTILINE)
                self.assertLessEqual({"rocksdb", "openssl", "libcurl", "libstdcxx"}, set(names))
                for name in names:
                    self.assertGreater((index.parent / name).stat().st_size, 500, name)
                self.assertIn("GNU GENERAL PUBLIC", (index.parent / "libstdcxx").read_text())
                notices = next(package.glob("**/THIRD_PARTY_NOTICES")).read_text()
                self.assertIn("==== go.etcd.io/raft", notices)
                for file in filter(pathlib.Path.is_file, package.rglob("*")):
                    self.assertFalse(b"build-conda" in file.read_bytes(), file)

    def test_the_library_and_the_plugin_work_with_debians_compiler_and_ldb(self) -> None:
        package, build, data = self.packages["tar"], self.folder / "example", self.folder / "data"
        example = ROOT / "server/embed/example"
        output("cmake", "-S", example, "-B", build, f"-DCMAKE_PREFIX_PATH={package}", CXX="g++")
        output("cmake", "--build", build)
        self.assertEqual(output(build / "readings", data), "0 cellar=11.5\n1 attic=23.0\n")
        host = pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "tests/plugin_host")
        plugin = str(package / "lib/libgneiss_rocksdb_plugin.so")
        store = data / "store-00"
        self.assertIn("gneiss.LogFilter", output(host, store, LD_PRELOAD=plugin))
        scan = [f"--db={store}", "--column_family=readings-0", "--hex", "scan"]
        printed = output("sh", "-c", 'LD_PRELOAD=$0 ldb "$@" 2>&1', plugin, *scan)
        self.assertIn(b"cellar".hex().upper(), printed)
        self.assertNotIn("gneiss plugin", printed)
