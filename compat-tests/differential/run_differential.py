# SPDX-License-Identifier: Apache-2.0
"""The same calls to Gneiss and to the real Kafka, and what they answered side by side.

    run.sh                 everything
    run.sh admin           the Java admin client only
    run.sh tools           the command line tools only
    run.sh native-tools    gneiss-tools and Kafka's tools, both on the broker of COMPAT_BROKER
    run.sh groups          raw requests about groups only
    run.sh more-groups     the same with other settings
    run.sh share-groups    raw requests about share groups and their state
    run.sh streams-groups  raw requests about streams groups
    run.sh quotas          raw requests about client quotas, and by those who are beyond them
    run.sh rights          every API in every version as users with different ACLs
    run.sh open-rights     ACLs at random, where what none is about is open to everybody
    run.sh tokens          delegation tokens, and logins with them
    run.sh transactions    raw requests about transactions, by both of the clients' protocols
    run.sh more-transactions  the same when ids expire
    run.sh transaction-levels  the same while transaction.version changes

Both brokers start empty with the same settings. A difference has to stand in differences.txt with
its reason; what stands there and is none any more is named at the end.
"""

import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import threading
import time

import groups_run
import quota_cases
import rights_run
import share_cases
import share_talk
import streams_cases
import token_run
import tool_steps
import tools_run
import transactions_run
from harness import comparison, java_programs, packages
from harness.broker_process import BrokerProcess
from kafka_documents import KafkaDocuments

HERE = pathlib.Path(__file__).resolve().parent
PROGRAM_SECONDS = 900

# What a combined node has to be told either way, told to both, so that both describe it as set.
SETTINGS = {
    "process.roles": "broker,controller",
    "node.id": "1",
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
    "offsets.topic.num.partitions": "3",
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
    "group.initial.rebalance.delay.ms": "0",
    "group.consumer.heartbeat.interval.ms": "200",
    "group.consumer.min.heartbeat.interval.ms": "100",
    # On a very busy machine Kafka's controller would fence its own broker.
    "broker.session.timeout.ms": "300000",
    # Settings that stand in for others, see log.retention.ms.
    "log.retention.hours": "48",
    "log.retention.minutes": "1440",
    "log.roll.hours": "24",
}


class Side:
    """One broker, and the document of what it answered."""

    def __init__(self, name, command, folder, directories, more_settings, listener):
        self.name = name
        self.folder = folder
        self.directories = [folder / name for name in directories]
        settings = [f"--set={key}={value}" for key, value in {**SETTINGS, **more_settings}.items()]
        self.broker = BrokerProcess(
            [*command, *settings],
            ",".join(map(str, self.directories)),
            folder / "broker.log",
            [listener],
        )
        self.failure = None

    def run(self, program):
        """Starts the broker, runs the program on it, stops the broker."""
        try:
            self.folder.mkdir(parents=True)
            self.broker.start()
            program(self)
            if (code := self.broker.stop()) != 0:
                self.failure = f"the broker stopped with exit code {code}"
        except (RuntimeError, OSError, EOFError, subprocess.SubprocessError) as error:
            self.failure = f"{error}\n{self.broker.log_tail()}"
        finally:
            if self.broker.running:
                self.broker.kill()


def admin_program(work_dir):
    """Compiles the Java program and returns what runs it on a side."""
    archives = packages.classpath(work_dir, HERE.parent / "kafka" / "pom.xml")
    classes = pathlib.Path(work_dir, "differential-classes")
    java_programs.compile_into(classes, archives, sorted((HERE / "java").rglob("*.java")))

    def run(side):
        # Kafka's logs are in a folder of these, see ../kafka/run_kafka.py.
        placeholders = [
            text
            for at, directory in enumerate(side.directories, 1)
            for text in (
                f"{directory}/log",
                f"<directory {at}>",
                str(directory),
                f"<directory {at}>",
            )
        ]
        ended = subprocess.run(
            [
                "java",
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=off",
                *java_programs.kafka_options(work_dir, classes),
                "differential.Main",
                side.broker.bootstrap,
                str(side.folder / "admin.txt"),
                side.broker.bootstrap,
                "<host:port>",
                *placeholders,
            ],
            check=False,
            timeout=PROGRAM_SECONDS,
        )
        if ended.returncode != 0:
            raise RuntimeError(f"the calls ended with exit code {ended.returncode}")

    return run


def tools_program(work_dir):
    """Returns what runs the command line tools on a side."""
    tools_run.check_completeness(work_dir)
    return lambda side: tools_run.ToolsProgram(
        side.broker.bootstrap, side.folder, side.directories
    ).run()


def native_tools_program(work_dir):
    """Returns what runs the tools that Gneiss has as well: its own on one side."""
    del work_dir
    native = str(pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "bin", "gneiss-tools"))
    steps = [step for step in tools_run.STEPS if step.tool in tools_run.NATIVE]
    steps += tool_steps.NATIVE_STEPS

    def run(side):
        tools_run.ToolsProgram(
            side.broker.bootstrap,
            side.folder,
            side.directories,
            steps,
            native if side.name == "gneiss" else None,
        ).run()
        (side.folder / "tools.txt").rename(side.folder / "native-tools.txt")

    return run


def groups_program(name, cases, program=groups_run.GroupsProgram):
    """Returns what makes a program of raw requests about groups."""
    return lambda _: (
        lambda side: program(cases, side.broker.bootstrap, side.folder / f"{name}.txt").run()
    )


def rights_program(name, **options):
    """Returns what makes a program of requests by users with different ACLs."""
    return lambda _: (
        lambda side: rights_run.RightsProgram(
            side.broker.bootstrap, side.folder / f"{name}.txt", **options
        ).run()
    )


def transactions_program(name, cases):
    """Returns what makes a program of raw requests about transactions."""
    return lambda _: (
        lambda side: transactions_run.TransactionsProgram(
            cases, side.broker.bootstrap, side.folder / f"{name}.txt"
        ).run()
    )


def tokens_program(_):
    """Returns what asks about delegation tokens."""
    return lambda side: token_run.TokensProgram(
        side.broker.bootstrap, side.folder / "tokens.txt"
    ).run()


# Replicas move between directories through the admin client only.
DIRECTORIES = {"admin": ["first", "second"]}
PROGRAMS = {
    "admin": admin_program,
    "tools": tools_program,
    "native-tools": native_tools_program,
    "groups": groups_program("groups", groups_run.GROUP_CASES),
    "more-groups": groups_program("more-groups", groups_run.OTHER_CASES),
    "share-groups": groups_program("share-groups", share_cases.CASES, share_talk.ShareProgram),
    "streams-groups": groups_program(
        "streams-groups", streams_cases.CASES, streams_cases.StreamsProgram
    ),
    "quotas": groups_program("quotas", groups_run.QUOTA_CASES),
    "rights": rights_program("rights"),
    "open-rights": rights_program("open-rights", users=()),
    "tokens": tokens_program,
    "transactions": transactions_program("transactions", transactions_run.CASES),
    "more-transactions": transactions_program("more-transactions", transactions_run.OTHER_CASES),
    "transaction-levels": transactions_program("transaction-levels", transactions_run.LEVEL_CASES),
}
MORE_SETTINGS = {
    "groups": groups_run.SETTINGS,
    "more-groups": groups_run.OTHER_SETTINGS,
    "share-groups": share_talk.SETTINGS,
    "streams-groups": streams_cases.SETTINGS,
    "quotas": quota_cases.SETTINGS,
    "rights": rights_run.SETTINGS,
    "open-rights": rights_run.OPEN_SETTINGS,
    "tokens": token_run.SETTINGS,
    "transactions": transactions_run.SETTINGS,
    "more-transactions": transactions_run.OTHER_SETTINGS,
    "transaction-levels": transactions_run.SETTINGS,
}
# Where clients have to say who they are.
LISTENERS = dict.fromkeys(("rights", "open-rights", "tokens"), "SASL_PLAINTEXT")


def commands(name, work_dir):
    """The broker of each side. Where the tools are compared, both have the same."""
    kafka = [sys.executable, str(HERE.parent / "kafka" / "run_kafka.py"), f"--work_dir={work_dir}"]
    broker = shlex.split(os.environ["COMPAT_BROKER"])
    return {"gneiss": broker, "kafka": broker if name == "native-tools" else kafka}


def run_program(name, folder, work_dir, kept):
    """Runs one program on both sides at once, and returns the paths of the two documents. Kafka
    is not started if its document is `kept`."""
    program = PROGRAMS[name](work_dir)
    sides = [
        Side(
            broker,
            command,
            folder / name / broker,
            DIRECTORIES.get(name, ["only"]),
            MORE_SETTINGS.get(name, {}),
            LISTENERS.get(name, "PLAINTEXT"),
        )
        for broker, command in commands(name, work_dir).items()
        if broker == "gneiss" or not kept
    ]
    threads = [threading.Thread(target=side.run, args=(program,)) for side in sides]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    for side in sides:
        if side.failure:
            sys.exit(f"{name} on {side.name}: {side.failure}\nsee {side.folder}")
    return sides[0].folder / f"{name}.txt", kept or sides[1].folder / f"{name}.txt"


def check_entries() -> None:
    """Every document has a ctest entry. One without arguments runs all of them."""
    text = re.sub("#.*", "", (HERE.parent / "CMakeLists.txt").read_text(encoding="utf-8"))
    missing = set(PROGRAMS)
    for entry in re.findall(r"compat_suite\(differential\s([^)]*)", text):
        missing -= set(entry.partition("ARGUMENTS")[2].split() or PROGRAMS)
    if missing:
        sys.exit(f"no entry in compat-tests/CMakeLists.txt runs {', '.join(sorted(missing))}")


def main():
    check_entries()
    chosen = sys.argv[1:] or list(PROGRAMS)
    work_dir = os.environ["COMPAT_WORK_DIR"]
    java_programs.kafka_options(work_dir)  # here and not in a thread, where a skip would be lost
    folder = pathlib.Path(tempfile.mkdtemp(prefix="differential-", dir=work_dir)).resolve()
    allowed = comparison.Allowed(HERE / "differences.txt")
    documents = KafkaDocuments(work_dir)
    for name in chosen:
        began = time.monotonic()
        ours, theirs = run_program(name, folder, work_dir, documents.find(name))
        gneiss, kafka = comparison.read(ours), comparison.read(theirs)
        seconds = time.monotonic() - began
        print(f"{name}: {len(kafka)} answers of Kafka compared in {seconds:.0f} s", flush=True)
        allowed.compare(name, gneiss, kafka)
        if not allowed.failed and name != "native-tools":  # both of its sides are our broker
            documents.keep(name, theirs)
    print(allowed.report(chosen))
    if allowed.failed:
        print(f"the documents are in {folder}")
        return 1
    shutil.rmtree(folder)
    return 0


if __name__ == "__main__":
    sys.exit(main())
