# SPDX-License-Identifier: Apache-2.0
"""The Helm chart takes the values of each release, and renders them as that did."""

import json
import re
import unittest
from collections.abc import Iterator
from typing import Any

import yaml

from harness.control_plane import CHART, helm_offline
from record import verify
from scenario import HERE


def constraints(node: Any, definitions: Any, path: str = "") -> Iterator[tuple[str, object]]:
    """Of each value in the schema. Absent ones are listed too, since a new one refuses values."""
    node = definitions[node["$ref"].split("/")[-1]] if "$ref" in node else node
    kinds = node.get("type", "*")
    bounds = f"{node.get('minimum', '')}..{node.get('maximum', '')}"
    values = node.get("enum") or [node.get("pattern", "*") if bounds == ".." else bounds]
    yield (
        path or ".",
        {
            "type": {"accepts": kinds if isinstance(kinds, list) else [kinds]},
            "accepts": list(map(str, values)),
        },
    )
    children = {"[]": node.get("items"), "*": node.get("additionalProperties")}
    for name, child in (node.get("properties", {}) | children).items():
        if isinstance(child, dict):
            yield from constraints(child, definitions, f"{path}.{name}")


def by_name(value: Any) -> Any:
    """Lists of named objects and properties files become objects, which may gain members.
    Scripts and checksums are left out."""
    if isinstance(value, dict):
        return {key: by_name(one) for key, one in value.items() if "checksum" not in key}
    if isinstance(value, list):
        if value and all(isinstance(one, dict) and "name" in one for one in value):
            return {one.pop("name"): by_name(one) for one in value}
        return list(map(by_name, value))
    if isinstance(value, str) and "\n" in value:
        return dict(re.findall(r"(?m)^([a-z]+\.[\w.-]+)=(.*)", value))
    return value


def rendered(values: Any) -> dict[str, Any]:
    chart = yaml.safe_load((CHART / "Chart.yaml").read_bytes())
    text = helm_offline("template", "kafka", values=values)
    for key in ("version", "appVersion"):
        text = text.replace(chart[key], "VERSION")
    objects = filter(None, yaml.safe_load_all(text))
    return {f"{one['kind']} {one['metadata']['name']}": by_name(one) for one in objects}


class ChartTest(unittest.TestCase):
    def test_chart(self) -> None:
        schema = json.loads((CHART / "values.schema.json").read_bytes())
        cases = yaml.safe_load((HERE / "inputs" / "chart-values.yaml").read_bytes())
        observed = {
            "defaults": yaml.safe_load((CHART / "values.yaml").read_bytes()),
            "schema": dict(constraints(schema, schema["definitions"])),
            "rendered": {name: rendered(values) for name, values in cases.items()},
        }
        verify("chart", observed)
