#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""check_layering.py ROOT: every #include of ours must follow an arrow of the tables below.

Letting a tree see more of another one needs a note in docs/decisions.
"""

import pathlib
import re
import sys
from collections.abc import Mapping

# folder -> the folders and libraries that it may include
Rows = dict[str, set[str]]

ROCKSDB_VERSION = re.compile(r"\b(ROCKSDB_(MAJOR|MINOR|VERSION_\w+)|GNEISS_ROCKSDB_SINCE)\b")
# Their timed waits follow the system clock in some builds of libstdc++.
SYSTEM_CLOCK_WAIT = re.compile(r"^[^/]*\bstd::(condition_variable|\w*timed_mutex)")
ROCKSDB_RELEASES = "engine/rocks/rocksdb_releases."

# The house from roof to cellar: what the code of a folder may include. All of that has its row
# further down, so there are no circles. Names are those of the same tree, if not written in full.
# <library>: only folders that name it may include its headers.
# fmt: off
FOLDERS = {
    "server/tools/consumer":
        "tools coordinator/group/assignor seed/format registry/serde registry/store "
        "config net/client net/client/calls",
    "server/tools/producer": "tools net/client net/client/calls",
    "server/tools":
        "commands coordinator/group/protocol net/client security config metadata <boost/json> "
        "net/http engine/format net/client/calls backup",
    "server": "startup commands controller_server proxy_server broker net/dispatch config",
    "server/startup":
        "commands commands/container controller_server proxy_server broker remote upstream/client "
        "registry/rest net/client net security config metadata",
    "server/commands":
        "commands/container seed set_aside backup remote cluster/controller net/client/calls "
        "broker admin cluster/member net/client net/http security config metadata engine/format "
        "cluster/migration engine/files engine/repair engine/snapshot engine/stores <gflags>",
    "server/commands/container":
        "cluster/controller security config metadata engine/format engine/stores",
    "server/embed":
        "broker replica/partitions cluster/controller config metadata base/loops <boost/asio>",
    "server/embed/example": "",
    "server/embed/include/gneiss": "",
    "server/controller_server":
        "broker handlers handlers/common admin/metrics cluster/quorum cluster/raft "
        "cluster/controller/replication cluster/controller net/client net net/dispatch quota "
        "cluster/migration security config metadata base/loops engine/stores <boost/asio>",
    "server/proxy_server":
        "broker admin/metrics upstream/client net net/client net/client/calls net/counters "
        "admin/console net/http net/dispatch security config base/loops <boost/asio> <boost/json>",
    "server/broker":
        "registry/rest registry/service "
        "seed set_aside backup remote cluster/migration "
        "share share/lag delay admin/history "
        "coordinator/share coordinator/runtime coordinator/transaction/state "
        "share/dead_letters internal_client replica/disks replica/health "
        "upstream upstream/offsets upstream/client "
        "broker/join admin admin/telemetry admin/metrics coordinator/group "
        "coordinator/transaction replica/fetch replica/replication replica/partitions "
        "cluster/member cluster/controller net/client net/http net net/dispatch quota security "
        "config metadata base/loops engine/snapshot engine/stores <boost/asio>",
    "server/set_aside":
        "seed/format internal_client admin/metrics net/http metadata net/client net/client/calls "
        "config",
    "server/seed":
        "registry/serde registry/service registry/store registry/schema "
        "seed/format internal_client replica/partitions net/dispatch config metadata engine/base "
        "engine/files engine/stores net/client net/client/calls",
    "server/seed/format": "registry/schema <boost/json>",
    "server/broker/join":
        "coordinator/share coordinator/share/state replica/partitions "
        "coordinator/group/records coordinator/group/offsets coordinator/runtime cluster/member "
        "cluster/migration cluster/controller net/client config metadata engine/rebind "
        "net/client/calls",
    "server/cluster/quorum":
        "cluster/raft cluster/member cluster/controller/replication cluster/controller net/client "
        "config metadata base/loops <boost/asio>",
    "server/cluster/migration":
        "cluster/raft cluster/member cluster/controller net/client config metadata engine/files "
        "engine/stores",
    "server/handlers":
        "registry/serde registry/service registry/store "
        "share share/lag coordinator/share coordinator/share/state coordinator/group/streams "
        "net/counters "
        "upstream upstream/topics upstream/proxy upstream/client coordinator/group/offsets "
        "handlers/common admin/telemetry coordinator/group coordinator/group/protocol "
        "coordinator/transaction coordinator/runtime replica/fetch replica/replication "
        "replica/partitions cluster/controller net/dispatch security config metadata base/loops "
        "replica/verify replica/health backup delay <boost/asio>",
    "server/backup":
        "remote upstream/offsets coordinator/group coordinator/group/share replica/partitions "
        "coordinator/group/offsets "
        "cluster/member cluster/controller net/dispatch security config metadata <boost/json>",
    "server/remote":
        "remote/aws "
        "admin/metrics coordinator/group/records coordinator/runtime replica/partitions security "
        "cluster/member cluster/controller config metadata engine/format <boost/json> <openssl>",
    "server/handlers/common":
        "share share/partition share/dead_letters "
        "coordinator/group coordinator/group/share "
        "upstream upstream/topics upstream/proxy upstream/client "
        "coordinator/group/offsets security/authorizer "
        "coordinator/group/protocol coordinator/transaction replica/partitions cluster/controller "
        "net/dispatch security config metadata base/loops <boost/asio>",
    "server/admin":
        "admin/console/overview admin/console metadata "
        "admin/metrics coordinator/group coordinator/transaction net/http net <boost/json>",
    "server/admin/history":
        "admin/console internal_client net/http net/dispatch security/authorizer config metadata",
    "server/admin/console/overview":
        "admin/console internal_client admin/metrics upstream upstream/client coordinator/group "
        "coordinator/group/offsets coordinator/group/protocol replica/partitions net/counters "
        "metadata <boost/json> net/client net/client/calls registry/service config",
    "server/admin/console":
        "registry/rest registry/schema registry/serde registry/service registry/store "
        "internal_client replica/partitions net/http net/dispatch security/authorizer config "
        "metadata <boost/asio> <boost/json> net/client/calls",
    "server/registry/serde": "registry/store",
    "server/registry/rest":
        "registry/service registry/store registry/schema net/http security/authorizer config "
        "metadata",
    "server/registry/service":
        "registry/store coordinator/runtime replica/replication replica/partitions cluster/member "
        "cluster/controller net/dispatch config metadata base/loops",
    "server/registry/store": "registry/formats registry/schema <openssl>",
    "server/internal_client":
        "cluster/member net/client net/counters net/dispatch security/authorizer base/loops "
        "<boost/asio>",
    "server/admin/telemetry": "admin/metrics config metadata <google/protobuf>",
    "server/admin/metrics":
        "delay share share/lag share/dead_letters replica/disks coordinator/runtime "
        "coordinator/group coordinator/transaction replica/fetch replica/replication "
        "replica/partitions net net/counters quota security security/authorizer metadata "
        "coordinator/group/protocol upstream/client base/loops <boost/asio>",
    "server/upstream":
        "upstream/topics upstream/proxy upstream/mirror upstream/forward upstream/offsets "
        "coordinator/group coordinator/group/offsets "
        "upstream/client replica/partitions net/dispatch config metadata net/client/calls",
    "server/upstream/proxy":
        "upstream/topics upstream/offsets upstream/client replica/partitions metadata "
        "coordinator/group/offsets net/client net/client/calls",
    "server/upstream/mirror":
        "upstream/topics upstream/offsets upstream/client replica/replication replica/partitions "
        "metadata net/client net/client/calls",
    "server/upstream/topics":
        "upstream/client cluster/member cluster/controller replica/partitions config metadata "
        "base/loops net/client net/client/calls",
    "server/upstream/forward":
        "upstream/offsets upstream/client replica/partitions config metadata net/client "
        "net/client/calls",
    "server/upstream/offsets":
        "coordinator/share/state "
        "coordinator/group coordinator/group/offsets coordinator/group/protocol "
        "coordinator/runtime replica/partitions cluster/member cluster/controller config metadata "
        "base/loops <boost/asio> net/client net/client/calls",
    "server/share":
        "share/partition share/dead_letters coordinator/share/state coordinator/runtime "
        "replica/partitions config metadata base/loops <boost/asio>",
    "server/share/lag":
        "coordinator/share/state replica/partitions cluster/member config metadata "
        "net/client/calls",
    "server/share/partition": "coordinator/share/state config",
    "server/delay":
        "replica/partitions replica/replication config metadata net/client net/client/calls",
    "server/share/dead_letters":
        "replica/partitions replica/replication cluster/member cluster/controller config "
        "metadata base/loops <boost/asio> net/client net/client/calls security/authorizer",
    "server/upstream/client":
        "remote/aws net/client security config metadata net/client/calls",
    "server/remote/aws": "security <boost/json>",
    "server/coordinator/group":
        "coordinator/group/share coordinator/share/state "
        "coordinator/group/streams "
        "coordinator/group/consumer coordinator/group/classic coordinator/group/common "
        "coordinator/group/protocol coordinator/runtime replica/partitions config metadata "
        "coordinator/group/offsets base/loops <boost/asio>",
    "server/coordinator/group/share":
        "coordinator/group/consumer coordinator/group/classic coordinator/group/common "
        "coordinator/group/records coordinator/group/offsets coordinator/group/protocol "
        "coordinator/group/assignor coordinator/share/state config",
    "server/coordinator/group/streams":
        "coordinator/group/consumer coordinator/group/classic coordinator/group/common "
        "coordinator/group/records coordinator/group/offsets coordinator/group/protocol config",
    "server/coordinator/group/consumer":
        "coordinator/group/classic coordinator/group/common coordinator/group/records "
        "coordinator/group/protocol coordinator/group/assignor config",
    "server/coordinator/group/classic":
        "coordinator/group/common coordinator/group/records coordinator/group/offsets "
        "coordinator/group/protocol coordinator/runtime",
    "server/coordinator/group/common":
        "coordinator/group/records coordinator/group/offsets coordinator/group/protocol "
        "coordinator/runtime replica/replication replica/partitions",
    "server/coordinator/group/records":
        "coordinator/group/offsets coordinator/group/protocol coordinator/group/assignor "
        "coordinator/runtime",
    "server/coordinator/group/offsets": "coordinator/runtime",
    "server/coordinator/group/protocol": "coordinator/group/assignor",
    "server/coordinator/group/assignor": "",
    "server/coordinator/share":
        "coordinator/share/state coordinator/runtime replica/replication replica/partitions "
        "cluster/member cluster/controller config metadata base/loops <boost/asio>",
    "server/coordinator/share/state": "coordinator/runtime",
    "server/coordinator/transaction":
        "coordinator/transaction/state coordinator/runtime replica/replication replica/partitions "
        "cluster/member cluster/controller config metadata base/loops <boost/asio>",
    "server/coordinator/transaction/state": "coordinator/runtime",
    "server/coordinator/runtime": "replica/partitions metadata base/loops <boost/asio>",
    "server/replica/verify": "",
    "server/replica/disks":
        "replica/replication replica/partitions cluster/member config metadata engine/base "
        "net/client/calls replica/health base/loops",
    "server/replica/fetch":
        "replica/replication replica/partitions net/counters net/dispatch metadata base/loops "
        "<boost/asio>",
    "server/replica/replication":
        "replica/partitions net/client net/client/calls quota config metadata",
    "server/replica/partitions":
        "replica/health net/counters security/authorizer config metadata base/loops <boost/asio>",
    "server/cluster/member":
        "cluster/controller/replication cluster/controller net/client config metadata base/loops "
        "<boost/asio> net/client/calls replica/health",
    "server/replica/health": "metadata",
    "server/cluster/raft": "cluster/controller net/client metadata",
    "server/cluster/controller/replication": "cluster/controller config metadata",
    "server/cluster/controller": "quota security config metadata base/loops <boost/asio>",
    "server/net/client":
        "net/client/calls net/http security config metadata <boost/json> <openssl>",
    "server/net/client/calls": "",
    "server/net/http":
        "net security security/authorizer config metadata base/loops <boost/asio> <boost/json> "
        "<boost/url> <openssl>",
    "server/net": "net/counters net/dispatch quota security config base/loops <boost/asio>",
    "server/net/counters": "net/dispatch",
    "server/net/dispatch": "quota security/authorizer config metadata base/loops <boost/asio>",
    "server/quota": "metadata",
    "server/security": "config metadata <boost/json> <openssl>",
    "server/security/authorizer": "config metadata <boost/asio>",
    "server/config": "metadata",
    "server/registry/formats":
        "registry/avro registry/json_schema registry/protobuf registry/schema",
    "server/registry/avro": "registry/schema",
    "server/registry/json_schema": "registry/schema",
    "server/registry/protobuf": "registry/schema <google/protobuf>",
    "server/metadata": "",
    "server/registry/schema": "<boost/json>",
    "server/base/loops": "<boost/asio>",
    "server/base": "<boost/asio>",

    "engine": "move snapshot clone cleaner housekeeping log stores store metadata files format "
              "set_aside refetch database <rocksdb>",
    "engine/plugin": "repair state segment files rocks format <rocksdb>",
    "engine/tier": "cleaner housekeeping log state database files rocks format",
    "engine/move": "cleaner housekeeping log stores store state metadata database rocks format",
    "engine/refetch": "housekeeping log database files format <rocksdb>",
    "engine/key_index": "log state database files rocks format <rocksdb>",
    "engine/verify": "cleaner log state",
    "engine/cleaner": "housekeeping log state database rocks format",
    "engine/housekeeping": "log state database segment files rocks format <rocksdb>",
    "engine/snapshot": "store metadata segment files rocks format <rocksdb>",
    "engine/clone": "store database <rocksdb>",
    "engine/log": "store state database rocks format",
    "engine/quorum": "stores database files rocks format <rocksdb>",
    "engine/rebind": "stores store state metadata format <rocksdb>",
    "engine/stores": "repair store metadata segment files rocks format <rocksdb>",
    "engine/store": "set_aside repair state database segment files rocks format <rocksdb>",
    "engine/set_aside": "repair segment files <rocksdb>",
    "engine/repair": "state metadata database segment files rocks format <rocksdb>",
    "engine/state": "database format",
    "engine/metadata": "database rocks format",
    "engine/database": "segment files rocks format <rocksdb>",
    "engine/segment": "files rocks format <rocksdb>",
    "engine/files": "rocks format <rocksdb>",
    "engine/rocks": "format <rocksdb>",
    "engine/format": "",
    "engine/api": "",
    "engine/base": "<rocksdb>",

    "protocol": "wire",
    "protocol/records": "",
    "protocol/messages": "wire",  # generated from protocol/schema
    "protocol/wire": "",
    "protocol/base": "<openssl>",
}
# fmt: on
# What all folders of a tree may include besides, if it stands below them.
COMMON = {
    "server": (
        "base engine/api protocol protocol/records protocol/messages protocol/wire protocol/base"
    ),
    "engine": "api base protocol/records protocol/base",
    "protocol": "base",
}
# Tests, and the folders that only they use, may look into all of these trees.
FOR_TESTS = {
    "server": "server engine protocol",
    "engine": "engine protocol/records protocol/base",
    "protocol": "protocol",
}
TEST_FOLDERS = {"testing", "fuzz"}


def tree_of(path: str) -> str:
    return path.partition("/")[0]


def in_full(names: str, tree: str) -> set[str]:
    return {
        name if name[0] == "<" or tree_of(name) in COMMON else f"{tree}/{name}"
        for name in names.split()
    }


def read_rows(folders: Mapping[str, str]) -> tuple[Rows, list[str]]:
    """({folder: all that it may include}, what is wrong with the table itself)."""
    place = {folder: i for i, folder in enumerate(folders)}
    rows: Rows = {}
    bad = []
    for folder, names in folders.items():
        own = in_full(names, tree_of(folder))
        for name in sorted(own):
            if name[0] != "<" and place.get(name, -1) <= place[folder]:
                bad.append(f"the row of {folder} names {name}, which has no row below it")
        common = in_full(COMMON[tree_of(folder)], tree_of(folder))
        rows[folder] = own | {name for name in common if place.get(name, -1) > place[folder]}
    return rows, bad


def is_for_tests(path: str) -> bool:
    return path.endswith("_test.cc") or not TEST_FOLDERS.isdisjoint(path.split("/")[:-1])


def folder_of(path: str, rows: Rows) -> str:
    """The folder of a header; generated ones lie in folders of their own below their row."""
    folder = path.rpartition("/")[0]
    while folder and folder not in rows:
        folder = folder.rpartition("/")[0]
    return folder


def refusal(source: str, target: str, rows: Rows) -> str | None:
    """Why `source` may not include `target`; None if it may."""
    for library in {name for row in rows.values() for name in row if name[0] == "<"}:
        if target.startswith(library[1:-1] + "/"):
            trees = {tree_of(folder) for folder, row in rows.items() if library in row}
            allowed = (
                tree_of(source) in trees
                if is_for_tests(source)
                else library in rows[folder_of(source, rows)]
            )
            return None if allowed else f"{library} is not for it"
    if tree_of(target) not in COMMON:
        return None
    if is_for_tests(source):
        own = FOR_TESTS[tree_of(source)].split()
        return None if any(target.startswith(tree + "/") for tree in own) else "not its tree"
    if is_for_tests(target):
        return "that is for tests"
    here, there = folder_of(source, rows), folder_of(target, rows)
    return None if there == here or there in rows[here] else f"{here} may not include {there}"


def check(root: pathlib.Path, folders: Mapping[str, str]) -> list[str]:
    """What is wrong, one line each."""
    rows, bad = read_rows(folders)
    for tree in COMMON:
        for file in sorted((root / tree).rglob("*")):
            if file.suffix not in (".h", ".cc"):
                continue
            here = str(file.relative_to(root))
            if not is_for_tests(here) and here.rpartition("/")[0] not in rows:
                bad.append(f"{here}: its folder has no row in {pathlib.Path(__file__).name}")
                continue
            for number, line in enumerate(file.read_text().splitlines(), 1):
                match = re.match(r'\s*#include\s+["<]([^">]+)[">]', line)
                if match and (why := refusal(here, match.group(1), rows)):
                    bad.append(f"{here}:{number}: {match.group(1)}: {why}")
                if ROCKSDB_VERSION.search(line) and not here.startswith(ROCKSDB_RELEASES):
                    bad.append(f"{here}:{number}: only {ROCKSDB_RELEASES}h knows RocksDB's version")
                if SYSTEM_CLOCK_WAIT.search(line) and not is_for_tests(here):
                    bad.append(f"{here}:{number}: use CondVar, which follows the monotonic clock")
    return bad


def main() -> int:
    bad = check(pathlib.Path(sys.argv[1]), FOLDERS)
    print("\n".join(bad) or "layering holds")
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
