#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Builds the wheel and the jar from COMPAT_BUILD_DIR, and uses them outside the checkout.
set -eu
cd "$(dirname "$0")"
: "${COMPAT_BUILD_DIR:?a build directory}" "${COMPAT_WORK_DIR:?a folder for fetched packages}"
export PYTHONPATH=.. PYTHONDONTWRITEBYTECODE=1
exec python3 -m harness.unit "${@:-test_packages}"
