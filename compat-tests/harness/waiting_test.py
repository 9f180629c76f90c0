# SPDX-License-Identifier: Apache-2.0
"""Tests of waiting.py."""

import unittest
from unittest import mock

from harness.waiting import wait_until


class WaitUntilTest(unittest.TestCase):
    def test_returns_the_first_true_result(self) -> None:
        condition = mock.Mock(side_effect=[None, OSError(), 7, 8])
        self.assertEqual(wait_until(condition, "it", 60, 0, (OSError,)), 7)

    def test_does_not_retry_other_errors(self) -> None:
        with self.assertRaises(KeyError):
            wait_until(mock.Mock(side_effect=KeyError), "it", 60, 0, (OSError,))

    def test_names_the_last_error_at_the_deadline(self) -> None:
        with self.assertRaisesRegex(AssertionError, r"a leader.*refused"):
            wait_until(
                mock.Mock(side_effect=OSError("refused")), lambda: "a leader", 0, 0, (OSError,)
            )
