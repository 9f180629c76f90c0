# SPDX-License-Identifier: Apache-2.0
"""The network in front of upstream's plaintext listener: down, slow or lossy at will."""

import asyncio
import collections
import contextlib
import struct
from collections.abc import Iterator

from harness.network import CLIENTS, Address, Directions, Link, Network, Stream

UPSTREAM = 0  # its node in the network
PRODUCE, FETCH = 0, 1
REQUEST_HEADER = struct.Struct(">ihhi")  # size, API key, version, correlation id


class Relay(Network):
    """A response is lost together with its connection."""

    def __init__(self, listener: Address) -> None:
        super().__init__()
        self._listener = listener
        self.address = f"{listener[0]}:{self.add(UPSTREAM, *listener)}"
        self.reset()

    def reset(self) -> None:
        self.delay_seconds = 0.0  # of each response
        self.lose_every: dict[int, int] = {}  # API key -> n: every nth response is lost
        self.outage_after_loss = False  # a lost response takes the relay down
        self.responses: collections.Counter[int] = collections.Counter()  # by API key
        self.response_bytes = 0
        self.lost = 0
        self.up()

    def up(self) -> None:
        self._is_down = False
        self.set_up(self._listener, True)
        self.heal()

    def down(self) -> None:
        """Closes all connections and refuses new ones."""
        self._is_down = True
        self.set_up(self._listener, False)
        self.drop_connections_of(CLIENTS)

    @contextlib.contextmanager
    def outage(self) -> Iterator[None]:
        self.down()
        yield
        self.up()

    def stall(self) -> None:
        """Connections stay open, but nothing moves until up()."""
        self.cut([(CLIENTS, UPSTREAM)])

    def _directions(self, first: bytes, client: Stream, server: Stream, link: Link) -> Directions:
        api_keys: dict[int, int] = {}  # by correlation id

        async def requests() -> None:
            frame = await _read_frame(client[0], first)
            while True:
                await self._open[link].wait()
                if self._is_down:
                    return
                _, api_key, _, correlation_id = REQUEST_HEADER.unpack_from(frame)
                api_keys[correlation_id] = api_key
                server[1].write(frame)
                await server[1].drain()
                frame = await _read_frame(client[0])

        async def responses() -> None:
            while True:
                frame = await _read_frame(server[0])
                await asyncio.sleep(self.delay_seconds)
                await self._open[link].wait()
                if self._is_down or self._loses(api_keys.pop(int.from_bytes(frame[4:8]))):
                    return
                self.response_bytes += len(frame)
                client[1].write(frame)
                await client[1].drain()

        return [requests(), responses()]

    def _loses(self, api_key: int) -> bool:
        self.responses[api_key] += 1
        every = self.lose_every.get(api_key)
        if not every or self.responses[api_key] % every:
            return False
        self._is_down |= self.outage_after_loss
        self.lost += 1
        return True


async def _read_frame(reader: asyncio.StreamReader, start: bytes = b"") -> bytes:
    start = start or await reader.readexactly(4)
    return start + await reader.readexactly(4 + int.from_bytes(start[:4]) - len(start))


class DelayedRelay(Network):
    """Adds latency without limiting bandwidth."""

    def __init__(self, target_port: int, round_trip_seconds: float) -> None:
        super().__init__()
        self._delay = round_trip_seconds / 2
        self.relayed_bytes = 0  # in both directions
        self.port = self.add(UPSTREAM, "127.0.0.1", target_port)

    async def _pass_on(
        self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter, _link: Link
    ) -> None:
        while data := await reader.read(1 << 20):
            self.relayed_bytes += len(data)
            self._loop.call_later(self._delay, writer.write, data)
        await asyncio.sleep(self._delay)
