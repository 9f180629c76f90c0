# SPDX-License-Identifier: Apache-2.0
"""Every archive of data that a released build stored: this build shows a client the same, before
and after an upgrade of its features.
"""

import contextlib
import functools
import json
import os
import pathlib
import shlex
import subprocess
import tarfile
import tempfile

from confluent_kafka import Producer

from backups import RESTORE, BackupCase
from bucket import BucketCase
from features import http_json
from harness import share
from harness.broker_process import BrokerProcess
from harness.cluster import Cluster
from harness.ports import reserve_port
from harness.wire import WireClient
from harness.workload import differences
from producers import ProducersCase
from store import stored_cluster
from what_is_read import AUTHORIZER, AUTHORIZER_FLAGS, SECONDS, what_is_read

HERE = pathlib.Path(__file__).resolve().parent
UPGRADED = ("metadata.version", "share.version", "streams.version")
BEFORE_NEW_GROUP_TYPES = ("e11fb9c", "a8c40fd")
WITH_REGISTRY = "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,REGISTRY:PLAINTEXT"
UNSUPPORTED_VERSION, GROUP_ID_NOT_FOUND = 35, 69


class ReleasedTest(BackupCase, BucketCase, ProducersCase):
    maxDiff = 4000

    def extract(self, archive: pathlib.Path) -> pathlib.Path:
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        folder = pathlib.Path(self.enterContext(scratch))
        with tarfile.open(archive) as stored:
            stored.extractall(folder)
        return folder

    def unpack(self, archive, name):
        """Returns the folder, and what a client read from the data `name`."""
        folder = self.extract(archive)
        return folder, json.loads((folder / f"{name}.json").read_text(encoding="utf-8"))

    def check(self, archive, name):
        folder, expected = self.unpack(archive, name)
        secured = "acls" in expected
        command = shlex.split(os.environ["COMPAT_BROKER"]) + (AUTHORIZER_FLAGS if secured else [])
        broker = BrokerProcess(command, folder / name, folder / "broker.log")
        try:
            for when in ("at the first start", "at the second start", "after the upgrade"):
                broker.start()
                self.assertEqual(what_is_read(broker.bootstrap, secured), expected, when)
                if when == "at the second start":
                    self.upgrade(broker.bootstrap, archive.name.startswith(BEFORE_NEW_GROUP_TYPES))
                elif when == "after the upgrade":
                    self.assertEqual(*self.feature_levels(broker.bootstrap))
                    self.assertEqual(self.append(broker.bootstrap), expected["plain-0"]["end"])
                    self.check_share_group(broker.bootstrap)
                self.assertEqual(broker.stop(), 0)
        finally:
            if broker.running:
                broker.kill()

    def check_grown(self, archive):
        """The killed broker becomes the first of three nodes, and another leads its topics."""
        folder, expected = self.unpack(archive, "killed")
        secured = "acls" in expected
        cluster = Cluster(
            folder, ["gneiss"] * 3, settings=AUTHORIZER, cluster_id=None, controller_kind="combined"
        )
        self.addCleanup(cluster.end)
        (folder / "killed").rename(folder / "node-1" / "data")
        for node in cluster.everyone():
            node.start("--found")
        cluster.wait_until_complete()
        topics = [topic["Name"] for topic in cluster.metadata()["Topics"]]
        for topic in topics:
            cluster.reassign(topic, [2, 3, 1])
        for topic in topics:
            cluster.move_leader(topic, [2, 3, 1])
        self.assertEqual(what_is_read(cluster.bootstrap, secured), expected)
        self.assertEqual(self.append(cluster.bootstrap), expected["plain-0"]["end"])

    def check_cluster(self, archive):
        folder, expected = self.unpack(archive, "cluster")
        with stored_cluster(folder / "cluster") as cluster:
            self.assertEqual(what_is_read(cluster.bootstrap), expected, "at the first start")
            for broker in cluster.brokers.values():
                broker.stop()
                broker.start()
                cluster.wait_until_complete()
            self.assertEqual(what_is_read(cluster.bootstrap), expected, "after a rolling restart")
            self.assertEqual(self.append(cluster.bootstrap), expected["plain-0"]["end"])
            self.assertEqual(differences(cluster, ["busy", "ledger", "plain"]), [])

    def check_quorum(self, archive: pathlib.Path, name: str) -> None:
        folder, expected = self.unpack(archive, name)
        schemas = expected.pop("schemas")
        cluster = Cluster(
            folder, ["gneiss"] * 3, settings=AUTHORIZER, cluster_id=None, controller_kind="combined"
        )
        self.addCleanup(cluster.end)
        ports = {node: reserve_port("127.0.0.1") for node in cluster.everyone()}
        for node, port in ports.items():
            (folder / name / f"node-{node.id}").rename(node.place.folder / "data")
            node.set_flag("set=listener.security.protocol.map", WITH_REGISTRY)
            node.start(f"--set=schema.registry.listeners=http://127.0.0.1:{port}")
        cluster.wait_until_complete()
        self.assertEqual(what_is_read(cluster.bootstrap), expected)
        for port in ports.values():
            found = self.wait_until(functools.partial(http_json, port, "/schemas"), "the schemas")
            fields = ("subject", "version", "id", "schema")
            self.assertEqual(sorted([one[field] for field in fields] for one in found), schemas)
        self.assertEqual(self.append(cluster.bootstrap), expected["plain-0"]["end"])
        self.assertEqual(differences(cluster, ["busy", "ledger", "plain"]), [])

    def check_stored_features(self, archive: pathlib.Path, name: str) -> None:
        self.check_features(self.extract(archive), name)

    def check_bucket(self, archive: pathlib.Path, name: str) -> None:
        folder, expected = self.unpack(archive, name)
        owner = self.start_on(folder / f"{name}-bucket", name)
        self.check_tiers(owner, expected)
        self.check_set_aside(owner, folder / name, expected)
        self.assertEqual(owner.stop(), 0)

        folder, expected = self.unpack(archive, name)  # the bucket as the release left it
        restored = self.start_on(folder / f"{name}-bucket", "empty", *RESTORE[name])
        self.check_tiers(restored, expected)
        self.assertEqual(restored.stop(), 0)

    def check_stored_producers(self, archive: pathlib.Path, name: str) -> None:
        self.check_producers(self.extract(archive) / name)

    def check_stored_events(self, archive: pathlib.Path, name: str) -> None:
        self.start_events(self.extract(archive) / name)
        self.check_events()
        self.assertEqual(self.broker.stop(), 0)

    def check_backup(self, archive: pathlib.Path, name: str) -> None:
        for check in (self.check_owner, self.check_restore):
            folder, expected = self.unpack(archive, name)
            check(folder, name, expected)

    def upgrade(self, bootstrap: str, is_old: bool) -> None:
        """A start alone leaves the features as they were."""
        present, newest = self.feature_levels(bootstrap)
        self.assertLessEqual(present["metadata.version"], newest["metadata.version"])
        self.check_new_group_types(bootstrap, UNSUPPORTED_VERSION if is_old else GROUP_ID_NOT_FOUND)
        tools = pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "bin", "gneiss-tools")
        command = [str(tools), "features", "--bootstrap-server", bootstrap, "upgrade"]
        command += [f"--feature={name}={level}" for name, level in newest.items()]
        subprocess.run(command, check=True, timeout=SECONDS)
        self.assertEqual(self.feature_levels(bootstrap), (newest, newest))
        self.check_new_group_types(bootstrap, GROUP_ID_NOT_FOUND)

    def check_new_group_types(self, bootstrap: str, error: int) -> None:
        with contextlib.closing(WireClient(bootstrap, "upgrade")) as client:

            def errors() -> set[int]:
                apis = (("ShareGroupDescribe", 1), ("StreamsGroupDescribe", 0))
                return share.errors([client.call(*api, GroupIds=["new"]) for api in apis])

            self.wait_until(lambda: errors() == {error}, f"error {error} for both group types")

    def check_share_group(self, bootstrap: str) -> None:
        with contextlib.closing(WireClient(bootstrap, "worker")) as client:
            share.configure_group(client.call, "new", {"share.auto.offset.reset": "earliest"})
            (topic,) = client.call("Metadata", 12, Topics=[{"Name": "plain"}])["Topics"]
            member = share.ShareMember(client.call, "new", "member", topic["TopicId"])
            self.wait_until(lambda: member.poll_assignment("plain"), "an assignment")
            held = self.wait_until(lambda: share.acquired(member.fetch()), "records")[0]
            share.checked(member.acknowledge((held.first, held.last, [share.ACCEPT])))

    @staticmethod
    def feature_levels(bootstrap):
        """The levels in force and the highest that the broker knows."""
        with contextlib.closing(WireClient(bootstrap, "upgrade")) as client:
            answer = client.call(
                "ApiVersions", 4, ClientSoftwareName="upgrade", ClientSoftwareVersion="1"
            )

        def levels(features, field):
            return {f["Name"]: f[field] for f in answer[features] if f["Name"] in UPGRADED}

        return (
            levels("FinalizedFeatures", "MaxVersionLevel"),
            levels("SupportedFeatures", "MaxVersion"),
        )

    @staticmethod
    def append(bootstrap):
        """The offset that a new record gets."""
        offsets = []
        producer = Producer({"bootstrap.servers": bootstrap, "enable.idempotence": True})
        producer.list_topics("plain", SECONDS)  # or it waits 500 ms to request its producer id
        producer.produce(
            "plain",
            b"new",
            partition=0,
            on_delivery=lambda error, message: offsets.append(error or message.offset()),
        )
        producer.flush(SECONDS)
        return offsets[0] if offsets else "no answer"


def add_tests():
    for archive in sorted(HERE.glob("*.tar.xz")):
        commit = archive.name.removesuffix(".tar.xz").replace("-", "_")
        if commit.endswith("_cluster"):
            test = functools.partialmethod(ReleasedTest.check_cluster, archive)
            setattr(ReleasedTest, f"test_{commit}", test)
            continue
        kind = commit.partition("_")[2]
        if not kind:
            test = functools.partialmethod(ReleasedTest.check_grown, archive)
            setattr(ReleasedTest, f"test_{commit}_grown", test)
        check = {
            "": "check",
            "quorum": "check_quorum",
            "features": "check_stored_features",
            "bucket": "check_bucket",
            "producers": "check_stored_producers",
            "events": "check_stored_events",
            "backups": "check_backup",
        }[kind]
        for name in ("clean", "killed"):
            test = functools.partialmethod(getattr(ReleasedTest, check), archive, name)
            setattr(ReleasedTest, f"test_{commit}_{name}", test)


add_tests()
