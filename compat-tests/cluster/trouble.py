# SPDX-License-Identifier: Apache-2.0
"""What happens to a cluster, one thing after another, from a seed."""

import contextlib
import random
import time
from collections.abc import Callable, Collection, Mapping

from harness.cluster import START_SECONDS, Cluster, links
from harness.disks import Disk, State
from harness.nodes import kill_together, stop_together
from operations import Operations
from procedures import Procedures

# Around the session of a broker, which is 3 s: some are missed, others are not.
LENGTHS = (0.2, 6.0)
# Around the ten seconds after which a full disk leaves its partitions to others.
DISK_LENGTHS = (0.2, 15.0)
HANGS = (State.HUNG, State.WRITES_HUNG, State.FSYNCS_HUNG, State.READS_HUNG)


class Trouble:
    """Each kind begins, lasts for a while, and is over when its method returns; the nodes may still
    be busy with it. Threads: the cluster's."""

    def __init__(self, cluster: Cluster, disks: Mapping[int, Disk], seed: int) -> None:
        """`disks`: of those brokers whose disks may be in trouble."""
        self._cluster = cluster
        self._disks = disks
        self._random = random.Random(seed)
        self.operations = Operations(cluster, sorted(disks), self._random)
        self._kinds: dict[Callable[[], str], int] = {
            self.kill_broker: 4,
            self.kill_all_brokers: 1,
            self.kill_controller: 1,
            self.sleep_controller: 1,
            self.stop_broker: 2,
            self.sleep_broker: 3,
            self.cut_off_broker: 2,
            self.cut_one_way: 3,
            self.cut_off_from_controllers: 2,
            self.restart_all_nodes: 1,
            self.cut_off_controller: 1,
            self.cut_between_voters: 2,
        }
        if cluster.is_combined:
            self._kinds |= {self.stop_all_brokers: 1, self.kill_majority: 1, self.fill_all_disks: 1}
        if not cluster.has_java_controllers:
            self._kinds[self.silence_controller] = 1
        if disks:
            self._kinds |= {
                self.cut_power: 3,
                self.fill_disk: 2,
                self.slow_disk_down: 2,
                self.hang_disk: 3,
                self.break_disk: 1,
            }
        # They copy and replace a broker's only log directory; test_disks leaves a second one.
        if disks and not any(cluster.folder.glob("node-*/data-2")):
            self._kinds |= dict.fromkeys(self.operations.kinds(), 1)
            if cluster.is_combined and sorted(cluster.brokers) == [1, 2, 3]:
                self._kinds |= dict.fromkeys(Procedures(cluster).kinds(), 1)

    def keep_to(self, names: Collection[str]) -> None:
        """From now on only these kinds, by the names of their methods."""
        known = {kind.__name__: kind for kind in self._kinds}
        self._kinds = {known[name]: self._kinds[known[name]] for name in names}

    def make(self) -> str:
        """One of them. Says what it was."""
        (kind,) = self._random.choices(list(self._kinds), list(self._kinds.values()))
        return kind()

    def kill_broker(self) -> str:
        broker = self._broker()
        self._cluster.brokers[broker].kill()
        seconds = self._wait()
        self._cluster.brokers[broker].start()
        return f"kill -9 of broker {broker}, away for {seconds:.1f} s"

    def kill_all_brokers(self) -> str:
        for broker in self._cluster.brokers.values():
            broker.kill()
        seconds = self._wait()
        for broker in self._cluster.brokers.values():
            broker.start()
        return f"kill -9 of all brokers, away for {seconds:.1f} s"

    def kill_controller(self) -> str:
        controller = self._cluster.controllers[self._cluster.active_controller()]
        controller.kill()
        seconds = self._wait()
        controller.start()
        return f"kill -9 of the active controller {controller.id}, away for {seconds:.1f} s"

    def sleep_controller(self) -> str:
        controller = self._cluster.controllers[self._cluster.active_controller()]
        controller.sleep()
        seconds = self._wait()
        controller.wake()
        return f"the active controller {controller.id} slept for {seconds:.1f} s"

    def stop_broker(self) -> str:
        broker = self._broker()
        self._cluster.brokers[broker].stop()
        seconds = self._wait()
        self._cluster.brokers[broker].start()
        return f"clean stop of broker {broker}, away for {seconds:.1f} s"

    def sleep_broker(self) -> str:
        broker = self._broker()
        self._cluster.brokers[broker].sleep()
        seconds = self._wait()
        self._cluster.brokers[broker].wake()
        return f"broker {broker} slept for {seconds:.1f} s"

    def cut_off_broker(self) -> str:
        broker = self._broker()
        others = [one.id for one in self._cluster.everyone() if one.id != broker]
        return self._cut(links(broker, others), f"broker {broker} was cut off from all nodes")

    def cut_one_way(self) -> str:
        one, other = self._random.sample(sorted(self._cluster.brokers), 2)
        return self._cut([(one, other)], f"nothing got from broker {one} to broker {other}")

    def cut_off_from_controllers(self) -> str:
        broker = self._broker()
        cut = links(broker, self._cluster.controllers)
        return self._cut(cut, f"broker {broker} was cut off from the controllers")

    def cut_off_controller(self) -> str:
        active = self._cluster.active_controller()
        cut = links(active, self._cluster.controllers)
        return self._cut(cut, f"the active controller {active} was cut off from the other voters")

    def silence_controller(self) -> str:
        self._cluster.wait_until_complete()
        active = self._cluster.controllers[self._cluster.active_controller()]
        with self._cluster.network.silence(active.place.controller.listener):
            self._cluster.wait_for(
                lambda: self._cluster.active_controller() != active.id, "another controller"
            )
            self._wait()
        return f"no request reached the active controller {active.id}"

    def cut_between_voters(self) -> str:
        active = self._cluster.active_controller()
        other = self._random.choice(sorted(set(self._cluster.controllers) - {active}))
        cut = self._random.sample(links(active, [other]), self._random.randint(1, 2))
        return self._cut(cut, f"the links {cut} of the active controller {active} were cut")

    def kill_majority(self) -> str:
        voters = list(self._cluster.controllers.values())
        killed = self._random.sample(voters, len(voters) // 2 + 1)
        kill_together(killed)
        seconds = self._wait()
        for node in killed:
            node.start()
        return f"kill -9 of voters {[node.id for node in killed]}, away for {seconds:.1f} s"

    def stop_all_brokers(self) -> str:
        self._cluster.wait_until_complete()
        began = time.monotonic()
        stop_together(self._cluster.brokers.values())
        seconds = time.monotonic() - began
        self._cluster.mend()
        return f"clean stop of all brokers at once, which took {seconds:.1f} s"

    def restart_all_nodes(self) -> str:
        kill_together(self._cluster.everyone())
        for node in self._cluster.everyone():
            node.start()
        self._cluster.wait_until_complete(START_SECONDS)
        return "kill -9 of all brokers and controllers"

    def cut_power(self) -> str:
        """Nothing is fsynced, so it is the other copies that keep what this broker loses. Hence it
        is the only trouble until it is in sync again."""
        broker, disk = self._disk()
        self._cluster.wait_until_complete()
        self._cluster.brokers[broker].kill()
        gone = disk.lose_power(random.Random(self._random.random()))
        seconds = self._wait()
        self._cluster.brokers[broker].start()
        self._cluster.wait_until_complete()
        return f"power cut of broker {broker}, which lost {gone} bytes, away for {seconds:.1f} s"

    def fill_disk(self) -> str:
        broker, disk = self._disk()
        with disk.being(State.FULL):
            seconds = self._wait(DISK_LENGTHS)
        self._cluster.wait_until_complete()  # by itself
        return f"the disk of broker {broker} was full for {seconds:.1f} s"

    def fill_all_disks(self) -> str:
        self._cluster.wait_until_complete()
        with contextlib.ExitStack() as full:
            for disk in self._disks.values():
                full.enter_context(disk.being(State.FULL))
            seconds = self._wait(DISK_LENGTHS)
        self._cluster.wait_until_complete()
        return f"all disks were full for {seconds:.1f} s"

    def slow_disk_down(self) -> str:
        broker, disk = self._disk()
        with disk.being(State.SLOW):
            seconds = self._wait(DISK_LENGTHS)
        return f"the disk of broker {broker} was slow for {seconds:.1f} s"

    def hang_disk(self) -> str:
        broker, disk = self._disk()
        state = self._random.choice(HANGS)
        with disk.being(state):
            seconds = self._wait(DISK_LENGTHS)
            effect = "" if disk.has_stalled() else ", which stalled nothing"
        return f"the disk of broker {broker} was {state.name} for {seconds:.1f} s{effect}"

    def break_disk(self) -> str:
        broker, disk = self._disk()
        with disk.being(State.BROKEN):
            seconds = self._wait()
            self._cluster.brokers[broker].kill()
        self._cluster.brokers[broker].start()
        return f"the disk of broker {broker} failed for {seconds:.1f} s, until a restart"

    def _cut(self, cut: list[tuple[int, int]], what: str) -> str:
        self._cluster.network.cut(cut)
        seconds = self._wait()
        self._cluster.network.heal()
        return f"{what} for {seconds:.1f} s"

    def _broker(self) -> int:
        return self._random.choice(sorted(self._cluster.brokers))

    def _disk(self) -> tuple[int, Disk]:
        broker = self._random.choice(sorted(self._disks))
        return broker, self._disks[broker]

    def _wait(self, lengths: tuple[float, float] = LENGTHS) -> float:
        """How long the trouble lasts; not a synchronisation."""
        seconds = self._random.uniform(*lengths)
        time.sleep(seconds)
        return seconds
