#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds the pytest wheel and the JUnit jar, each with the broker of a build inside."""

import argparse
import base64
import hashlib
import stat
import sys
import tempfile
import zipfile
from pathlib import Path

import bundle

sys.path.insert(0, str(bundle.ROOT / "compat-tests"))
from harness import packages

JUNIT = bundle.HERE / "junit"
Files = dict[str, bytes]

WHEEL_METADATA = """\
Metadata-Version: 2.1
Name: pytest-gneiss
Version: {version}
Summary: A Kafka-compatible broker for each test, without Docker
License: Apache-2.0; for bundled libraries see pytest_gneiss/native/licenses
Classifier: Framework :: Pytest
Requires-Python: >=3.14
Requires-Dist: pytest>=9
"""


def read_tree(directory: Path, prefix: str = "") -> Files:
    return {
        prefix + str(path.relative_to(directory)): path.read_bytes()
        for path in sorted(directory.rglob("*"))
        if path.is_file() and path.suffix != ".pyc"
    }


def write_archive(path: Path, files: Files) -> None:
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in files.items():
            entry = zipfile.ZipInfo(name)  # with a fixed date, for reproducible archives
            entry.external_attr = (stat.S_IFREG | (0o755 if "/bin/" in name else 0o644)) << 16
            archive.writestr(entry, content, zipfile.ZIP_DEFLATED)
    print(path)


def digest(content: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode().rstrip("=")


def build_wheel(system: bundle.System, native: Path, version: str, target: Path) -> None:
    tag = f"py3-none-manylinux_2_{bundle.oldest_glibc(native)}_{system.machine}"
    info = f"pytest_gneiss-{version}.dist-info"
    wheel = f"Wheel-Version: 1.0\nGenerator: gneiss\nRoot-Is-Purelib: false\nTag: {tag}\n"
    files = {
        **read_tree(bundle.HERE / "pytest_gneiss", "pytest_gneiss/"),
        **read_tree(native, "pytest_gneiss/native/"),
        f"{info}/METADATA": WHEEL_METADATA.format(version=version).encode(),
        f"{info}/WHEEL": wheel.encode(),
        f"{info}/entry_points.txt": b"[pytest11]\ngneiss = pytest_gneiss.plugin\n",
    }
    record = "".join(f"{name},sha256={digest(data)},{len(data)}\n" for name, data in files.items())
    files[f"{info}/RECORD"] = f"{record}{info}/RECORD,,\n".encode()
    write_archive(target / f"pytest_gneiss-{version}-{tag}.whl", files)


def compile_java(work_dir: Path, version: str) -> Files:
    classpath = packages.classpath(work_dir, JUNIT / "pom.xml", revision=version)
    options = ["--release", "25", "-g", "-parameters", "-cp", classpath]
    with tempfile.TemporaryDirectory() as classes:
        bundle.output("javac", *options, "-d", classes, *JUNIT.rglob("*.java"))
        return read_tree(Path(classes))


def build_jar(
    system: bundle.System, native: Path, version: str, target: Path, classes: Files
) -> None:
    prefix = f"gneiss/junit/linux-{system.machine}/"
    contents = read_tree(native)
    index = "\n".join([digest(b"".join(contents.values()))[:16], *contents])
    pom = (JUNIT / "pom.xml").read_text().replace("${revision}", version)
    files = {
        "META-INF/MANIFEST.MF": b"Manifest-Version: 1.0\nAutomatic-Module-Name: gneiss.junit\n",
        "META-INF/maven/gneiss/gneiss-junit/pom.xml": pom.encode(),
        **read_tree(JUNIT / "src/main/resources"),
        **classes,
        prefix + "index": index.encode(),  # read by NativeBundle.java
        **{prefix + name: content for name, content in contents.items()},
    }
    classifier = f"-linux-{system.machine}" if system.emulator else ""
    write_archive(target / f"gneiss-junit-{version}{classifier}.jar", files)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build_dir", type=Path, default=bundle.ROOT / "build")
    parser.add_argument("--to", type=Path, help="default: BUILD_DIR/packages")
    parser.add_argument("--arm64_sysroot", type=Path, help="of a cross-compiled build")
    flags = parser.parse_args()
    sysroot = flags.arm64_sysroot
    system = bundle.System.arm64(sysroot.resolve()) if sysroot else bundle.System()
    target = flags.to or flags.build_dir / "packages"
    target.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory() as directory:
        native = Path(directory)
        bundle.assemble(flags.build_dir / "bin", native, system)
        version = bundle.output(*system.emulator, native / "bin/gneiss", "version").split()[2]
        build_wheel(system, native, version, target)
        build_jar(
            system,
            native,
            version,
            target,
            compile_java(flags.build_dir.resolve() / "compat", version),
        )


if __name__ == "__main__":
    main()
