# SPDX-License-Identifier: Apache-2.0
"""Decides from its output whether a failed ctest entry may be retried (docs/testing.md).

Tests do not declare which checks are about records, so this errs towards no retry: each failure of
the entry has to be free of any word for records, and must not be a comparison of other values than
error codes or times.
"""

import dataclasses
import itertools
import re
from collections.abc import Collection

from ctest_report import Entry

NEVER_RETRIED_LABELS = ("simulation", "fuzzer", "linter")
CRASH = re.compile(
    r"^.*(\bF\d{4,8} \d\d:|Check failed|Assertion .* failed|Sanitizer: |runtime error: "
    r"|terminate called|\bpanic: |fatal error: |Segmentation fault|core dumped|\bAborted$"
    r"|SIG(SEGV|ABRT|BUS|ILL|FPE|TRAP)\b|(code|status):? (-([4-8]|11)|13[2-69])\b|\bcrashed\b"
    r"|broker (died|\d+ ended)|stopped with (exit )?code|is not running:).*",
    re.MULTILINE,
)
# GoogleTest, unittest, a Python program, and the suites' own checkers.
FAILURE = re.compile(
    r"^((\S+|unknown file): Failure$|(FAIL|ERROR): (?P<case>.*)(\n.*)??\n-{70}\n.*"
    r"|(FAIL|ERROR): |Traceback \(most|FAILED(?! \(|;)|.*\bWRONG\b)",
    re.MULTILINE,
)
# What follows a failure's own text: the runner's next line, or a broker's log.
FAILURE_END = re.compile(r"^(\[ +[A-Z]+ +\] |[=-]{70}$|[IWE]\d{4,8} \d\d:)", re.MULTILINE)
GOOGLETEST_CASE = re.compile(r"^\[  FAILED  \] (\w\S*\.[^\s,]+)", re.MULTILINE)
LIBRARY_FRAME = re.compile(r'^  File ".*/lib/python3.*\n(    .*\n)*', re.MULTILINE)
LOCATION = re.compile(r'^(  File ".*|\S+: Failure|(FAIL|ERROR): test\w* \(.*)$', re.MULTILINE)
RECORDS = re.compile(
    r"record|batch|offset|messages|payload|(?<!these )values|tombstone|marker|deliver|acknowledg"
    r"|commit|consume[d(]|read_?all|log_end|watermark|lost|loss|missing|extra|wrong|duplicate|twice"
    r"|out.?of.?(order|range)|sequence|fatal|truncat|crc|checksum|corrupt|diverge|mismatch"
    r"|timer|letter|history|pending|await_equal|(Key|Index)Error",
    re.IGNORECASE,
)
COMPARISON = re.compile(
    r"assert\w*(Equal|In\(|Is|True|False|Less|Greater|Regex)|^\s*assert |not raised"
    r"|[Ee]xpected|differ(?!ential)| ([=!<>]=|[<>]) ",
    re.MULTILINE,
)
# GoogleTest's words for a wait that has expired. What counts is the condition before them.
EXPIRED_WAIT = re.compile(r"(ComesTrue.*)\n  Actual: false\nExpected: true")
ERRORS_OR_TIMES = re.compile(
    r"error_?code|errors\(|future_status|elapsed|monotonic|\bnow\(", re.IGNORECASE
)


@dataclasses.dataclass(frozen=True)
class Failure:
    case: str  # empty if the output does not name it
    text: str


def failures(output: str) -> list[Failure]:
    """At least one: output in an unknown format counts as one failure, with all its text."""
    output = LIBRARY_FRAME.sub("", output)
    found: list[Failure] = []
    for start, following in itertools.pairwise([*FAILURE.finditer(output), None]):
        assert start is not None
        limit = following.start() if following else len(output)
        end = FAILURE_END.search(output, start.end(), limit)
        text = output[start.start() : end.start() if end else limit]
        if found and found[-1].text.endswith(("exception occurred:\n\n", "exception:\n\n")):
            found[-1] = Failure(found[-1].case, found[-1].text + text)  # a chained exception
        elif start[0].endswith(": Failure"):
            case = GOOGLETEST_CASE.search(output, start.end())
            found.append(Failure(case[1] if case else "", text))
        else:
            case = re.search(r"\(([\w.]+)\)", start["case"] or "")
            found.append(Failure(case[1] if case else "", text))
    return found or [Failure("", output)]


def crash(entry: Entry) -> str | None:
    """The sign that a process crashed, hung or failed an assertion."""
    if entry.failure != "Failed":
        return f"ctest reports {entry.failure}"
    found = CRASH.search(entry.output)
    return f"a crash or a failed assertion: {found[0].strip()[:200]}" if found else None


def objection(entry: Entry, labels: Collection[str]) -> str | None:
    """Why the entry must not be retried."""
    for label in NEVER_RETRIED_LABELS:
        if label in labels:
            return f"it is a {label}"
    if sign := crash(entry):
        return sign
    for failure in failures(entry.output):
        if "Simulation" in failure.case:
            return "it is a simulation"
        # A suite with its own format may have printed its findings anywhere.
        text = LOCATION.sub("", failure.text if failure.case else entry.output)
        text = EXPIRED_WAIT.sub(r"\1", text)
        if word := RECORDS.search(text):
            return f'a record may be lost, extra or wrong: the failure says "{word[0]}"'
        if COMPARISON.search(text) and not (failure.case and ERRORS_OR_TIMES.search(text)):
            return "a record may be lost, extra or wrong: a comparison failed"
    return None
