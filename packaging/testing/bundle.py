# SPDX-License-Identifier: Apache-2.0
"""The broker with its shared libraries and their licenses, as a directory that runs anywhere."""

import dataclasses
import platform
import re
import shutil
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "conda"))
import vendor

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
PROGRAMS = ["gneiss", "gneiss-tools"]
# What manylinux requires of a system. The libraries get our C++ runtime in place of its own.
SYSTEM_LIBRARY = re.compile(r"lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc\+\+)\.so")
# By a file of each: the Debian packages that are compiled into the programs.
COMPILED_IN = ["/usr/include/boost/version.hpp", "/usr/include/google/protobuf/message.h"]


def output(*command: str | Path) -> str:
    return subprocess.check_output(command, text=True)


@dataclasses.dataclass(frozen=True)
class System:
    """The system that the programs were built for; by default this one."""

    machine: str = platform.machine()
    root: Path = Path("/")
    emulator: tuple[str, ...] = ()
    strip: str = "strip"

    @classmethod
    def arm64(cls, root: Path) -> System:
        return cls("aarch64", root, ("qemu-aarch64", "-L", str(root)), "aarch64-linux-gnu-strip")

    def libraries(self, programs: list[Path]) -> dict[str, Path]:
        """What the loader finds for the programs, by soname, without the system's runtime."""
        ldd = [*self.emulator, "-E", "LD_TRACE_LOADED_OBJECTS=1"] if self.emulator else ["ldd"]
        listed = "".join(output(*ldd, program) for program in programs)
        return {
            name: self.root / path if (self.root / path).exists() else Path("/", path)
            for name, path in re.findall(r"(\S+) => /(.*) \(0x", listed)
            if not SYSTEM_LIBRARY.match(name)
        }


def oldest_glibc(bundle: Path) -> int:
    """M of the oldest manylinux_2_M that runs the bundle."""
    files = [*(bundle / "bin" / name for name in PROGRAMS), *(bundle / "lib").iterdir()]
    versions = output("readelf", "--version-info", *files)
    return max(map(int, re.findall(r"GLIBC_2\.(\d+)", versions)))


def copy_licenses(library_files: list[Path], target: Path, root: Path) -> None:
    # A package may list under /lib what the loader finds under /usr/lib, and the reverse.
    patterns = [f"*/{file.parent.name}/{file.name}" for file in library_files]
    owners = output(
        "dpkg-query", f"--admindir={root}/var/lib/dpkg", "--search", *patterns, *COMPILED_IN
    )
    for package in re.findall(r"^([^\s:]+):", owners, re.MULTILINE):
        notice = Path(root, "usr/share/doc", package, "copyright")
        shutil.copyfile(notice, target / package)
        for common in re.findall(r"/usr/share/common-licenses/[\w.-]*\w", notice.read_text()):
            shutil.copy(common, target)


def assemble_portable(build_dir: Path, bundle: Path, environment: Path) -> None:
    binaries = [Path(shutil.copy(build_dir / "bin" / name, bundle / "bin")) for name in PROGRAMS]
    binaries.append(Path(shutil.copy(build_dir / "lib/gneiss/libgneiss_raft.so", bundle / "lib")))
    shutil.copy(build_dir / "THIRD_PARTY_NOTICES", bundle / "licenses")
    vendor.vendor(environment, binaries, bundle / "lib", bundle / "licenses")


def assemble(bin_dir: Path, bundle: Path, system: System) -> None:
    """Fills the new directory `bundle` from the programs in `bin_dir`."""
    for name in ("bin", "lib", "licenses"):
        (bundle / name).mkdir(parents=True)
    shutil.copy(HERE / "test-broker", bundle / "bin")
    shutil.copyfile(ROOT / "LICENSE", bundle / "licenses/gneiss")
    if environment := vendor.environment_of(bin_dir.parent):
        assemble_portable(bin_dir.parent, bundle, environment)
        return
    needed = system.libraries([bin_dir / name for name in PROGRAMS])
    for name, path in needed.items():
        shutil.copyfile(path, bundle / "lib" / name)
        output("patchelf", "--replace-needed", *vendor.RUNTIME_NAMES, bundle / "lib" / name)
    of_debian = [path for name, path in needed.items() if name not in vendor.RUNTIME_NAMES]
    copy_licenses(of_debian, bundle / "licenses", system.root)
    shutil.copy(bin_dir.parent / "THIRD_PARTY_NOTICES", bundle / "licenses")
    programs = [bundle / "bin" / name for name in PROGRAMS]
    for program in programs:
        output(system.strip, "-o", program, bin_dir / program.name)
        # Unlike RUNPATH, RPATH applies to indirect dependencies and precedes LD_LIBRARY_PATH.
        output("patchelf", "--force-rpath", "--set-rpath", "$ORIGIN/../lib", program)
    for name, path in system.libraries(programs).items():
        if not path.resolve().is_relative_to(bundle.resolve()):
            raise SystemExit(f"{name} is loaded from {path}, outside the bundle")
