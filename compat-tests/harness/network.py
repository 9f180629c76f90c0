# SPDX-License-Identifier: Apache-2.0
"""The links between the nodes of a cluster, which can be cut, each way by itself.

Each node is reached through a relay. Who has opened a connection it sees by the client id of the
first request, so this works for any user on any kernel. What is sent over a link that is cut waits
for the link, as packets do that are sent again and again.
"""

import asyncio
import collections
import contextlib
import dataclasses
import functools
import re
import socket
import struct
import threading
from collections.abc import Coroutine, Iterable, Iterator
from typing import Any

from harness.ports import hold_port

CHUNK = 1 << 16
CLOSE_SECONDS = 10
# Of a request: size, API key and version, correlation id, and the length of the client id.
HEAD = struct.Struct(">ihhih")
# raft-client-3001, broker-2-fetcher-0, 2. A client may be called producer-1.
PEER = re.compile(r"(?:raft-client-|broker-)?(\d+)(?:-|$)")
CLIENTS = -1  # whoever is not a node

type Link = tuple[int, int]  # from, to
type Address = tuple[str, int]
type Stream = tuple[asyncio.StreamReader, asyncio.StreamWriter]
type Directions = list[Coroutine[Any, Any, None]]


def peer_of(client_id: str) -> int:
    """The node that calls itself so."""
    found = PEER.match(client_id)
    return int(found.group(1)) if found else CLIENTS


@dataclasses.dataclass
class _Relay:
    node: int
    target: Address
    reserved: socket.socket
    is_node_up: bool = True
    redirect: tuple[Address, bool] | None = None  # and whether clients are redirected too
    server: asyncio.Server | None = None
    is_silent: bool = False
    accepted: set[asyncio.Transport] = dataclasses.field(default_factory=set)


class Network:
    """All relays of a cluster. Threads: the test's; what is sent moves on a thread of its own."""

    def __init__(self) -> None:
        self.callers: set[str] = set()  # all client ids that were seen
        self._open: dict[Link, asyncio.Event] = collections.defaultdict(_open_event)
        self._relays: dict[Address, _Relay] = {}  # by target
        self._tasks: set[asyncio.Task[None]] = set()
        self._openers: dict[asyncio.Task[None], int] = {}  # of those, as far as they are known
        self._loop = asyncio.new_event_loop()
        self._thread = threading.Thread(target=self._loop.run_forever, daemon=True)
        self._thread.start()

    def add(self, node: int, host: str, port: int) -> int:
        """A relay for the node that listens there, or will. Returns the relay's port."""
        relay = self._relays[host, port] = _Relay(node, (host, port), hold_port(host))
        self._run(self._update(relay))
        return int(relay.reserved.getsockname()[1])

    def set_up(self, listener: Address, is_up: bool) -> None:
        """The relay of a listener that is down refuses connections, as the listener's port does."""
        if relay := self._relays.get(listener):
            relay.is_node_up = is_up
            self._run(self._update(relay))

    def cut(self, links: Iterable[Link]) -> None:
        self._run(self._set(list(links), is_open=False))

    def heal(self) -> None:
        """All links."""
        self._run(self._set([], is_open=True))

    def drop_connections_of(self, peer: int) -> None:
        """Closes those that it has opened. What waits for a link is lost."""
        self._run(self._drop(peer))

    @contextlib.contextmanager
    def redirect(self, listener: Address, target: Address, for_clients: bool) -> Iterator[None]:
        """Meanwhile new connections to the listener's relay lead to another process."""
        relay = self._relays[listener]
        relay.redirect = target, for_clients
        self._run(self._update(relay))
        try:
            yield
        finally:
            relay.redirect = None
            self._run(self._update(relay))

    @contextlib.contextmanager
    def silence(self, listener: Address) -> Iterator[None]:
        """Meanwhile no request reaches the listener. Its node's own connections work."""
        self._run(self._set_silent(self._relays[listener], True))
        try:
            yield
        finally:
            self._run(self._set_silent(self._relays[listener], False))

    def close(self) -> None:
        self._run(self._cancel())
        self._loop.call_soon_threadsafe(self._loop.stop)
        self._thread.join(CLOSE_SECONDS)
        self._loop.close()

    def _run(self, work: Coroutine[Any, Any, Any]) -> Any:
        return asyncio.run_coroutine_threadsafe(work, self._loop).result(CLOSE_SECONDS)

    async def _set(self, links: list[Link], is_open: bool) -> None:
        for link in links or list(self._open):
            if is_open:
                self._open[link].set()
            else:
                self._open[link].clear()

    async def _set_silent(self, relay: _Relay, is_silent: bool) -> None:
        relay.is_silent = is_silent
        for transport in relay.accepted:
            (transport.pause_reading if is_silent else transport.resume_reading)()

    async def _drop(self, peer: int) -> None:
        tasks = [task for task, opener in self._openers.items() if opener == peer]
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    async def _cancel(self) -> None:
        for relay in self._relays.values():
            relay.reserved.close()
            if relay.server:
                relay.server.close()
        self._relays.clear()
        for task in self._tasks:
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)

    async def _update(self, relay: _Relay) -> None:
        listens = relay.is_node_up or relay.redirect is not None
        if listens and not relay.server:
            host, port, *_ = relay.reserved.getsockname()
            accepted = functools.partial(self._accepted, relay)
            relay.server = await asyncio.start_server(accepted, host, port, limit=CHUNK)
        elif relay.server and not listens:
            # asyncio leaks a connection that it has accepted but not set up when its server closes.
            self._loop.remove_reader(relay.server.sockets[0])
            await asyncio.sleep(0)
            relay.server.close()
            relay.server = None

    async def _accepted(
        self, relay: _Relay, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        task = asyncio.current_task()
        assert task is not None
        self._tasks.add(task)
        assert isinstance(writer.transport, asyncio.Transport)
        relay.accepted.add(writer.transport)
        if relay.is_silent:
            writer.transport.pause_reading()
        try:
            with contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
                await self._relay(relay, reader, writer)
        finally:
            self._tasks.discard(task)
            relay.accepted.discard(writer.transport)
            self._openers.pop(task, None)
            writer.close()

    async def _relay(
        self, relay: _Relay, reader: asyncio.StreamReader, writer: asyncio.StreamWriter
    ) -> None:
        node, target = relay.node, relay.target
        head = await reader.readexactly(HEAD.size)
        client_id = await reader.readexactly(max(0, HEAD.unpack(head)[-1]))
        self.callers.add(client_id.decode())
        peer = peer_of(client_id.decode())
        task = asyncio.current_task()
        assert task is not None
        self._openers[task] = peer
        await self._open[peer, node].wait()
        other, for_clients = relay.redirect or (target, True)
        if for_clients or peer != CLIENTS:
            target = other
        other_reader, other_writer = await asyncio.open_connection(*target, limit=CHUNK)
        try:
            directions = self._directions(
                head + client_id, (reader, writer), (other_reader, other_writer), (peer, node)
            )
            ways = [asyncio.create_task(direction) for direction in directions]
            try:
                await asyncio.wait(ways, return_when=asyncio.FIRST_COMPLETED)
            finally:
                for way in ways:
                    way.cancel()
                await asyncio.gather(*ways, return_exceptions=True)
        finally:
            other_writer.close()

    def _directions(self, first: bytes, client: Stream, server: Stream, link: Link) -> Directions:
        """What moves the bytes of a connection. `first` has been read from the client already."""
        server[1].write(first)
        return [
            self._pass_on(client[0], server[1], link),
            self._pass_on(server[0], client[1], (link[1], link[0])),
        ]

    async def _pass_on(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, link: Link, /
    ) -> None:
        """Until one side has closed the connection."""
        while data := await reader.read(CHUNK):
            await self._open[link].wait()
            writer.write(data)
            await writer.drain()
        await self._open[link].wait()


def _open_event() -> asyncio.Event:
    event = asyncio.Event()
    event.set()
    return event
