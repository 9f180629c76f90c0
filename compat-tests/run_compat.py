#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs client suites against a broker: one broker per suite, or the one that BOOTSTRAP names.

    run_compat.py --build_dir=build                      every suite against build/bin/gneiss
    run_compat.py --build_dir=build kcat python          these suites
    run_compat.py --build_dir=build java -- 4.4.0        a part of one: arguments of its run.sh
    run_compat.py --build_dir=build --broker=kafka       against the pinned Apache Kafka
    BOOTSTRAP=host:port run_compat.py --build_dir=build  against any running broker
    COMPAT_PROXY=/path/gneiss run_compat.py ...          through gneiss --proxy

A suite is a folder with a run.sh, which finds in its environment:
    BOOTSTRAP             the broker's host:port (not for those that start their own)
    COMPAT_WORK_DIR       a folder of the build directory for fetched packages and compiled tests
    COMPAT_BUILD_DIR      the CMake build directory
    COMPAT_BROKER         the broker's command line, quoted for a shell (for these)
Exit code: 0 all passed, 77 the only suite was skipped, 1 otherwise.
"""

import argparse
import compileall
import os
import pathlib
import shlex
import shutil
import subprocess
import sys
import tempfile
import time

from harness.broker_process import BrokerProcess
from harness.packages import FRUGAL_JVM

ROOT = pathlib.Path(__file__).resolve().parent
SUITES = [
    "librdkafka",
    "java",
    "console",
    "console-tools",
    "kcat",
    "python",
    "community-tools",
    "cleanup",
    "differential",
    "groups",
    "exactly-once",
    "share",
    "events",
    "events-oracle",
    "streams",
    "tiered",
    "crash",
    "defaults",
    "damage",
    "copies",
    "rocksdb-tools",
    "portable",
    "file-systems",
    "cluster",
    "controller",
    "kafka-tests",
    "manual",
    "migrate",
    "overload",
    "recipes",
    "registry",
    "released",
    "security",
    "test-packages",
    "upstream",
    "containers",
    "helm",
]
STARTS_ITS_OWN_BROKER = {
    "cluster",
    "console",
    "containers",
    "controller",
    "copies",
    "rocksdb-tools",
    "portable",
    "crash",
    "damage",
    "defaults",
    "differential",
    "events",
    "events-oracle",
    "exactly-once",
    "file-systems",
    "groups",
    "helm",
    "kafka-tests",
    "manual",
    "migrate",
    "overload",
    "recipes",
    "registry",
    "released",
    "security",
    "share",
    "streams",
    "test-packages",
    "tiered",
    "upstream",
}
NEEDS_GNEISS = {
    "containers",
    "copies",
    "rocksdb-tools",
    "portable",
    "damage",
    "events",
    "events-oracle",
    "file-systems",
    "manual",
    "migrate",
    "overload",
    "recipes",
    "released",
    "upstream",
}
SKIPPED = 77

# Without the first every test with a group would wait three seconds for members who are not to
# come; without the others it would take minutes until something is cleaned up.
BROKER_SETTINGS = ["--set=group.initial.rebalance.delay.ms=0"]
SHORT_SESSIONS = [
    "--set=group.min.session.timeout.ms=3000",
    "--set=group.consumer.min.session.timeout.ms=3000",
    "--set=group.consumer.session.timeout.ms=3000",
    "--set=group.consumer.min.heartbeat.interval.ms=300",
    "--set=group.consumer.heartbeat.interval.ms=300",
]
STREAMS_GROUPS = [
    "--set=group.streams.min.session.timeout.ms=3000",
    "--set=group.streams.session.timeout.ms=3000",
    "--set=group.streams.min.heartbeat.interval.ms=300",
    "--set=group.streams.heartbeat.interval.ms=300",
    "--set=group.streams.initial.rebalance.delay.ms=0",
    "--set=group.streams.num.standby.replicas=1",
]
SHORT_TRANSACTIONS = ["--set=transaction.abort.timed.out.transaction.cleanup.interval.ms=500"]
# A test whose records are older than its topic's retention then fails each time, and not only when
# it runs in the moment of the broker's first check.
EAGER_RETENTION = ["--set=log.retention.check.interval.ms=20"]
SUITE_SETTINGS = {
    "librdkafka": EAGER_RETENTION,
    "java": EAGER_RETENTION,
    "kcat": EAGER_RETENTION,
    "cleanup": ["--set=log.cleaner.backoff.ms=100", "--set=log.retention.check.interval.ms=500"],
    "python": [
        *EAGER_RETENTION,
        "--set=group.consumer.min.heartbeat.interval.ms=200",
        "--set=group.consumer.heartbeat.interval.ms=200",
    ],
    # The data gets older with each year.
    "released": ["--set=log.retention.ms=-1", "--set=offsets.retention.minutes=2147483647"],
    "groups": SHORT_SESSIONS,
    "exactly-once": [*SHORT_SESSIONS, *SHORT_TRANSACTIONS],
    "streams": [*SHORT_SESSIONS, *SHORT_TRANSACTIONS, *STREAMS_GROUPS],
}


# How many log directories the broker of a suite has, where that is not one.
LOG_DIRS = {"console-tools": 2}


def main():
    flags = parse_flags()
    work_dir = pathlib.Path(flags.build_dir).resolve() / "compat"
    work_dir.mkdir(parents=True, exist_ok=True)
    compileall.compile_dir(ROOT / "harness", quiet=2)  # once, and not in each client process
    results = {suite: run_checked(suite, flags, work_dir) for suite in flags.suites}
    for suite, code in results.items():
        print(f"{suite}: {describe(code)}")
    print(f"CPU seconds: {sum(os.times()[:4]):.1f}")
    if list(results.values()) == [SKIPPED]:
        return SKIPPED
    return 0 if all(code in (0, SKIPPED) for code in results.values()) else 1


def parse_flags():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--build_dir", default="build")
    parser.add_argument(
        "--broker",
        default=os.environ.get("COMPAT_BROKER", "gneiss"),
        help="gneiss, kafka, or the path of a program with Gneiss's flags",
    )
    parser.add_argument("suites", nargs="*", metavar="suite", help=", ".join(SUITES))
    words = sys.argv[1:]
    end = words.index("--") if "--" in words else len(words)
    flags = parser.parse_args(words[:end])
    flags.arguments = words[end + 1 :]
    unknown = set(flags.suites) - set(SUITES)
    if unknown:
        parser.error(f"unknown suite {sorted(unknown)}; there are {SUITES}")
    flags.suites = flags.suites or SUITES
    return flags


def run_checked(suite: str, flags: argparse.Namespace, work_dir: pathlib.Path) -> int:
    """A crash or a sanitizer's report fails the suite, even if no test notices it."""
    with tempfile.TemporaryDirectory(prefix="reports-", dir=work_dir) as folder:
        options = {
            name: f"{os.environ.get(name, '')}:log_path='{folder}/report'"
            for name in ("ASAN_OPTIONS", "UBSAN_OPTIONS", "TSAN_OPTIONS")
        }
        code = int(run_suite(suite, flags, work_dir, options | {"COMPAT_REPORT_DIR": folder}))
        for report in sorted(pathlib.Path(folder).iterdir()):
            print(f"ERROR: {suite}: {report.name}:\n{report.read_text(errors='replace')}")
            code = 1
    return code


def run_suite(suite, flags, work_dir, variables):
    """Returns the exit code of the suite, or 1 if the broker did not start or stop in order."""
    started = time.monotonic()
    environment = dict(
        os.environ | variables,
        COMPAT_WORK_DIR=str(work_dir),
        PYTHONPATH=str(ROOT),
        COMPAT_BUILD_DIR=str(pathlib.Path(flags.build_dir).resolve()),
    )
    environment.setdefault("KAFKA_JVM_PERFORMANCE_OPTS", " ".join(FRUGAL_JVM))
    external = os.environ.get("BOOTSTRAP")
    if suite in NEEDS_GNEISS and flags.broker == "kafka":
        print(f"skipped: {suite}: its data or settings are Gneiss's")
        return SKIPPED
    command = broker_command(flags, work_dir) + SUITE_SETTINGS.get(suite, [])
    if suite in {"cluster", "share"} and flags.broker == "kafka":
        environment.setdefault("COMPAT_CLUSTER", "java java java")
    if suite in STARTS_ITS_OWN_BROKER:
        if external:
            print(f"skipped: {suite}: it starts brokers itself")
            return SKIPPED
        environment["COMPAT_BROKER"] = shlex.join(command)
        code = run_script(suite, flags.arguments, environment)
    elif external:
        code = run_script(suite, flags.arguments, environment)
    else:
        code = run_with_broker(suite, flags.arguments, environment, command, work_dir)
    print(f"{suite}: {describe(code)} after {time.monotonic() - started:.1f} s", flush=True)
    return code


def run_with_broker(suite, arguments, environment, command, work_dir):
    folder = pathlib.Path(tempfile.mkdtemp(prefix=f"{suite}-", dir=work_dir))
    data_dirs = [f"{folder}/data-{i}" for i in range(LOG_DIRS.get(suite, 1))]
    broker = BrokerProcess(command, ",".join(data_dirs), folder / "broker.log")
    code = 1
    try:
        broker.start()
        code = run_script(suite, arguments, dict(environment, BOOTSTRAP=broker.bootstrap))
        if not broker.running:
            print(f"{suite}: the broker died during the suite")
            code = 1
        elif (stop_code := broker.stop()) != 0:
            print(f"{suite}: the broker stopped with exit code {stop_code}, not 0")
            code = 1
    except RuntimeError as error:
        print(f"{suite}: {error}")
        return 1
    finally:
        if broker.running:
            broker.kill()
    if code in (0, SKIPPED):
        shutil.rmtree(folder)
    else:
        print(f"{suite}: end of {folder}/broker.log:\n{broker.log_tail()}")
    return code


def broker_command(flags, work_dir):
    if flags.broker == "kafka":
        return [
            sys.executable,
            str(ROOT / "kafka" / "run_kafka.py"),
            f"--work_dir={work_dir}",
            *BROKER_SETTINGS,
        ]
    if flags.broker == "gneiss":
        return [str(pathlib.Path(flags.build_dir).resolve() / "bin" / "gneiss"), *BROKER_SETTINGS]
    return [flags.broker, *BROKER_SETTINGS]


def run_script(suite, arguments, environment):
    sys.stdout.flush()
    return subprocess.run(
        ["sh", str(ROOT / suite / "run.sh"), *arguments], env=environment, check=False
    ).returncode


def describe(code):
    return {0: "passed", SKIPPED: "skipped"}.get(code, f"FAILED (exit code {code})")


if __name__ == "__main__":
    sys.exit(main())
