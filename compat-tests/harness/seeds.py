# SPDX-License-Identifier: Apache-2.0
"""Random input that is the same in each run, unless the environment names another seed."""

import os
import random


def chosen_seed(variable: str = "COMPAT_SEED") -> int:
    """That of `variable`, or else of GNEISS_TEST_SEED, which the C++ tests read too, or else 1."""
    return int(os.environ.get(variable) or os.environ.get("GNEISS_TEST_SEED") or 1)


_BYTES = random.Random(chosen_seed())


def random_bytes(size: int) -> bytes:
    """Incompressible, and different in each call."""
    return _BYTES.randbytes(size)
