# SPDX-License-Identifier: Apache-2.0
"""When a JVM counts as warm: its rate has stopped rising and its JIT compiler is nearly idle."""

from typing import NamedTuple

import machine

RISE_MAX = 1.05
COMPILER_CORES_MAX = 0.1


class Window(NamedTuple):
    """One unmeasured run of a load."""

    rate: float
    compiler_cores: float


def is_warm(windows: list[Window], steady: int) -> bool:
    """Whether the last `steady` windows were no faster than the best before them. The rate alone
    would not do: it has long plateaus while the compiler competes with the load for the cores."""
    earlier, last = windows[:-steady], windows[-steady:]
    return (
        bool(earlier)
        and max(one.rate for one in last) <= RISE_MAX * max(one.rate for one in earlier)
        and sum(one.compiler_cores for one in last) / steady <= COMPILER_CORES_MAX
    )


def compiler_seconds(pids: list[int]) -> float:
    """CPU time of HotSpot's compiler threads in these processes; 0 if none is a JVM."""
    threads = [thread for pid in pids for thread in machine.processes(f"/proc/{pid}/task")]
    return sum(one.cpu_ticks for one in threads if " CompilerThre" in one.name) / machine.TICKS
