# SPDX-License-Identifier: Apache-2.0
"""The rules of a proxy that injects faults."""

import contextlib
import http.client
import json
from typing import Any


class Faults:
    """Of the proxy whose --http_address is `address`."""

    def __init__(self, address: str) -> None:
        self._address = address

    def add(self, action: str, **fields: object) -> None:
        """Adds a rule, which applies when this returns. Raises ValueError if it is invalid.

        Args:
            action: delay, close, drop_response or error.
            fields: api, client_id, skip, count, probability, seed, delay_ms and error.
        """
        self._request("POST", json.dumps({"action": action, **fields}))

    def clear(self) -> None:
        """Removes all rules."""
        self._request("DELETE")

    def injected(self) -> int:
        """How many faults the current rules have injected."""
        return sum(rule["injected"] for rule in self._request("GET"))

    def _request(self, method: str, body: str | None = None) -> Any:
        with contextlib.closing(http.client.HTTPConnection(self._address, timeout=60)) as proxy:
            proxy.request(method, "/faults", body)
            response = proxy.getresponse()
            text = response.read().decode()
        if response.status != http.HTTPStatus.OK:
            raise ValueError(text.strip())
        return json.loads(text)
