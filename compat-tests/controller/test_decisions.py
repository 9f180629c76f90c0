# SPDX-License-Identifier: Apache-2.0
"""Our controller decides as Kafka's does. ControllerPair compares after each request."""

import contextlib
import os
import pathlib
import random
import tempfile
import unittest

from controller_pair import ControllerPair, broker_epoch
from harness import java_programs
from harness.seeds import chosen_seed
from scripted_admin import BROKER, TOPIC, ScriptedAdmin
from scripted_brokers import BROKERS, ScriptedBrokers

SEED = chosen_seed()
STEPS = int(os.environ.get("COMPAT_STEPS", "2000"))
# What a run has to provoke, or it has not compared enough.
ERROR_CODES = {3, 6, 35, 38, 39, 41, 42, 74, 77, 80, 83, 84, 85, 95, 100, 102, 107, 108, 119}


@unittest.skipUnless(java_programs.is_installed(), "Java is not installed")
class DecisionsTest(unittest.TestCase):
    def start(self, release: str, session_ms: int = 86_400_000) -> None:
        folder = self.enterContext(tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"]))
        stack = self.enterContext(contextlib.ExitStack())
        self.pair = ControllerPair(stack, pathlib.Path(folder), release, session_ms)
        self.random = random.Random(f"{SEED} {release}")
        self.brokers = ScriptedBrokers(self.pair, self.random.getrandbits(64))
        self.admin = ScriptedAdmin(self.pair, self.random.getrandbits(64))
        for broker in BROKERS:
            self.brokers.register(broker)
        for broker in BROKERS:
            self.brokers.heartbeat(broker)
        self.admin.create_topic([1, 2, 3], [3, 4, 5], [5, 1, 2])

    def run_steps(self, count: int) -> None:
        weights = {
            self.brokers.alter_partition: 30,
            self.brokers.unfence: 22,
            self.brokers.fence: 4,
            self.brokers.crash: 3,
            self.brokers.shut_down: 2,
            self.brokers.register_again: 3,
            self.brokers.report_directories: 2,
            self.brokers.assign_directory: 5,
            self.brokers.allocate_producer_ids: 1,
            self.admin.replace_topic: 4,
            self.admin.add_partition: 1,
            self.admin.reassign: 9,
            self.admin.elect: 6,
            self.admin.alter_config: 5,
            self.admin.update_feature: 2,
            self.admin.register_controller: 1,
        }
        for step in self.random.choices(list(weights), list(weights.values()), k=count):
            step()

    def test_latest_metadata_version(self) -> None:
        self.start("4.4")
        self.run_steps(STEPS)
        self.assertEqual(ERROR_CODES - self.pair.error_codes, set())

        self.admin.set_feature("eligible.leader.replicas.version", 1)
        for broker in BROKERS:
            self.brokers.heartbeat(broker, WantFence=True)
        self.admin.set_config(TOPIC, self.admin.any_partition()[0], "min.insync.replicas", "4")
        self.admin.set_config(BROKER, "", "min.insync.replicas", "4")

    def test_upgrade_through_all_metadata_versions(self) -> None:
        self.start("3.3")
        for level in range(7, 34):
            self.admin.set_feature("metadata.version", level)
            self.assertEqual(self.pair.image.features["metadata.version"], level)
            self.run_steps(STEPS // 50)

    def test_session_expiry_and_clean_restart(self) -> None:
        self.start("4.4", session_ms=6000)
        for broker in BROKERS[:-1]:
            self.brokers.heartbeat(broker, WantFence=True)
        self.brokers.heartbeat(5)  # its session ends last
        self.pair.wait_for(lambda image: image.brokers[5]["Fenced"])
        for broker in BROKERS:
            previous = broker_epoch(broker) if broker == 2 else -1
            self.brokers.register(broker, PreviousBrokerEpoch=previous)
            self.brokers.heartbeat(broker)
        leaders = [one["Leader"] for _, one in sorted(self.pair.image.partitions.items())]
        self.assertEqual(leaders, [2, 5, 2])
