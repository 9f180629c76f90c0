# SPDX-License-Identifier: Apache-2.0
"""A bucket on loopback that fails on demand. It does not check signatures."""

import base64
import collections
import contextlib
import hashlib
import http.server
import threading
import time
import urllib.parse
from collections.abc import Callable

from harness.records import crc32c

PAGE_KEYS = 3
Response = tuple[int, bytes]


def error(status: int, code: str) -> Response:
    return status, f"<Error><Code>{code}</Code></Error>".encode()


def etag(data: bytes) -> str:
    return f'"{hash(data[: 1 << 20])}"'


class S3Mock(http.server.ThreadingHTTPServer):
    """`fault` decides about each request: "", "refuse", "drop" (its response) or "repeat"."""

    request_queue_size = 64

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.endpoint = f"http://127.0.0.1:{self.server_port}"
        self.objects: dict[str, bytes] = {}
        self.fault: Callable[[], str] = str
        self.refusal = error(503, "SlowDown")
        self.session_tokens: set[str | None] = set()
        self.verified_bytes_max = 1 << 30
        self.knows_crc32c = True
        self.region = ""  # if set, the only one that requests may be signed for
        self.unverified: set[str] = set()
        self.delay_seconds = 0.0
        self.requests: collections.Counter[str] = collections.Counter()  # by method
        self.sent_bytes = 0
        self.lock = threading.Lock()  # who holds it makes the store hang
        threading.Thread(target=self.serve_forever, args=[0.05]).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class _Handler(http.server.BaseHTTPRequestHandler):
    server: S3Mock
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):  # brokers are killed
            super().handle()

    def log_message(self, *_: object) -> None:
        pass

    def do_GET(self) -> None:
        self._serve(self._get)

    def do_PUT(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self._serve(lambda: self._put(body))

    def do_DELETE(self) -> None:
        self._serve(self._delete)

    def _serve(self, act: Callable[[], Response]) -> None:
        time.sleep(self.server.delay_seconds)
        with self.server.lock:
            self.server.requests[self.command] += 1
            fault = self.server.fault()
            if self.server.region not in self.headers["Authorization"]:
                act = self._name_region
            self.server.session_tokens.add(self.headers["x-amz-security-token"])
            if fault == "repeat":
                act()
            status, body = self.server.refusal if fault == "refuse" else act()
            self.server.sent_bytes += len(body)
            stored = self.server.objects.get(self.path, b"")
        if fault == "drop":
            self.close_connection = True
            return
        self.send_response(status)
        self.send_header("ETag", etag(stored))
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def _name_region(self) -> Response:
        code = "<Code>AuthorizationHeaderMalformed</Code>"
        return 400, f"<Error>{code}<Region>{self.server.region}</Region></Error>".encode()

    def _get(self) -> Response:
        bucket, _, query = self.path.partition("?")
        if query:
            return self._list(bucket, dict(urllib.parse.parse_qsl(query)))
        if (data := self.server.objects.get(self.path)) is None:
            return error(404, "NoSuchKey")
        if "Range" not in self.headers:
            return 200, data
        first, last = map(int, self.headers["Range"].removeprefix("bytes=").split("-"))
        return 206, data[first : last + 1]

    def _list(self, bucket: str, query: dict[str, str]) -> Response:
        after = query.get("continuation-token", "")
        prefix = bucket + query["prefix"]
        keys = [one.removeprefix(bucket) for one in self.server.objects if one.startswith(prefix)]
        keys = sorted(key for key in keys if key > after)
        text = "".join(f"<Contents><Key>{key}</Key></Contents>" for key in keys[:PAGE_KEYS])
        text += f"<IsTruncated>{str(len(keys) > PAGE_KEYS).lower()}</IsTruncated>"
        if len(keys) > PAGE_KEYS:
            text += f"<NextContinuationToken>{keys[PAGE_KEYS - 1]}</NextContinuationToken>"
        return 200, f"<ListBucketResult>{text}</ListBucketResult>".encode()

    def _is_intact(self, body: bytes) -> bool:
        if md5 := self.headers["Content-MD5"]:
            return base64.b64decode(md5) == hashlib.md5(body, usedforsecurity=False).digest()
        if self.server.knows_crc32c:
            crc = base64.b64decode(self.headers["x-amz-checksum-crc32c"])
            return int.from_bytes(crc) == crc32c(body)
        self.server.unverified.add(self.path)
        return True

    def _put(self, body: bytes) -> Response:
        if len(body) <= self.server.verified_bytes_max and not self._is_intact(body):
            return error(400, "BadDigest")
        present = self.server.objects.get(self.path)
        if "If-None-Match" in self.headers and present is not None:
            return error(412, "PreconditionFailed")
        if "If-Match" in self.headers and self.headers["If-Match"] != etag(present or b""):
            return error(412, "PreconditionFailed")
        self.server.objects[self.path] = body
        return 200, b""

    def _delete(self) -> Response:
        self.server.objects.pop(self.path, None)
        return 204, b""
