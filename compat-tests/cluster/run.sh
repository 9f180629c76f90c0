#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Brokers and controllers of COMPAT_BROKER (a command line); starts and kills all of them itself.
# Arguments choose tests; run_cluster.py has the variables that choose other kinds of nodes.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export COMPAT_BUILD_DIR="${COMPAT_BUILD_DIR:-$here/../../build}"
export PYTHONPATH="$here/..:$here"
export PYTHONDONTWRITEBYTECODE=1
export COMPAT_RECOVERY=rebootstrap # harness/committed.py says why
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || "$python" -m harness.unit harness.disks_test harness.history_test harness.network_test \
  harness.readers_test harness.replicas_test harness.stored_test
exec "$python" run_cluster.py "$@"
