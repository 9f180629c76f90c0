# SPDX-License-Identifier: Apache-2.0
"""The base of the workloads of test_stalls.py, and the event loop that runs them.

All clients share one thread. With a thread each, any that is descheduled while it holds the GIL
would stall the others, and under stalls/run.py none would make progress.
"""

import abc
import asyncio
import contextlib
import itertools
import random
import threading
import traceback
from collections.abc import Awaitable, Callable, Iterator, Sequence
from typing import Any

from harness.cluster import SETTLE_SECONDS
from harness.deployment import UnavailableError
from harness.history import Entries, History
from stall_client import Client, Endpoint
from stall_matrix import REQUEST

PAUSE_SECONDS_MAX = 0.4
# One writer waits for the stalled node. The other gives up, and writes to its successor.
WRITERS = {"patient": SETTLE_SECONDS, "impatient": REQUEST}


@contextlib.contextmanager
def client_loop() -> Iterator[Callable[[Awaitable[Any]], Any]]:
    """Yields a function that awaits something on the loop, for up to SETTLE_SECONDS."""
    with contextlib.closing(asyncio.new_event_loop()) as loop:
        thread = threading.Thread(target=loop.run_forever, daemon=True)
        thread.start()

        def run(work: Awaitable[Any]) -> Any:
            limited = asyncio.wait_for(work, SETTLE_SECONDS)
            return asyncio.run_coroutine_threadsafe(limited, loop).result()

        try:
            yield run
        finally:
            loop.call_soon_threadsafe(loop.stop)
            thread.join()


class Workload(abc.ABC):
    """Two writers, and a reader on each node. Threads: the loop's; any may read attributes."""

    def __init__(self, name: str, endpoints: Sequence[Endpoint]) -> None:
        self.name = name
        self.endpoints = endpoints
        self.history = History()
        self.served: dict[str, int] = {}  # successes, by the name of the client
        self.failures: list[str] = []
        self._numbers = itertools.count()
        self._pauses = random.Random(name)
        self._tasks: dict[Client, asyncio.Task[None]] = {}
        self._clients: list[Client] = []
        self.admin = self.connect()  # for setup and checks

    @abc.abstractmethod
    async def write(self, client: Client) -> None: ...

    @abc.abstractmethod
    async def read(self, client: Client) -> None: ...

    @abc.abstractmethod
    async def check(self) -> list[str]:
        """What is wrong with the final state. REQUIRES: stopped."""

    async def start(self) -> None:
        for name, timeout in WRITERS.items():
            self.spawn(f"{name} writer", self.write, self.connect(timeout))
        for one in self.endpoints:
            self.spawn(f"reader {one.node}", self.read, self.connect(only=one))

    async def stop(self) -> None:
        for task in self._tasks.values():
            task.cancel()
        await asyncio.gather(*self._tasks.values(), return_exceptions=True)
        for client in self._clients:
            client.close()

    def connect(self, timeout: float = SETTLE_SECONDS, only: Endpoint | None = None) -> Client:
        client = Client([only] if only else self.endpoints, timeout)
        self._clients.append(client)
        return client

    def new_value(self) -> str:
        return f"{self.name}_{next(self._numbers)}"

    def acknowledged(self, client: Client, entries: Entries) -> None:
        self.history.note(f"acknowledged by node {client.node}", entries)
        self.succeeded(client)

    def saw(self, client: Client, entries: Entries) -> None:
        self.history.note(f"read from node {client.node}", entries)

    def succeeded(self, client: Client) -> None:
        self.served[self._tasks[client].get_name()] += 1

    async def pause(self) -> None:
        """Keeps the rate low."""
        await asyncio.sleep(self._pauses.uniform(0, PAUSE_SECONDS_MAX))

    def spawn(self, name: str, work: Callable[[Client], Awaitable[None]], client: Client) -> None:
        """`work` is repeated when it returns or raises UnavailableError."""

        async def run() -> None:
            try:
                while True:
                    with contextlib.suppress(UnavailableError):
                        await work(client)
                    await self.pause()
            except Exception:
                self.failures.append(f"{name} failed: {traceback.format_exc()}")

        self.served[name] = 0
        self._tasks[client] = asyncio.create_task(run(), name=name)
