#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Crashes; starts and kills the broker of COMPAT_BROKER (a command line) itself.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export COMPAT_BUILD_DIR="${COMPAT_BUILD_DIR:-$here/../../build}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ "${1:-}" != steady ] || exec "$python" steady_test.py
"$python" -m harness.unit harness.stored_test cut_log_test power_cut_test durability_test
exec "$python" crash_test.py "$@"
