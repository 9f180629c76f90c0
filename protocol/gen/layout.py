# SPDX-License-Identifier: Apache-2.0
"""The messages of the schema as C++ needs them."""

import pathlib
import re
from typing import NamedTuple

import schema
from cpp import PRIMITIVES, SIZED
from schema import Field, Message, Struct, contains

NEVER = 32767


class Layout:
    """A message with its structs in the order C++ needs: each before its first use."""

    def __init__(self, message: Message) -> None:
        self.message = message
        self.structs: list[Struct] = []
        self.by_name = {struct.name: struct for struct in message.structs}
        self._add(message.fields)
        for struct in message.structs:
            self._add_shared(struct)

    def _add(self, fields: list[Field]) -> None:
        for field in fields:
            if field.fields:
                self._add(field.fields)
                self.by_name[field.base] = Struct(field.base, field.versions, field.fields)
                self.structs.append(self.by_name[field.base])
            elif field.base in self.by_name:
                self._add_shared(self.by_name[field.base])

    def _add_shared(self, struct: Struct) -> None:
        if all(known.name != struct.name for known in self.structs):
            self._add(struct.fields)
            self.structs.append(struct)

    def with_message(self) -> list[Struct]:
        """The structs, and the message itself as the last."""
        message = self.message
        return [*self.structs, Struct(message.name, message.valid, message.fields)]

    def fields_of(self, field: Field) -> list[Field]:
        return field.fields or self.by_name[field.base].fields

    def first_flexible(self) -> int:
        first = self.message.first_flexible
        return NEVER if first is None else first

    def min_bytes(self, fields: list[Field], version: int) -> int:
        """The size of the smallest encoding of a struct."""
        flexible = version >= self.first_flexible()
        size = 1 if flexible else 0  # the count of tagged fields
        for field in fields:
            if contains(field.versions, version) and not contains(field.tagged, version):
                size += self.min_value_bytes(field, version)
        return size

    def min_value_bytes(self, field: Field, version: int) -> int:
        compact = version >= self.first_flexible() and "flex:none" not in field.flags
        if field.is_array or field.type in ("bytes", "records"):
            return 1 if compact else 4
        if field.type == "string":
            return 1 if compact else 2
        if field.type in PRIMITIVES:
            return PRIMITIVES[field.type].size
        return 1 if field.null else self.min_bytes(self.fields_of(field), version)

    def min_element_bytes(self, field: Field) -> int:
        """The size of an array's smallest element in any version, at least 1."""
        if field.base in SIZED:
            return 1 if self.first_flexible() <= field.versions[1] else 2
        if field.base in PRIMITIVES:
            return PRIMITIVES[field.base].size
        versions = range(field.versions[0], field.versions[1] + 1)
        return max(1, min(self.min_bytes(self.fields_of(field), version) for version in versions))


class SchemaFile(NamedTuple):
    """Paths are those below the folders of the schema and of the generated files."""

    path: str
    header: str
    layouts: list[Layout]


def load(folder: pathlib.Path, extensions: bool = True) -> list[SchemaFile]:
    """All files with their messages; removed APIs have nothing to generate."""
    found = []
    for path in sorted(folder.rglob("*.gks")):
        source = path.relative_to(folder)
        messages = schema.parse(path.read_text(), str(source))
        if not extensions:
            for message in messages:
                message.fields = schema.without_extensions(message.fields)
                for struct in message.structs:
                    struct.fields = schema.without_extensions(struct.fields)
        header = re.sub(r"^\d+_", "", str(source.with_suffix(".h")))
        layouts = [Layout(message) for message in messages if not message.removed]
        if layouts:
            found.append(SchemaFile(str(source), header, layouts))
    return found
