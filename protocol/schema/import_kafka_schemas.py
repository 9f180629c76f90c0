#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""import_kafka_schemas.py --jars DIR --version X.Y.Z

Rewrites the schema files in this folder from the message definitions inside Kafka's published
jars (kafka-clients, -metadata, ...), for moving to another Kafka release. Our own comments stay
with the definition they belong to; the script names those whose definition is gone. It then reads
every file back and compares it, version by version, with what the jars say.
"""

import argparse
import dataclasses
import itertools
import json
import pathlib
import re
import sys
import zipfile
from collections.abc import Iterable, Iterator
from typing import Required, TypedDict

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "gen"))
import schema
from cpp import snake
from schema import Field, Message, Struct, Versions, contains

# jar -> folder for its messages; APIs go to the top
FOLDERS = {
    "clients": "data",
    "metadata": "metadata",
    "group-coordinator": "group",
    "transaction-coordinator": "txn",
    "share-coordinator": "share",
    "storage": "storage",
    "raft": "raft",
    "streams": "streams",
}
OURS = "gneiss/"  # messages that Kafka does not have
KINDS = {"metadata": "record", "coordinator-key": "key", "coordinator-value": "value"}
TYPES = {
    "int8": "i8",
    "int16": "i16",
    "uint16": "u16",
    "int32": "i32",
    "uint32": "u32",
    "int64": "i64",
    "float64": "f64",
}
LAST = 32767
# The names around a definition, and its own.
Path = tuple[str, ...]


# What the definitions have; an attribute that these do not name stops the import.
class FieldDefinition(TypedDict, total=False):
    name: Required[str]
    type: Required[str]
    versions: str
    about: str
    default: str | int | float | None
    fields: list[FieldDefinition]
    nullableVersions: str
    entityType: str
    ignorable: bool
    mapKey: bool
    taggedVersions: str
    tag: int
    zeroCopy: bool
    flexibleVersions: str


class StructDefinition(TypedDict):
    name: str
    versions: str
    fields: list[FieldDefinition]


class MessageDefinition(TypedDict, total=False):
    type: Required[str]
    name: Required[str]
    validVersions: Required[str]
    flexibleVersions: str
    fields: list[FieldDefinition]
    apiKey: int
    listeners: list[str]
    commonStructs: list[StructDefinition]
    latestVersionUnstable: bool


def load_json(text: str) -> MessageDefinition:
    """Kafka's JSON has comments, which the standard forbids."""
    strip = r'("(?:\\.|[^"\\])*")|//[^\n]*|/\*.*?\*/'
    plain = re.sub(strip, lambda match: match.group(1) or "", text, flags=re.DOTALL)
    definition: MessageDefinition = json.loads(plain)
    return definition


def versions_of(text: str | None, outer: Versions) -> Versions | None:
    """Cut to what `outer` leaves; None if nothing."""
    if text is None or text == "none":
        return None
    first, last = schema.parse_versions(text, (0, LAST))
    first, last = max(first, outer[0]), min(last, outer[1])
    return (first, last) if first <= last else None


def check_attributes(form: type, found: Iterable[str], where: str) -> None:
    if unknown := set(found) - set(form.__annotations__):
        sys.exit("%s: attributes this script does not know: %s" % (where, sorted(unknown)))


def default_of(type_: str, value: str | int | float | None) -> str | None:
    """None where it is the type's own zero."""
    if value is None or value == "":
        return None
    if str(value) == "null" and (
        type_.startswith("[]")
        or type_ not in schema.PRIMITIVES
        or type_ in ("string", "bytes", "records", "uuid")
    ):
        return "null"
    if type_.startswith("[]") or type_ not in schema.PRIMITIVES:
        return None
    if type_ in ("string", "bytes", "records", "uuid"):
        return json.dumps(value)
    if type_ == "bool":
        return "true" if str(value).lower() == "true" else None
    if type_ == "f64":
        return repr(float(value)) if float(value) else None
    number = int(str(value), 0)
    return str(number) if number else None


def fields_of(definitions: list[FieldDefinition], outer: Versions, where: str) -> list[Field]:
    fields = []
    for definition in definitions:
        check_attributes(FieldDefinition, definition, where)
        versions = versions_of(definition.get("versions", definition.get("taggedVersions")), outer)
        if versions is None:
            continue  # only in versions that Kafka has removed
        base = definition["type"].removeprefix("[]")
        type_ = "[]" * (base != definition["type"]) + TYPES.get(base, base)
        name = definition["name"]
        field = Field(name[0].upper() + name[1:], type_, versions)
        field.null = versions_of(definition.get("nullableVersions"), versions)
        field.tagged = versions_of(definition.get("taggedVersions"), versions)
        if field.tagged:
            field.tag = definition["tag"]
        field.default = default_of(type_, definition.get("default"))
        field.entity = definition.get("entityType")
        for attribute, flag in (("ignorable", "ign"), ("mapKey", "key"), ("zeroCopy", "zc")):
            if definition.get(attribute):
                field.flags.add(flag)
        if definition.get("flexibleVersions") == "none":
            field.flags.add("flex:none")
        field.fields = fields_of(definition.get("fields", []), versions, where)
        fields.append(field)
    return fields


def message_of(definition: MessageDefinition, where: str) -> Message:
    check_attributes(MessageDefinition, definition, where)
    kind = KINDS.get(definition["type"], definition["type"])
    message = Message(kind, definition["name"], definition.get("apiKey"))
    message.valid = versions_of(definition["validVersions"], (0, LAST)) or schema.NO_VERSIONS
    if message.removed:
        return message
    flexible = versions_of(definition.get("flexibleVersions"), message.valid)
    message.first_flexible = flexible[0] if flexible else None
    message.listeners = definition.get("listeners", [])
    if definition.get("latestVersionUnstable"):
        message.unstable = message.valid[1]
    message.fields = fields_of(definition.get("fields", []), message.valid, where)
    for common in definition.get("commonStructs", []):
        versions = versions_of(common["versions"], message.valid)
        if versions:
            fields = fields_of(common["fields"], versions, where)
            message.structs.append(Struct(common["name"], versions, fields))
    return message


def read_jars(folder: pathlib.Path, version: str) -> Iterator[tuple[str, Message]]:
    """(folder, message) for each definition in the jars."""
    for jar, target in FOLDERS.items():
        with zipfile.ZipFile(folder / ("kafka-%s-%s.jar" % (jar, version))) as archive:
            for name in sorted(archive.namelist()):
                if not re.fullmatch(r".*(message|metadata)/[^/]*\.json", name):
                    continue
                message = message_of(load_json(archive.read(name).decode()), name)
                if message.kind in ("request", "response") or not message.removed:
                    yield target, message


def path_of(folder: str, message: Message) -> str:
    """The same for messages that share a file: request and response, key and value."""
    if message.kind in ("request", "response", "key", "value"):
        stem = snake(message.name.removesuffix(message.kind.capitalize()))
    else:
        stem = snake(message.name)
    if message.kind not in ("request", "response"):
        return "%s/%s.gks" % (folder, stem)
    if message.key is None:
        sys.exit("%s has no apiKey" % message.name)
    return "%03d_%s.gks" % (message.key, stem)


def group_into_files(found: Iterable[tuple[str, Message]]) -> dict[str, list[Message]]:
    files: dict[str, list[Message]] = {}
    for folder, message in found:
        files.setdefault(path_of(folder, message), []).append(message)
    for messages in files.values():
        messages.sort(key=lambda m: schema.KINDS.index(m.kind))
    return files


def definitions_of(messages: list[Message]) -> Iterator[tuple[Path, Message | Struct | Field]]:
    """Every definition with its place in the file."""

    def below(path: Path, fields: list[Field]) -> Iterator[tuple[Path, Field]]:
        for field in fields:
            yield path + (field.name,), field
            yield from below(path + (field.name,), field.fields)

    for message in messages:
        yield (message.name,), message
        yield from below((message.name,), message.fields)
        for struct in message.structs:
            yield (message.name, "struct " + struct.name), struct
            yield from below((message.name, "struct " + struct.name), struct.fields)


def keep_ours(path: pathlib.Path, messages: list[Message]) -> None:
    """Takes over the extensions and comments of the file that is about to be overwritten."""
    if not path.exists():
        return
    old = schema.parse(path.read_text(), path.name)
    imported = dict(definitions_of(messages))
    for where, thing in definitions_of(old):
        if isinstance(thing, Field) and thing.is_extension:
            imported[where[:-1]].fields.append(thing)
    new = dict(definitions_of(messages))
    for where, thing in definitions_of(old):
        if thing.comment and where not in new:
            print(
                "%s: %s is gone, and with it the comment: %s"
                % (path.name, ".".join(where), " ".join(thing.comment))
            )
        elif thing.comment:
            new[where].comment = thing.comment
    if old and old[0].api_comment:
        messages[0].api_comment = old[0].api_comment


def head_of(path: pathlib.Path) -> str:
    """The comments at the top of a file, up to their empty line."""
    lines = path.read_text().split("\n") if path.exists() else []
    head = list(itertools.takewhile(lambda line: not line or line.startswith("#"), lines))
    while head and head[-1]:
        head.pop()
    return "\n".join(head) + "\n" if head else "# SPDX-License-Identifier: Apache-2.0\n\n"


def render(messages: list[Message]) -> str:
    if messages[0].kind == "request":
        return "\n".join(schema.format_api(*messages)) + "\n"
    return "\n\n".join("\n".join(schema.format_message(m)) for m in messages) + "\n"


def at(version: int, fields: list[Field]) -> list[Field]:
    """What one version has of these fields."""
    only = (version, version)
    return [
        dataclasses.replace(
            field,
            versions=only,
            null=only if contains(field.null, version) else None,
            tagged=only if contains(field.tagged, version) else None,
            tag=field.tag if contains(field.tagged, version) else -1,
            fields=at(version, field.fields),
            comment=[],
        )
        for field in fields
        if contains(field.versions, version)
    ]


def layout(message: Message, version: int) -> tuple[bool, list[Field], dict[str, list[Field]]]:
    """What one version looks like, for comparing."""
    flexible = message.first_flexible is not None and version >= message.first_flexible
    structs = {
        struct.name: at(version, struct.fields)
        for struct in message.structs
        if contains(struct.versions, version)
    }
    return flexible, at(version, message.fields), structs


def head(message: Message) -> tuple[str, int | None, Versions, int | None]:
    return message.name, message.key, message.valid, message.first_flexible


def compare(path: str, messages: list[Message], text: str) -> int:
    """The number of versions checked; exits on the first difference."""
    back = schema.parse(text, path)
    checked = 0
    for message, again in zip(messages, back, strict=True):
        if head(message) != head(again):
            sys.exit("%s: the head of %s was not kept" % (path, message.name))
        for version in range(message.valid[0], message.valid[1] + 1):
            checked += 1
            if layout(message, version) != layout(again, version):
                sys.exit("%s: %s version %d was not kept" % (path, message.name, version))
    return checked


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--jars", type=pathlib.Path, required=True)
    parser.add_argument("--version", required=True)
    parser.add_argument("--out", type=pathlib.Path, default=HERE)
    options = parser.parse_args()
    files = group_into_files(read_jars(options.jars, options.version))
    checked = 0
    for name, messages in sorted(files.items()):
        path = options.out / name
        keep_ours(path, messages)
        text = head_of(path) + render(messages)
        checked += compare(name, messages, text)
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
    for path in sorted(options.out.rglob("*.gks")):
        name = str(path.relative_to(options.out))
        if name not in files and not name.startswith(OURS):
            print("%s: no longer in Kafka; remove it" % name)
    print(
        "%d files, %d messages, %d versions"
        % (len(files), sum(len(m) for m in files.values()), checked)
    )


if __name__ == "__main__":
    main()
