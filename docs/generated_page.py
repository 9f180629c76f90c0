# SPDX-License-Identifier: Apache-2.0
"""Pages of which a part, between two comments, is generated."""

import pathlib

END = "<!-- end -->\n"


def update(page: pathlib.Path, source: str, part: str, *, only_check: bool) -> int:
    """Replaces the part. With `only_check` the exit code is 1 if that would change the page."""
    begin = f"<!-- begin: {source} -->\n"
    text = page.read_text()
    head, rest = text.split(begin)
    wanted = head + begin + part + END + rest.split(END, 1)[1]
    if not only_check:
        page.write_text(wanted)
    elif text != wanted:
        print(f"docs/{page.name} is stale: run `make docs`")
        return 1
    return 0
