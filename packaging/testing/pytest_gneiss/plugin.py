# SPDX-License-Identifier: Apache-2.0
"""The `gneiss` fixture and marker."""

from collections.abc import Generator, Iterator
from typing import Any

import pytest

from .broker import Broker, StartError


def pytest_configure(config: pytest.Config) -> None:
    config.addinivalue_line(
        "markers",
        "gneiss(seed, snapshot, topics, partitions, schema_registry, faults, settings, timeout): "
        "options of the gneiss fixture; paths are relative to the test's file",
    )


def _options(item: pytest.Item) -> dict[str, Any]:
    """The markers of the module, the class and the test; the closest one wins."""
    options: dict[str, Any] = {}
    settings: dict[str, object] = {}
    for marker in reversed(list(item.iter_markers("gneiss"))):
        if marker.args:
            pytest.fail('the gneiss marker takes keywords, such as seed="a.yaml"', pytrace=False)
        options.update(marker.kwargs)
        settings.update(marker.kwargs.get("settings") or {})
    for name in ("seed", "snapshot"):
        if options.get(name) is not None:
            options[name] = item.path.parent / options[name]
    return {**options, "settings": settings}


@pytest.fixture
def gneiss(request: pytest.FixtureRequest) -> Iterator[Broker]:
    """A Kafka-compatible broker for this test alone, at `gneiss.bootstrap_servers`."""
    try:
        broker = Broker(**_options(request.node))
    except StartError as error:
        raise pytest.fail.Exception(str(error), pytrace=False) from None
    with broker:
        yield broker


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Item) -> Generator[None, Any]:
    """Shows the log of each broker fixture when a test fails."""
    report = (yield).get_result()
    if report.failed:
        for name, value in getattr(item, "funcargs", {}).items():
            if isinstance(value, Broker):
                report.sections.append((f"Broker log of {name}", value.log()))
