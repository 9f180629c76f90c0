#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Exit code 0 if a container engine answers where Docker's clients look for one."""

import os
import socket
import sys

SECONDS = 5


def answers(address: str) -> bool:
    kind, _, place = address.partition("://")
    try:
        if kind == "unix":
            with socket.socket(socket.AF_UNIX) as client:
                client.settimeout(SECONDS)
                client.connect(place)
        else:
            host, _, port = place.rpartition(":")
            socket.create_connection((host, int(port)), SECONDS).close()
    except OSError, ValueError:
        return False
    return True


def main() -> int:
    address = os.environ.get("DOCKER_HOST", "unix:///var/run/docker.sock")
    if answers(address):
        return 0
    print(f"skipped: no container engine answers at {address}")
    return 1


if __name__ == "__main__":
    sys.exit(main())
