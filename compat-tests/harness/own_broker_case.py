# SPDX-License-Identifier: Apache-2.0
"""For tests that start a standalone broker themselves."""

import contextlib
from typing import Any

from harness.broker_process import BrokerProcess
from harness.case import CompatCase
from harness.wire import WireClient


class OwnBrokerCase(CompatCase):
    broker: BrokerProcess

    def crash(self) -> None:
        self.assertTrue(self.broker.running, self.broker.log_tail())
        self.broker.kill()
        self.broker.start()

    def call(self, api: str, version: int, **fields: Any) -> Any:
        with contextlib.closing(WireClient(self.bootstrap, "test")) as client:
            return client.call(api, version, **fields)
