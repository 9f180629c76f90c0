# SPDX-License-Identifier: Apache-2.0
"""--shard=I/N, by which the release check runs a long suite in N steps."""

import argparse
import re


def shard(text: str) -> slice:
    """Every Nth item, from the Ith on."""
    found = re.fullmatch(r"(\d+)/(\d+)", text)
    if not found or not 1 <= int(found[1]) <= int(found[2]):
        raise argparse.ArgumentTypeError(f"{text} is invalid: it must be I/N, with I from 1 to N")
    return slice(int(found[1]) - 1, None, int(found[2]))
