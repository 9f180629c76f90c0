# SPDX-License-Identifier: Apache-2.0
"""scan_plans.{h,cc}: the steps by which wire::Scanner walks each version of a broker's APIs."""

from typing import NamedTuple

from layout import Layout
from schema import Field, contains

SIZES = {"bool": 1, "i8": 1, "i16": 2, "u16": 2, "i32": 4, "u32": 4, "i64": 8, "f64": 8, "uuid": 16}
ROLES = {
    "AcknowledgeErrorCode": "kErrorCode",
    "AllowAutoTopicCreation": "kAllowAutoCreation",
    "BrokerId": "kNodeId",
    "ErrorCode": "kErrorCode",
    "Host": "kHost",
    "NodeId": "kNodeId",
    "PartitionErrorCode": "kErrorCode",
    "Port": "kPort",
    "ResourceName": "kResourceName",
    "ResourceType": "kResourceType",
    "TopicId": "kTopicId",
}
ENTITY_ROLES = {"groupId": "kGroupId", "topicName": "kTopicName"}
FIRST_PRIVATE_KEY = 1000
DEPTH_MAX = 8  # of wire::Scanner

HEADER = """\
// Generated from protocol/schema. Do not edit.
#pragma once

#include "protocol/wire/scanner.h"

namespace gneiss::protocol {

// The APIs of Kafka's broker listeners, by rising key.
std::span<const wire::ApiPlans> BrokerApiPlans();

}  // namespace gneiss::protocol
"""


class Step(NamedTuple):
    kind: str
    size: int = 0
    role: str = "kNone"


def joined(steps: list[Step], more: list[Step]) -> list[Step]:
    """Adjacent fixed-size fields without a role become one step."""
    if steps and steps[-1]._replace(size=0) == more[0]._replace(size=0) == Step("kFixed"):
        return [*steps[:-1], Step("kFixed", steps[-1].size + more[0].size), *more[1:]]
    return steps + more


class Planner:
    def __init__(self, layout: Layout, version: int) -> None:
        self.layout = layout
        self.version = version
        self.is_flexible = version >= layout.first_flexible()

    def plan(self) -> list[Step]:
        has_header_tags = self.is_flexible and self.layout.message.name != "ApiVersionsResponse"
        header = [Step("kTags")] if has_header_tags else []
        return [*header, *self.struct(self.layout.message.fields, 0), Step("kEnd")]

    def struct(self, fields: list[Field], depth: int) -> list[Step]:
        assert depth < DEPTH_MAX
        steps: list[Step] = []
        fields = [field for field in fields if contains(field.versions, self.version)]
        for field in fields:
            is_tagged = contains(field.tagged, self.version)
            if field.name == "NodeEndpoints":
                assert depth == 0 and field is fields[-1] and (not is_tagged or field.tag == 0)
                steps.append(Step("kFixed", 0, "kTaggedEndpoints" if is_tagged else "kEndpoints"))
            if not is_tagged:
                steps = joined(steps, self.field(field, depth))
            if field.name == "Brokers":
                steps.append(Step("kFixed", 0, "kAfterBrokers"))
        return [*steps, Step("kTags")] if self.is_flexible else steps

    def field(self, field: Field, depth: int) -> list[Step]:
        assert "flex:none" not in field.flags
        role = ENTITY_ROLES.get(field.entity or "") or ROLES.get(field.name, "kNone")
        sized = "kCompactSized" if self.is_flexible else "kInt32Sized"
        if field.base in SIZES:
            return [Step(sized if field.is_array else "kFixed", SIZES[field.base], role)]
        repeat = None
        if field.base == "string":
            element = [Step(sized if self.is_flexible else "kInt16Sized", 1, role)]
        elif field.base in ("bytes", "records"):
            element = [Step(sized, 1)]
        else:
            element = self.struct(self.layout.fields_of(field), depth + 1)
            repeat = "kNullable" if contains(field.null, self.version) else None
        if field.is_array:
            repeat = "kCompactArray" if self.is_flexible else "kArray"
        assert element, "a repetition has to consume input"
        if repeat is None:
            return element
        return [Step(repeat, len(element)), *element, Step("kRepeat", len(element))]


def has_host(layout: Layout) -> bool:
    return any(field.name == "Host" for one in layout.with_message() for field in one.fields)


def plans_text(layouts: list[Layout]) -> str:
    by_name = {layout.message.name: layout for layout in layouts}
    plans: dict[str, str] = {}  # text: name
    lists, apis = [], []

    def name_of(layout: Layout, version: int) -> str:
        steps = Planner(layout, version).plan()
        text = ", ".join(f"{{{step.kind}, {step.role}, {step.size}}}" for step in steps)
        return plans.setdefault(text, f"kPlan{len(plans)}")

    for request in layouts:
        message = request.message
        is_of_brokers = message.kind == "request" and "broker" in message.listeners
        if not is_of_brokers or (message.key or 0) >= FIRST_PRIVATE_KEY:
            continue
        name = message.name.removesuffix("Request")
        response = by_name[name + "Response"]
        first, last = message.valid
        pairs = [
            f"{{{name_of(request, version)}, {name_of(response, version)}}}"
            for version in range(first, last + 1)
        ]
        lists.append(f"constexpr wire::VersionPlans k{name}Plans[] = {{{', '.join(pairs)}}};")
        apis.append(
            f'    {{{message.key}, "{name}", {first}, {last}, {request.first_flexible()}, '
            f"{str(has_host(response)).lower()}, k{name}Plans}},"
        )
    lines = [
        "// Generated from protocol/schema. Do not edit.",
        '#include "protocol/messages/scan_plans.h"',
        "namespace gneiss::protocol::scan_plans {",
        "using enum wire::ScanStep::Kind;",
        "using enum wire::FieldRole;",
        *(f"constexpr wire::ScanStep {name}[] = {{{text}}};" for text, name in plans.items()),
        *lists,
        "constexpr wire::ApiPlans kAll[] = {",
        *apis,
        "};",
        "}  // namespace gneiss::protocol::scan_plans",
        "std::span<const gneiss::wire::ApiPlans> gneiss::protocol::BrokerApiPlans() {",
        "  return scan_plans::kAll;",
        "}",
    ]
    return "\n".join([*lines, ""])
