#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""generate_cases.py --schema DIR --out DIR [--list inputs|folders|outputs]

For tests only: writes each message's Describe, functions that fill it with random values for one
version, and the list of all messages (protocol/gen/testing/message_case.h). Options as for
generate.py.
"""

import pathlib
from collections.abc import Iterable

import generate
from cpp import PRIMITIVES, Guarded, call, condition, join, json_name, member
from functions import Code
from layout import Layout, SchemaFile, load
from schema import Field


class Filler:
    """The Fill functions of one message."""

    def __init__(self, layout: Layout) -> None:
        self.code = Code(layout)
        self.layout = layout

    def fill(self, field: Field) -> list[str]:
        value = "out." + member(field)
        null = self.code.explicit_null(field)
        name = '"%s"' % (field.entity or json_name(field))
        if field.is_array:
            element = "Fill(random, version, element);"
            if field.base in PRIMITIVES:
                element = "random.Fill(%s, element);" % name
            arguments = [*null, value, "[&](auto& element) { %s }" % element]
            return call("random.Fill%sArray(" % ("Nullable" if null else ""), arguments)
        if field.base in PRIMITIVES:
            if not null:
                return ["random.Fill(%s, %s);" % (name, value)]
            return call("random.FillNullable(", [name, *null, value])
        if not field.null:
            return ["Fill(random, version, %s);" % value]
        return [
            value + ".reset();",
            "if (!random.OneIn(3)) {",
            "  %s = %s{};" % (value, self.code.qualified(field.base)),
            "  Fill(random, version, *%s);" % value,
            "}",
        ]

    def lines(self) -> list[str]:
        out = []
        for struct in self.layout.with_message():
            type_, versions = self.code.qualified(struct.name), struct.versions
            head = "void Fill(RandomFill& random, std::int16_t version, %s& out)" % type_
            pieces = [Guarded(condition(f.versions, versions), self.fill(f)) for f in struct.fields]
            out += self.code.function(head, join(pieces), versions)
        return self.code.in_namespace(out)


def case_function(code_file: str) -> str:
    words = code_file.removesuffix(".cc").replace("/", "_").split("_")
    return "Add" + "".join(word.capitalize() for word in words)


CASES_HEAD = """\
// Generated from protocol/schema. Do not edit.
#include <vector>

#include "protocol/gen/testing/message_case.h"
%s
#include "protocol/wire/dump.h"

namespace gneiss::protocol {
namespace {
"""

DESCRIBE = """\
std::string {0}::Describe(std::size_t bytes_max) const {{
  wire::Dump dump(bytes_max);
  {1}::Show(dump, *this);
  return dump.Take();
}}
"""


def cases_text(code_file: str, files: list[SchemaFile]) -> str:
    includes = ['#include "protocol/messages/%s"' % file.header for file in files]
    lines = [CASES_HEAD % "\n".join(includes)]
    layouts = [layout for file in files for layout in file.layouts]
    for layout in layouts:
        lines += Code(layout).show_lines()
    lines += ["}  // namespace", ""]
    lines += [DESCRIBE.format(layout.message.name, Code(layout).namespace()) for layout in layouts]
    lines += ["namespace testing {", "namespace {", ""]
    for layout in layouts:
        lines += Filler(layout).lines()
    head = "void %s(std::vector<MessageCase>& out)" % case_function(code_file)
    lines += ["}  // namespace", "", head + ";", head + " {"]
    lines += [
        "  out.push_back(CaseOf<%s, &%s::Fill>());"
        % (layout.message.name, Code(layout).namespace())
        for layout in layouts
    ]
    lines += ["}", "", "}  // namespace testing", "}  // namespace gneiss::protocol", ""]
    return "\n".join(lines)


LIST = """\
// Generated from protocol/schema. Do not edit.
#include "protocol/gen/testing/message_case.h"

namespace gneiss::protocol::testing {

%s

const std::vector<MessageCase>& AllMessages() {
  static const std::vector<MessageCase> all = [] {
    std::vector<MessageCase> cases;
%s
    return cases;
  }();
  return all;
}

}  // namespace gneiss::protocol::testing
"""


def list_text(code_files: Iterable[str]) -> str:
    names = [case_function(code_file) for code_file in code_files]
    declared = ["void %s(std::vector<MessageCase>& out);" % name for name in names]
    called = ["    %s(cases);" % name for name in names]
    return LIST % ("\n".join(declared), "\n".join(called))


def texts(folder: pathlib.Path) -> dict[str, str]:
    units = generate.by_code_file(load(folder, extensions=False))  # the cases go to Kafka too
    out = {code_file: cases_text(code_file, files) for code_file, files in units.items()}
    return out | {"all_messages.cc": list_text(units)}


if __name__ == "__main__":
    generate.run(__doc__, texts)
