# SPDX-License-Identifier: Apache-2.0
"""Any request in any version, written and read by the project's own schema files.

    client = WireClient("127.0.0.1:9092", "tester")
    answer = client.call("ListGroups", 5, StatesFilter=["Stable"])

Messages are dictionaries by the schema's field names; what is left out has its default. Uuids are
texts as Kafka prints them (22 characters), bytes are bytes.
"""

import base64
import functools
import pathlib
import socket
import ssl
import struct
import sys
from collections.abc import Mapping, Sequence

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "protocol" / "gen"))
from schema import Field, Message, contains, parse

# What a field holds, and the fields of a message or a struct.
type Value = bool | int | float | str | bytes | Sequence[Value] | Fields | None
type Fields = Mapping[str, Value]

ANSWER_SECONDS = 60
NUMBERS = {
    "i8": ">b",
    "i16": ">h",
    "u16": ">H",
    "i32": ">i",
    "u32": ">I",
    "i64": ">q",
    "f64": ">d",
    "bool": ">?",
}
ZERO_UUID = base64.urlsafe_b64encode(bytes(16)).decode().rstrip("=")


@functools.cache
def messages() -> dict[str, Message]:
    """All messages of the schema by name."""
    found = {}
    for path in sorted((ROOT / "protocol" / "schema").rglob("*.gks")):
        for message in parse(path.read_text(encoding="utf-8"), path.name):
            found[message.name] = message
    return found


def versions(api: str) -> range:
    """All versions of an API."""
    first, last = messages()[api + "Request"].valid
    return range(first, last + 1)


def encode(name: str, version: int, fields: Fields) -> bytes:
    return _Encoder(messages()[name], version).fields(messages()[name].fields, fields)


def decode(name: str, version: int, data: bytes) -> Fields:
    """Raises ValueError unless `data` is exactly one such message."""
    decoder = _Decoder(messages()[name], version, data)
    fields = decoder.fields(messages()[name].fields)
    if decoder.at != len(data):
        raise ValueError(f"{name} v{version}: {len(data) - decoder.at} bytes are left over")
    return fields


def encode_request(api: str, version: int, fields: Fields) -> tuple[int, bytes]:
    """The API key, and what follows the client id."""
    request = messages()[api + "Request"]
    assert request.key is not None
    tags = b"\0" if _is_flexible(request, version) else b""
    return request.key, tags + encode(request.name, version, fields)


def frame_of(key: int, version: int, correlation_id: int, client_id: bytes, body: bytes) -> bytes:
    frame = struct.pack(">hhih", key, version, correlation_id, len(client_id)) + client_id + body
    return struct.pack(">i", len(frame)) + frame


def decode_response(api: str, version: int, frame: bytes) -> Fields:
    response = messages()[api + "Response"]
    has_tags = _is_flexible(response, version) and api != "ApiVersions"
    return decode(response.name, version, frame[5 if has_tags else 4 :])


class WireClient:
    """One connection. A request that the broker will not answer ends it: EOFError."""

    def __init__(
        self, address: str, client_id: str, answer_seconds: float = ANSWER_SECONDS
    ) -> None:
        host, port = address.rsplit(":", 1)
        self.socket = socket.create_connection((host.strip("[]"), int(port)), answer_seconds)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._client_id = client_id.encode()
        self._correlation_id = 0

    def start_tls(self, context: ssl.SSLContext) -> None:
        self.socket = context.wrap_socket(self.socket)

    def call(self, api: str, version: int, **fields: Value) -> Fields:
        self.send(api, version, fields)
        return self.receive(api, version)

    def send(self, api: str, version: int, fields: Fields) -> None:
        key, body = encode_request(api, version, fields)
        self.send_encoded(key, version, body)

    def call_encoded(self, key: int, version: int, body: bytes) -> bytes:
        """For loads, which must not measure the codec. Returns what follows the correlation id."""
        self.send_encoded(key, version, body)
        return self.read_frame()[4:]

    def send_encoded(self, key: int, version: int, body: bytes) -> None:
        self._correlation_id += 1
        self.socket.sendall(frame_of(key, version, self._correlation_id, self._client_id, body))

    def read_frame(self) -> bytes:
        return self.read(struct.unpack(">i", self.read(4))[0])

    def receive(self, api: str, version: int) -> Fields:
        return decode_response(api, version, self.read_frame())

    def close(self) -> None:
        self.socket.close()

    def read(self, size: int) -> bytes:
        data = bytearray()
        while len(data) < size:
            chunk = self.socket.recv(size - len(data))
            if not chunk:
                raise EOFError("the broker closed the connection")
            data += chunk
        return bytes(data)


def _is_flexible(message: Message, version: int) -> bool:
    return message.first_flexible is not None and version >= message.first_flexible


def _default(field: Field) -> Value:
    text = field.default
    if text == "null":
        return None
    if field.is_array:
        return []
    if field.type == "bool":
        return text == "true"
    if field.type in NUMBERS:
        return float(text or 0) if field.type == "f64" else int(text or 0)
    if field.type == "string":
        return (text or "").strip('"')
    zeros: Fields = {"bytes": b"", "records": None, "uuid": ZERO_UUID}
    return zeros.get(field.type, {})


def _varint(number: int) -> bytes:
    data = b""
    while number > 127:
        data += bytes([number & 127 | 128])
        number >>= 7
    return data + bytes([number])


class _Codec:
    def __init__(self, message: Message, version: int) -> None:
        self.version = version
        self.flexible = _is_flexible(message, version)
        self._structs = {struct_.name: struct_.fields for struct_ in message.structs}

    def members(self, field: Field) -> list[Field]:
        return field.fields or self._structs[field.base]

    def is_flexible(self, field: Field) -> bool:
        return self.flexible and "flex:none" not in field.flags


class _Encoder(_Codec):
    def fields(self, fields: list[Field], values: Fields) -> bytes:
        unknown = set(values) - {field.name for field in fields}
        if unknown:
            raise ValueError(f"there is no field {unknown}")
        data, tagged = b"", []
        for field in fields:
            if not contains(field.versions, self.version):
                continue
            value = values.get(field.name, _default(field))
            if not contains(field.tagged, self.version):
                data += self._value(field, value)
            elif field.name in values:
                tagged.append((field.tag, self._value(field, value)))
        if self.flexible:
            data += _varint(len(tagged)) + b"".join(
                _varint(tag) + _varint(len(value)) + value for tag, value in sorted(tagged)
            )
        return data

    def _value(self, field: Field, value: Value) -> bytes:
        if not field.is_array:
            return self._one(field, value)
        if value is not None and not isinstance(value, list | tuple | range):
            raise TypeError(f"{field.name} is an array, not {value!r}")
        size = -1 if value is None else len(value)
        head = _varint(size + 1) if self.is_flexible(field) else struct.pack(">i", size)
        return head + b"".join(self._one(field, one) for one in value or [])

    def _one(self, field: Field, value: Value) -> bytes:
        kind = field.base
        if kind in NUMBERS:
            return struct.pack(NUMBERS[kind], value)
        if kind == "uuid" and isinstance(value, str):
            return base64.urlsafe_b64decode(value + "==")
        if kind in ("string", "bytes", "records") and isinstance(value, str | bytes | None):
            data = value.encode() if isinstance(value, str) else value
            size = -1 if data is None else len(data)
            if self.is_flexible(field):
                return _varint(size + 1) + (data or b"")
            return struct.pack(">h" if kind == "string" else ">i", size) + (data or b"")
        if value is None:
            return b"\xff"
        if not isinstance(value, Mapping):
            raise TypeError(f"{field.name} is a {kind}, not {value!r}")
        can_be_null = not field.is_array and contains(field.null, self.version)
        return (b"\x01" if can_be_null else b"") + self.fields(self.members(field), value)


class _Decoder(_Codec):
    def __init__(self, message: Message, version: int, data: bytes) -> None:
        super().__init__(message, version)
        self._data = data
        self.at = 0

    def fields(self, fields: list[Field]) -> Fields:
        values: dict[str, Value] = {}
        tagged: dict[int, Field] = {}
        for field in fields:
            if not contains(field.versions, self.version):
                continue
            if contains(field.tagged, self.version):
                tagged[field.tag] = field
                values[field.name] = _default(field)
            else:
                values[field.name] = self._value(field)
        for _ in range(self._varint() if self.flexible else 0):
            tag, size = self._varint(), self._varint()
            if tag in tagged:
                values[tagged[tag].name] = self._value(tagged[tag])
            else:
                values[f"tag {tag}"] = self._take(size)
        return values

    def _value(self, field: Field) -> Value:
        if not field.is_array:
            return self._one(field)
        size = self._varint() - 1 if self.is_flexible(field) else self._int(4)
        return None if size < 0 else [self._one(field) for _ in range(size)]

    def _one(self, field: Field) -> Value:
        kind = field.base
        if kind in NUMBERS:
            form = NUMBERS[kind]
            number: float = struct.unpack(form, self._take(struct.calcsize(form)))[0]
            return number
        if kind == "uuid":
            return base64.urlsafe_b64encode(self._take(16)).decode().rstrip("=")
        if kind in ("string", "bytes", "records"):
            if self.is_flexible(field):
                size = self._varint() - 1
            else:
                size = self._int(2 if kind == "string" else 4)
            data = None if size < 0 else self._take(size)
            return data.decode() if kind == "string" and data is not None else data
        can_be_null = not field.is_array and contains(field.null, self.version)
        if can_be_null and self._int(1) < 0:
            return None
        return self.fields(self.members(field))

    def _take(self, size: int) -> bytes:
        if size > len(self._data) - self.at:
            raise ValueError(f"{size} bytes are wanted, {len(self._data) - self.at} are left")
        self.at += size
        return self._data[self.at - size : self.at]

    def _int(self, size: int) -> int:
        return int.from_bytes(self._take(size), "big", signed=True)

    def _varint(self) -> int:
        number = shift = 0
        while True:
            byte = self._take(1)[0]
            number |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return number
