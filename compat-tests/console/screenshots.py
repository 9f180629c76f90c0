# SPDX-License-Identifier: Apache-2.0
"""Saves every page, wide and narrow, light and dark, after some traffic of an imaginary shop."""

import itertools
import json
import math
import os
import pathlib
import time

from browser_case import BrowserCase

TRAFFIC_SECONDS = 40
# The route of each page, and what shows that it has loaded.
PAGES = {
    "overview": ("", "main:has(td) .x-axis"),
    "topics": ("topics", "td"),
    "records": ("topics/orders", ".record"),
    "group": ("groups/ledger", "td"),
    "cluster": ("cluster", "td"),
}


class Screenshots(BrowserCase):
    def run_shop(self) -> None:
        self.create("orders", 6)
        self.create("payments", 3)
        self.create("customers", 3, "compact")
        self.commit("email-receipts", "orders", 0)
        self.commit("ledger", "payments", 0)
        self.open_transaction("checkout-7", "payments")
        consumers = {"payments": self.consumer("ledger"), "orders": self.consumer("shipping")}
        for topic, consumer in consumers.items():
            consumer.subscribe([topic])
        numbers = itertools.count(1000)
        for tick in range(10 * TRAFFIC_SECONDS):
            for n in itertools.islice(numbers, int(20 + 8 * math.sin(tick / 40))):
                order = {"order": n, "total": n * 937 % 20000 / 100, "items": [f"sku-{n % 89}"]}
                for topic in ("orders", "payments", "customers"):
                    self.producer.produce(
                        topic, json.dumps(order), f"customer-{n % 211}", headers={"source": "web"}
                    )
            self.producer.poll(0)
            for consumer in consumers.values():
                consumer.consume(1000, 0)
            time.sleep(0.1)

    def test_save(self) -> None:
        folder = pathlib.Path(os.environ["COMPAT_WORK_DIR"], "screenshots")
        folder.mkdir(exist_ok=True)
        self.run_shop()
        for name, (route, loaded) in PAGES.items():
            self.open(route)
            self.page.expect(loaded, ".")
            self.page.evaluate("document.querySelector('summary')?.click()")
            for width, scheme in itertools.product((1360, 390), ("light", "dark")):
                self.page.emulate(width, 930, scheme)
                (folder / f"{name}-{width}-{scheme}.png").write_bytes(self.page.screenshot())
