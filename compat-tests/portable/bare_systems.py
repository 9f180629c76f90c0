# SPDX-License-Identifier: Apache-2.0
"""Root directories with little more than a C library, and commands that run in them."""

import pathlib
import shutil
import subprocess

from harness.wire import ROOT

# $0 is the root, and $1 a folder that is to be at the same path in it.
ENTER = """for path in /dev /proc /sys "$1"; do
  mkdir -p "$0$path"
  mount --rbind "$path" "$0$path"
done
shift
exec env -u SSL_CERT_FILE -u SSL_CERT_DIR chroot "$0" "$@"
"""


def glibc_2_28(root: pathlib.Path) -> None:
    """The one that the programs were linked with, which is from RHEL 8's sources."""
    sysroot = next((ROOT / "build-conda").glob("*-conda-linux-gnu/sysroot"))
    (root / "lib64").mkdir(parents=True)
    for name in ("ld-linux*", "libc.", "libm.", "libdl.", "librt.", "libpthread.", "libresolv."):
        for library in (sysroot / "lib64").glob(f"{name}so.[0-9]*"):
            shutil.copy(library, root / "lib64")
    assert b"release version 2.28" in (root / "lib64/libc.so.6").read_bytes()


def debian(codename: str, root: pathlib.Path) -> None:
    """Only its essential packages."""
    subprocess.run([ROOT / ".ci/debian_root.sh", codename, root, "--variant=essential"], check=True)


def entering(root: pathlib.Path, shared: pathlib.Path) -> list[str]:
    """Followed by a command, which keeps the process id."""
    return ["unshare", "--mount", "sh", "-ec", ENTER, str(root), str(shared)]
