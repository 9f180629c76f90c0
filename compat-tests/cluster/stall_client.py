# SPDX-License-Identifier: Apache-2.0
"""A client of raw requests that finds its leader or coordinator by trying each node in turn."""

import asyncio
import contextlib
import http
import json
import threading
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from confluent_kafka import KafkaError

from harness import share, wire
from harness.cluster import SETTLE_SECONDS
from harness.deployment import UnavailableError
from harness.network import Address, Stream

RETRY_SECONDS = 0.1
# Any other error fails the test, unless the caller allows it.
RETRIABLE = {
    KafkaError.UNKNOWN_TOPIC_OR_PART,
    KafkaError.NOT_LEADER_FOR_PARTITION,
    KafkaError.REQUEST_TIMED_OUT,
    KafkaError.COORDINATOR_LOAD_IN_PROGRESS,
    KafkaError.COORDINATOR_NOT_AVAILABLE,
    KafkaError.NOT_COORDINATOR,
    KafkaError.NOT_ENOUGH_REPLICAS,
    KafkaError.NOT_ENOUGH_REPLICAS_AFTER_APPEND,
    KafkaError.NOT_CONTROLLER,
    KafkaError.CONCURRENT_TRANSACTIONS,
    KafkaError.KAFKA_STORAGE_ERROR,
    KafkaError.FENCED_LEADER_EPOCH,
    KafkaError.OFFSET_NOT_AVAILABLE,
    KafkaError.UNSTABLE_OFFSET_COMMIT,
}


class Endpoint(NamedTuple):
    node: int
    kafka: Address
    registry: Address


class Client:
    """After a retriable failure it turns to the next node and raises UnavailableError."""

    # Between stalls no client gives up early: on a busy machine it might never be served.
    during_stall = threading.Event()

    def __init__(
        self, endpoints: Sequence[Endpoint], stall_timeout: float = SETTLE_SECONDS
    ) -> None:
        self.stall_timeout = stall_timeout
        self._endpoints = list(endpoints)
        self._stream: Stream | None = None

    @property
    def timeout(self) -> float:
        """For the broker; the client itself waits a little longer."""
        return self.stall_timeout if self.during_stall.is_set() else SETTLE_SECONDS

    @property
    def node(self) -> int:
        return self._endpoints[0].node

    def close(self) -> None:
        if self._stream:
            self._stream[1].close()
        self._stream = None

    def rotate(self) -> None:
        if len(self._endpoints) > 1:
            self.close()
            self._endpoints.append(self._endpoints.pop(0))

    async def pipeline(
        self, api: str, version: int, requests: Sequence[Mapping[str, Any]]
    ) -> list[Any]:
        """All are in flight at once. Error codes are left to the caller."""
        try:
            async with asyncio.timeout(self.timeout + 0.2):
                self._stream = self._stream or await asyncio.open_connection(
                    *self._endpoints[0].kafka
                )
                reader, writer = self._stream
                for request in requests:
                    key, body = wire.encode_request(api, version, request)
                    writer.write(wire.frame_of(key, version, 0, b"test", body))
                responses = []
                for _ in requests:
                    frame = await reader.readexactly(int.from_bytes(await reader.readexactly(4)))
                    responses.append(wire.decode_response(api, version, frame))
                return responses
        except (OSError, EOFError) as error:
            self.close()
            raise self._unavailable(error) from error

    def check(self, response: Any, allowed: Collection[int] = ()) -> Any:
        if codes := share.errors(response) - set(allowed):
            assert codes <= RETRIABLE, f"node {self.node} responded with {response}"
            raise self._unavailable(codes)
        return response

    async def call(
        self, api: str, version: int, allowed: Collection[int] = (), **fields: Any
    ) -> Any:
        (response,) = await self.pipeline(api, version, [fields])
        return self.check(response, allowed)

    async def retry(self, api: str, version: int, **fields: Any) -> Any:
        while True:
            with contextlib.suppress(UnavailableError):
                return await self.call(api, version, **fields)
            await asyncio.sleep(RETRY_SECONDS)

    async def registry(self, path: str, body: object = None) -> Any:
        """A GET, or a POST of `body`."""
        method, text = ("POST", json.dumps(body)) if body else ("GET", "")
        headers = f"Content-Type: application/json\r\nContent-Length: {len(text)}"
        with contextlib.suppress(OSError):
            async with asyncio.timeout(self.timeout):
                reader, writer = await asyncio.open_connection(*self._endpoints[0].registry)
                with contextlib.closing(writer):
                    writer.write(f"{method} {path} HTTP/1.0\r\n{headers}\r\n\r\n{text}".encode())
                    head, _, content = (await reader.read()).partition(b"\r\n\r\n")
            if head and int(head.split()[1]) < http.HTTPStatus.INTERNAL_SERVER_ERROR:
                return json.loads(content)
        raise self._unavailable(path)

    def _unavailable(self, why: object) -> UnavailableError:
        error = UnavailableError(f"node {self.node}: {why!r}")
        self.rotate()
        return error
