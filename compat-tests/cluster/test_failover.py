# SPDX-License-Identifier: Apache-2.0
"""Leaders of replicated partitions go away, and others go on where they were."""

from harness.cluster_case import ClusterCase
from harness.workload import Records, differences


class FailoverCase(ClusterCase):
    def setUp(self) -> None:
        super().setUp()
        self.records = self.run_beside(Records(self.cluster, self.unique("failover")))
        self.records.wait_for_progress()

    def led_by(self, broker: int) -> list[int]:
        partitions = self.cluster.partitions(self.records.topic)
        return [p for p, told in partitions.items() if told["LeaderId"] == broker]

    def finish(self) -> None:
        wrong = self.records.stop()
        wrong += self.records.check()
        self.assert_nothing_wrong(wrong + differences(self.cluster, [self.records.topic]))

    def restart_leader_then_all(self) -> None:
        leader = self.cluster.leader(self.records.topic)
        for killed in ([leader], list(self.cluster.brokers)):
            for broker in killed:
                self.cluster.brokers[broker].kill()
            for broker in killed:
                self.cluster.brokers[broker].start()
            seconds = self.records.wait_for_progress()
            self.say(f"brokers {killed} killed and started again, went on in {seconds:.1f} s")
            self.cluster.wait_until_complete()

    def stop_leader(self) -> int:
        leader = self.cluster.leader(self.records.topic)
        led = self.led_by(leader)
        self.cluster.brokers[leader].stop()
        self.assertEqual(self.led_by(leader), [])
        seconds = self.records.wait_for_progress(led)
        self.say(f"{len(led)} partitions went on {seconds:.1f} s after broker {leader} had stopped")
        return leader


class FailoverTest(FailoverCase):
    """Sessions end meanwhile. test_fast_failover.py shows what does not wait for that."""

    def test_what_killed_leaders_have_acknowledged_is_kept(self) -> None:
        for _ in range(3):
            leader = self.cluster.leader(self.records.topic)
            led = self.led_by(leader)
            self.cluster.brokers[leader].kill()
            seconds = self.records.wait_for_progress(led)
            self.say(
                f"broker {leader} killed, its {len(led)} partitions went on in {seconds:.1f} s"
            )
            self.cluster.brokers[leader].start()
            self.cluster.wait_until_complete()
        self.finish()

    def test_leaders_that_are_restarted_at_once_lose_nothing(self) -> None:
        self.restart_leader_then_all()
        self.finish()

    def test_a_controlled_shutdown_loses_nothing(self) -> None:
        self.cluster.brokers[self.stop_leader()].start()
        self.cluster.wait_until_complete()
        self.finish()
