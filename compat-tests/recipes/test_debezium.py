# SPDX-License-Identifier: Apache-2.0
"""Each change of a table arrives once and in order."""

import json
import os
import pathlib
import shutil
import subprocess

from harness import packages
from harness.ports import reserve_port
from harness.process import Process
from harness.waiting import wait_until
from recipe_case import DEADLINE_SECONDS, HERE, WORK_DIR, RecipeCase, archives

HEADING = "Changes from PostgreSQL through Debezium"
TOPIC = "shop.public.orders"
ROWS_PER_FEED = 300

Change = tuple[str, int, str | None]  # Debezium's operation, the row's id, and its new item


class DebeziumTest(RecipeCase):
    def start_postgresql(self, port: int) -> None:
        installed = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"))
        self.assertTrue(installed, "run packaging/install_deps.sh recipes")
        programs, data = installed[-1].parent, self.folder / "postgresql"
        data.mkdir()
        runner = ["setpriv", "--pdeathsig=KILL"]
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            runner += ["--reuid=nobody", "--regid=nogroup", "--clear-groups"]
            self.folder.chmod(0o755)
            shutil.chown(data, "nobody")
        initdb = [f"{programs}/initdb", "--no-sync", "--username=postgres", "--auth=trust", "."]
        subprocess.run([*runner, *initdb], cwd=data, check=True, stdout=subprocess.DEVNULL)
        settings = ["--wal_level=logical", f"--port={port}", "--listen_addresses=127.0.0.1"]
        server = Process(
            [*runner, f"{programs}/postgres", "-D.", "--unix_socket_directories=", *settings],
            self.folder / "postgresql.log",
            data,
        )
        server.spawn()
        self.addCleanup(server.kill)
        is_ready = [f"{programs}/pg_isready", "--quiet", "--host=127.0.0.1", f"--port={port}"]
        wait_until(lambda: subprocess.call(is_ready) == 0, server.log_tail, DEADLINE_SECONDS)

    def install_connect(self) -> None:
        plugin = self.folder / "plugins" / "debezium"
        plugin.mkdir(parents=True)
        for archive in archives("io.debezium", "debezium-connector-postgres", "3.7.1.Final"):
            shutil.copy(archive, plugin)
        connect = packages.classpath(WORK_DIR, HERE.parent / "streams" / "pom.xml")
        java = ["java", "-Xmx512m", *packages.FRUGAL_JVM, "-cp", connect]
        main = "org.apache.kafka.connect.cli.ConnectDistributed"
        self.page.add_program("connect-distributed.sh", [*java, main])

    def stored(self) -> list[Change]:
        changes: list[Change] = []
        for record in self.read(TOPIC):
            row = json.loads(record.key() or b"")["id"]
            if (value := record.value()) is None:
                changes.append(("tombstone", row, None))
            else:
                event = json.loads(value)
                changes.append((event["op"], row, event["after"] and event["after"]["item"]))
        return changes

    def test_changes_arrive_once_and_in_order_through_kills(self) -> None:
        port = reserve_port()
        self.page.words |= {
            '"5432"': f'"{port}"',
            "-p 5432": f"-p {port}",
            "127.0.0.1:8083": f"127.0.0.1:{reserve_port()}",
        }
        self.start_postgresql(port)
        self.install_connect()
        self.page.save_files(HEADING)
        start, try_it = self.page.commands(HEADING)
        self.start_program(start)
        self.assertIn('"after":{"id":0,"item":"tea"}', self.page.run(try_it))

        changes: list[Change] = [("r", 0, "tea")]

        def feed() -> None:
            statements = []
            for row in range(len(changes), len(changes) + ROWS_PER_FEED):
                statements.append(f"INSERT INTO orders VALUES ({row}, 'tea');")
                changes.append(("c", row, "tea"))
                if row % 3 == 0:
                    statements.append(f"UPDATE orders SET item = 'cake' WHERE id = {row};")
                    changes.append(("u", row, "cake"))
                if row % 5 == 0:
                    statements.append(f"DELETE FROM orders WHERE id = {row};")
                    changes.extend([("d", row, None), ("tombstone", row, None)])
            (self.folder / "changes.sql").write_text("\n".join(statements), encoding="utf-8")
            psql = f"psql -q -v ON_ERROR_STOP=1 -h 127.0.0.1 -p {port} -U postgres"
            self.page.run(f"{psql} -f changes.sql")

        self.kill_under_load(feed, lambda: changes[-1] in self.stored())
        self.assertEqual(self.stored(), changes)
