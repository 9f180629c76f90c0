# SPDX-License-Identifier: Apache-2.0
"""Bytes change on the device while the page cache has the file."""

import pathlib
import re
import subprocess

from harness import records
from harness.deployment import SECONDS
from harness.raw_producer import produce
from harness.waiting import wait_until
from volume_case import VolumeCase

# A flush changes the kind of file, and writes a segment's last page anew from the page cache.
NO_SCAN = {"gneiss.log.scan.bytes.per.second": "0", "gneiss.log.idle.flush.ms": "0"}
FAST_SCAN = NO_SCAN | {
    "gneiss.log.scan.interval.ms": "0",
    "gneiss.log.scan.bytes.per.second": "100000000",
}
VICTIM = b"victim"
LARGE = b"." * 500_000


class DeviceDamageTest(VolumeCase):
    def test_verify_and_repair_of_an_sst(self) -> None:
        self._check_verify_and_repair("sst")

    def test_verify_and_repair_of_a_segment(self) -> None:
        self._check_verify_and_repair("open")

    def test_damage_in_a_segment_is_found_after_its_ingestion(self) -> None:
        self.deploy(1, NO_SCAN)
        self._write("open")
        produce(self.call, "orders", records.batch([LARGE]))  # fills the page of VICTIM
        self.volumes[0].damage(VICTIM)
        self.deployment.run("flush", f"--data_dir={self.volumes[0].path}").check_returncode()
        self.assertEqual(self._files("open"), [])
        self.assertIn("orders-0 on broker 1 is damaged", self._verify().stdout)

    def test_a_cluster_repairs_an_sst(self) -> None:
        self._check_cluster_repairs("sst")

    def test_a_cluster_repairs_a_segment(self) -> None:
        self._check_cluster_repairs("open")

    def test_a_standalone_broker_scans(self) -> None:
        self.deploy(1, FAST_SCAN)
        self._write("sst")
        self._await_scan()
        self.assertEqual(self.metric(self.nodes[0], "gneiss_damaged_replicas"), 0)
        self.volumes[0].damage(VICTIM)
        self._await_scan()
        self.assertEqual(self.metric(self.nodes[0], "gneiss_damaged_replicas"), 1)
        self.assertIn("is damaged on the device", self.nodes[0].log_tail())
        self._assert_all_is_served()

    def test_known_damage_stays_counted_while_its_segment_gets_appends(self) -> None:
        self.deploy(1, FAST_SCAN | {"gneiss.log.scan.interval.ms": "1000"})
        self._write("open")
        node, large = self.nodes[0], records.batch([LARGE])
        produce(self.call, "orders", large)  # so that no later append rewrites the damaged page
        self.volumes[0].damage(VICTIM)
        wait_until(lambda: self.metric(node, "gneiss_damaged_replicas"), "the damage", SECONDS)
        scans = self.metric(node, "gneiss_log_scans_total")

        def append_and_check() -> bool:
            produce(self.call, "orders", records.batch([LARGE[:50_000]]))
            self.assertEqual(self.metric(node, "gneiss_damaged_replicas"), 1)
            return self.metric(node, "gneiss_log_scans_total") > scans + 1

        wait_until(append_and_check, "a scan", SECONDS)

    def test_the_scan_replaces_the_wals_and_the_ssts_of_state_and_metadata(self) -> None:
        self.deploy(1, FAST_SCAN)
        self._write("log")
        left = [
            rf"{db}/\d+\.{kind}" for db in (r"store-\d+", "metadata") for kind in ("log", "sst")
        ]
        # First the WALs, then the SSTs that replace them. An append may undo the damage.
        for _ in range(10):
            self.volumes[0].damage(b"orders")
            self._await_scan()
            said = self.nodes[0].log.read_text()
            left = [one for one in left if not re.search(f'from memory.*{one}.*result="OK"', said)]
            if not left:
                break
        self.assertEqual(left, [])
        self.nodes[0].kill()
        self.assertNotRegex(self._repair(), r"metadata damaged|file=\d+\.log")
        self.reboot()
        self._assert_all_is_served()

    def _check_verify_and_repair(self, extension: str) -> None:
        self.deploy(1, NO_SCAN)
        self._write(extension)
        self.assertEqual(self._verify().returncode, 0)
        self.volumes[0].damage(VICTIM)
        self.assertIn("orders-0 on broker 1 is damaged", self._verify().stdout)
        self.nodes[0].kill()
        for flags in (["--dry_run"], []):
            self.assertRegex(self._repair(*flags), "damaged file=.*\n.* records_lost_max=0")
        self.assertNotIn("damaged", self._repair("--dry_run"))
        self.reboot()
        self._assert_all_is_served()

    def _check_cluster_repairs(self, extension: str) -> None:
        self.deploy(3, FAST_SCAN)
        self._write(extension)
        node = self.nodes[0]
        self.volumes[0].damage(VICTIM)
        self._await_scan()
        self.assertIn("is damaged on the device", node.log_tail())
        wait_until(lambda: self.metric(node, "gneiss_replica_repairs_total"), "a repair", SECONDS)
        verified = self._verify()
        self.assertEqual(verified.returncode, 0, verified.stdout)
        self._assert_all_is_served()
        node.kill()
        self.volumes[0].remount()
        self.assertNotIn("damaged", self._repair("--dry_run"))

    def _write(self, extension: str) -> None:
        """Puts VICTIM into a cached file of this kind, between other records."""
        self.create_topic("orders")
        self.values: list[bytes] = []
        large = records.batch([LARGE])
        while extension != "log" and not self._files("open"):
            produce(self.call, "orders", large)
            self.values.append(LARGE)
        for value in (b"before", VICTIM, b"after"):
            produce(self.call, "orders", records.batch([value]))
            self.values.append(value)
        if extension == "sst":
            self.deployment.run("flush", f"--data_dir={self.volumes[0].path}").check_returncode()
        elif extension == "open":
            self._verify().check_returncode()  # it writes the segment's tail to the file first
        self._assert_all_is_served()
        self.assertTrue(any(VICTIM in one.read_bytes() for one in self._files(extension)))

    def _files(self, extension: str) -> list[pathlib.Path]:
        return list(self.volumes[0].path.glob(f"store-*/**/*.{extension}"))

    def _assert_all_is_served(self) -> None:
        self.assertTrue(self.read_committed("orders") == self.values, "the records differ")

    def _await_scan(self) -> None:
        """One that begins after this call."""
        node, name = self.nodes[0], "gneiss_log_scans_total"
        running = self.metric(node, name) + 1
        wait_until(lambda: self.metric(node, name) > running, "a scan", SECONDS)

    def _verify(self) -> subprocess.CompletedProcess[str]:
        return self.deployment.run(
            "cluster", "verify", "--bootstrap-server", self.deployment.bootstrap
        )

    def _repair(self, *flags: str) -> str:
        repaired = self.deployment.run("repair", f"--data_dir={self.volumes[0].path}", *flags)
        has_problem = " lost " in repaired.stdout or " would be repaired " in repaired.stdout
        self.assertEqual(repaired.returncode, 2 if has_problem else 0, repaired.stderr)
        return repaired.stdout
