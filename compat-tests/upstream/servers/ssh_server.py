# SPDX-License-Identifier: Apache-2.0
"""ssh_server.py PORT TARGET_PORT: for `ssh -D`. It forwards to one port of this machine."""

import asyncio
import sys

import asyncssh


class Forwarder(asyncssh.SSHServer):
    def begin_auth(self, _: str) -> bool:
        return False

    def connection_requested(self, host: str, port: int, *_: object) -> bool:
        print("forwarding to", host, flush=True)
        return (host, port) == ("localhost", int(sys.argv[2]))


async def main() -> None:
    key = asyncssh.generate_private_key("ssh-ed25519")
    await asyncssh.create_server(
        Forwarder, "127.0.0.1", int(sys.argv[1]), server_host_keys=[key], reuse_address=True
    )
    await asyncio.Event().wait()


asyncio.run(main())
