#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""embed_assets.py OUTPUT ROOT FILE...: writes the C++ source of ConsoleAssets()."""

import pathlib
import sys

CONTENT_TYPES = {
    ".css": "text/css; charset=utf-8",
    ".html": "text/html; charset=utf-8",
    ".js": "text/javascript; charset=utf-8",
    ".svg": "image/svg+xml",
}


def entry(root: pathlib.Path, file: pathlib.Path) -> str:
    name = file.relative_to(root).as_posix()
    path = "/" if name == "index.html" else f"/assets/{name}"
    data = file.read_bytes()
    escaped = "".join(f"\\{byte:03o}" for byte in data)
    return f'    {{"{path}", "{CONTENT_TYPES[file.suffix]}", {{"{escaped}", {len(data)}}}}},\n'


def main() -> None:
    output, root, *files = map(pathlib.Path, sys.argv[1:])
    output.write_text(
        '#include "server/admin/console/console_assets.h"\n'
        "namespace gneiss::server {\n"
        "std::span<const ConsoleAsset> ConsoleAssets() {\n"
        "  static constexpr ConsoleAsset kAssets[] = {\n"
        + "".join(entry(root, file) for file in sorted(files))
        + "  };\n  return kAssets;\n}\n}\n"
    )


if __name__ == "__main__":
    main()
