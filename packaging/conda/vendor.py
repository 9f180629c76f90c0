# SPDX-License-Identifier: Apache-2.0
"""Copies what programs need of a conda environment beside them, so that they need only glibc."""

import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

GLIBC = re.compile(r"lib(c|m|dl|rt|pthread|resolv|util)\.so|ld-linux")
# The programs load these only for S3 and Kerberos.
LOADED_LATER = ["libcurl.so.4", "libexpat.so.1", "libgssapi_krb5.so.2"]
# A program that embeds libgneiss.so has loaded its own library of this name, maybe an older one.
RUNTIME_NAMES = ("libstdc++.so.6", "libstdc++-gneiss.so.6")
RENAMED = dict([RUNTIME_NAMES])
COMPILED_IN = ["libboost-headers"]
# OpenSSL and Kerberos load configuration and modules from their prefix. Nobody can create this one.
NO_PREFIX = b"/dev/null"


def environment_of(build_dir: Path) -> Path | None:
    """The conda environment in which that build was made. Copied programs name none."""
    cache = build_dir / "CMakeCache.txt"
    if not cache.exists():
        return None
    named = re.search(r"^GNEISS_CONDA:\w+=(.+)$", cache.read_text(), re.MULTILINE)
    return Path(named[1]) if named else None


def without_prefix(content: bytes, prefix: bytes) -> bytes:
    """Each C string keeps its place, as when conda installs a package."""

    def shorten(match: re.Match[bytes]) -> bytes:
        return match[0].replace(prefix, NO_PREFIX).ljust(len(match[0]), b"\0")

    if len(prefix) < len(NO_PREFIX):
        raise SystemExit(f"the path of the environment is too short: {prefix.decode()}")
    return re.sub(re.escape(prefix) + rb"[^\0]*", shorten, content)


def _patchelf(prefix: Path, *arguments: str | Path) -> str:
    return subprocess.check_output([prefix / "bin/patchelf", *arguments], text=True)


def _needed(prefix: Path, file: Path) -> list[str]:
    names = _patchelf(prefix, "--print-needed", file).split()
    return [name for name in names if not GLIBC.match(name)]


def _closure(prefix: Path, binaries: Iterable[Path]) -> set[str]:
    found: set[str] = set()
    pending = [*LOADED_LATER, *(name for one in binaries for name in _needed(prefix, one))]
    while pending:
        if (name := pending.pop()) not in found:
            found.add(name)
            pending += _needed(prefix, prefix / "lib" / name)
    return found


def _relocate(prefix: Path, file: Path, library_dir: Path) -> None:
    needed = _needed(prefix, file)
    for name in RENAMED.keys() & needed:
        _patchelf(prefix, "--replace-needed", name, RENAMED[name], file)
    if file.name in RENAMED.values():
        _patchelf(prefix, "--set-soname", file.name, file)
    if needed or _patchelf(prefix, "--print-rpath", file).strip():
        # Unlike RUNPATH, RPATH applies to indirect dependencies and precedes LD_LIBRARY_PATH.
        relative = os.path.relpath(library_dir, file.parent)
        _patchelf(prefix, "--force-rpath", "--set-rpath", f"$ORIGIN/{relative}", file)
    file.write_bytes(without_prefix(file.read_bytes(), os.fsencode(prefix)))


def _copy_licenses(prefix: Path, libraries: set[str], target: Path) -> None:
    packages = {
        record["name"]: record
        for record in (json.loads(one.read_text()) for one in prefix.glob("conda-meta/*.json"))
    }
    owners = {file: name for name, record in packages.items() for file in record["files"]}
    files = [str((prefix / "lib" / one).resolve().relative_to(prefix)) for one in libraries]
    lines = []
    for name in sorted({*(owners[file] for file in files), *COMPILED_IN}):
        record = packages[name]
        texts = Path(record["extracted_package_dir"], "info/licenses").rglob("*")
        installed = (prefix / one for one in record["files"] if one.startswith("share/licenses/"))
        notices = [one for one in (*texts, *installed) if one.is_file()]
        if not notices:
            raise SystemExit(
                f"the licence of {name} is no longer in the package cache: "
                f"delete {prefix}, and run this again"
            )
        if record["license"].startswith("GPL-3.0"):  # GCC's packages have only their exception
            binutils = next(one for key, one in packages.items() if key.startswith("ld_impl"))
            notices.append(Path(binutils["extracted_package_dir"], "info/licenses/COPYING3"))
        texts_of_package = [
            f"==== {one.name}\n\n{one.read_text(errors='replace')}" for one in notices
        ]
        (target / name).write_text("\n".join(texts_of_package))
        lines.append(f"{name} {record['version']} {record['build']}: {record['license']}\n")
    heading = (
        "The libraries are these packages of conda-forge, whose recipes name their sources.\n\n"
    )
    (target / "PACKAGES").write_text(heading + "".join(lines))


def vendor(prefix: Path, binaries: list[Path], library_dir: Path, license_dir: Path) -> None:
    """Strips `binaries`, and has them load all but glibc from `library_dir`."""
    libraries = _closure(prefix, binaries)
    copies = {library_dir / RENAMED.get(one, one): one for one in libraries}
    for directory in (library_dir, license_dir):
        directory.mkdir(parents=True, exist_ok=True)
    for copy, name in copies.items():
        shutil.copyfile(prefix / "lib" / name, copy)
    # conda has run patchelf on the others, after which strip may break a file.
    for file in [*binaries, *(one for one in copies if one.name.startswith(("libstdc", "libgcc")))]:
        subprocess.run([prefix / "bin/strip", file], check=True)
    for file in [*binaries, *copies]:
        _relocate(prefix, file, library_dir)
    _copy_licenses(prefix, libraries, license_dir)
