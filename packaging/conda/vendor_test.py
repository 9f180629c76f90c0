#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The parts of vendor.py that need no environment; compat-tests/portable tries its packages."""

import pathlib
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parent))
import vendor


class VendorTest(unittest.TestCase):
    def test_strings_lose_the_prefix_and_keep_their_places(self) -> None:
        content = b"\0/etc/a:/my/build-conda/a:/my/build-conda/b\0next\0"
        changed = vendor.without_prefix(content, b"/my/build-conda")
        self.assertEqual(changed, b"\0/etc/a:/dev/null/a:/dev/null/b" + b"\0" * 13 + b"next\0")

    def test_a_prefix_that_cannot_be_replaced_is_refused(self) -> None:
        with self.assertRaises(SystemExit):
            vendor.without_prefix(b"/env/ssl\0", b"/env")

    def test_only_a_build_that_names_an_environment_has_one(self) -> None:
        with tempfile.TemporaryDirectory() as name:
            build = pathlib.Path(name)
            self.assertIsNone(vendor.environment_of(build))
            (build / "CMakeCache.txt").write_text("GNEISS_CONDA:PATH=\n")
            self.assertIsNone(vendor.environment_of(build))
            (build / "CMakeCache.txt").write_text("GNEISS_CONDA:PATH=/my/build-conda\n")
            self.assertEqual(vendor.environment_of(build), pathlib.Path("/my/build-conda"))


if __name__ == "__main__":
    unittest.main()
