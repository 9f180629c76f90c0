# SPDX-License-Identifier: Apache-2.0
"""Each line of a file arrives once and in order."""

import json
import shutil

from recipe_case import RecipeCase

HEADING = "Logs from syslog-ng"
LINES_PER_FEED = 5000


class SyslogNgTest(RecipeCase):
    def test_lines_arrive_once_and_in_order_through_kills(self) -> None:
        program = shutil.which("syslog-ng") or shutil.which("syslog-ng", path="/usr/sbin")
        self.assertIsNotNone(program, "run packaging/install_deps.sh recipes")
        self.page.add_program("syslog-ng", [str(program)])
        self.page.save_files(HEADING)
        start, try_it = self.page.commands(HEADING)
        self.start_program(start)
        self.assertEqual(json.loads(self.page.run(try_it))["message"], "disk almost full")

        lines = ["disk almost full"]

        def feed() -> None:
            new = [f'request {len(lines) + i} "é" \\ done' for i in range(LINES_PER_FEED)]
            with (self.folder / "app.log").open("a", encoding="utf-8") as file:
                file.writelines(f"{line}\n" for line in new)
            lines.extend(new)

        def stored() -> list[str]:
            return [json.loads(record.value() or b"")["message"] for record in self.read("logs")]

        self.kill_under_load(feed, lambda: lines[-1] in stored())
        self.assertEqual(stored(), lines)
