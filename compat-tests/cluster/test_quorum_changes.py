# SPDX-License-Identifier: Apache-2.0
"""A quorum is joined, recovered, reduced, and given other credentials."""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import socket
import subprocess
import tempfile
import unittest

from confluent_kafka import Producer

from harness.broker_process import BrokerProcess
from harness.cluster import CLUSTER_ID, SETTLE_SECONDS, Cluster
from harness.control import page, why_not_ready
from harness.nodes import Node, scram_flags, stop_together
from harness.wire import WireClient
from harness.workload import create_topic

AUTHORIZER = "--set=authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer"
FIXED_ID = f"--cluster_id={CLUSTER_ID}"
EARLIEST, LATEST = -2, -1


def data_of(node: Node) -> pathlib.Path:
    return node.place.folder / "data"


def gneiss(*arguments: str) -> None:
    program = shlex.split(os.environ["COMPAT_BROKER"])[0]
    subprocess.run([program, *arguments], check=True, timeout=SETTLE_SECONDS)


class ChangeCase(unittest.TestCase):
    def make_nodes(self, brokers: int, controllers: int, kind: str = "combined") -> list[Node]:
        """Not started yet; the controllers come first."""
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        settings = {"log.retention.check.interval.ms": 100}
        self.cluster = Cluster(
            pathlib.Path(folder), ["gneiss"] * brokers, controllers, settings, {}, None, kind
        )
        self.addCleanup(self.cluster.end)
        return self.cluster.everyone()

    def start(self, *flags: str) -> None:
        """All nodes that are down."""
        for node in self.cluster.everyone():
            if not node.running:
                node.start(*flags)
        self.cluster.wait_until_complete()

    def await_ready(self, node: Node) -> None:
        self.cluster.wait_for(lambda: not why_not_ready(node), node.log_tail)

    def await_unready(self, node: Node, text: str) -> None:
        self.cluster.wait_for(lambda: text in why_not_ready(node), lambda: why_not_ready(node))

    def await_log(self, node: Node, text: str) -> None:
        self.cluster.wait_for(lambda: text in node.log.read_text(), node.log_tail)

    def alter(self, arguments: str) -> None:
        gneiss(
            "configs", "--bootstrap-server", self.cluster.bootstrap, "--alter", *arguments.split()
        )

    def snapshot(self, node: Node, name: str) -> pathlib.Path:
        to = self.cluster.folder / name
        gneiss("snapshot", f"--data_dir={data_of(node)}", f"--to={to}")
        return to

    def write_old_record(self, topic: str) -> None:
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap, "log_level": 0})
        producer.produce(topic, b"value", partition=0, timestamp=1)
        self.assertEqual(producer.flush(SETTLE_SECONDS), 0)

    def await_offset(self, topic: str, which: int, expected: int) -> None:
        wanted = [{"Name": topic, "Partitions": [{"PartitionIndex": 0, "Timestamp": which}]}]

        def offset() -> int:
            leader = self.cluster.leader(topic)
            response = self.cluster.ask("ListOffsets", 5, leader, ReplicaId=-1, Topics=wanted)
            return int(response["Topics"][0]["Partitions"][0]["Offset"])

        self.cluster.wait_for(lambda: offset() == expected, f"offset {expected} of {topic}")


class SoleVoterTest(ChangeCase):
    def test_brokers_join_and_its_records_stay(self) -> None:
        first, second, _ = self.make_nodes(3, 1)
        first.start()
        self.await_ready(first)
        create_topic(first.place.relay, "before", 1, 1, {"retention.ms": "-1"})
        self.write_old_record("before")
        self.assertEqual(self.cluster.active_controller(), 1)
        second.start("--cluster_id=another")
        self.assertEqual(second.wait(), 1)
        self.assertFalse((data_of(first) / "quorum").exists())

        self.start()
        create_topic(self.cluster.bootstrap, "after")
        first.kill()
        self.start()
        self.await_offset("before", LATEST, 1)

    def test_a_voter_joins(self) -> None:
        (first,) = self.make_nodes(1, 1)
        self.start()
        self.cluster.add_controller()
        self.start("--set=controller.quorum.auto.join.enable=true")
        self.assertEqual(len(self.cluster.describe_quorum()["CurrentVoters"]), 2)
        own = first.place
        health = [
            "health",
            f"--data_dir={data_of(first)}",
            f"--listeners=PLAINTEXT://{own.address},CONTROLLER://{own.controller.address}",
            "--set=process.roles=broker,controller",
            "--set=controller.listener.names=CONTROLLER",
            f"--set=controller.quorum.voters=1@{own.controller.relay}",
        ]
        gneiss(*health)
        next(node for node in self.cluster.everyone() if node is not first).kill()
        self.await_unready(first, "voters")
        self.assertRaises(subprocess.CalledProcessError, gneiss, *health)

    def test_a_member_does_not_join_one_that_lost_its_data(self) -> None:
        first, second = self.make_nodes(2, 1)
        self.start(FIXED_ID)
        second.stop()
        first.kill()
        self.cluster.replace_disk(first)
        first.start(FIXED_ID)
        second.start(FIXED_ID)
        self.await_unready(first, "mount its data directory")
        self.await_log(second, "waiting for the controllers")
        self.assertFalse((data_of(first) / "quorum").exists())

    def test_ports_that_the_system_picked_stay(self) -> None:
        first, second = self.make_nodes(2, 1)
        controller = f"CONTROLLER://{first.place.controller.address}"
        first.set_flag("listeners", f"PLAINTEXT://127.0.0.1:0,{controller}")
        first.start("--http_address=127.0.0.1:0")
        second.start()
        self.await_ready(second)
        self.await_ready(first)
        (ports,) = re.findall(r"ready listeners=\S+:(\d+) http=\S+:(\d+)", first.log.read_text())
        for port in ports:
            socket.create_connection(("127.0.0.1", int(port))).close()

    def test_its_controller_port_goes_to_a_broker_that_needs_it(self) -> None:
        (first,) = self.make_nodes(1, 1)
        self.start()
        self.await_log(first, "ready listeners=")
        address = first.place.controller.address

        def start_other(name: str, *flags: str) -> BrokerProcess:
            home = self.cluster.folder / name
            command = [*shlex.split(os.environ["COMPAT_BROKER"]), *flags]
            other = BrokerProcess(command, home, f"{home}.log", [])
            other.start()
            self.addCleanup(other.kill)
            return other

        sole_voter = start_other(
            "sole-voter",
            f"--listeners=PLAINTEXT://127.0.0.1:0,CONTROLLER://{address}",
            "--set=process.roles=broker,controller",
            "--set=controller.listener.names=CONTROLLER",
            f"--set=controller.quorum.voters=1@{address}",
        )
        self.assertIn("the port is in use", sole_voter.log_tail())
        second = start_other("second", f"--listeners=PLAINTEXT://{address}")
        self.await_log(first, "another process needs the controller port")
        for server in (address, first.place.relay):
            create_topic(server, "on-both", 1, 1)
        with self.assertRaisesRegex(RuntimeError, "the port is in use"):
            start_other("third", f"--listeners=PLAINTEXT://{address}")
        second.kill()
        self.await_log(first, "] listening on CONTROLLER")
        with contextlib.closing(WireClient(address, "test")) as client:
            self.assertEqual(client.call("ApiVersions", 0)["ErrorCode"], 0)
        start_other("fourth", f"--listeners=PLAINTEXT://{address}")
        first.stop()

    def test_joining_needs_cluster_action(self) -> None:
        first, second = self.make_nodes(2, 1)
        second.start()
        self.await_log(second, "waiting for the controllers:")  # the reason changes afterwards
        first.start(AUTHORIZER, "--set=super.users=User:admin")
        self.await_ready(first)
        self.await_log(second, "needs ClusterAction")
        self.assertNotIn("wants to join", first.log.read_text())


class AddControllerTest(ChangeCase):
    def test_a_bootstrap_server_that_votes_already_is_added_once(self) -> None:
        self.make_nodes(1, 1, "gneiss")
        self.start()
        new = self.cluster.add_controller()
        self.start(
            "--set=controller.quorum.voters=",
            f"--set=controller.quorum.bootstrap.servers={self.cluster.quorum}",
        )
        self.assertEqual(len(self.cluster.describe_quorum()["CurrentVoters"]), 2)
        config = self.cluster.folder / "new.properties"
        config.write_text(
            f"node.id={new.id}\nprocess.roles=controller\nlog.dirs={data_of(new)}\n"
            f"controller.listener.names=CONTROLLER\nlisteners=CONTROLLER://{new.place.relay}\n"
        )
        server = f"--bootstrap-server={self.cluster.bootstrap}"
        add = ["metadata-quorum", server, f"--command-config={config}", "add-controller"]
        gneiss(*add)
        self.assertRaises(subprocess.CalledProcessError, gneiss, *add)


class RecoveryTest(ChangeCase):
    def test_a_stale_survivor_takes_the_checkpoint_of_another_node(self) -> None:
        first, *others = self.make_nodes(3, 3)
        self.start()
        first.stop()
        create_topic(self.cluster.bootstrap, "late", 1, 3, {"retention.ms": "-1"})
        self.write_old_record("late")
        stop_together(others)
        for node in others:
            shutil.rmtree(data_of(node) / "quorum")
        first.start("--found")
        self.start()
        self.await_offset("late", LATEST, 1)

    def test_the_retention_of_an_old_backup_waits_for_the_operator(self) -> None:
        controller, broker = self.make_nodes(1, 1, "gneiss")
        self.start()
        for topic in ("kept", "expired"):
            create_topic(self.cluster.bootstrap, topic, 1, 1, {"retention.ms": "1000"})
        backup = self.snapshot(broker, "backup")
        for topic in ("kept", "expired"):
            self.alter(f"--topic {topic} --add-config retention.ms=-1")
            self.write_old_record(topic)
        broker.stop()
        controller.kill()
        self.cluster.replace_disk(controller)
        shutil.copytree(backup, data_of(controller))
        controller.start("--found")
        self.start()
        self.await_log(broker, "kept had the configs {retention.ms=-1}")
        self.assertIn("gneiss_metadata_recovery 1", page(broker, "/metrics"))
        self.alter("--topic kept --add-config retention.ms=-1")
        self.alter("--broker-defaults --delete-config gneiss.recovery")
        self.await_offset("expired", EARLIEST, 1)
        self.await_offset("kept", EARLIEST, 0)
        self.assertNotIn("preserved", page(broker, "/readyz"))

    def test_a_recovery_is_repeated_from_the_metadata_that_a_broker_preserved(self) -> None:
        first, second = self.make_nodes(2, 1)
        self.start()
        old = self.snapshot(second, "old")
        create_topic(self.cluster.bootstrap, "late", 1, 2, {"retention.ms": "-1"})
        self.write_old_record("late")
        second.stop()
        first.kill()
        self.cluster.replace_disk(first)
        first.start(f"--found_from={old}")
        self.start()
        second.stop()
        self.start()
        self.await_ready(second)
        self.assertIn("node 2 has preserved metadata", page(second, "/readyz"))
        self.recover_from(second, first)

    def test_a_checkpoint_outlasts_a_controller_that_started_empty(self) -> None:
        controller, broker = self.make_nodes(1, 1, "gneiss")
        self.start(FIXED_ID)
        create_topic(self.cluster.bootstrap, "late", 1, 1, {"retention.ms": "-1"})
        self.write_old_record("late")
        broker.stop()
        controller.kill()
        self.cluster.replace_disk(controller)
        self.start(FIXED_ID)
        self.alter("--broker-defaults --add-config gneiss.recovery=0")
        self.cluster.wait_for(lambda: "gneiss.recovery" in page(broker, "/readyz"), "the config")
        self.recover_from(broker, controller)

    def recover_from(self, broker: Node, voter: Node) -> None:
        broker.stop()
        voter.stop()
        shutil.rmtree(data_of(voter) / "quorum")
        voter.start(f"--found_from={self.snapshot(broker, 'newest')}")
        self.start()
        self.await_offset("late", LATEST, 1)
        self.write_old_record("late")
        self.await_offset("late", LATEST, 2)
        for node in self.cluster.everyone():
            self.assertNotIn("preserved", page(node, "/readyz"))


class SecurityTest(ChangeCase):
    def test_a_voter_was_down_while_the_user_and_then_the_password_changed(self) -> None:
        *others, absent = self.make_nodes(3, 3)
        self.start(*scram_flags("node-a", "first"))
        for password in ("second", "third"):
            absent.stop()
            self.alter(f"--user node-b --add-config SCRAM-SHA-512=[password={password}]")
            for node in others:
                node.kill()
            for node in others:
                node.start(*scram_flags("node-b", password))
            self.await_ready(others[0])
            self.start(*scram_flags("node-b", password))

    def test_a_voter_that_is_locked_out_says_why(self) -> None:
        *_, node = self.make_nodes(3, 3)
        flags = scram_flags("node-a", "first")
        self.start(*flags)
        node.stop()
        node.start(*flags, AUTHORIZER, "--set=super.users=User:admin")
        self.await_unready(node, "voters must be in super.users")
        node.kill()
        self.alter("--user node-a --add-config SCRAM-SHA-512=[password=second]")
        node.start(*scram_flags("node-a", "second"))
        self.await_unready(node, "reports: cannot authenticate as node-a")

    def test_listeners_are_swapped_with_bootstrap_servers(self) -> None:
        everyone = self.make_nodes(3, 3)
        places = {
            node: {
                "PLAINTEXT": node.place,
                "CONTROLLER": node.place.controller,
                "SECURE": self.cluster.place(node.id),
            }
            for node in everyone
        }

        def start(node: Node, *names: str) -> None:
            listeners = ",".join(f"{name}://{at.address}" for name, at in places[node].items())
            servers = ",".join(places[one][names[0]].address for one in everyone)
            node.set_flag("listeners", listeners)
            node.start(
                *scram_flags("node-a", "first", "SECURE"),
                f"--set=advertised.listeners={listeners}",
                f"--set=controller.listener.names={','.join(names)}",
                "--set=controller.quorum.voters=",
                f"--set=controller.quorum.bootstrap.servers={servers}",
            )

        for node in everyone:
            start(node, "CONTROLLER", "SECURE")
        self.cluster.wait_until_complete()
        for node in everyone:
            node.stop()
            start(node, "SECURE", "CONTROLLER")
            self.cluster.wait_until_complete()


class ShrinkTest(ChangeCase):
    def test_one_of_two_voters_becomes_a_broker(self) -> None:
        first, second = self.make_nodes(2, 2)
        self.start()
        server = f"--bootstrap-server={first.place.relay}"
        voter = self.cluster.describe_quorum()["CurrentVoters"][1]
        self.cluster.ask(
            "RemoveRaftVoter",
            0,
            ClusterId=None,
            VoterId=2,
            VoterDirectoryId=voter["ReplicaDirectoryId"],
        )
        self.await_unready(second, "was removed from the quorum")
        second.stop()
        gneiss("cluster", "unregister-controller", server, "--id=2")
        first.stop()
        voters = f"--set=controller.quorum.voters=1@{first.place.controller.relay}"
        first.start(voters)
        self.start(voters, "--set=process.roles=broker", "--set=min.insync.replicas=3")
        default = "--entity-type=brokers", "--entity-default"
        gneiss("configs", server, *default, "--alter", "--add-config=min.insync.replicas=1")
        self.await_log(second, "min.insync.replicas=3 in this node's settings has no effect")

        gneiss("cluster", "unregister", server, "--id=2")
        self.await_log(second, "node 2 was unregistered while it was running")
        self.await_unready(second, "fenced")
        self.assertNotIn("no controller is reachable", why_not_ready(second))
