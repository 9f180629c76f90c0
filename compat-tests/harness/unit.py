# SPDX-License-Identifier: Apache-2.0
"""`python -m unittest` that prints why a test was skipped, for the closing lines of `make test`."""

import unittest


class Runner(unittest.TextTestRunner):
    def run(self, test: unittest.TestSuite | unittest.TestCase) -> unittest.TextTestResult:
        result = super().run(test)
        for skipped, reason in result.skipped:
            print(f"\nskipped: {skipped.id()}: {reason}", flush=True)
        return result


if __name__ == "__main__":
    unittest.main(module=None, testRunner=Runner)
