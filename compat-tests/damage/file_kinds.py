# SPDX-License-Identifier: Apache-2.0
"""Every kind of file in a data directory, and every way to damage one."""

import dataclasses
import os
import pathlib
import random
import re

from harness.wire import ROOT

ROLES = ("leader", "follower", "standalone")
STATES = ("running", "stopped", "killed", "all-killed")
DAMAGES = ("bit", "sector", "truncate", "delete", "older")
SECTOR = 512


@dataclasses.dataclass(frozen=True)
class Kind:
    name: str
    pattern: str  # of the path within the data directory
    family: str = ""  # of an SST
    roles: tuple[str, ...] = ROLES
    states: tuple[str, ...] = STATES
    damages: tuple[str, ...] = DAMAGES
    is_compressed: bool = False

    def files(self, data: pathlib.Path) -> list[pathlib.Path]:
        """Oldest first."""
        found = [data / name for name in names_in(data) if re.fullmatch(self.pattern, name)]
        if self.is_compressed:
            found = [path for path in found if b"ZSTD" in path.read_bytes()]
        # The end of the property rocksdb.column.family.name, and its value.
        mark = f"name{self.family}".encode()
        return [path for path in found if not self.family or mark in path.read_bytes()]


def _database(name: str, path: str, roles: tuple[str, ...] = ROLES) -> list[Kind]:
    files = {"wal": r"\d+\.log", "manifest": r"MANIFEST-\d+"}
    files |= {one.lower(): one for one in ("CURRENT", "IDENTITY", "SYNCED")}
    return [
        *(Kind(f"{name}-{kind}", f"{path}/{file}", roles=roles) for kind, file in files.items()),
        Kind(f"{name}-lock", f"{path}/LOCK", roles=roles, damages=("delete",)),
        Kind(name, path, roles=roles, states=STATES[1:], damages=("delete", "older")),
    ]


_CLUSTER = ROLES[:2]
_STORE = r"store-\d+"
_SST = r"/\d+\.sst"
_FAMILIES = {
    "state": "state",
    "log": "events-0",
    "compacted": "table-0",
    "conditional": "ledger-0",
    "delay": "timers-0",
    "offsets": "__consumer_offsets-0",
    "transactions": "__transaction_state-0",
    "share": "__share_group_state-0",
}

KINDS = [
    Kind("format", "FORMAT"),
    Kind("directory-id", "DIRECTORY_ID"),
    Kind("membership", "MEMBERSHIP", roles=_CLUSTER),
    Kind("clean-stop", r"\.clean-stop", roles=_CLUSTER, states=("stopped",)),
    Kind("remote-owner", "REMOTE_OWNER"),
    Kind("reserve", "(quorum/)?reserve", damages=DAMAGES[:4]),
    *_database("store", _STORE),
    *(Kind(f"sst-{name}", _STORE + _SST, family) for name, family in _FAMILIES.items()),
    Kind("sst-compressed", _STORE + _SST, _FAMILIES["log"], is_compressed=True),
    Kind("store-options", _STORE + r"/OPTIONS-\d+", states=("stopped",)),
    Kind("segment", _STORE + r"/segments/[-\d]+\.open", states=("running", *STATES[2:])),
    *_database("metadata", "metadata"),
    Kind("metadata-sst", "metadata" + _SST),
    *_database("key-index", "key-index"),
    Kind("key-index-sst", "key-index" + _SST),
    *_database("quorum", "quorum", _CLUSTER),
    Kind("quorum-sst", "quorum" + _SST, roles=_CLUSTER),
    Kind("quorum-properties", r"quorum/meta\.properties", roles=_CLUSTER),
]

# What the matrix leaves out, and why.
OTHERS = {
    r"control\.sock": "a socket, which every start creates",
    _STORE + "/segments": "a directory",
    _STORE + r"/(segment-index(/.*)?|segments/[-\d]+\.sst)": "SegmentFileMatrixTest has them",
    r"journal(/.*)?": "SegmentJournalTest has it, with and without a power cut",
    r".*(\.(dbtmp|tmp|new|taken)|\.repair(/.*)?|/anew-\d+(/.*)?)": "a start removes it unread",
    r".*damaged(-\w+)?(/.*)?|set-aside(/.*)?": "no client is served from it",
    r"FIRST_USERS|BOOTSTRAP|SEEDING": "read before there are records",
    _STORE + "/(FAILED_FSYNC|DAMAGED_LOG)": "empty, and the result of another fault",
    r".*/(LOG|OPTIONS-\d+)": "ldb writes them, and no broker reads them",
    r"remote(/.*)?": "a bucket; the suite `tiered` has its faults",
}


def names_in(data: pathlib.Path) -> list[str]:
    return sorted(
        os.path.relpath(os.path.join(folder, name), data)
        for folder, folders, files in os.walk(data)
        for name in folders + files
    )


def documented_names() -> list[str]:
    """Those of the tree in on-disk-format.md, which also has the files of other workloads."""
    tree = (ROOT / "docs/on-disk-format.md").read_text().split("```")[1]
    names, parent = [], ""
    for indent, name in re.findall(r"^( {2}| {4})(\S+)", tree, re.MULTILINE):
        parent = name if indent == "  " else parent
        names.append((name if indent == "  " else parent + name).rstrip("/"))
    return names


def check_all_are_known(names: list[str]) -> None:
    patterns = [*(kind.pattern for kind in KINDS), *OTHERS]
    unknown = [name for name in names if not any(re.fullmatch(one, name) for one in patterns)]
    assert not unknown, f"add these kinds of files to file_kinds.py: {unknown}"


def overwrite(path: pathlib.Path, damage: str, older: bytes, choice: random.Random) -> str:
    """In place, so that a running broker sees it. Returns what was done."""
    size = path.stat().st_size
    at = choice.randrange(max(size, 1))
    with open(path, "r+b") as file:
        if damage == "bit":
            flipped = int.from_bytes(os.pread(file.fileno(), 1, at)) ^ 1 << choice.randrange(8)
            os.pwrite(file.fileno(), bytes([flipped]), at)
        elif damage == "sector":
            at -= at % SECTOR
            os.pwrite(file.fileno(), bytes(min(SECTOR, size - at)), at)
        else:
            at = file.write(older) if damage == "older" else at
            file.truncate(at)
    return f"{damage} at {at} of {size} bytes"
