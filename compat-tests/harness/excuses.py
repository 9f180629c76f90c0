# SPDX-License-Identifier: Apache-2.0
"""The client errors that a run with fault injection tolerates. Each is counted and bounded.

An error belongs here only if the same client gets it from Apache Kafka: cluster/test_excuses.py
provokes each of them, with either kind of broker.
"""

import collections
import contextlib
import dataclasses
import enum
import math
import threading
import time
from collections.abc import Callable, Iterator

# A fault's effects reach a client this much after the test has seen the brokers recover.
GRACE_SECONDS = 10
FAULTS_PER_EXCUSE = 10


class Excuse(enum.Enum):
    TRANSACTION_TIMEOUT = "a transaction failed that had outlasted transaction.timeout.ms"
    OFFSET_FETCH = "librdkafka did not repeat an OffsetFetch after the coordinator had moved"


@dataclasses.dataclass
class _Fault:
    ended: float = math.inf
    claims: set[tuple[Excuse, str]] = dataclasses.field(default_factory=set)  # and by which client


class Excuses:
    """Of one run. An error is excused if a fault was injected while the failed operation ran, once
    for each client and fault, and for at most one fault in FAULTS_PER_EXCUSE, and one more.

    Threads: any.
    """

    def __init__(self, clock: Callable[[], float] = time.monotonic) -> None:
        self._clock = clock
        self._lock = threading.Lock()
        self._faults: list[_Fault] = []
        self._refused: list[str] = []

    @contextlib.contextmanager
    def fault(self) -> Iterator[None]:
        """Around the injection of one fault and the wait for the recovery."""
        fault = _Fault()
        with self._lock:
            self._faults.append(fault)
        try:
            yield
        finally:
            fault.ended = self._clock()

    def claim(self, excuse: Excuse, client: str, began: float, error: object) -> None:
        """`began`: when the client began what has now failed with `error`."""
        with self._lock:
            fault = self._faults[-1] if self._faults else None
            if fault is None or fault.ended + GRACE_SECONDS < began:
                self._refused.append(f"{client}: no fault was injected, but {error}")
            elif (excuse, client) in fault.claims:
                self._refused.append(f"{client}: a second time for one fault, {error}")
            else:
                fault.claims.add((excuse, client))
                print(f"{client}: {error}", flush=True)

    def counts(self) -> collections.Counter[Excuse]:
        """How many errors were excused."""
        with self._lock:
            return collections.Counter(
                excuse for fault in self._faults for excuse, _ in fault.claims
            )

    def check(self) -> list[str]:
        """Prints the counts, for the closing lines of `make test`. Returns what is not excused."""
        wrong = list(self._refused)
        faults = len(self._faults)
        allowed = 1 + math.ceil(faults / FAULTS_PER_EXCUSE)
        for excuse, count in self.counts().items():
            print(f"excused: {count} times in {faults} faults: {excuse.value}", flush=True)
            needed = sum(any(one is excuse for one, _ in fault.claims) for fault in self._faults)
            if needed > allowed:
                wrong.append(f"{excuse.value}: {needed} of {faults} faults, {allowed} are allowed")
        return wrong
