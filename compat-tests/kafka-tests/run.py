# SPDX-License-Identifier: Apache-2.0
"""Runs Apache Kafka's compiled integration tests against processes of COMPAT_BROKER."""

import argparse
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import sys
import tempfile
import zipfile

import report
from harness import java_programs, packages
from harness.shards import shard

HERE = pathlib.Path(__file__).resolve().parent
CI_PASSES = 345  # so that the tests of ci.txt do not become inapplicable unnoticed
# The tests reach only their own loopback interface, and no node outlives the JVM.
ISOLATED = [
    *["unshare", "-rn" if os.getuid() else "-n", "--pid", "--kill-child", "--mount-proc"],
    *["sh", "-c", 'ip link set lo up && exec "$@"', "sh"],
]


def parse_flags() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    add = parser.add_argument
    add("tests", nargs="*", metavar="CLASS[#METHOD]", help="regular expressions; default: ci.txt")
    add("--all", action="store_true", help="all of classes.txt")
    add("--shard", type=shard, default="1/1", metavar="I/N", help="every Nth of these classes")
    add("--nodes", choices=["quorum", "combined", "standalone"], default="quorum")
    add("--jobs", type=int, default=8, help="tests at a time")
    add("--attempts", type=int, default=3, help="later ones run with fewer tests at a time")
    add("--timeout", type=int, default=240, help="seconds for each test")
    add("--strict", action="store_true", help="compare message texts and the order of lists")
    add("--excluded", action="store_true", help="also run what excluded.txt lists")
    add("--log_level", default="warn", help="of Kafka's code")
    add("--out", type=pathlib.Path, help="keeps results.tsv there, even if all tests pass")
    return parser.parse_args()


def entries(name: str) -> list[str]:
    lines = (HERE / name).read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line and not line.startswith("#")]


def select(test: str, nodes: str) -> list[str]:
    """The lines of Runner's plan for "CLASS[#METHOD] [NODES]"."""
    test, _, own_nodes = test.partition(" ")
    pattern, mark, method = test.partition("#")
    found = [
        " ".join([name + mark + method, own_nodes or nodes, *options])
        for name, *options in map(str.split, entries("classes.txt"))
        if re.fullmatch(rf"(.*\.)?({pattern})", name)
    ]
    return found or sys.exit(f"classes.txt has no {pattern}")


def build_agent(archives: str, out: pathlib.Path) -> pathlib.Path:
    jar = out / "shim.jar"
    with tempfile.TemporaryDirectory() as folder, zipfile.ZipFile(jar, "w") as archive:
        java_programs.compile_into(pathlib.Path(folder), archives, HERE.glob("shim/*.java"))
        archive.writestr("META-INF/MANIFEST.MF", "Premain-Class: shim.Agent\n")
        for path in pathlib.Path(folder).glob("shim/*.class"):
            archive.write(path, path.relative_to(folder))
    return jar


def java_command(flags: argparse.Namespace, out: pathlib.Path) -> list[str]:
    archives = packages.classpath(os.environ["COMPAT_WORK_DIR"], HERE / "pom.xml")
    broker = os.environ["COMPAT_BROKER"]
    is_kafka = "run_kafka.py" in broker
    properties = {
        "shim.program": "kafka" if is_kafka else os.path.abspath(shlex.split(broker)[0]),
        "shim.excluded": os.devnull if is_kafka or flags.excluded else HERE / "excluded.txt",
        "shim.strict": flags.strict,
        "shim.timeout": flags.timeout,
        "org.slf4j.simpleLogger.showDateTime": True,
        "org.slf4j.simpleLogger.dateTimeFormat": "HH:mm:ss.SSS",
        "org.slf4j.simpleLogger.defaultLogLevel": flags.log_level,
    }
    return [
        *["java", *packages.FRUGAL_JVM, "-XX:ReservedCodeCacheSize=256m", "-Xms2g", "-Xmx5g"],
        *["-cp", archives, f"-javaagent:{build_agent(archives, out)}"],
        # Mockito would attach it at run time, which can fail on a busy machine.
        *[f"-javaagent:{jar}" for jar in archives.split(":") if "byte-buddy-agent" in jar],
        "--add-opens=java.security.jgss/sun.security.krb5=ALL-UNNAMED",
        *[f"-D{name}={value}" for name, value in properties.items()],
    ]


def execute(java: list[str], out: pathlib.Path, plan: list[str], jobs: int) -> None:
    (out / "plan").write_text("\n".join(plan), encoding="utf-8")
    # A short path: the nodes have Unix sockets in their data directories.
    with tempfile.TemporaryDirectory(prefix="kt") as data, open(out / "java.log", "ab") as log:
        command = [*ISOLATED, *java, f"-Djava.io.tmpdir={data}", "shim.Runner", str(out), str(jobs)]
        done = subprocess.run(
            command, cwd=data, stdin=subprocess.DEVNULL, stdout=log, stderr=log, check=False
        )
    if done.returncode != 0:
        sys.exit(f"ERROR: the JVM exited with {done.returncode}: see {log.name}")


def main() -> int:
    flags = parse_flags()
    wanted = [".*"] if flags.all else flags.tests or entries("ci.txt")
    plan = [line for test in wanted for line in select(test, flags.nodes)][flags.shard]
    if not java_programs.is_installed():
        return packages.SKIPPED
    if subprocess.run([*ISOLATED, "true"], check=False).returncode != 0:
        print("skipped: needs ip, and the permission to create network and PID namespaces")
        return packages.SKIPPED
    folder = flags.out or tempfile.mkdtemp(prefix="kafka-tests-", dir=os.environ["COMPAT_WORK_DIR"])
    out = pathlib.Path(folder).resolve()
    out.mkdir(parents=True, exist_ok=True)
    table = out / "results.tsv"
    table.write_bytes(b"")
    java = java_command(flags, out)
    results = report.Results("")
    for attempt in range(flags.attempts):
        execute(java, out, plan, max(1, flags.jobs // 3**attempt))
        results = report.Results(table.read_text(encoding="utf-8", errors="replace"))
        plan = results.to_repeat(plan)
        if not plan:
            break
    print(*results.summary(), sep="\n")
    passes_min = 1 if flags.all or flags.tests else CI_PASSES
    is_success = results.is_success(passes_min)
    if not is_success:
        print(f"ERROR: no test may fail, and at least {passes_min} must pass")
    if is_success and not flags.out:
        shutil.rmtree(out)
    else:
        print(f"results.tsv, and the logs and settings of failures, are in {out}")
    return 0 if is_success else 1


if __name__ == "__main__":
    sys.exit(main())
