# SPDX-License-Identifier: Apache-2.0
"""Pinned client packages: Java archives through Maven, Python wheels through pip, and those of Node
and Go.

They are fetched once per build directory. A stamp holds the digest of what was asked for, so that
a changed pin is fetched again, and a lock lets suites run side by side.
"""

import contextlib
import fcntl
import hashlib
import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest
import venv
from collections.abc import Iterator, Mapping, Sequence

DEPENDENCY_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.11.0"
# For JVMs that start often and share a small machine.
FRUGAL_JVM = ("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1")
SKIPPED = 77
# What each client prints after a network error. A pin that the index lacks stays a failure.
NETWORK_ERRORS = {
    "Maven": "Could not transfer (artifact|metadata)|in offline mode",
    "pip": r"Retry\(total=0.*connection broken|Max retries exceeded|Read timed out",
    "npm": "ECONNREFUSED|ECONNRESET|ENETUNREACH|ENOTFOUND|EAI_AGAIN|ETIMEDOUT",
    "go": "dial tcp|i/o timeout|GOPROXY=off",
    "cargo": "spurious network error",
}


class UnreachableError(SystemExit, unittest.SkipTest):
    """A package index does not respond. It skips a test, and ends a program as skipped."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.code = SKIPPED


def classpath(work_dir: str | pathlib.Path, pom: str | pathlib.Path, **properties: str) -> str:
    """The class path (":"-joined archives) of everything that the Maven file `pom` names.

    `properties` fill in its ${name} placeholders.
    """
    pom = pathlib.Path(pom)
    definitions = [f"-D{name}={value}" for name, value in properties.items()]
    digest = _digest(pom.read_bytes() + " ".join(definitions).encode())
    cached = pathlib.Path(work_dir, "classpath-" + digest).resolve()  # Maven runs elsewhere
    with locked(work_dir, cached.name):
        if not cached.exists() or not _all_exist(cached.read_text()):
            written = cached.with_suffix(".new")
            maven = ["mvn", "-q", "-B", "-f", str(pom), *definitions]
            goal = [DEPENDENCY_PLUGIN + ":build-classpath", f"-Dmdep.outputFile={written}"]
            options = " ".join([*FRUGAL_JVM, os.environ.get("MAVEN_OPTS", "")])
            with locked(work_dir, "maven"):  # its local repository has no lock
                # The options for a broker may name another collector.
                own = {"MAVEN_OPTS": options, "JDK_JAVA_OPTIONS": ""}
                download("Maven", [*maven, *goal], variables=own)
            written.rename(cached)
        return cached.read_text().strip()


def python_with(work_dir: str | pathlib.Path, requirements: str | pathlib.Path) -> str:
    """The interpreter of a virtual environment that has the packages of `requirements`."""
    requirements = pathlib.Path(requirements)
    pins = requirements.read_bytes() + sys.version.encode()
    root = pathlib.Path(work_dir, "python-" + _digest(pins))
    with locked(work_dir, root.name):
        python = root / "bin" / "python3"
        stamp = root / "complete"
        if not stamp.exists():
            venv.create(root, clear=True)
            install = ["install", "--only-binary=:all:", "-r", str(requirements)]
            download("pip", [*pip_for(work_dir, python), *install])
            stamp.touch()
        return str(python)


def node_modules(work_dir: str | pathlib.Path, source: pathlib.Path) -> pathlib.Path:
    """The folder with what the package-lock.json in `source` names, for NODE_PATH."""
    pins = [source / "package.json", source / "package-lock.json"]
    with locked(work_dir, "node"):
        root = pathlib.Path(work_dir, "node-" + _digest(b"".join(pin.read_bytes() for pin in pins)))
        stamp = root / "complete"
        if not stamp.exists():
            root.mkdir(exist_ok=True)
            for pin in pins:
                shutil.copy(pin, root)
            npm = ["npm", "ci", "--loglevel=error", "--ignore-scripts", "--no-audit", "--no-fund"]
            download("npm", npm, root)
            stamp.touch()
        return root / "node_modules"


def go_program(work_dir: str | pathlib.Path, source: pathlib.Path) -> pathlib.Path:
    """The program of the module in `source`, compiled."""
    with locked(work_dir, "go"):
        program = pathlib.Path(work_dir).resolve() / f"go-{_digest(str(source).encode())}"
        download("go", ["go", "build", "-o", str(program), "."], source)
        return program


def download(
    client: str,
    command: Sequence[str],
    cwd: pathlib.Path | None = None,
    variables: Mapping[str, str] | None = None,
) -> None:
    """Runs a command of a client in NETWORK_ERRORS. Suites that share a COMPAT_RUN_DIR wait only
    once for an index that is unreachable."""
    run_dir = os.environ.get("COMPAT_RUN_DIR")
    marker = pathlib.Path(run_dir, f"{client}.unreachable") if run_dir else None
    if marker is None or not marker.exists():
        done = subprocess.run(
            command,
            cwd=cwd,
            env={**os.environ, **(variables or {})},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            errors="replace",
            check=False,
        )
        sys.stderr.write(done.stdout)
        if done.returncode == 0 or not re.search(NETWORK_ERRORS[client], done.stdout):
            done.check_returncode()
            return
        if marker:
            marker.touch()
    reason = f"{client} cannot reach its package index: check the network, or configure a mirror"
    print(f"\nskipped: {reason}", file=sys.stderr, flush=True)
    raise UnreachableError(reason)


def pip_for(work_dir: str | pathlib.Path, python: str | pathlib.Path) -> list[str]:
    """One pip serves all environments: installing it takes longer than most of their packages."""
    root = pathlib.Path(work_dir, "pip-" + _digest(sys.version.encode()))
    with locked(work_dir, "pip"):
        if not (root / "complete").exists():
            venv.create(root, clear=True, with_pip=True)
            (root / "complete").touch()
    options = [f"--python={python}", "--quiet", "--disable-pip-version-check"]
    return [str(root / "bin" / "python3"), "-m", "pip", *options]


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def _all_exist(path_list: str) -> bool:
    return all(os.path.exists(path) for path in path_list.strip().split(os.pathsep))


@contextlib.contextmanager
def locked(work_dir: str | pathlib.Path, name: str) -> Iterator[None]:
    """Holds the lock `name` of this build directory; processes wait for one another."""
    pathlib.Path(work_dir).mkdir(parents=True, exist_ok=True)
    with open(pathlib.Path(work_dir, f"{name}.lock"), "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
