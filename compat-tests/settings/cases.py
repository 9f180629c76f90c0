# SPDX-License-Identifier: Apache-2.0
"""Settings and values to ask both sides about. A case is the words of a line; see README.md."""

import random
import re
import urllib.parse

# What people write where a number should be, and numbers at which some setting has a bound.
NUMBERS = [
    "",
    "0",
    "1",
    "-1",
    "2",
    "-2",
    " 7 ",
    "007",
    "+7",
    "-0",
    "--1",
    "+-1",
    "1.0",
    "1.5",
    "1e3",
    "0x10",
    "1_000",
    "1,000",
    "1 000",
    "10MB",
    "10 MB",
    "1k",
    "7d",
    "true",
    "null",
    "none",
    "\t5",
    "26",
    "100",
    "101",
    "1001",
    "10001",
    "86401",
    "3600001",
    "32767",
    "32768",
    "-32768",
    "-32769",
    "2147483639",
    "2147483640",
    "2147483647",
    "2147483648",
    "-2147483648",
    "-2147483649",
    "9223372036854775807",
    "9223372036854775808",
    "-9223372036854775808",
    "-9223372036854775809",
]
FRACTIONS = [
    "0.5",
    ".5",
    "5.",
    "+.5",
    "-0.1",
    "1.01",
    "1E-5",
    "1e3",
    "0.5f",
    "0.5d",
    "0,5",
    "50%",
    "0.50",
    "1e400",
    "e5",
    ".",
    "-",
]
VALUES = {
    "BOOLEAN": [
        "true",
        "false",
        "TRUE",
        "False",
        " true ",
        "",
        "yes",
        "no",
        "on",
        "1",
        "0",
        "t",
        "true,",
    ],
    "INT": NUMBERS,
    "LONG": NUMBERS,
    "SHORT": NUMBERS,
    "DOUBLE": NUMBERS + FRACTIONS,
    "STRING": ["", " ", "x", " x ", "X,y", "x y", "null"],
    "LIST": ["", " ", ",", "x", "x,", ",x", "x,,y", "x, y", " x , y ", "x,x", "x y", "*"],
    "PASSWORD": ["", "x", " x "],
    "CLASS": [],  # of Java
}


def encoded(text):
    return urllib.parse.quote(text, safe="/:,.;@*()[]{}$-_!'\"")


def of_key(kind, name, type_name, allowed):
    """The values for one setting: those of its type, and some around what we say is allowed."""
    values = list(VALUES[type_name])
    for number in re.findall(r"-?\d+", allowed):
        values += [str(int(number) + step) for step in (-1, 0, 1)]
    for word in re.findall(r"[A-Za-z][\w.]*", allowed):
        values += [word, word.upper(), word.capitalize(), f" {word} "]
        if type_name == "LIST":
            values += [f"{word},", f"{word},{word}", f"{word},x"]
    return [f"{kind} {name}={encoded(value)}" for value in dict.fromkeys(values)]


def combinations(path):
    """The lines of a file, with # for comments."""
    lines = path.read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


LINE_ENDS = [b"\n", b"\n", b"\r\n", b"\r"]
PIECES = [
    b"a",
    b"b",
    b"key",
    b"value",
    b"=",
    b":",
    b" ",
    b"\t",
    b"\f",
    b"#",
    b"!",
    b"\\",
    b"\\\\",
    b"\\n",
    b"\\t",
    b"\\r",
    b"\\f",
    b"\\u0041",
    b"\\u00fC",
    b"\\u20ac",
    b"\\ud83d\\ude00",
    b"\\=",
    b"\\:",
    b"\\ ",
    b"\\#",
    b"0",
    b"7",
    b"/",
    b".",
]
RARE_PIECES = [
    b"\\u",
    b"\\u12",
    b"\\u00g0",
    b"\\\n  ",
    b"\\\r\n\t",
    b"\\\r",
    b"\\\n#",
    b"\v",
    b"\x1b",
]
TEXTS = [text.encode() for text in ("ü", "€", "日本", "😀")]


def random_file(rng):
    """A settings file from pieces that mean something in one."""
    pieces = PIECES + rng.choice([[], [], RARE_PIECES]) + TEXTS
    end = rng.choice(LINE_ENDS)
    lines = [b"".join(rng.choices(pieces, k=rng.randrange(12))) for _ in range(rng.randrange(1, 8))]
    content = end.join(lines) + rng.choice([b"", end])
    return f"file {content.hex()}"


def random_text(rng):
    """Bytes that are nearly UTF-8."""
    pieces = [
        b"a",
        "é".encode(),
        "€".encode(),
        "😀".encode(),
        b"\xe9",
        b"\xc0\x80",
        b"\xed\xa0\x80",
        b"\xf4\x90\x80\x80",
        b"\xe2\x82",
        b"\xf0\x9f\x98",
        b"\xff",
        b"\x80",
        b"\xe0\x80\x80",
    ]
    return "text " + b"".join(rng.choices(pieces, k=rng.randrange(1, 8))).hex()


def random_ones(seed, count):
    rng = random.Random(seed)
    return [make(rng) for make in (random_file, random_text) for _ in range(count)]
