#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""run_settings.py --build_dir DIR [--seed N] [--count N]

Our reading of settings beside Kafka's own classes; see README.md. Prints the seed, so that a
failure can be repeated. Exit code 77: skipped, without Java or Maven.
"""

import argparse
import os
import pathlib
import subprocess
import sys
import threading
import urllib.parse

HERE = pathlib.Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent))
import cases
from harness import comparison, java_programs, packages
from harness.seeds import chosen_seed

SKIPPED = 77
ENVIRONMENT = {"SETTINGS_SEVEN": "7", "SETTINGS_CITY": "Ulm"}  # for config.providers
KINDS = ("broker", "topic", "group", "admin", "producer", "consumer")


class Side:
    """A program that answers each line with one line."""

    def __init__(self, command):
        self.process = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            text=True,
            encoding="utf-8",
            env=os.environ | ENVIRONMENT,
        )

    def ask(self, lines):
        """The answers to all lines. Written by a thread, since neither pipe holds them all."""
        writer = threading.Thread(target=self._write, args=(lines,))
        writer.start()
        answers = [self.process.stdout.readline().rstrip("\n") for _ in lines]
        writer.join()
        if not all(answers):
            raise RuntimeError(f"no answer to: {lines[answers.index('')]}")
        return answers

    def _write(self, lines):
        try:
            self.process.stdin.write("".join(line + "\n" for line in lines))
            self.process.stdin.flush()
        except BrokenPipeError:
            pass  # ask() sees that answers are missing

    def close(self):
        self.process.stdin.close()
        return self.process.wait()


def pairs(answer):
    """{name: value} of an answer "taken name=value name=value"."""
    return dict(word.split("=", 1) for word in answer.split(" ")[1:] if word)


def label(line):
    """The question as a reader of the report wants to see it."""
    words = line.split(" ")
    if words[0] in ("file", "text"):
        return " ".join([*words[:-1], repr(bytes.fromhex(words[-1]))])
    return urllib.parse.unquote(line).replace("\t", "\\t")


def compare(name, lines, ours, theirs, allowed):
    """Compares what was taken and what it is shown as; texts of refusals are our own."""

    def document(answers):
        return {
            label(line): answer.split(" ")[0] if answer.startswith("refused") else answer
            for line, answer in zip(lines, answers, strict=True)
        }

    allowed.compare(name, document(ours), document(theirs))


def keys_and_values(gneiss, kafka, allowed):
    """Compares names, types and defaults of all settings; returns the lines for their values."""
    lines = []
    for kind in KINDS:
        ours, theirs = (pairs(side.ask([f"keys {kind}"])[0]) for side in (gneiss, kafka))
        allowed.compare(f"{kind} keys", ours, theirs)
        bounds = pairs(gneiss.ask([f"bounds {kind}"])[0])
        if kind == "group":
            continue
        for name, definition in theirs.items():
            type_name = definition.split(":")[0]
            allowed_text = urllib.parse.unquote(bounds.get(name, ""))
            lines += cases.of_key(kind, name, type_name, allowed_text)
    return lines


def start_kafka(build_dir):
    classes = build_dir / "compat" / "settings"
    classes.mkdir(parents=True, exist_ok=True)
    archives = packages.classpath(build_dir / "compat", HERE.parent / "kafka" / "pom.xml")
    source = HERE / "java" / "gneiss" / "settings" / "KafkaSettings.java"
    java_programs.compile_into(classes, archives, [source])
    return Side(
        [
            "java",
            *packages.FRUGAL_JVM,
            "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
            "-cp",
            os.pathsep.join([str(classes), archives]),
            "gneiss.settings.KafkaSettings",
        ]
    )


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build_dir", type=pathlib.Path, required=True)
    parser.add_argument("--seed", type=int, default=chosen_seed())
    parser.add_argument("--count", type=int, default=3000, help="how many random files and texts")
    options = parser.parse_args()
    if not java_programs.is_installed():
        return SKIPPED

    build_dir = options.build_dir.resolve()
    gneiss, kafka = Side([str(build_dir / "tests" / "gneiss_settings")]), start_kafka(build_dir)
    print("seed", options.seed, flush=True)
    allowed = comparison.Allowed(HERE / "differences.txt")
    values = keys_and_values(gneiss, kafka, allowed)
    documents = {
        "values": values,
        "together": cases.combinations(HERE / "together.txt"),
        "clients": cases.combinations(HERE / "clients.txt"),
        "random": cases.random_ones(options.seed, options.count),
    }
    for name, lines in documents.items():
        compare(name, lines, gneiss.ask(lines), kafka.ask(lines), allowed)
        print(f"{name}: {len(lines)} questions")
    print(allowed.report([*documents, *(f"{kind} keys" for kind in KINDS)]))
    stopped = [side.close() for side in (gneiss, kafka)]
    return 1 if allowed.failed or stopped != [0, 0] else 0


if __name__ == "__main__":
    sys.exit(main())
