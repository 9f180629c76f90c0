# SPDX-License-Identifier: Apache-2.0
"""Ports that the system picks, and gives to nobody else: suites run side by side."""

import socket


def hold_port(host: str, port: int = 0) -> socket.socket:
    """Reserved while the socket is open. A server with SO_REUSEADDR can still listen on it."""
    holder = socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET)
    holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    holder.bind((host, port))
    return holder


def reserve_port(host: str = "127.0.0.1", port: int = 0) -> int:
    """Likewise, until this process ends."""
    holder = hold_port(host, port)
    reserved = int(holder.getsockname()[1])
    holder.detach()
    return reserved


def free_port() -> int:
    """Not reserved, so not for tests: for a benchmark's server that may lack SO_REUSEADDR."""
    with hold_port("127.0.0.1") as holder:
        return int(holder.getsockname()[1])
