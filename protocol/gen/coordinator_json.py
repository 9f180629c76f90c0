# SPDX-License-Identifier: Apache-2.0
"""Writes a table of the coordinators' record types, with functions that show them as JSON."""

from functions import Code
from layout import SchemaFile

TOPICS = {
    "group": "__consumer_offsets",
    "share": "__share_group_state",
    "txn": "__transaction_state",
}

HEADER = """\
// Generated from protocol/schema. Do not edit.
#pragma once

#include <span>

#include "protocol/wire/message.h"

namespace gneiss::protocol {

// The key or the value of one type of record in an internal topic.
struct CoordinatorMessage {
  std::string_view topic;
  std::int16_t record_key;
  std::string_view name;  // ends with Key or Value
  Result<std::string> (*to_json)(wire::Reader& in, std::int16_t version);
};

std::span<const CoordinatorMessage> CoordinatorMessages();

}  // namespace gneiss::protocol
"""

SOURCE = """\
// Generated from protocol/schema. Do not edit.
#include "protocol/messages/coordinator_json.h"

%s
#include "protocol/wire/dump.h"

namespace gneiss::protocol {
namespace {

%s
template <class Message, void (*show)(wire::Dump&, const Message&)>
Result<std::string> DecodeToJson(wire::Reader& in, std::int16_t version) {
  Message message;
  GNEISS_RETURN_IF_ERROR(message.ReadFields(in, version));
  wire::Dump dump(SIZE_MAX);
  show(dump, message);
  return dump.Take();
}

constexpr CoordinatorMessage kCoordinatorMessages[] = {
%s
};

}  // namespace

std::span<const CoordinatorMessage> CoordinatorMessages() { return kCoordinatorMessages; }

}  // namespace gneiss::protocol
"""

ROW = '    {{"{0}", {1}::kRecordKey, {1}::kName, &DecodeToJson<{1}, &{2}::Show>}},'


def texts(files: list[SchemaFile]) -> dict[str, str]:
    includes, functions, rows = [], [], []
    for file in files:
        if topic := TOPICS.get(file.path.partition("/")[0]):
            includes.append('#include "protocol/messages/%s"' % file.header)
            for layout in file.layouts:
                functions += Code(layout).show_lines()
                rows.append(ROW.format(topic, layout.message.name, Code(layout).namespace()))
    source = SOURCE % ("\n".join(includes), "\n".join(functions), "\n".join(rows))
    return {"coordinator_json.h": HEADER, "coordinator_json.cc": source}
