# SPDX-License-Identifier: Apache-2.0
"""The settings that a running broker describes, and the values that it accepts for them."""

from typing import Any

from harness import share

# The type and name of a resource in each scope.
RESOURCES = {"topic": (2, "t"), "broker": (4, "1"), "group": (32, "g"), "client metrics": (16, "c")}
TYPES = "unknown boolean string int short long double list class password".split()
NUMBERS = [str(number) for number in (-2, -1, 0, 1, 5, 100, 10_000, 50_000, 2**20, 2**31 - 1)]
PROBES = {
    "boolean": ["true", "FALSE"],
    "int": NUMBERS,
    "long": [*NUMBERS, str(2**63 - 1)],
    "double": ["0", "0.5", "1"],
}


def described(call: share.Call, scope: str, documented: dict[str, Any]) -> dict[str, Any]:
    resource = dict(zip(("ResourceType", "ResourceName"), RESOURCES[scope], strict=True))

    def accepts(name: str, value: str) -> bool:
        change = resource | {"Configs": [{"Name": name, "Value": value}]}
        return not share.errors(
            call("IncrementalAlterConfigs", 1, Resources=[change], ValidateOnly=True)
        )

    wanted = [resource | {"ConfigurationKeys": None}]
    response = share.checked(call("DescribeConfigs", 4, Resources=wanted))
    found = {}
    for config in response["Results"][0]["Configs"]:
        name, kind = config["Name"], TYPES[config["ConfigType"]]
        found[name] = {"type": kind, "value": config["Value"]}
        if not config["ReadOnly"]:
            probes = PROBES.get(kind) or documented.get(name, {}).get("accepts", [])
            found[name]["accepts"] = [one for one in probes if one != "*" and accepts(name, one)]
    return found
