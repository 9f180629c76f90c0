# SPDX-License-Identifier: Apache-2.0
"""Record batches for raw Produce requests, and what raw Fetch answers hold."""

import dataclasses
import gzip
import struct
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

GZIP, TRANSACTIONAL, CONTROL = 0x01, 0x10, 0x20  # of a batch's attributes
ABORT, COMMIT = 0, 1  # types of the markers that end a transaction
HEADER = struct.Struct(">qiibIhiqqqhii")

_CASTAGNOLI = 0x82F63B78  # reflected
# Of records without a time of their own: the same for all brokers, and too young for retention.
BEGAN_MS = int(time.time() * 1000)


def _table() -> Iterator[int]:
    for byte in range(256):
        value = byte
        for _ in range(8):
            value = value >> 1 ^ (_CASTAGNOLI if value & 1 else 0)
        yield value


_TABLE = list(_table())


def crc32c(data: bytes) -> int:
    value = 0xFFFFFFFF
    for byte in data:
        value = _TABLE[(value ^ byte) & 0xFF] ^ value >> 8
    return value ^ 0xFFFFFFFF


def varint(number: int) -> bytes:
    number = number << 1 ^ number >> 63
    out = b""
    while number > 127:
        out += bytes([number & 127 | 128])
        number >>= 7
    return out + bytes([number])


class NewRecord(NamedTuple):
    key: bytes | None
    value: bytes | None
    headers: Sequence[tuple[str, bytes | None]] = ()


def _sized(data: bytes | None) -> bytes:
    return varint(-1) if data is None else varint(len(data)) + data


def batch(
    values: Sequence[bytes | None],
    timestamp: int = BEGAN_MS,
    producer_id: int = -1,
    epoch: int = -1,
    sequence: int = -1,
    attributes: int = 0,
    key: bytes | None = None,
) -> bytes:
    """A batch of records that all have this key."""
    new = [NewRecord(key, value) for value in values]
    return batch_of(new, timestamp, producer_id, epoch, sequence, attributes)


def batch_of(
    new: Sequence[NewRecord],
    timestamp: int = BEGAN_MS,
    producer_id: int = -1,
    epoch: int = -1,
    sequence: int = -1,
    attributes: int = 0,
    compressed: bool = False,
) -> bytes:
    parts = []
    for delta, (key, value, headers) in enumerate(new):
        body = b"\0\0" + varint(delta) + _sized(key) + _sized(value) + varint(len(headers))
        for name, data in headers:
            body += _sized(name.encode()) + _sized(data)
        parts.append(_sized(body))
    records = b"".join(parts)
    if compressed:
        records, attributes = gzip.compress(records, 1), attributes | GZIP
    checked = (
        struct.pack(
            ">hiqqqhii",
            attributes,
            len(new) - 1,
            timestamp,
            timestamp,
            producer_id,
            epoch,
            sequence,
            len(new),
        )
        + records
    )
    return struct.pack(">qiibI", 0, 9 + len(checked), -1, 2, crc32c(checked)) + checked


@dataclasses.dataclass(frozen=True)
class Batch:
    """One stored batch."""

    base_offset: int
    next_offset: int
    attributes: int
    producer_id: int
    epoch: int
    sequence: int
    records: list[tuple[bytes | None, bytes | None]]  # keys and values

    @property
    def is_control(self) -> bool:
        return bool(self.attributes & CONTROL)


def batches(data: bytes) -> Iterator[Batch]:
    """The whole, uncompressed batches in an answer to Fetch, which may end with a part of one."""
    at = 0
    while at + HEADER.size <= len(data):
        (base, length, _, _, _, attributes, last, _, _, producer_id, epoch, sequence, count) = (
            HEADER.unpack_from(data, at)
        )
        end = at + 12 + length
        if end > len(data):
            return
        yield Batch(
            base,
            base + last + 1,
            attributes,
            producer_id,
            epoch,
            sequence,
            list(_records(data[at + HEADER.size : end], count)),
        )
        at = end


def _records(data: bytes, count: int) -> Iterator[tuple[bytes | None, bytes | None]]:
    at = 0
    for _ in range(count):
        length, at = _read_varint(data, at)
        end = at + length
        at += 1  # attributes
        for _ in range(2):  # deltas of timestamp and offset
            _, at = _read_varint(data, at)
        fields: list[bytes | None] = []
        for _ in range(2):
            size, at = _read_varint(data, at)
            fields.append(None if size < 0 else data[at : at + size])
            at += max(size, 0)
        yield fields[0], fields[1]
        at = end


def _read_varint(data: bytes, at: int) -> tuple[int, int]:
    """The number at this place, and the place behind it."""
    number = shift = 0
    while True:
        byte = data[at]
        at += 1
        number |= (byte & 127) << shift
        shift += 7
        if byte < 128:
            return number >> 1 ^ -(number & 1), at


def without_default_time(data: bytes) -> bytes:
    """The same bytes in every run: BEGAN_MS becomes zero, and so does a correct CRC."""
    out = b""
    while len(data) >= HEADER.size:
        offset, length, epoch, magic, crc, *checked = HEADER.unpack_from(data)
        one, data = data[: 12 + length], data[12 + length :]
        checked = [0 if field == BEGAN_MS else field for field in checked]
        out += HEADER.pack(offset, length, epoch, magic, crc ^ crc32c(one[21:]), *checked)
        out += one[HEADER.size :]
    return out + data
