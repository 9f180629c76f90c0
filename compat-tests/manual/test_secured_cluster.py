# SPDX-License-Identifier: Apache-2.0
"""The steps of docs/cluster/security.md, on the settings of docs/cluster.md."""

import re
import shlex
import textwrap

from harness.page import DOCS, Page
from harness.ports import reserve_port
from harness.process import WITH_PARENT, Process
from manual_case import ManualCase

NODES = (1, 2, 3)
ANONYMOUS = "--bootstrap-server 10.0.0.1:9092"
ADMIN = "--bootstrap-server 10.0.0.1:9094 --command-config admin.properties"
ALICE = ADMIN.replace("admin", "alice")


class ClusterCase(ManualCase):
    def setUp(self) -> None:
        self.open("cluster/security.md")
        self.page.words["/etc/gneiss/"] = ""
        for node in NODES:
            host = self.page.words[f"10.0.0.{node}"] = f"127.0.0.{node}"
            for port in (9092, 9093, 9094, 9095):
                self.page.words[f"10.0.0.{node}:{port}"] = f"{host}:{reserve_port(host)}"
        create, self.secured, self.start_command, self.status = self.page.commands("Steps")
        self.page.run(create)
        _, self.plain = Page(self.folder, {}, DOCS / "cluster.md").blocks("Start a cluster")[0]
        (admin,) = re.findall(
            r"(?s)`admin.properties`:\n\n(.*?)\n\n", (DOCS / "security.md").read_text()
        )
        for user in ("admin", "alice"):
            (self.folder / f"{user}.properties").write_text(
                textwrap.dedent(admin).replace("admin", user)
            )

    def start(self, node: int, settings: str, command: str) -> Process:
        """`settings` are those of node 1."""
        own = settings.replace("id=1", f"id={node}").replace("//10.0.0.1", f"//10.0.0.{node}")
        own = own.replace("/var/lib/gneiss", f"data-{node}")
        (self.folder / f"{node}.properties").write_text(self.page.localize(own))
        words = [*WITH_PARENT, *shlex.split(command.replace("server.", f"{node}."))]
        process = Process(words, self.folder / f"{node}.log", self.folder)
        process.environment = self.page.environment
        process.spawn()
        self.addCleanup(process.kill)
        return process


class NewClusterTest(ClusterCase):
    def test_three_nodes_serve_only_those_with_permissions(self) -> None:
        settings = self.plain.replace("PLAINTEXT", "SASL_SSL") + self.secured
        for node in NODES:
            self.start(node, settings, self.start_command)
        self.page.run(self.status)

        flags = self.status[self.status.index("--bootstrap-server") :].strip()
        password = "'SCRAM-SHA-512=[password=alice-secret]'"
        self.page.run(f"gneiss configs {flags} --alter --user alice --add-config {password}")
        self.page.run(f"echo one | gneiss console-producer {flags} --topic orders --sync")
        with self.assertRaisesRegex(AssertionError, "Authorization"):
            self.page.run(f"gneiss topics {flags.replace('admin', 'alice')} --create --topic hers")


class RunningClusterTest(ClusterCase):
    def gneiss(self, arguments: str) -> str:
        return self.page.run(self.page.localize(f"gneiss {arguments}"))

    def roll(self, added: str, admin: str, client: str) -> None:
        """The last line of a key counts. A client writes after each restart."""
        self.settings += f"{added}\n"
        for node in NODES:
            self.gneiss(f"cluster ok-to-stop {node} --wait 60 {admin}")
            self.nodes[node].process.terminate()
            self.assertEqual(self.nodes[node].process.wait(60), 0)
            self.nodes[node] = self.start(node, self.settings, self.start_command)
            self.gneiss(f"cluster status --wait 60 {admin}")
            self.written.append(str(len(self.written)))
            (self.folder / "record").write_text(self.written[-1])
            self.gneiss(f"console-producer {client} --topic orders --sync <record")

    def test_clients_are_served_after_each_restart(self) -> None:
        self.settings: str = self.plain
        self.written: list[str] = []
        self.nodes: dict[int, Process] = {
            node: self.start(node, self.plain, "gneiss --config=server.properties")
            for node in NODES
        }
        self.gneiss(f"cluster status --wait 60 {ANONYMOUS}")
        for user in ("node", "admin", "alice"):
            password = f"'SCRAM-SHA-512=[password={user}-secret]'"
            self.gneiss(f"configs {ANONYMOUS} --alter --user {user} --add-config {password}")
        end = self.secured.index("authorizer.class.name")
        sasl = self.secured[:end].replace("name.controller.", "name.voters.")
        listeners = "listeners=SASL_SSL://10.0.0.1:9094,VOTERS://10.0.0.1:9095"
        voters = ",".join(f"{node}@10.0.0.{node}:9095" for node in NODES)

        self.roll(
            f"""{sasl}
            {listeners},PLAINTEXT://10.0.0.1:9092,CONTROLLER://10.0.0.1:9093
            listener.security.protocol.map=SASL_SSL:SASL_SSL,VOTERS:SASL_SSL,\\
              PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
            inter.broker.listener.name=PLAINTEXT
            controller.listener.names=CONTROLLER,VOTERS
            gneiss.open.listeners=PLAINTEXT,CONTROLLER""",
            ANONYMOUS,
            ANONYMOUS,
        )
        self.roll(
            f"""controller.listener.names=VOTERS,CONTROLLER
            controller.quorum.voters={voters}
            inter.broker.listener.name=SASL_SSL""",
            ANONYMOUS,
            ANONYMOUS,
        )
        self.roll(
            f"{listeners}\ncontroller.listener.names=VOTERS\ngneiss.open.listeners=", ADMIN, ALICE
        )
        self.roll(f"{self.secured[end:]}\nallow.everyone.if.no.acl.found=true", ADMIN, ALICE)
        self.gneiss(f"acls {ADMIN} --add --allow-principal User:alice --producer --topic orders")
        self.roll("allow.everyone.if.no.acl.found=false", ADMIN, ALICE)

        with self.assertRaisesRegex(AssertionError, "Authorization"):
            self.gneiss(f"topics {ALICE} --create --topic hers")
        records = f"--topic orders --partition 0 --offset 0 --max-messages {len(self.written)}"
        self.assertEqual(self.gneiss(f"console-consumer {ADMIN} {records}").split(), self.written)
