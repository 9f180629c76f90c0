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
import venv
from collections.abc import Iterator

DEPENDENCY_PLUGIN = "org.apache.maven.plugins:maven-dependency-plugin:3.8.1"


class UnreachableError(Exception):
    """The index of the packages does not answer."""


class TooOldError(Exception):
    """The compiler is older than what the packages need."""


def classpath(work_dir: str | pathlib.Path, pom: str | pathlib.Path, **properties: str) -> str:
    """The class path (":"-joined archives) of everything that the Maven file `pom` names.

    `properties` fill in its ${name} placeholders.
    """
    pom = pathlib.Path(pom)
    definitions = [f"-D{name}={value}" for name, value in properties.items()]
    with _locked(work_dir, "maven"):
        digest = _digest(pom.read_bytes() + " ".join(definitions).encode())
        cached = pathlib.Path(work_dir, "classpath-" + digest).resolve()  # Maven runs elsewhere
        if not cached.exists() or not _all_exist(cached.read_text()):
            written = cached.with_suffix(".new")
            maven = ["mvn", "-q", "-B", "-f", str(pom), *definitions]
            goal = [DEPENDENCY_PLUGIN + ":build-classpath", f"-Dmdep.outputFile={written}"]
            subprocess.run([*maven, *goal], check=True, stdout=sys.stderr)
            written.rename(cached)
        return cached.read_text().strip()


def python_with(work_dir: str | pathlib.Path, requirements: str | pathlib.Path) -> str:
    """The interpreter of a virtual environment that has the packages of `requirements`."""
    requirements = pathlib.Path(requirements)
    pins = requirements.read_bytes() + sys.version.encode()
    with _locked(work_dir, "python"):
        root = pathlib.Path(work_dir, "python-" + _digest(pins))
        python = root / "bin" / "python3"
        stamp = root / "complete"
        if not stamp.exists():
            venv.create(root, clear=True, with_pip=True)
            _install(python, requirements)
            stamp.touch()
        return str(python)


def node_modules(work_dir: str | pathlib.Path, source: pathlib.Path) -> pathlib.Path:
    """The folder with what the package-lock.json in `source` names, for NODE_PATH."""
    pins = [source / "package.json", source / "package-lock.json"]
    with _locked(work_dir, "node"):
        root = pathlib.Path(work_dir, "node-" + _digest(b"".join(pin.read_bytes() for pin in pins)))
        stamp = root / "complete"
        if not stamp.exists():
            root.mkdir(exist_ok=True)
            for pin in pins:
                shutil.copy(pin, root)
            npm = ["npm", "ci", "--silent", "--ignore-scripts", "--no-audit", "--no-fund"]
            subprocess.run(npm, cwd=root, check=True, stdout=sys.stderr)
            stamp.touch()
        return root / "node_modules"


def go_program(work_dir: str | pathlib.Path, source: pathlib.Path) -> pathlib.Path:
    """The program of the module in `source`, compiled. A compiler that is too old for go.mod takes
    the pins of another *.mod there, if there is one for it."""
    with _locked(work_dir, "go"):
        program = pathlib.Path(work_dir).resolve() / f"go-{_digest(str(source).encode())}"
        environment = {**os.environ, "GOTOOLCHAIN": "local"}  # or it would fetch another compiler
        version = subprocess.check_output(["go", "version"], env=environment, text=True)
        needs = {pins: _go_version(pins.read_text()) for pins in source.glob("*.mod")}
        usable = [pins for pins in needs if needs[pins] <= _go_version(version)]
        if not usable:
            raise TooOldError("needs Go %d.%d" % min(needs.values()))
        chosen = max(usable, key=needs.__getitem__)
        if chosen.name != "go.mod":
            wanted = "%d.%d" % needs[source / "go.mod"]
            print(f"\nskipped: the pins of go.mod need Go {wanted}; those of {chosen.name} run")
        build = ["go", "build", f"-modfile={chosen.name}", "-o", str(program), "."]
        subprocess.run(build, cwd=source, env=environment, check=True, stdout=sys.stderr)
        return program


def _go_version(text: str) -> tuple[int, int]:
    """Of a go.mod, or of what `go version` prints."""
    found = re.search(r"\bgo ?(\d+)\.(\d+)", text)
    assert found is not None, text
    return int(found[1]), int(found[2])


def _install(python: pathlib.Path, requirements: pathlib.Path) -> None:
    pip = [str(python), "-m", "pip", "install", "--quiet", "--disable-pip-version-check"]
    done = subprocess.run(
        [*pip, "--only-binary=:all:", "-r", str(requirements)],
        check=False,
        stderr=subprocess.PIPE,
        text=True,
    )
    sys.stderr.write(done.stderr)
    if done.returncode != 0 and "connection broken" in done.stderr:
        raise UnreachableError("pip cannot reach the index of packages")
    done.check_returncode()


def _digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()[:16]


def _all_exist(path_list: str) -> bool:
    return all(os.path.exists(path) for path in path_list.strip().split(os.pathsep))


@contextlib.contextmanager
def _locked(work_dir: str | pathlib.Path, name: str) -> Iterator[None]:
    """Holds the lock `name` of this build directory; processes wait for one another."""
    pathlib.Path(work_dir).mkdir(parents=True, exist_ok=True)
    with open(pathlib.Path(work_dir, f"{name}.lock"), "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield
