# SPDX-License-Identifier: Apache-2.0
"""msk_server.py PORT BROKER_PORT PEM: TLS and IAM in front of a plaintext listener.

It accepts a token if AWS's signer makes the same one at the same time, from the environment's keys.
"""

import asyncio
import base64
import contextlib
import os
import ssl
import struct
import sys
import urllib.parse
from unittest import mock

from aws_msk_iam_sasl_signer import MSKAuthTokenProvider

SASL_HANDSHAKE, API_VERSIONS, SASL_AUTHENTICATE = 17, 18, 36
SASL_AUTHENTICATION_FAILED = 58
SESSION_MS = 500


def parts_of(token: str) -> dict[str, str]:
    address, query = base64.urlsafe_b64decode(token + "==").decode().split("?")
    return dict(urllib.parse.parse_qsl(query)) | {"address": address, "User-Agent": "any"}


def is_valid(message: bytes) -> bool:
    token = message.decode().removeprefix("n,,\1auth=Bearer ").removesuffix("\1\1")
    given = parts_of(token)
    with mock.patch("botocore.auth.SIGV4_TIMESTAMP", given["X-Amz-Date"]):
        expected, _ = MSKAuthTokenProvider.generate_auth_token(os.environ["AWS_REGION"])
    return given == parts_of(expected) and "=" not in token


async def read_frame(reader: asyncio.StreamReader) -> bytes:
    return await reader.readexactly(int.from_bytes(await reader.readexactly(4)))


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    from_broker, to_broker = await asyncio.open_connection("127.0.0.1", int(sys.argv[2]))
    is_authenticated = False
    with (
        contextlib.suppress(EOFError, OSError),
        contextlib.closing(writer),
        contextlib.closing(to_broker),
    ):
        while request := await read_frame(reader):
            key, _, correlation_id, id_bytes = struct.unpack_from(">hhih", request)
            if key == SASL_HANDSHAKE and request.endswith(b"OAUTHBEARER"):
                response = struct.pack(">ihi", correlation_id, 0, 0)
            elif key == SASL_AUTHENTICATE:
                print("renewal" if is_authenticated else "login", flush=True)
                is_authenticated = is_valid(request[14 + id_bytes :])
                error = 0 if is_authenticated else SASL_AUTHENTICATION_FAILED
                response = struct.pack(">ihhiq", correlation_id, error, -1, 0, SESSION_MS)
            elif is_authenticated or key == API_VERSIONS:
                to_broker.write(len(request).to_bytes(4) + request)
                response = await read_frame(from_broker)
            else:
                return
            writer.write(len(response).to_bytes(4) + response)


async def main() -> None:
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(sys.argv[3])
    server = await asyncio.start_server(serve, "127.0.0.1", int(sys.argv[1]), ssl=context)
    await server.serve_forever()


asyncio.run(main())
