# SPDX-License-Identifier: Apache-2.0
"""Runs a page of docs/cluster/ against a test cluster.

A code block that begins with "# on node 3" or "# on nodes 2 and 3" runs once for each of them, with
that node's paths and $ID. Lines that start or stop a server act on the cluster's process; the shell
gets the rest.
"""

import os
import pathlib
import re
import shlex

from harness.cluster import Cluster
from harness.nodes import Node
from harness.page import DOCS, Page
from harness.tools import java_command

ON_NODES = re.compile(r"# on nodes? (.*)\n")
SUDO = re.compile(r"sudo (-u \w+ )?")
SERVER = re.compile(r"^((?:systemctl|gneiss run) .*)\n", re.MULTILINE)
NATIVE_TOOLS = [
    "cluster",
    "configs",
    "features",
    "leader-election",
    "metadata-quorum",
    "topics",
]


class Runbook(Page):
    """Threads: the test's."""

    def __init__(self, cluster: Cluster, name: str) -> None:
        for shared in ("import", "backup"):
            (cluster.folder / shared).mkdir(exist_ok=True)
        words = {
            "/var/lib/import": str(cluster.folder / "import"),
            "10.0.1.1:/var/lib/import": str(cluster.folder / "import"),
            "/backup/gneiss": str(cluster.folder / "backup"),
            "/opt/kafka/bin/": "",
            "sleep 1": "sleep 0.1",
        }
        super().__init__(cluster.folder, words, DOCS / "cluster" / name)
        self._cluster = cluster
        gneiss = pathlib.Path(shlex.split(os.environ["COMPAT_BROKER"])[0])
        self.add_program("gneiss", [str(gneiss)])
        for tool in NATIVE_TOOLS:
            self.add_program(f"kafka-{tool}.sh", [str(gneiss), tool])
        self.add_program("kafka-storage.sh", [*java_command(), "kafka.tools.StorageTool"])
        self.add_program("scp", ["cp"])
        self.add_program("chown", ["true"])

    def follow(self, heading: str, steps: slice = slice(None)) -> None:
        """`steps`: which of the section's code blocks."""
        nodes = {node.id: node for node in self._cluster.everyone()}
        for broker in self._cluster.brokers.values():
            self.words[f"10.0.0.{broker.id}:9092"] = broker.place.relay
            self.words[f"10.0.0.{broker.id}:9093"] = broker.place.controller.relay
        for language, block in self.blocks(heading)[steps]:
            where = ON_NODES.match(block)
            for number in re.findall(r"\d+", where[1]) if where else ["1"]:
                self._run_on(
                    nodes[int(number)], language, SUDO.sub("", block).replace("$ID", number)
                )

    def _run_on(self, node: Node, language: str, block: str) -> None:
        folder = node.place.folder
        settings = folder / "gneiss.properties"
        self.words |= {
            "/var/lib/gneiss": str(folder / "data"),
            "/var/lib/kafka": str(folder / ("data" if node.is_java else "kafka")),
            "/etc/gneiss/server.properties": str(settings),
            "/etc/kafka/controller.properties": str(folder / "server.properties"),
            "$(hostname)": folder.name,
        }
        if language == "properties":
            settings.write_text(self.localize(block))
            return
        if not settings.exists():
            settings.write_text(f"log.dirs={folder / 'data'}\n")
        block = block.replace(" &&\n", "\n")  # a failure ends the test anyway
        for part in SERVER.split(self.localize(block)):
            if part.startswith("gneiss run "):
                node.start(*self.run(f"printf '%s\\n' {part}").splitlines()[1:])
            elif part.startswith(("systemctl start", "systemctl enable")):
                node.start()
            elif part.startswith(("systemctl stop", "systemctl disable")):
                if node.running:
                    node.stop()
            else:
                self.run(part)
