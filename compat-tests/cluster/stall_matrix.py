# SPDX-License-Identifier: Apache-2.0
"""The timeouts of a cluster, and the stalls that end just before and just after each."""

import itertools
from collections.abc import Iterator, Sequence
from typing import NamedTuple

# Seconds. They are distinct, so that a stall can end between any two.
ELECTION, REQUEST, REPLICA_LAG, DISK_STALL, SESSION, TRANSACTION = 1, 1.5, 2.5, 3, 4, 5
MARGIN = 0.25
SETTINGS = {
    name: int(seconds * 1000)
    for name, seconds in {
        "controller.quorum.election.timeout.ms": ELECTION,
        "offsets.commit.timeout.ms": REQUEST,
        "share.coordinator.write.timeout.ms": REQUEST,
        "replica.lag.time.max.ms": REPLICA_LAG,
        "gneiss.log.dir.stall.timeout.ms": DISK_STALL,
        "broker.session.timeout.ms": SESSION,
        "group.share.min.record.lock.duration.ms": TRANSACTION,
        "group.share.record.lock.duration.ms": TRANSACTION,
    }.items()
}
# With these, commits and share acknowledgements still wait when their coordinator is replaced.
LONG_WRITES = {"offsets.commit.timeout.ms": 60_000, "share.coordinator.write.timeout.ms": 60_000}

DISK = ("write", "fsync")
BLOCKING = (*DISK, "pause")
# "all" is leader, coordinator and active controller at once; "follower" is none of them.
VICTIMS = ("leader", "follower", "coordinator", "controller", "all")


class Timeout(NamedTuple):
    name: str
    earliest: float  # when it takes effect, from the start of a stall
    latest: float
    faults: Sequence[str]  # those that it applies to
    victims: Sequence[str]


TIMEOUTS = [
    Timeout("election", ELECTION, 2 * ELECTION, BLOCKING, ("controller", "all")),
    Timeout("request", REQUEST, REQUEST + 0.3, BLOCKING, ("leader", "follower", "coordinator")),
    Timeout("request", REQUEST, REQUEST + 0.3, ("read",), ("leader", "follower")),
    Timeout("lag", REPLICA_LAG, REPLICA_LAG + 1, (*BLOCKING, "read"), ("leader", "follower")),
    Timeout("disk", DISK_STALL, DISK_STALL + 0.5, DISK, ("leader", "follower")),
    Timeout("session", SESSION - 0.5, SESSION, ("pause",), VICTIMS),
    Timeout(
        "transaction", TRANSACTION - 0.5, TRANSACTION + 0.5, BLOCKING, ("leader", "coordinator")
    ),
    Timeout("transaction", TRANSACTION - 0.5, TRANSACTION + 0.5, ("read",), ("leader", "all")),
    # The broker has no settings for these: kLeaveStagger for each replica, kSchemasTimeout, and
    # the transaction coordinator's kWriteTimeout.
    Timeout("handover", DISK_STALL + 3, DISK_STALL + 4, DISK, ("leader", "coordinator", "all")),
    Timeout("registry", 10, 10.3, ("fsync", "pause"), ("leader",)),
    Timeout("state", 15, 15.3, ("write",), ("coordinator",)),
]


class Stall(NamedTuple):
    fault: str
    victim: str
    end: str = "after-failover"
    seconds: float | None = None  # None: until the impatient clients have written elsewhere
    elections: int = 0  # during the stall: all leaders move to another node, then to the victim

    def __str__(self) -> str:
        return f"{self.fault}-{self.victim}-{self.end}"


def across_leader_changes() -> Iterator[Stall]:
    yield from itertools.starmap(Stall, itertools.product(BLOCKING, VICTIMS))
    for fault, victim in itertools.product((*BLOCKING, "read"), ("leader", "coordinator")):
        for count in 1, 2, 3:
            yield Stall(fault, victim, f"after-move{count}", 0.4 * (count + 1), count)


def around_timeouts() -> Iterator[Stall]:
    for timeout in TIMEOUTS:
        for fault, victim in itertools.product(timeout.faults, timeout.victims):
            yield Stall(fault, victim, f"before-{timeout.name}", timeout.earliest - MARGIN)
            yield Stall(fault, victim, f"after-{timeout.name}", timeout.latest + MARGIN)
