# SPDX-License-Identifier: Apache-2.0
"""python -m pytest_gneiss ARGUMENT...: the bundled `gneiss`, to export seeds and take snapshots."""

import os
import sys

from .broker import BIN

os.execv(BIN / "gneiss", ["gneiss", *sys.argv[1:]])
