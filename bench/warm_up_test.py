#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""The rule that ends a JVM's warm-up."""

import unittest

from warm_up import Window, is_warm


def windows(*rates: float, compiler_cores: float = 0) -> list[Window]:
    return [Window(rate, compiler_cores) for rate in rates]


class WarmUpTest(unittest.TestCase):
    def test_warm_up_needs_a_window_before_the_steady_ones(self) -> None:
        self.assertFalse(is_warm([], 2))
        self.assertFalse(is_warm(windows(30, 30), 2))
        self.assertTrue(is_warm(windows(30, 30, 30), 2))

    def test_warm_up_continues_while_small_rises_add_up(self) -> None:
        self.assertFalse(is_warm(windows(100, 103, 106, 109), 3))

    def test_one_slow_window_does_not_end_the_warm_up(self) -> None:
        self.assertFalse(is_warm(windows(5, 10, 20, 9), 2))

    def test_noise_around_the_best_rate_ends_the_warm_up(self) -> None:
        self.assertTrue(is_warm(windows(5, 30, 22, 31, 28), 2))

    def test_a_plateau_is_warm_only_once_the_compiler_is_idle(self) -> None:
        compiling = windows(5, 5, 5, compiler_cores=0.3)
        self.assertFalse(is_warm(compiling, 2))
        self.assertTrue(is_warm(compiling + windows(5, 5), 2))


if __name__ == "__main__":
    unittest.main()
