# SPDX-License-Identifier: Apache-2.0
"""The headers: a plain struct for each message, with the comments of the schema."""

import schema
from cpp import LINE, PRIMITIVES, SIZED, comment, literal, member, type_of
from layout import Layout, SchemaFile
from schema import Field, Versions

NUMBER = "  static constexpr std::int16_t %s = %s;"


def initialiser(field: Field) -> str:
    """What stands behind the member's name."""
    if field.default == "null" or (field.type == "records" and field.null):
        return ""
    if field.is_array:
        return "{std::in_place}" if field.null else ""
    if field.base not in PRIMITIVES:
        return " = %s{}" % field.base if field.null else ""
    if field.type == "uuid":
        return ""
    if field.type in SIZED:
        if field.null:
            return " = " + (field.default or PRIMITIVES[field.type].type + "()")
        return " = " + field.default if field.default else ""
    return " = " + literal(field)


def version_note(field: Field, outer: Versions) -> str:
    note = schema.format_versions(field.versions, outer)
    if note.startswith("-"):
        note = "%d%s" % (field.versions[0], note)
    notes = ["v" + note] if note else []
    if field.tagged:
        notes.append("tagged")
    return "  // " + ", ".join(notes) if notes else ""


def member_lines(fields: list[Field], outer: Versions, pad: str) -> list[str]:
    lines = []
    for field in fields:
        lines += comment(field.comment, pad)
        line = "%s%s %s%s;" % (pad, type_of(field), member(field), initialiser(field))
        note = version_note(field, outer)
        lines += [line + note] if len(line + note) <= LINE else [pad + note.strip(), line]
    return lines


def struct_lines(layout: Layout) -> list[str]:
    message = layout.message
    lines = comment(message.api_comment if message.kind == "request" else [])
    lines += comment(message.comment)
    lines.append("struct %s {" % message.name)
    lines.append('  static constexpr std::string_view kName = "%s";' % message.name)
    first = message.first_flexible
    if message.key is not None:
        name = "kApiKey" if message.kind in ("request", "response") else "kRecordKey"
        lines.append(NUMBER % (name, message.key))
    lines.append(NUMBER % ("kMinVersion", message.valid[0]))
    lines.append(NUMBER % ("kMaxVersion", message.valid[1]))
    lines.append(NUMBER % ("kFirstFlexible", "wire::kNeverFlexible" if first is None else first))
    for struct in layout.structs:
        lines += ["", *comment(struct.comment, "  "), "  struct %s {" % struct.name]
        lines += [*member_lines(struct.fields, struct.versions, "    "), ""]
        lines += ["    bool operator==(const %s&) const = default;" % struct.name, "  };"]
    shadowed = any(struct.name == "Status" for struct in layout.structs)
    status = "gneiss::Status" if shadowed else "Status"
    return [
        *lines,
        "",
        *member_lines(message.fields, message.valid, "  "),
        "",
        "  template <class Message = %s>" % message.name,
        "  static Result<Message> Decode(wire::Reader& in, std::int16_t version) {",
        "    return wire::Decode<Message>(in, version);",
        "  }",
        "  %s ReadFields(wire::Reader& in, std::int16_t version);" % status,
        "  %s Encode(wire::Writer& out, std::int16_t version) const;" % status,
        "  std::string Describe(std::size_t bytes_max = wire::kDescribedBytesMax) const;",
        "  bool operator==(const %s&) const = default;" % message.name,
        "};",
    ]


def header_text(file: SchemaFile) -> str:
    body = []
    for layout in file.layouts:
        body += [*struct_lines(layout), ""]
    limits = any("numeric_limits" in line for line in body)
    lines = [
        "// Generated from protocol/schema/%s. Do not edit." % file.path,
        "#pragma once",
        "",
        *(["#include <limits>", ""] if limits else []),
        '#include "protocol/wire/message.h"',
        "",
        "namespace gneiss::protocol {",
        "",
        *body,
        "}  // namespace gneiss::protocol",
        "",
    ]
    return "\n".join(lines)
