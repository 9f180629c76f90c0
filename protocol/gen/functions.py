# SPDX-License-Identifier: Apache-2.0
"""The code of the messages: per struct a Read and a Write function, for tests a Show function too.

It is straight-line: through the fields in order, with an `if` around those that not every version
has. protocol/wire does the rest.
"""

import re

from cpp import (
    LINE,
    PRIMITIVES,
    SIZED,
    Guarded,
    both,
    call,
    condition,
    indent,
    join,
    json_name,
    literal,
    member,
    snake,
)
from layout import Layout, SchemaFile
from schema import Field, SchemaError, Struct, Versions


def tagged_fields(fields: list[Field]) -> list[tuple[Field, Versions]]:
    """In the order of their tags, with the versions in which they are tagged."""
    found = [(field, field.tagged) for field in fields if field.tagged]
    return sorted(found, key=lambda pair: pair[0].tag)


def untagged_condition(field: Field, outer: Versions) -> str:
    """When a field that is not tagged in all of its versions stands among the others."""
    tagged = "!(%s)" % condition(field.tagged, field.versions) if field.tagged else ""
    return both(condition(field.versions, outer), tagged)


class Code:
    """The functions of one message, in a namespace of its own.

    Among the functions of all messages a compiler would look for hundreds of calls at hundreds of
    candidates.
    """

    def __init__(self, layout: Layout) -> None:
        self.layout = layout
        self.message = layout.message

    def qualified(self, name: str) -> str:
        return name if name == self.message.name else "%s::%s" % (self.message.name, name)

    def form(self, field: Field) -> str:
        return "wire::Form::kClassic" if "flex:none" in field.flags else "form"

    def null(self, field: Field) -> list[str]:
        """The wire::Null argument; none where null is legal always, or never."""
        test = condition(field.null, field.versions) if field.null else ""
        return ["wire::NullIf(%s)" % test] if test else []

    def explicit_null(self, field: Field) -> list[str]:
        """As null(), for functions that want to be told that null is always legal."""
        return self.null(field) or (["wire::Null::kAllowed"] if field.null else [])

    # One field. `tagged`: inside a tagged field, where presence is written differently.
    def read(self, field: Field, tagged: bool) -> list[str]:
        out = "out." + member(field)
        nullable = "Nullable" if field.null else ""
        if field.is_array:
            element = "Read(in, version, element);"
            if field.base in PRIMITIVES:
                form = "form" if field.base in SIZED else ""
                element = "element = in.Read%s(%s);" % (PRIMITIVES[field.base].wire_name, form)
            arguments = [self.form(field), str(self.layout.min_element_bytes(field))]
            arguments += [*self.explicit_null(field), out, "[&](auto& element) { %s }" % element]
            return call("in.Read%sArray(" % nullable, arguments)
        if field.type in PRIMITIVES:
            arguments = [self.form(field), *self.null(field)] if field.type in SIZED else []
            function = nullable + PRIMITIVES[field.type].wire_name
            return ["%s = in.Read%s(%s);" % (out, function, ", ".join(arguments))]
        if not field.null:
            return ["Read(in, version, %s);" % out]
        self.require_always_nullable(field)
        return [
            out + ".reset();",
            "if (in.Read%sPresence()) {" % ("Tagged" if tagged else ""),
            "  %s = %s{};" % (out, self.qualified(field.base)),
            "  Read(in, version, *%s);" % out,
            "}",
        ]

    def write(self, field: Field, tagged: bool) -> list[str]:
        value = "value." + member(field)
        nullable = "Nullable" if field.null else ""
        if field.is_array and field.base == "i32" and not field.null:
            return call("out.WriteInt32Array(", [self.form(field), value])
        if field.is_array:
            element = "Write(out, version, element);"
            if field.base in PRIMITIVES:
                form = "form, " if field.base in SIZED else ""
                element = "out.Write%s(%selement);" % (PRIMITIVES[field.base].wire_name, form)
            arguments = [self.form(field), *self.explicit_null(field), value]
            arguments.append("[&](const auto& element) { %s }" % element)
            return call("out.Write%sArray(" % nullable, arguments)
        if field.type == "string" and field.name.endswith("ErrorMessage"):
            self.require_always_nullable(field)
            return ["wire::WriteErrorMessage(out, %s, %s);" % (self.form(field), value)]
        if field.type in PRIMITIVES:
            arguments = [value]
            if field.type in SIZED:
                arguments = [self.form(field), value, *self.null(field)]
            function = nullable + PRIMITIVES[field.type].wire_name
            return ["out.Write%s(%s);" % (function, ", ".join(arguments))]
        if not field.null:
            return ["Write(out, version, %s);" % value]
        self.require_always_nullable(field)
        return [
            "out.Write%sPresence(%s.has_value());" % ("Tagged" if tagged else "", value),
            "if (%s) Write(out, version, *%s);" % (value, value),
        ]

    def require_always_nullable(self, field: Field) -> None:
        if field.null != field.versions:
            where = "%s.%s" % (self.message.name, field.name)
            raise SchemaError(where + ": nullable in some versions only")

    def show(self, field: Field) -> list[str]:
        value = "value." + member(field)
        name = 'out.Name("%s");' % json_name(field)
        if field.base in PRIMITIVES:
            return [name, "out.Value(%s);" % value]
        if not field.is_array and not field.null:
            return [name, "Show(out, %s);" % value]
        element = "[&](const auto& x) { Show(out, x); }"
        if field.is_array and field.null:
            element = "[&](const auto& array) { out.Value(array, %s); }" % element
        return [name, *call("out.Value(", [value, element])]

    def is_default(self, field: Field) -> str:
        value = "value." + member(field)
        if field.default == "null" or (field.null and field.type == "records"):
            return "!%s.has_value()" % value
        if field.base not in PRIMITIVES and not field.is_array:
            return "%s == %s{}" % (value, self.qualified(field.base))
        if field.type == "string" and field.default:
            return "%s == %s" % (value, field.default)
        if field.is_array or field.type in SIZED:
            return "%s && %s->empty()" % (value, value) if field.null else value + ".empty()"
        if field.type == "uuid":
            return value + ".IsZero()"
        if field.type == "bool":
            return value if field.default == "true" else "!" + value
        return "%s == %s" % (value, literal(field))

    def is_set(self, field: Field) -> str:
        text = self.is_default(field)
        if text.startswith("!"):
            return text[1:]
        if " == " in text:
            return text.replace(" == ", " != ")
        return "!(%s)" % text if " " in text else "!" + text

    # One struct.
    def read_lines(self, struct: Struct) -> list[str]:
        lines = join(
            [
                Guarded(untagged_condition(field, struct.versions), self.read(field, tagged=False))
                for field in struct.fields
                if field.tagged != field.versions
            ]
        )
        tags = ["in.SkipTags();"]
        if known := tagged_fields(struct.fields):
            tags = [
                "for (auto left = in.ReadUnsignedVarint(); left > 0 && in.ok(); --left) {",
                "  const wire::Reader::Tag tag = in.OpenTag();",
            ]
            otherwise = ""
            for field, versions in known:
                test = condition(versions, self.flexible_range(struct.versions))
                test = both("tag.id == %d" % field.tag, test)
                tags.append("  %sif (%s) {" % (otherwise, test))
                tags += indent(self.read(field, tagged=True), "    ")
                otherwise = "} else "
            tags += ["  } else {", "    in.SkipTag();", "  }", "  in.CloseTag(tag);", "}"]
        return lines + self.if_flexible(struct, tags)

    def write_lines(self, struct: Struct) -> list[str]:
        pieces = []
        for field in struct.fields:
            test = condition(field.versions, struct.versions)
            absent = []
            if test and "ign" not in field.flags and field.tagged in (None, field.versions):
                arguments = [self.is_default(field), '"%s"' % field.name, "version"]
                absent = call("out.RequireDefault(", arguments)
            if field.tagged != field.versions:
                test = untagged_condition(field, struct.versions)
                pieces.append(Guarded(test, self.write(field, tagged=False), absent))
            elif absent:
                pieces.append(Guarded(test, [], absent))
        known = tagged_fields(struct.fields)
        tags = ["wire::TagSection tags(out);"] if known else ["out.WriteUnsignedVarint(0);"]
        for field, versions in known:
            test = condition(versions, self.flexible_range(struct.versions))
            tags += ["if (%s) {" % both(test, self.is_set(field)), "  tags.Open(%d);" % field.tag]
            tags += [*indent(self.write(field, tagged=True)), "  tags.Close();", "}"]
        return join(pieces) + self.if_flexible(struct, tags)

    def flexible_range(self, outer: Versions) -> Versions:
        return max(outer[0], self.layout.first_flexible()), outer[1]

    def if_flexible(self, struct: Struct, tags: list[str]) -> list[str]:
        """The end of a struct: its tags, in the versions that have some."""
        first = self.layout.first_flexible()
        if first > struct.versions[1]:
            return []
        test = "form == wire::Form::kCompact" if first > struct.versions[0] else ""
        return join([Guarded(test, tags)])

    def function(self, head: str, lines: list[str], outer: Versions) -> list[str]:
        """`head` has unused parameters' names struck out."""
        text = "\n".join(lines)
        if re.search(r"\bform\b", text):
            first = self.layout.first_flexible()
            if first <= outer[0]:
                form = "constexpr wire::Form form = wire::Form::kCompact;"
            elif first > outer[1]:
                form = "constexpr wire::Form form = wire::Form::kClassic;"
            else:
                form = "const wire::Form form = wire::FormOf(version, %d);" % first
            lines = [form, *lines]
            text += form
        code = re.sub(r'"[^"]*"', "", text)  # a field may be called "version"
        for name in ("version", "in", "out", "value", "random"):
            if not re.search(r"(?<![.\w])%s\b" % name, code):
                head = re.sub(r" %s\b(?=[,)])" % name, "", head)
        if len(head) + 2 > LINE:
            head = ",\n          ".join(head.rsplit(", ", 1))
        return [head + " {", *indent(lines), "}", ""]

    def namespace(self) -> str:
        return snake(self.message.name)

    def in_namespace(self, functions: list[str]) -> list[str]:
        name = self.namespace()
        return ["namespace %s {" % name, "", *functions, "}  // namespace %s" % name, ""]

    def lines(self) -> list[str]:
        out = []
        for struct in self.layout.with_message():
            type_, versions = self.qualified(struct.name), struct.versions
            head = "void Read(wire::Reader& in, std::int16_t version, %s& out)" % type_
            out += self.function(head, self.read_lines(struct), versions)
            head = "void Write(wire::Writer& out, std::int16_t version, const %s& value)" % type_
            out += self.function(head, self.write_lines(struct), versions)
        return self.in_namespace(out)

    def show_lines(self) -> list[str]:
        out = []
        for struct in self.layout.with_message():
            head = "void Show(wire::Dump& out, const %s& value)" % self.qualified(struct.name)
            shown = [line for field in struct.fields for line in self.show(field)]
            out += self.function(head, ["out.Open();", *shown, "out.Close();"], struct.versions)
        return self.in_namespace(out)


PUBLIC = """\
Status {0}::ReadFields(wire::Reader& in, std::int16_t {1}) {{
  if ({1} < kMinVersion || {1} > kMaxVersion) return wire::NoSuchVersion(kName, {1});
  {2}::Read(in, {1}, *this);
  return in.status();
}}

Status {0}::Encode(wire::Writer& out, std::int16_t {1}) const {{
  if ({1} < kMinVersion || {1} > kMaxVersion) return wire::NoSuchVersion(kName, {1});
  {2}::Write(out, {1}, *this);
  return out.status();
}}
"""


def source_text(files: list[SchemaFile]) -> str:
    """One .cc file, for the headers of these files."""
    lines = ["// Generated from protocol/schema. Do not edit."]
    lines += ['#include "protocol/messages/%s"' % file.header for file in files]
    lines += ["", '#include "protocol/wire/codec.h"', ""]
    lines += ["namespace gneiss::protocol {", "namespace {", ""]
    layouts = [layout for file in files for layout in file.layouts]
    for layout in layouts:
        lines += Code(layout).lines()
    lines += ["}  // namespace", ""]
    for layout in layouts:
        shadows = any(member(field) == "version" for field in layout.message.fields)
        version = "at" if shadows else "version"
        lines.append(PUBLIC.format(layout.message.name, version, Code(layout).namespace()))
    return "\n".join([*lines, "}  // namespace gneiss::protocol", ""])
