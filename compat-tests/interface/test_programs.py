# SPDX-License-Identifier: Apache-2.0
"""The programs offer all that those of each release did, and the scenarios cover the manual."""

import contextlib
import functools
import re
import unittest
from typing import Any

import libraries
import manual
import options
import settings
from harness import share
from record import verify
from scenario import HERE, Scenario

SCENARIOS = sorted(path.stem for path in (HERE / "scenarios").glob("*.txt"))


@functools.cache
def results(name: str) -> dict[str, Any]:
    with contextlib.ExitStack() as stack:
        return Scenario(stack).run(name)


class InterfaceTest(unittest.TestCase):
    def test_options(self) -> None:
        tools = {tool: options.of_tool(tool) for tool in sorted(manual.tools())}
        verify("options", options.of_broker() | tools)

    def test_settings(self) -> None:
        scenario = Scenario(self.enterContext(contextlib.ExitStack()))
        scenario.step("start data --config=/dev/null")
        share.create_topic(scenario.call, "t", 1)
        schema = manual.settings()
        described = {
            scope: settings.described(scenario.call, scope, schema.get(scope, {}))
            for scope in settings.RESOURCES
        }
        verify("settings", {"schema": schema, "described": scenario.masked(described)})

    def test_metric_labels(self) -> None:
        """Also of the metrics that have series only after a fault."""
        labels = {name: dict.fromkeys(one, True) for name, one in manual.metrics().items() if one}
        verify("metric-labels", labels)

    def test_libraries(self) -> None:
        packages = {"pytest": libraries.pytest_package(), "junit": libraries.junit_package()}
        verify("libraries", libraries.embedded() | packages)

    def check_scenario(self, name: str) -> None:
        verify(name, results(name))


for _name in SCENARIOS:
    setattr(
        InterfaceTest, f"test_{_name}", functools.partialmethod(InterfaceTest.check_scenario, _name)
    )


class CoverageTest(unittest.TestCase):
    """What is added to the manual needs a step, so that the next release's record has it."""

    def assert_steps(self, patterns: set[str]) -> None:
        steps = [step for name in SCENARIOS for step in results(name)]
        self.assertTrue(patterns)
        missing = [one for one in patterns if not any(re.search(one, step) for step in steps)]
        self.assertEqual(missing, [], "no scenario has such a step")

    def test_routes(self) -> None:
        own = manual.routes("console-api.md", "operations.md", "fault-injection.md")
        self.assert_steps({f"(?<!registry ){route}" for route in own})
        self.assert_steps({f"registry {route}" for route in manual.routes("schema-registry.md")})

    def test_commands(self) -> None:
        self.assert_steps({f"gneiss {name} " for name in (*manual.tools(), *options.of_broker())})

    def test_subcommands(self) -> None:
        for tool in ("backup", "cluster"):
            self.assert_steps({f"gneiss {tool} {name} " for name in options.of_tool(tool)})

    def test_metrics(self) -> None:
        served = {
            metric
            for name in SCENARIOS
            for step, result in results(name).items()
            if step.startswith("metrics ")
            for metric in result
        }
        self.assertEqual(manual.metrics().keys() - served, set())
