# SPDX-License-Identifier: Apache-2.0
"""No tool of RocksDB that leaves keys alone harms a database (docs/inspecting-data.md).

A case is named TOOL/COMMAND/NODES/STATE. COMPAT_CASES, a regular expression, chooses some.
"""

import concurrent.futures
import contextlib
import functools
import itertools
import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import traceback
import unittest
from collections.abc import Iterator

from harness import packages
from harness.control import why_not_ready
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.nodes import Node, kill_together, stop_together
from harness.waiting import wait_until
from harness.wire import ROOT
from model import Model

HERE = pathlib.Path(__file__).resolve().parent
WORK = pathlib.Path(os.environ["COMPAT_WORK_DIR"])
BUILD = os.environ["COMPAT_BUILD_DIR"]
OTHER_BUILD = os.environ.get("COMPAT_OTHER_BUILD_DIR", "")  # one from environment.yml, with tests
LDBS = {"ldb": "ldb", "gneiss-ldb": f"{BUILD}/bin/gneiss-ldb"}
if OTHER_BUILD:
    LDBS["other-ldb"] = f"{OTHER_BUILD}/rocksdb-tools/ldb"
# A killed node is to leave segments, however slow the machine.
SETTINGS = {"log.retention.check.interval.ms": "200", "gneiss.log.idle.flush.ms": "0"}
NOBODY = 65534
# The key index is rebuilt without an operator.
REMEDY = re.compile(r"with format_version (\d+).* the SSTs of (\S*/(?:store-\d+|metadata|quorum))")
DEFAULT_OPEN = """import sys
from rocksdict import Options, Rdict
for path in sys.argv[1:]:
    options = Options(raw_mode=True)
    Rdict(path, options, dict.fromkeys(Rdict.list_cf(path), options)).close()
"""

# {copy} is a free name, {wal} the newest WAL file, and {family} each column family in turn.
READING = [
    "--column_family={family} scan --hex",
    "--column_family={family} get --hex 0x00",
    "--column_family={family} dump --hex",
    "--column_family={family} idump --hex",
    "--column_family={family} approxsize --hex --from=0x00 --to=0xff",
    "checkconsistency",
    "list_file_range_deletes",
    "dump_wal --walfile={wal}",
    "manifest_dump",
    "file_checksum_dump",
    "get_property rocksdb.stats",
    "list_column_families",
    "dump_live_files",
    "list_live_files_metadata",
]
WRITING = {
    "compact": ["--column_family={family} compact"],
    "checkpoint": ["checkpoint --checkpoint_dir={copy}"],
    "backup": ["backup --backup_dir={copy}"],
    "repair": ["repair"],
    "reduce_levels": ["reduce_levels --new_levels=2"],
    "change_compaction_style": [
        "change_compaction_style --old_compaction_style=0 --new_compaction_style=1"
    ],
    "update_manifest": ["update_manifest --update_temperatures"],
    "create_column_family": ["create_column_family mine"],
    "query": ["query"],
    "write_extern_sst": ["write_extern_sst {copy}"],
    "compact+repair": ["--column_family={family} compact", "repair"],
}
BINDINGS = ["rocksdict/open", "rocksdbjni/open"]


def run(*command: str | pathlib.Path, check: bool = True) -> str:
    done = subprocess.run(
        command, input=b"", capture_output=True, check=False, timeout=SECONDS, cwd=WORK
    )
    assert not check or done.returncode == 0, (command, done.stderr)
    return done.stdout.decode(errors="replace")


def python() -> str:
    return packages.python_with(WORK, HERE / "requirements.txt")


def java() -> list[str]:
    return ["java", "-cp", packages.classpath(WORK, HERE / "pom.xml")]


def rewrite_tables(format_version: str, database: str) -> None:
    if format_version == "6":
        run(python(), ROOT / "docs/examples/rocksdb/rewrite_tables.py", database)
    else:
        run(*java(), ROOT / "docs/examples/rocksdb/RewriteTables.java", database)


def remove_manifests(database: pathlib.Path) -> None:
    for manifest in database.glob("MANIFEST-*"):
        manifest.unlink()


def families_of(database: pathlib.Path) -> list[str]:
    listed = run(LDBS["gneiss-ldb"], f"--db={database}", "list_column_families")
    return re.findall(r"[^{}, ]+", listed.splitlines()[-1])


def run_ldb(tool: str, arguments: str, database: pathlib.Path) -> None:
    """The tool may refuse."""
    copy = database.parents[1] / f"copy-of-{database.name}"
    for family in families_of(database) if "{family}" in arguments else [""]:
        wal = max(database.glob("*.log"), default="")
        words = arguments.format(family=family, copy=copy, wal=wal).split()
        run(LDBS[tool], f"--db={database}", *words, check=False)


def contents(folder: pathlib.Path) -> dict[pathlib.Path, bytes]:
    """Without the reserve, which is large, and RocksDB's info log."""
    files = [one for one in folder.rglob("*") if one.is_file()]
    return {one: one.read_bytes() for one in files if not re.match("reserve|LOG", one.name)}


class Stopped:
    """The data of the damage matrix's model, on nodes that were stopped or killed."""

    def __init__(self, stack: contextlib.ExitStack, size: int, state: str) -> None:
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="rocksdb-tools-", dir=WORK))
        self.nodes = Deployment(stack, self.folder, size, SETTINGS)
        self.nodes.await_ready()
        self.model = Model(self.nodes.call, has_event_topics=True)
        self.model.write_round()
        self._check_records(self.nodes.nodes[0])  # builds the key index
        self.model.write_round()
        self.end(state)
        self.databases = [one.parent for one in sorted(self.folder.glob("node-*/data/*/CURRENT"))]
        kinds = {one.name.removesuffix("-00") for one in self.databases}
        assert kinds >= {"store", "metadata", "key-index", *["quorum"] * (size > 1)}, kinds

    def end(self, state: str) -> None:
        {"stopped": stop_together, "killed": kill_together}[state](self.nodes.nodes)

    def start(self, follows_remedy: bool = True) -> None:
        """A broker may name a remedy."""
        for node in self.nodes.nodes:
            node.log.unlink()
            self.nodes.start(node)

        def next_remedy() -> tuple[Node, re.Match[str]] | None:
            for node in self.nodes.nodes:
                if named := REMEDY.search(node.log.read_text(errors="replace")):
                    return node, named
            return None

        def is_ready() -> bool:
            return not any(map(why_not_ready, self.nodes.nodes))

        followed = set()
        while True:  # the time of a remedy, which starts a JVM, is not the brokers'
            wait_until(lambda: next_remedy() or is_ready(), self.nodes.nodes[0].log_tail, SECONDS)
            if not (remedy := next_remedy()):
                return
            node, named = remedy
            assert follows_remedy and named.groups() not in followed, named[0]
            followed.add(named.groups())
            node.kill()
            rewrite_tables(*named.groups())
            node.log.unlink()
            self.nodes.start(node)

    def check_records(self) -> None:
        for node in self.nodes.nodes:
            self._check_records(node)

    def check(self) -> None:
        self.check_records()
        self.model.commit_open_transaction()
        self.model.check_delivery()
        self.model.check_retention_and_compaction()
        repaired = list(self.folder.glob("node-*/data/*damaged*"))
        assert not repaired, f"intact data was taken for damaged: {repaired}"

    def _check_records(self, node: Node) -> None:
        def holds() -> bool:
            if len(self.nodes.nodes) > 1:
                self.nodes.elect(node)
            for check in self.model.checks(functools.partial(self.nodes.get, node)).values():
                check(functools.partial(self.nodes.ask, node))
            return True

        wait_until(holds, "the records", SECONDS, retry_on=(UnavailableError,))


@contextlib.contextmanager
def stopped(size: int, state: str) -> Iterator[Stopped]:
    """The folder stays after a failure."""
    with contextlib.ExitStack() as stack:
        data = Stopped(stack, size, state)
        yield data
    shutil.rmtree(data.folder)


def failure_of(case: str) -> str:
    tool, command, size, state = case.split("/")
    try:
        with stopped(int(size), state) as data:
            if tool == "rocksdict":
                run(python(), "-c", DEFAULT_OPEN, *data.databases)
            elif tool == "rocksdbjni":
                run(*java(), HERE / "DefaultOpen.java", *data.databases)
            else:
                for database, arguments in itertools.product(data.databases, WRITING[command]):
                    run_ldb(tool, arguments, database)
            data.start()
            data.check()
    except AssertionError, OSError:
        return traceback.format_exc()
    return ""


class ToolsTest(unittest.TestCase):
    def test_reading_commands_change_no_file(self) -> None:
        for state in ("stopped", "killed"):
            with stopped(3, state) as data:
                node = data.nodes.nodes[0].place.folder / "data"
                before = contents(node)
                for tool, arguments in itertools.product(LDBS, READING):
                    for database in (one for one in data.databases if one.parent == node):
                        run_ldb(tool, arguments, database)
                    after = contents(node)
                    changed = [one for one in before | after if before.get(one) != after.get(one)]
                    with self.subTest(f"{tool} {arguments}, {state}"):
                        self.assertEqual(changed, [])
                    before = after

    @unittest.skipUnless(os.geteuid() == 0, "needs root")
    def test_root_repairs_as_the_owner_of_the_data(self) -> None:
        with stopped(1, "stopped") as data, tempfile.TemporaryDirectory() as folder:
            copy = shutil.copytree(data.databases[0].parent, pathlib.Path(folder, "data"))
            remove_manifests(copy / "store-00")
            run("chown", "-R", f"{NOBODY}:{NOBODY}", copy)
            refused = data.nodes.run("repair", f"--data_dir={copy}")
            self.assertIn(f"belongs to the user {NOBODY}", refused.stderr)
            pathlib.Path(folder).chmod(0o755)
            self.assertIn(" repaired ", data.nodes.run("repair", f"--data_dir={copy}").stdout)
            self.assertEqual({one.stat().st_uid for one in copy.rglob("*")}, {NOBODY})

    def test_writing_commands_lose_nothing(self) -> None:
        python()
        java()
        uses = [*map("/".join, itertools.product(LDBS, WRITING)), *BINDINGS]
        every = map("/".join, itertools.product(uses, "13", ("stopped", "killed")))
        cases = [one for one in every if re.match(os.environ.get("COMPAT_CASES", ""), one)]
        with concurrent.futures.ProcessPoolExecutor(3) as pool:
            for case, failure in zip(cases, pool.map(failure_of, cases), strict=True):
                with self.subTest(case):
                    self.assertFalse(failure, failure)
