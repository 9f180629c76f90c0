# SPDX-License-Identifier: Apache-2.0
"""What suites with Java programs of their own need besides the archives of packages.py."""

import hashlib
import os
import pathlib
import shutil
import subprocess
import tempfile
from collections.abc import Iterable

from harness import packages
from harness.ports import reserve_port

KAFKA = pathlib.Path(__file__).resolve().parents[1] / "kafka"
WARM_UP_SECONDS = 300


def is_installed() -> bool:
    """Says what is missing."""
    missing = [tool for tool in ("java", "javac", "mvn") if shutil.which(tool) is None]
    if missing:
        print(f"skipped: needs {', '.join(missing)} (make test installs them)")
    return not missing


def compile_into(classes: pathlib.Path, archives: str, sources: Iterable[pathlib.Path]) -> None:
    """Warns of nothing: what Kafka's API has deprecated is tried as well."""
    options = ["-nowarn", "-Xlint:-deprecation,-removal", "-proc:none", "-encoding", "UTF-8"]
    paths = ["-cp", archives, "-d", str(classes), *map(str, sources)]
    jvm = [f"-J{option}" for option in packages.FRUGAL_JVM]
    subprocess.run(["javac", *jvm, *options, *paths], check=True)


def kafka_options(work_dir: str | pathlib.Path, *classes: pathlib.Path) -> list[str]:
    """The JVM options for a class path of Kafka's archives and `classes`. With COMPAT_CLASS_DATA=1
    they include class-data sharing, which pays where Kafka starts often. COMPAT_KAFKA_VERSION names
    another release than the pinned one."""
    version = os.environ.get("COMPAT_KAFKA_VERSION")
    properties = {"kafka.version": version} if version else {}
    archives = packages.classpath(work_dir, KAFKA / "pom.xml", **properties)
    # Kafka 3 brings a second logger, which would take the place of ours and print nothing.
    archives = os.pathsep.join(j for j in archives.split(os.pathsep) if "slf4j-reload4j" not in j)
    options = ["-cp", os.pathsep.join([archives, *map(str, classes)])]
    if version or os.environ.get("COMPAT_CLASS_DATA") != "1":
        return options
    # A JVM ignores the file if it does not match, and would say so on stdout.
    return [f"-XX:SharedArchiveFile={_class_data(work_dir, archives)}", "-Xlog:cds*=off", *options]


def _class_data(work_dir: str | pathlib.Path, archives: str) -> pathlib.Path:
    digest = hashlib.sha256(archives.encode()).hexdigest()[:16]
    path = pathlib.Path(work_dir, f"kafka-{digest}.jsa").resolve()
    with packages.locked(work_dir, "class-data"):
        if not path.exists():
            with tempfile.TemporaryDirectory(dir=path.parent) as folder:
                _dump_classes(pathlib.Path(folder), archives).rename(path)
    return path


def _dump_classes(folder: pathlib.Path, archives: str) -> pathlib.Path:
    names, dump = folder / "classes.txt", folder / "classes.jsa"
    ports = [str(reserve_port("127.0.0.1")) for _ in range(2)]
    for arguments in (
        [f"-XX:DumpLoadedClassList={names}", str(KAFKA / "WarmUp.java"), str(folder), *ports],
        ["-Xshare:dump", f"-XX:SharedClassListFile={names}", f"-XX:SharedArchiveFile={dump}"],
    ):
        command = ["java", *packages.FRUGAL_JVM, "-Xmx1g", "-cp", archives, *arguments]
        done = subprocess.run(
            command, capture_output=True, text=True, timeout=WARM_UP_SECONDS, check=False
        )
        if done.returncode != 0:
            raise RuntimeError(f"{arguments} failed:\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return dump
