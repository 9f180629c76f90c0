# SPDX-License-Identifier: Apache-2.0
"""backups.py ARCHIVE: has COMPAT_BROKER back up the topics of events.py, and a deleted topic.

`clean` and `killed` own the buckets `clean-bucket` and `killed-bucket`.
"""

import json
import pathlib
import sys
from typing import Any

from events import EventsCase
from features import store_both
from harness import backup, share
from store import commit
from what_is_read import what_is_read

CENTURY_MS = 100 * 365 * 86_400_000
VALUES = [b"value %d" % number for number in range(20)]
# Depending on this machine's clock, a restore would wait to see whether a killed owner is running.
RESTORE = {"clean": ["--restore"], "killed": ["--restore", "--take_over"]}


def bucket_flags(folder: pathlib.Path, name: str) -> list[str]:
    return [
        "--set=remote.log.storage.system.enable=true",
        "--set=remote.log.manager.task.interval.ms=50",
        "--set=gneiss.remote.backup=true",
        f"--set=gneiss.remote.delete.delay.ms={CENTURY_MS}",
        f"--set=gneiss.remote.url=file://{folder}/{name}-bucket",
    ]


class BackupCase(EventsCase):
    def store_backup(self, folder: pathlib.Path, name: str) -> None:
        (folder / f"{name}-bucket").mkdir()
        self.write_events(folder / name, *bucket_flags(folder, name))
        bootstrap = self.broker.bootstrap
        for topic in ("plain", "deleted"):
            share.create_topic(self.near, topic, 1)
            for value in VALUES:
                self.put(self.near, topic, value)
        commit(bootstrap, "classic", len(VALUES))
        backup.run(bootstrap, "now")
        share.checked(self.near("DeleteTopics", 5, TopicNames=["deleted"], TimeoutMs=30_000))
        backup.run(bootstrap, "now")
        expected = what_is_read(bootstrap, with_security=False)
        (self.broker.stop if name == "clean" else self.broker.kill)()
        (folder / f"{name}.json").write_text(json.dumps(expected, indent=1), encoding="utf-8")

    def check_owner(self, folder: pathlib.Path, name: str, expected: dict[str, Any]) -> None:
        self.start_events(folder / name, *bucket_flags(folder, name))
        self.check_backed_up(expected)

    def check_restore(self, folder: pathlib.Path, name: str, expected: dict[str, Any]) -> None:
        flags = bucket_flags(folder, name)
        config = folder / "server.properties"
        config.write_text("\n".join(one.removeprefix("--set=") for one in flags), encoding="utf-8")
        verified = backup.run("", "verify", f"--config={config}", "--read-data")
        self.assertRegex(verified, r"plain\s+0\s.*\b0-19\b")
        self.start_events(folder / "empty", *RESTORE[name], *flags)
        self.check_backed_up(expected)

    def check_backed_up(self, expected: dict[str, Any]) -> None:
        """The broker has everything, undoes the release's deletion, and continues the backup."""
        bootstrap = self.broker.bootstrap
        self.assertEqual(what_is_read(bootstrap, with_security=False), expected)
        self.check_events()
        backup.run(bootstrap, "undo", "deleted")
        self.await_values(self.near, "deleted", VALUES)
        self.put(self.near, "plain", b"new")
        backup.run(bootstrap, "now")
        self.assertRegex(backup.run(bootstrap, "verify", "--read-data"), r"plain\s+0\s.*\b0-20\b")
        self.assertEqual(self.broker.stop(), 0)


if __name__ == "__main__":
    case = BackupCase()
    store_both(case, case.store_backup, *sys.argv[1:])
