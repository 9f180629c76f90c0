#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""seed_process_test.py GNEISS: --seed, its variables and `gneiss export`, through the programs."""

import fcntl
import json
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest
from typing import Any

MANUAL = (pathlib.Path(__file__).parents[2] / "docs/seeds.md").read_text()
EXAMPLE_YAML, EXAMPLE_JSON = re.findall(r"```\w+\n(.*?)```", MANUAL, re.DOTALL)[:2]
ANY_PORT = "--listeners=PLAINTEXT://127.0.0.1:0"
TOPIC = "topics:\n- name: t\n"
SECONDS = 120


class SeedTest(unittest.TestCase):
    program: str

    def setUp(self) -> None:
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.data = self.folder / "gneiss-data"

    def seed(self, text: str, name: str = "seed") -> str:
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text, encoding="utf-8")
        return f"--seed={name}"

    def start(self, *arguments: str, **variables: str) -> None:
        self.broker = self.enterContext(
            subprocess.Popen(
                [self.program, *arguments, ANY_PORT],
                cwd=self.folder,
                env=os.environ | variables,
                stdout=subprocess.PIPE,
                text=True,
            )
        )
        self.addCleanup(self.broker.kill)
        ready = self.broker.stdout.readline()
        self.assertRegex(ready, "^ready ")
        self.address = re.search(r"://(\S+)", ready)[1]

    def kill(self) -> None:
        self.broker.kill()
        self.broker.wait()

    def run_program(self, *arguments: str, stdin: str = "") -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.program, *arguments],
            cwd=self.folder,
            input=stdin,
            capture_output=True,
            encoding="utf-8",
            timeout=SECONDS,
            check=False,
        )

    def refusal(self, *arguments: str) -> str:
        result = self.run_program(*arguments, ANY_PORT)
        self.assertEqual((result.returncode, result.stdout), (1, ""), result.stderr)
        return result.stderr

    def tool(self, name: str, *arguments: str, stdin: str = "") -> str:
        result = self.run_program(name, "--bootstrap-server", self.address, *arguments, stdin=stdin)
        self.assertEqual(result.returncode, 0, result.stderr)
        return result.stdout

    def exported(self, field: str, *arguments: str) -> list[Any]:
        entries = map(json.loads, self.tool("export", "--format=jsonl", *arguments).splitlines())
        return [entry[field] for entry in entries if field in entry]

    def test_the_example_survives_a_kill_and_is_applied_once(self) -> None:
        self.start(self.seed(EXAMPLE_YAML))
        self.kill()
        self.start(self.seed(EXAMPLE_YAML))
        expected = ['{"id":1,"total":19.90}', "plain text", "Alice Smith", None]
        self.assertCountEqual(self.exported("value"), expected)
        self.assertEqual(self.exported("configs"), [{"cleanup.policy": "compact"}])
        self.assertEqual(sum(self.exported("offset")), 2)

    def test_an_export_seeds_an_equal_broker(self) -> None:
        self.start(f"--seed={pathlib.Path(__file__).resolve().parent}/fuzz/corpus/shop.yaml")
        original = self.tool("export")
        for form in ("yaml", "jsonl"):
            self.start(self.seed(self.tool("export", "--format", form)), f"--data_dir={form}")
            self.assertEqual(self.tool("export"), original)

    def test_keys_go_where_a_producer_sends_them(self) -> None:
        self.start(self.seed(TOPIC + "  partitions: 17\n  records: [{key: alice, value: a}]"))
        self.tool("console-producer", "--topic=t", "--property=parse.key=true", stdin="alice\tb\n")
        seeded, produced = self.exported("partition")
        self.assertEqual(seeded, produced)

    def test_export_translates_committed_offsets(self) -> None:
        offsets = "offsets: [{group: g, topic: t, offset: 3, metadata: m}]"
        self.start(self.seed(f"{TOPIC}  records: [a, b, c, d]\n{offsets}"))
        self.seed('{"partitions": [{"topic": "t", "partition": 0, "offset": 2}]}', "delete")
        self.tool("delete-records", "--offset-json-file=delete")
        self.assertEqual(self.exported("value"), ["c", "d"])
        self.assertEqual(self.exported("offset"), [1])
        self.assertEqual(self.exported("metadata"), ["m"])

    def test_the_output_of_a_failed_export_is_no_seed(self) -> None:
        self.start()
        failed = self.run_program("export", "--bootstrap-server", self.address, "--topic=absent")
        self.assertEqual(failed.returncode, 1)
        for before in (EXAMPLE_YAML, EXAMPLE_JSON):
            self.assertIn(
                "invalid", self.refusal(self.seed(before + failed.stdout), "--data_dir=b")
            )

    def test_what_the_broker_refuses_is_located_and_leaves_no_data(self) -> None:
        records = "  records:\n  - {key: k, value: a}\n"
        for text, place in {
            "- name: a b": "3: name",
            "- name: t": "3: name",
            "  partitions: 2000000000": "3: partitions",
            "  configs:\n    segment.ms: 1\n    retention.ms: soon": "5: retention.ms",
            "  configs:\n    retention: 1": "4: retention",
            records + "  - b\n  configs: {cleanup.policy: compact}": "5: key",
            records + "  - value: b\n    partition: 1": "6: partition",
            records + "  - value: b\n    timestamp: 9999-01-01": "6: timestamp",
            records + f"  - {'b' * 50}\n  configs: {{max.message.bytes: 75}}": "5: value",
            records + "offsets:\n- {group: g, topic: t, offset: 2}": "6: offset",
            records + "offsets:\n- {group: g, topic: u, offset: 0}": "6: topic",
        }.items():
            with self.subTest(text):
                self.assertIn(f"gneiss: seed:{place}: ", self.refusal(self.seed(TOPIC + text)))
                self.assertCountEqual(
                    [p.name for p in self.data.iterdir()], ["FORMAT", "DIRECTORY_ID"]
                )

    def test_an_interrupted_seed_is_discarded(self) -> None:
        self.start(self.seed(TOPIC + "  records: [old]"))
        self.kill()
        marker = self.data / "SEEDING"
        marker.write_text((self.data / "DIRECTORY_ID").read_text())
        self.assertIn("incomplete", self.refusal(f"--from={self.data}"))
        self.assertIn("incomplete", self.refusal("snapshot", "--to=snapshot"))
        with marker.open() as held:
            fcntl.flock(held, fcntl.LOCK_EX)
            self.assertIn("another broker", self.refusal())
        self.start(self.seed(TOPIC + "  records: [new]"))
        self.assertEqual(self.exported("value"), ["new"])

    def test_a_marker_spares_directories_that_it_does_not_list(self) -> None:
        self.start(self.seed(TOPIC + "  records: [kept]"))
        self.kill()
        (self.data / "SEEDING").write_text("AAAAAAAAAAAAAAAAAAAAAQ\n")
        self.start()
        self.assertEqual(self.exported("value"), ["kept"])

    def test_a_directory_is_read_in_order(self) -> None:
        self.seed(EXAMPLE_JSON, "seeds/2.jsonl")
        self.seed("records: [{topic: orders, key: alice, value: first}]", "seeds/1.YML")
        for ignored in ("._1.yml", "1.yml~", "README.md"):
            self.seed("\0", f"seeds/{ignored}")
        self.start("--seed=seeds")
        self.assertEqual(self.exported("value"), ["first", '{"id":1,"total":19.90}'])

    def test_old_records_are_exempt_from_the_default_retention(self) -> None:
        self.start(self.seed("topic: t\nvalue: a\ntimestamp: 2001-01-01"))
        self.assertEqual(self.exported("configs"), [{"retention.ms": "-1"}])

    def test_acls_apply_to_the_export_but_not_to_the_seed(self) -> None:
        authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
        self.start(
            self.seed(EXAMPLE_JSON),
            f"--set=authorizer.class.name={authorizer}",
            "--set=super.users=User:admin",
        )
        self.assertEqual(self.exported("key"), [])
        self.kill()
        self.start()
        self.assertEqual(self.exported("key"), ["alice"])

    def test_a_container_seeds_a_copy_of_a_snapshot(self) -> None:
        self.start(self.seed(TOPIC + "  records: [a]"))
        self.run_program("snapshot", "--to=snapshot").check_returncode()
        self.seed(TOPIC + "  records: [b]")
        self.start("container", GNEISS_FROM="snapshot", GNEISS_SEED="seed")
        self.assertEqual(self.exported("value"), ["a", "b"])
        self.kill()
        self.start("--data_dir=unused", GNEISS_FROM="snapshot")
        self.assertEqual(self.exported("value"), ["a"])
        # Without a plaintext listener, the health check needs the copy's control socket.
        secured = ("--listeners=SSL://127.0.0.1:0", "--set=inter.broker.listener.name=SSL")
        health = self.run_program("health", "--from=snapshot", *secured)
        self.assertEqual(health.returncode, 0, health.stderr)


if __name__ == "__main__":
    SeedTest.program = str(pathlib.Path(sys.argv.pop(1)).resolve())
    unittest.main()
