# SPDX-License-Identifier: Apache-2.0
"""What shows in the process list, the log, the file system, the metrics and on a terminal."""

import os
import pathlib
import pty
import subprocess

from security_case import AUTHORIZER, GNEISS, SecurityCase


def command_line(pid: int) -> str:
    return pathlib.Path(f"/proc/{pid}/cmdline").read_text()


class ExposureTest(SecurityCase):
    def test_the_process_list_has_no_secret_of_the_broker(self) -> None:
        flags = ["--add_scram=SCRAM-SHA-256=[name=a,password=hush]", "--set=num.partitions=3"]
        flags += ["--set=delegation.token.secret.key=hush", "--override", "ssl.key.password=hush"]
        self.start({}, flags=flags)
        self.assertNotIn("hush", command_line(self.broker.pid))
        self.assertIn("num.partitions=3", command_line(self.broker.pid))

    def test_the_process_list_has_no_secret_of_a_tool(self) -> None:
        self.start({}, ["PLAINTEXT"])
        command = [GNEISS[0], "console-producer", "--bootstrap-server", self.broker.bootstrap]
        command += ["--topic", "a", "--command-property", "ssl.key.password=hush"]
        with subprocess.Popen(command, stdin=subprocess.PIPE) as tool:
            self.wait_until(lambda: "password=****" in command_line(tool.pid))

    def test_a_key_pasted_without_backslashes_stays_out_of_the_log(self) -> None:
        key = (self.folder / "broker.key").read_text()
        self.start({"ssl.keystore.key": key, "some.plugin.option": 1})
        broker = {"ResourceType": 4, "ResourceName": "1", "ConfigurationKeys": None}
        described = self.authenticate("admin").call("DescribeConfigs", 4, Resources=[broker])
        for line in key.splitlines()[1:-1]:
            self.assertNotIn(line.rstrip("="), self.log() + str(described))
        self.assertIn("some.plugin.option", self.log())

    def test_data_and_snapshots_are_closed_to_other_users(self) -> None:
        self.addCleanup(os.umask, os.umask(0o022))
        self.start({})
        data = self.home / "data"
        (self.home / "empty").mkdir(0o700)
        for name in ("new", "empty"):
            self.gneiss("snapshot", f"--data_dir={data}", f"--to={self.home / name}")
            self.assertTrue((self.home / name / "SNAPSHOT").exists())
        for name in ("data", "new", "empty"):
            with self.subTest(name):
                self.assertEqual((self.home / name).stat().st_mode & 0o777, 0o700)
        self.assertEqual({one.stat().st_mode & 0o7 for one in data.iterdir() if one.is_dir()}, {0})

    def start_with_groups(self, *groups: str, **settings: str) -> None:
        self.start(settings, ["PLAINTEXT"])
        client = self.connect()
        client.call("Metadata", 4, Topics=[{"Name": "a"}], AllowAutoTopicCreation=True)
        client.call("FindCoordinator", 3, Key="a")

        def commit(group: str) -> bool:
            topics = [{"Name": "a", "Partitions": [{}]}]
            response = client.call("OffsetCommit", 8, GroupId=group, Topics=topics)
            return response["Topics"][0]["Partitions"][0]["ErrorCode"] == 0

        self.wait_until(lambda: all(map(commit, groups)))

    def test_labels_stay_distinct_and_have_no_escape_codes(self) -> None:
        self.start_with_groups("g" * 1024 + "a", "g" * 1024 + "b", "\x1b[2J", "?[2J")
        series = [
            line.rsplit(" ", 1)[0] for line in self.metrics().splitlines() if "group=" in line
        ]
        self.assertGreaterEqual(len(series), 4)
        self.assertEqual(len(series), len(set(series)))
        self.assertNotIn("\x1b", "".join(series))

    def test_a_secured_broker_names_nothing_to_a_caller_without_a_login(self) -> None:
        secured = AUTHORIZER | {"super.users": "User:ANONYMOUS"}
        self.start_with_groups('secret",api="', **secured)
        page = self.metrics()
        self.assertNotRegex(page, 'secret|topic="|client_id="')
        self.assertRegex(page, r"(?m)^gneiss_metrics_hidden_series [1-9]")
        self.assertRegex(page, r'_bucket\{api="Metadata",le=')
        opened = {"listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,HTTP:PLAINTEXT"}
        self.start_with_groups("secret", **secured | opened)
        self.assertIn('group="secret"', self.metrics())

    def test_a_group_id_writes_no_escape_codes_to_a_terminal(self) -> None:
        self.start_with_groups("a\n\x1b[2J")
        arguments = ["consumer-groups", "--bootstrap-server", self.broker.bootstrap, "--list"]
        screen, terminal = pty.openpty()
        self.addCleanup(os.close, screen)
        self.addCleanup(os.close, terminal)
        subprocess.run([GNEISS[0], *arguments], stdout=terminal, check=True)
        self.assertEqual(os.read(screen, 100).strip(), rb"a\n\x1b[2J")
        self.assertEqual(self.gneiss(*arguments).stdout, "a\n\x1b[2J\n")
