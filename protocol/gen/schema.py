# SPDX-License-Identifier: Apache-2.0
"""The schema language (.gks): its model, its parser and its printer.

Line oriented, two blanks of indentation per level. '#' starts a comment; comments on lines of
their own belong to the definition below them, a comment behind a definition belongs to it. Comments
at the top of a file that end with an empty line are about the file.

  api KEY NAME [on LISTENER,...]           then its request and its response
  api KEY NAME removed                     an API that Kafka has given up
  request|response vMIN-MAX [flex N] [unstable N]
  record KEY NAME vMIN-MAX [flex N]        a record of the metadata log, or of tiered storage
  key|value KEY NAME vMIN-MAX [flex N]     a record of a coordinator's log
  data|header NAME vMIN-MAX [flex N]
    struct NAME [VERSIONS]                 a struct that several fields use
    FIELD TYPE [VERSIONS] [?[VERSIONS]] [@TAG[:VERSIONS]] [=DEFAULT] [FLAG...]

  flex N    the first version with compact lengths and tagged fields
  VERSIONS  "3" only 3, "3+" 3 to the last, "3-7", "-7" first to 7; left out: as the surroundings
  TYPE      bool i8 i16 u16 i32 u32 i64 f64 uuid string bytes records, a struct's name, or []TYPE.
            Deeper lines below a field define its struct, which later fields may use too.
  ?         may be null          @TAG  a tagged field (an ordinary one outside its VERSIONS)
            Tags from 20000 on are extensions: only Gneiss has them, and Kafka skips them.
  =DEFAULT  number, true, false, null or "text"; left out: zero, false, empty
  FLAG      ign  dropped when written in a version that lacks the field (else: an error)
            key  part of the element's key     zc  may alias the receive buffer
            flex:none  keeps the classic encoding    %ENTITY  what the value names (topicName, ...)
"""

import dataclasses
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

PRIMITIVES = set("bool i8 i16 u16 i32 u32 i64 f64 uuid string bytes records".split())
KINDS = ("request", "response", "record", "key", "value", "data", "header")
FLAGS = ("key", "ign", "zc", "flex:none")
_TOKEN = re.compile(r'="(?:\\.|[^"\\])*"|#.*|[^\s#]+')
_VERSIONS = re.compile(r"\d+\+?|-\d+|\d+-\d+")


# The first and the last of a range.
Versions = tuple[int, int]
NO_VERSIONS = (0, -1)


class SchemaError(Exception):
    pass


@dataclasses.dataclass
class Field:
    name: str
    type: str
    versions: Versions
    null: Versions | None = None  # when it may be null
    tagged: Versions | None = None
    tag: int = -1  # of a field that is tagged in some version
    default: str | None = None
    entity: str | None = None
    flags: set[str] = dataclasses.field(default_factory=set)
    fields: list[Field] = dataclasses.field(default_factory=list)
    comment: list[str] = dataclasses.field(default_factory=list)

    @property
    def base(self) -> str:
        return self.type.removeprefix("[]")

    @property
    def is_array(self) -> bool:
        return self.type.startswith("[]")

    @property
    def is_extension(self) -> bool:
        return self.tag >= 20000


def without_extensions(fields: list[Field]) -> list[Field]:
    kept = [field for field in fields if not field.is_extension]
    return [dataclasses.replace(one, fields=without_extensions(one.fields)) for one in kept]


@dataclasses.dataclass
class Struct:
    """A struct that is defined by itself, because several fields use it."""

    name: str
    versions: Versions
    fields: list[Field] = dataclasses.field(default_factory=list)
    comment: list[str] = dataclasses.field(default_factory=list)


@dataclasses.dataclass
class Message:
    kind: str
    name: str
    key: int | None = None
    valid: Versions = NO_VERSIONS
    first_flexible: int | None = None
    unstable: int | None = None
    listeners: list[str] = dataclasses.field(default_factory=list)
    fields: list[Field] = dataclasses.field(default_factory=list)
    structs: list[Struct] = dataclasses.field(default_factory=list)
    comment: list[str] = dataclasses.field(default_factory=list)
    api_comment: list[str] = dataclasses.field(default_factory=list)

    @property
    def removed(self) -> bool:
        return self.valid == NO_VERSIONS


def parse_versions(text: str, outer: Versions) -> Versions:
    if not text:
        return outer
    if text.endswith("+"):
        return int(text[:-1]), outer[1]
    if text.startswith("-"):
        return outer[0], int(text[1:])
    first, _, last = text.partition("-")
    return int(first), int(last or first)


def format_versions(versions: Versions, outer: Versions) -> str:
    if versions == outer:
        return ""
    if versions[1] == outer[1]:
        return "%d+" % versions[0]
    if versions[0] == versions[1]:
        return "%d" % versions[0]
    return "-%d" % versions[1] if versions[0] == outer[0] else "%d-%d" % versions


def contains(versions: Versions | None, version: int) -> bool:
    return versions is not None and versions[0] <= version <= versions[1]


class _Api(NamedTuple):
    key: int
    name: str
    listeners: list[str]
    comment: list[str]


class _Scope(NamedTuple):
    """What fields of one depth belong to."""

    fields: list[Field]
    versions: Versions


class _Parser:
    def __init__(self) -> None:
        self.messages: list[Message] = []
        self.comment: list[str] = []
        self.api: _Api | None = None
        self.message: Message | None = None
        self.scopes: list[_Scope] = []  # that of the message, then one for each depth below it

    def line(self, text: str) -> None:
        words = _TOKEN.findall(text)
        if not words:
            if self.api is None and self.message is None:
                self.comment = []  # what stands at the top, apart, is about the file
            return
        if words[0].startswith("#"):
            self.comment.append(words[0][1:].strip())
            return
        if words[-1].startswith("#"):
            self.comment.append(words.pop()[1:].strip())
        comment, self.comment = self.comment, []
        depth = (len(text) - len(text.lstrip(" "))) // 2
        if depth == 0 and words[0] == "api":
            self.open_api(words, comment)
        elif depth == 0:
            self.open_message(words, comment)
        elif self.message is None:
            raise SchemaError("no message above it")
        elif depth == 1 and words[0] == "struct":
            versions = parse_versions("".join(words[2:3]), self.message.valid)
            struct = Struct(words[1], versions, comment=comment)
            self.message.structs.append(struct)
            self.scopes[1:] = [_Scope(struct.fields, versions)]
        else:
            self.open_field(words, comment, depth)

    def open_api(self, words: list[str], comment: list[str]) -> None:
        listeners = words[words.index("on") + 1].split(",") if "on" in words else []
        self.api = _Api(int(words[1]), words[2], listeners, comment)
        if words[-1] == "removed":
            for kind in ("request", "response"):
                name = self.api.name + kind.capitalize()
                self.messages.append(Message(kind, name, self.api.key, api_comment=comment))

    def open_message(self, words: list[str], comment: list[str]) -> None:
        kind = words.pop(0)
        if kind not in KINDS:
            raise SchemaError("unknown kind " + kind)
        if kind in ("request", "response"):
            if self.api is None:
                raise SchemaError("no api above it")
            message = Message(kind, self.api.name + kind.capitalize(), self.api.key)
            message.api_comment = self.api.comment
            message.listeners = self.api.listeners if kind == "request" else []
        else:
            key = int(words.pop(0)) if words[0].isdigit() else None
            message = Message(kind, words.pop(0), key)
        message.comment = comment
        first, _, last = words.pop(0).removeprefix("v").partition("-")
        message.valid = int(first), int(last or first)
        while words:
            word, number = words.pop(0), int(words.pop(0))
            if word == "flex":
                message.first_flexible = number
            elif word == "unstable":
                message.unstable = number
            else:
                raise SchemaError("unknown word " + word)
        self.messages.append(message)
        self.message, self.scopes = message, [_Scope(message.fields, message.valid)]

    def open_field(self, words: list[str], comment: list[str], depth: int) -> None:
        del self.scopes[depth:]
        siblings, outer = self.scopes[-1]
        field = Field(words[0], words[1], outer, comment=comment)
        rest = words[2:]
        if rest and _VERSIONS.fullmatch(rest[0]):
            field.versions = parse_versions(rest.pop(0), outer)
        for word in rest:
            if word[0] == "?":
                field.null = parse_versions(word[1:], field.versions)
            elif word[0] == "@":
                tag, _, versions = word[1:].partition(":")
                field.tag, field.tagged = int(tag), parse_versions(versions, field.versions)
            elif word[0] == "=":
                field.default = word[1:]
            elif word[0] == "%":
                field.entity = word[1:]
            elif word in FLAGS:
                field.flags.add(word)
            else:
                raise SchemaError("unknown word " + word)
        siblings.append(field)
        self.scopes.append(_Scope(field.fields, field.versions))


def parse(text: str, where: str = "schema") -> list[Message]:
    """The messages of a schema text. Removed APIs give messages without versions."""
    parser = _Parser()
    for number, line in enumerate(text.split("\n"), 1):
        try:
            parser.line(line)
        except (SchemaError, ValueError, IndexError) as error:
            raise SchemaError("%s:%d: %s: %s" % (where, number, error, line.strip())) from error
    for message in parser.messages:
        _check_structs(message, where)
    return parser.messages


def walk(fields: Iterable[Field]) -> Iterator[Field]:
    for field in fields:
        yield field
        yield from walk(field.fields)


def _check_structs(message: Message, where: str) -> None:
    """Each struct is defined once, and each reference has a definition."""
    defined = [struct.name for struct in message.structs]
    everything = list(walk(message.fields))
    for struct in message.structs:
        everything += walk(struct.fields)
    defined += [field.base for field in everything if field.fields]
    for name in {name for name in defined if defined.count(name) > 1}:
        raise SchemaError("%s: %s defines %s twice" % (where, message.name, name))
    for field in everything:
        if field.base not in PRIMITIVES and field.base not in defined:
            raise SchemaError(
                "%s: %s.%s has the unknown type %s" % (where, message.name, field.name, field.type)
            )


def _format_comment(comment: list[str], indent: str) -> list[str]:
    return ["%s# %s" % (indent, line) if line else indent + "#" for line in comment]


def _format_fields(fields: list[Field], outer: Versions, depth: int) -> list[str]:
    lines = []
    for field in fields:
        words = [field.name, field.type, format_versions(field.versions, outer)]
        if field.null:
            words.append("?" + format_versions(field.null, field.versions))
        if field.tagged:
            versions = format_versions(field.tagged, field.versions)
            words.append("@%d%s" % (field.tag, ":" + versions if versions else ""))
        if field.default is not None:
            words.append("=" + field.default)
        words += [flag for flag in FLAGS if flag in field.flags]
        if field.entity:
            words.append("%" + field.entity)
        lines += _format_comment(field.comment, "  " * depth)
        lines.append("  " * depth + " ".join(word for word in words if word))
        lines += _format_fields(field.fields, field.versions, depth + 1)
    return lines


def format_message(message: Message) -> list[str]:
    """The lines of one message, without the "api" line that stands above a request."""
    first, last = message.valid
    words = [message.kind]
    if message.kind not in ("request", "response"):
        words += [str(message.key), message.name] if message.key is not None else [message.name]
    words.append("v%d" % first if first == last else "v%d-%d" % (first, last))
    if message.first_flexible is not None:
        words.append("flex %d" % message.first_flexible)
    if message.unstable is not None:
        words.append("unstable %d" % message.unstable)
    lines = _format_comment(message.comment, "") + [" ".join(words)]
    for struct in message.structs:
        lines += _format_comment(struct.comment, "  ")
        versions = format_versions(struct.versions, message.valid)
        lines.append(
            "  struct %s %s" % (struct.name, versions) if versions else "  struct " + struct.name
        )
        lines += _format_fields(struct.fields, struct.versions, 2)
    return lines + _format_fields(message.fields, message.valid, 1)


def format_api(request: Message, response: Message) -> list[str]:
    name = request.name.removesuffix("Request")
    lines = _format_comment(request.api_comment, "")
    if request.removed:
        return lines + ["api %s %s removed" % (request.key, name)]
    listeners = " on " + ",".join(request.listeners) if request.listeners else ""
    lines.append("api %s %s%s" % (request.key, name, listeners))
    return lines + format_message(request) + format_message(response)
