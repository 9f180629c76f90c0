# SPDX-License-Identifier: Apache-2.0
"""Two builds with different releases of RocksDB. COMPAT_OTHER_BUILD_DIR is the second."""

import itertools
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest
from unittest import mock

from test_tools import (
    BUILD,
    HERE,
    LDBS,
    OTHER_BUILD,
    WORK,
    families_of,
    java,
    remove_manifests,
    run,
    stopped,
)


def keys_and_values(ldb: str, database: pathlib.Path) -> dict[str, list[str]]:
    """Releases differ in what they print between the two."""
    scan = [ldb, f"--db={database}", "--hex", "scan"]
    return {
        family: [one for one in run(*scan, f"--column_family={family}").split() if "0x" in one]
        for family in families_of(database)
    }


class ReleasesTest(unittest.TestCase):
    def check_that_debians_ldb_loads_the_options(self, databases: list[pathlib.Path]) -> None:
        for database in (one for one in databases if list(one.glob("OPTIONS-*"))):
            with tempfile.TemporaryDirectory(dir=WORK) as folder:
                copy = shutil.copytree(database, f"{folder}/copy")
                run("ldb", f"--db={copy}", "checkpoint", f"--checkpoint_dir={folder}/checkpoint")

    def test_data_go_both_ways_and_each_ldb_reads_them(self) -> None:
        link = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(dir=WORK)), "gneiss")
        self.enterContext(mock.patch.dict(os.environ, COMPAT_BROKER=str(link)))

        def use(build: str) -> None:
            link.unlink(missing_ok=True)
            link.symlink_to(f"{build}/bin/gneiss")

        orders = itertools.permutations((BUILD, OTHER_BUILD))
        for (first, second), size, state in itertools.product(
            orders, (1, 3), ("stopped", "killed")
        ):
            use(first)
            with self.subTest(f"{first}, {size}, {state}"), stopped(size, state) as data:
                for build in (second, first):
                    for database in data.databases:
                        read = keys_and_values(LDBS["ldb"], database)
                        self.assertEqual(read, keys_and_values(LDBS["other-ldb"], database))
                    self.check_that_debians_ldb_loads_the_options(data.databases)
                    use(build)
                    data.start(follows_remedy=False)
                    data.check_records()
                    data.model.write_round()
                    data.end(state)
                data.start(follows_remedy=False)
                data.check()

    def test_no_ldb_repair_of_a_lost_manifest_changes_what_is_served(self) -> None:
        for name, ldb in itertools.product(("store-00", "metadata"), ("ldb", "other-ldb")):
            with self.subTest(f"{name}, {ldb}"), stopped(1, "killed") as data:
                (database,) = (one for one in data.databases if one.name == name)
                remove_manifests(database)
                run(LDBS[ldb], f"--db={database}", "repair", check=False)
                data.nodes.run("repair", f"--data_dir={database.parent}").check_returncode()
                data.start(follows_remedy=False)
                data.check_records()

    def test_the_newer_build_repairs_newer_ssts_without_a_manifest(self) -> None:
        for name in ("store-00", "metadata"):
            with self.subTest(name), stopped(1, "killed") as data:
                (database,) = (one for one in data.databases if one.name == name)
                data.start()
                data.model.commit_open_transaction()  # or the repair would set it aside
                data.check_records()
                data.end("killed")
                run(*java(), HERE / "DefaultOpen.java", database)
                remove_manifests(database)
                repair = ["repair", f"--data_dir={database.parent}"]
                refused = data.nodes.run(*repair)
                self.assertIn("a newer RocksDB repair", refused.stdout + refused.stderr)
                run(f"{OTHER_BUILD}/bin/gneiss", *repair)
                data.start()
                data.check_records()

    def test_the_plugin_says_that_it_is_in_another_release(self) -> None:
        for build, ldb in ((BUILD, "other-ldb"), (OTHER_BUILD, "ldb")):
            done = subprocess.run(
                [LDBS[ldb], "--version"],
                env=os.environ | {"LD_PRELOAD": f"{build}/lib/libgneiss_rocksdb_plugin.so"},
                capture_output=True,
                text=True,
                check=True,
            )
            self.assertIn("gneiss plugin: it was built for RocksDB", done.stderr)
