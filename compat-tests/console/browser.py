# SPDX-License-Identifier: Apache-2.0
"""Headless Chromium, driven through chromedriver by the W3C WebDriver protocol."""

import base64
import contextlib
import http.client
import json
import os
import re
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from harness.ports import reserve_port
from harness.process import WITH_PARENT
from harness.waiting import wait_until

TAB, ENTER, ESCAPE, LEFT = "\ue004", "\ue007", "\ue00c", "\ue012"
WAIT_SECONDS = 60
ARGUMENTS = [
    "--headless",
    "--disable-gpu",
    "--disable-dev-shm-usage",
    "--hide-scrollbars",
    "--remote-debugging-pipe",  # Chromium exits when the driver does
    "--no-proxy-server",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
    "--no-sandbox",  # containers lack the namespaces for it; only our own pages are loaded
]


class DriverError(Exception):
    """A command failed, for example because its element is not on the page yet."""


class Browser:
    """One window. Actions and expectations wait until the page is ready for them."""

    def __init__(self, port: int) -> None:
        self._port = port
        self._session = "/session"
        wanted = {
            "goog:chromeOptions": {"args": ARGUMENTS},
            "goog:loggingPrefs": {"browser": "SEVERE"},
        }
        self._session += "/" + self._call("", capabilities={"alwaysMatch": wanted})["sessionId"]

    def close(self) -> None:
        self._call("", "DELETE")

    def open(self, url: str) -> None:
        """Loads the page anew, also if only the fragment differs."""
        self._call("/url", url="about:blank")
        self._call("/url", url=url)

    def reload(self) -> None:
        self._call("/refresh")

    def emulate(self, width: int, height: int = 900, scheme: str = "light") -> None:
        size = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
        self.devtools("Emulation.setDeviceMetricsOverride", **size)
        feature = {"name": "prefers-color-scheme", "value": scheme}
        self.devtools("Emulation.setEmulatedMedia", features=[feature])

    def devtools(self, command: str, **parameters: Any) -> Any:
        return self._call("/goog/cdp/execute", cmd=command, params=parameters)

    def screenshot(self) -> bytes:
        return base64.b64decode(self.devtools("Page.captureScreenshot")["data"])

    def evaluate(self, expression: str, *arguments: Any) -> Any:
        return self._call("/execute/sync", script=f"return {expression}", args=arguments)

    def texts(self, selector: str) -> list[str]:
        script = "[...document.querySelectorAll(arguments[0])].map((each) => each.innerText)"
        return [" ".join(text.split()) for text in self.evaluate(script, selector)]

    def script_errors(self) -> list[str]:
        """Uncaught exceptions and policy violations since the last call."""
        entries = self._call("/se/log", type="browser")
        return [entry["message"] for entry in entries if entry["source"] != "network"]

    def click(self, text: str) -> None:
        """The last element with exactly this text, which is the dialog's if one is open."""
        self._act(f'(//body//*[text()="{text}"])[last()]', "click")

    def fill(self, label: str, text: str) -> None:
        control = f'(//label[span="{label}"])[last()]/*[2]'
        self._act(control, "clear")
        self._act(control, "value", text=text)

    def choose(self, label: str, option: str) -> None:
        self._act(f'(//label[span="{label}"])[last()]//option[.="{option}"]', "click")

    def press(self, keys: str) -> None:
        strokes = [{"type": kind, "value": key} for key in keys for kind in ("keyDown", "keyUp")]
        self._call("/actions", actions=[{"type": "key", "id": "keyboard", "actions": strokes}])

    def expect(self, selector: str, pattern: str) -> None:
        """Some element's text contains a match."""
        self._wait(
            lambda: any(re.search(pattern, text) for text in self.texts(selector)),
            f"{pattern!r} in {selector}",
        )

    def expect_all(self, selector: str, texts: list[str]) -> None:
        self._wait(lambda: self.texts(selector) == texts, f"{texts} in {selector}")

    def _act(self, xpath: str, action: str, **body: Any) -> None:
        def attempt() -> bool:
            (element,) = self._call("/element", using="xpath", value=xpath).values()
            self._call(f"/element/{element}/{action}", **body)
            return True

        self._wait(attempt, f"{action} on {xpath}")

    def _wait(self, condition: Callable[[], bool], what: str) -> None:
        wait_until(
            condition,
            lambda: f"{what}; the page shows {self.texts('body')}",
            WAIT_SECONDS,
            retry_on=(DriverError,),
        )

    def _call(self, path: str, method: str = "POST", /, **body: Any) -> Any:
        connection = http.client.HTTPConnection("127.0.0.1", self._port, timeout=2 * WAIT_SECONDS)
        with contextlib.closing(connection):
            connection.request(method, self._session + path, json.dumps(body))
            response = connection.getresponse()
            value = json.load(response)["value"]
        if response.status != http.HTTPStatus.OK:
            raise DriverError(value["message"])
        return value


@contextlib.contextmanager
def chromium() -> Iterator[Browser]:
    """Its time zone is UTC+9, so that a confusion of local time with UTC shows."""
    port = reserve_port("127.0.0.1")
    command = [*WITH_PARENT, "chromedriver", f"--port={port}"]
    environment = {**os.environ, "TZ": "Asia/Tokyo"}
    with subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, text=True) as driver:
        try:
            if not any("started successfully" in line for line in driver.stdout or ()):
                raise DriverError("chromedriver did not start")
            with contextlib.closing(Browser(port)) as browser:
                yield browser
        finally:
            driver.terminate()
