# SPDX-License-Identifier: Apache-2.0
"""What the comparison accepts and rejects."""

import json
import pathlib
import tempfile
import unittest

from record import differences, failures, layout


class DifferencesTest(unittest.TestCase):
    def test_additions_pass(self) -> None:
        old, new = {"a": [{"b": 1}]}, {"c": 2, "a": [{"b": 1, "d": None}]}
        self.assertEqual(list(differences(old, new, "x")), [])
        self.assertEqual(
            list(differences(new, old, "x")), ["x > c: is gone", "x > a > 0 > d: is gone"]
        )

    def test_each_change_of_type_value_order_or_length_fails(self) -> None:
        values: list[object]
        values = [None, 0, False, 1, True, 1.0, "1", "", {}, [], [1], [True], [1, 2], [2, 1]]
        for old in values:
            for new in values:
                found = list(differences({"a": old}, {"a": new}, "x"))
                self.assertEqual(bool(found), old is not new, (old, new))

    def test_accepted_values_may_only_widen(self) -> None:
        for pair in (
            ("a", "b a"),
            ("a 1..", "*"),
            ("1..", "0.."),
            ("1..9", "1..10"),
            ("0..0.5", "..1"),
            ("-1 1..9", "-1.."),
        ):
            narrow, wide = ({"accepts": one.split()} for one in pair)
            self.assertFalse(list(differences(narrow, wide, "x")), pair)
            self.assertTrue(list(differences(wide, narrow, "x")), pair)

    def test_layout_preserves_the_value(self) -> None:
        value = {'"é': ["a" * 200, {"b": list(range(99))}], "c": {}}
        self.assertEqual(json.loads(layout(value)), value)


class FailuresTest(unittest.TestCase):
    CHANGE = "1.0 http > a: was 1, is 2"

    def failures(self, observed: object, reason: str = "", area: str = "http") -> list[str]:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        for release, text in (("1.0", '{"a": 1}'), ("2.0", '{"b": 1}')):
            (folder / release).mkdir()
            (folder / release / "http.json").write_text(text)
        entry = f"[[correction]]\nreason = '{reason}'\ndifferences = ['{self.CHANGE}']"
        (folder / "corrections.toml").write_text(entry)
        return failures(area, observed, folder)

    def test_all_releases_are_checked(self) -> None:
        self.assertEqual(self.failures({}), ["1.0 http > a: is gone", "2.0 http > b: is gone"])

    def test_a_missing_record_fails(self) -> None:
        self.assertTrue(self.failures({}, area="other"))

    def test_a_correction_needs_a_reason(self) -> None:
        self.assertEqual(self.failures({"a": 2, "b": 1}, "1 was wrong"), [])
        self.assertEqual(self.failures({"a": 2, "b": 1}), [self.CHANGE])

    def test_a_correction_allows_only_its_own_result(self) -> None:
        for value in (1, 3):
            self.assertTrue(self.failures({"a": value, "b": 1}, "1 was wrong"))
