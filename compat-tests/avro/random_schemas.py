# SPDX-License-Identifier: Apache-2.0
"""Random Avro schemas and changes to them."""

import copy
import itertools
import json
import random
from collections.abc import Iterator
from typing import Any

DEFAULTS: dict[str, list[Any]] = {
    "null": [None],
    "boolean": [True],
    "int": [0, -(2**31)],
    "long": [1, 2**40],
    "float": [1, 0.1, "NaN", "2.50"],
    "double": [0, 1e-5, 12345678.9, "-Infinity"],
    "bytes": ["\u00ff\u0000"],
    "string": ["", 'a"\n\u001f/\u00e9\U0001f600'],
}
VALUES = [
    None,
    False,
    7,
    -1,
    2**40,
    1.5,
    1e10,
    "A",
    "a-b",
    [],
    [1],
    {"z": 1, "a": {"y": [], "b": 2.0}},
]
LOGICAL_TYPES = ["date", "decimal", "uuid", "timestamp-millis", "duration", "unknown"]
INNER = {"type": "enum", "name": "Inner", "symbols": ["A", "B"]}
REFERENCE = {"type": "record", "name": "a.Outer", "fields": [{"name": "i", "type": INNER}]}


class Generator:
    """Makes one case."""

    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.numbers = itertools.count()
        self.names = ["a.Outer", "a.Inner"]
        # Java's random values need a schema without recursion and logical types.
        self.with_value = self.chance(0.3)

    def case(self) -> dict[str, Any]:
        old = self.named("record", 3, "") if self.chance(0.8) else self.union(3, "")
        new = copy.deepcopy(old)
        for _ in range(self.rng.randint(1, 3)):
            if places := list(objects_in(new)):
                self.change(self.rng.choice(places))
        schemas = {"old": old, "new": new, "reference": REFERENCE}
        texts = {key: json.dumps(schema) for key, schema in schemas.items()}
        return texts | ({"value_seed": self.rng.getrandbits(32)} if self.with_value else {})

    def chance(self, probability: float) -> bool:
        return self.rng.random() < probability

    def name(self) -> str:
        return f"n{next(self.numbers)}"

    def decorated(self, node: dict[str, Any]) -> dict[str, Any]:
        extras = {
            "doc": self.rng.choice(["", "text"]),
            "aliases": [self.name(), "b." + self.name()],
            "connect.name": self.rng.choice(VALUES),
            "q": self.rng.choice(VALUES),
        }
        node |= {key: value for key, value in extras.items() if self.chance(0.2)}
        if not self.with_value and self.chance(0.2):
            node["logicalType"] = self.rng.choice(LOGICAL_TYPES)
            node |= {"precision": self.rng.randint(0, 5), "scale": self.rng.randint(0, 2)}
        return dict(self.rng.sample(list(node.items()), len(node)))

    def type(self, depth: int, space: str) -> Any:
        return self.union(depth, space) if self.chance(0.25) else self.branch(depth, space)

    def union(self, depth: int, space: str) -> list[Any]:
        return [self.branch(depth, space) for _ in range(self.rng.randint(1, 3))]

    def branch(self, depth: int, space: str) -> Any:
        if self.chance(0.15):
            return self.rng.choice(self.names).removeprefix(space + ".")
        if depth == 0 or self.chance(0.5):
            primitive = self.rng.choice(list(DEFAULTS))
            return self.decorated({"type": primitive}) if self.chance(0.3) else primitive
        kind = self.rng.choice(["array", "map", "record", "error", "enum", "fixed"])
        if key := {"array": "items", "map": "values"}.get(kind):
            return self.decorated({"type": kind, key: self.type(depth - 1, space)})
        return self.named(kind, depth, space)

    def named(self, kind: str, depth: int, space: str) -> dict[str, Any]:
        node: dict[str, Any] = {"type": kind, "name": self.name()}
        if self.chance(0.5):
            space = node["namespace"] = self.rng.choice(["", "a", "b", "a.b"])
        full_name = f"{space}.{node['name']}".lstrip(".")
        if self.chance(0.2):
            node["name"] = full_name
        if kind == "fixed":
            node["size"] = self.rng.choice([1, 2, 12, 16])
        elif kind == "enum":
            node["symbols"] = ["A", *self.rng.sample("BCD", self.rng.randint(0, 3))]
            if self.chance(0.3):
                node["default"] = "A"
        else:
            if not self.with_value:
                self.names.append(full_name)
            node["fields"] = [self.field(depth - 1, space) for _ in range(self.rng.randint(1, 4))]
        self.names.append(full_name)
        return self.decorated(node)

    def field(self, depth: int, space: str) -> dict[str, Any]:
        field = {"name": self.name(), "type": self.type(depth, space)}
        branch = (
            self.rng.choice(field["type"]) if isinstance(field["type"], list) else field["type"]
        )
        if str(branch) in DEFAULTS and self.chance(0.6):
            field["default"] = self.rng.choice(DEFAULTS[branch])
        if self.chance(0.1):
            field["order"] = self.rng.choice(["ascending", "DESCENDING", "ignore"])
        return self.decorated(field)

    def change(self, node: dict[str, Any]) -> None:
        """Changes a type or a field in place."""
        key = self.rng.choice(list(node))
        if self.chance(0.05):
            node[self.rng.choice([key, "default"])] = self.rng.choice(VALUES)
        elif self.chance(0.05) and len(node) > 1:
            del node[key]
        elif "name" in node and self.chance(0.25):
            node["aliases"] = [node["name"]] if self.chance(0.7) else []
            node["name"] = self.name()
        elif isinstance(node.get("fields"), list):
            kept = [field for field in node["fields"] if self.chance(0.8)]
            node["fields"] = [*kept, self.field(1, "")]
        elif "symbols" in node:
            node["symbols"] = ["A", *self.rng.sample("BCD", 2)]
        elif "size" in node:
            node["size"] = 2
        else:
            key = next((key for key in ("items", "values") if key in node), "type")
            node.pop("default", None)
            node[key] = self.changed_type(node.get(key))

    def changed_type(self, old: Any) -> Any:
        primitive = self.rng.choice(list(DEFAULTS))
        if isinstance(old, list):
            return self.rng.choice([[*old, primitive], old[1:], *old])
        return self.rng.choice([primitive, [primitive, old]])


def objects_in(node: Any) -> Iterator[dict[str, Any]]:
    if isinstance(node, list):
        for item in node:
            yield from objects_in(item)
    elif isinstance(node, dict) and "type" in node:
        yield node
        yield from objects_in([node.get(key) for key in ("type", "fields", "items", "values")])
