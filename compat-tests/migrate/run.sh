#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The commands of docs/migrate.md and docs/cluster/ under load, with the broker of COMPAT_BROKER.
# Arguments choose tests.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/..:$here"
export PYTHONDONTWRITEBYTECODE=1 COMPAT_RECOVERY=rebootstrap # harness/committed.py says why
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || set -- test_page test_runbooks
exec "$python" -m harness.unit -v "$@"
