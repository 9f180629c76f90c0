#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The broker of COMPAT_BROKER in front of another one, or of Kafka with COMPAT_UPSTREAM=kafka.
# Arguments choose tests.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/..:$here" PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || set -- test_*.py
exec "$python" -m harness.unit -v "$@"
