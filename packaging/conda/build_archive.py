#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Builds the tar.gz that needs only glibc, from a build in the environment of environment.yml."""

import argparse
import shutil
import subprocess
import tarfile
import tempfile
from pathlib import Path

import vendor


def is_elf(file: Path) -> bool:
    if file.is_symlink() or not file.is_file():
        return False
    with file.open("rb") as stream:
        return stream.read(4) == b"\x7fELF"


def owned_by_root(entry: tarfile.TarInfo) -> tarfile.TarInfo:
    entry.uid = entry.gid = 0
    entry.uname = entry.gname = "root"
    return entry


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--build_dir", type=Path, required=True)
    parser.add_argument("--to", type=Path, required=True)
    parser.add_argument("--plugin_of", type=Path, help="a build with another RocksDB")
    flags = parser.parse_args()
    prefix = vendor.environment_of(flags.build_dir)
    if prefix is None:
        parser.error(f"{flags.build_dir} was not built in a conda environment")
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory, "gneiss")
        for component in ("programs", "library"):
            install = ["--install", str(flags.build_dir), "--component", component]
            subprocess.check_output([prefix / "bin/cmake", *install, "--prefix", root])
        if not (root / "lib/gneiss/libgneiss_raft.so").exists():
            raise SystemExit("Packages need libgneiss_raft.so: run make package")
        binaries = list(filter(is_elf, root.rglob("*")))
        vendor.vendor(prefix, binaries, root / "lib/gneiss", root / "share/gneiss/licenses")
        # For the ldb of that system, whose libraries it needs. Nothing else loads it.
        for part in flags.plugin_of.glob("lib/gneiss/plugin-*.so") if flags.plugin_of else ():
            if not (copy := root / "lib/gneiss" / part.name).exists():
                subprocess.check_output([prefix / "bin/strip", shutil.copy(part, copy)])
        version = subprocess.check_output([root / "bin/gneiss", "version"], text=True).split()[2]
        flags.to.mkdir(parents=True, exist_ok=True)
        name = f"gneiss-{version}-Linux"  # as CPack names it
        with tarfile.open(flags.to / f"{name}.tar.gz", "w:gz", compresslevel=6) as archive:
            archive.add(root, name, filter=owned_by_root)
        print(flags.to / f"{name}.tar.gz")


if __name__ == "__main__":
    main()
