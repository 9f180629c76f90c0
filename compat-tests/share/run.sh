#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Share groups under faults; starts and kills the brokers of COMPAT_BROKER itself.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
export COMPAT_RECOVERY=rebootstrap # harness/committed.py says why
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || set -- journal_test test_defaults test_recovery test_stale_state test_dead_letters test_extensions test_metrics test_java test_kills test_roles test_joining
exec "$python" -m harness.unit "$@"
