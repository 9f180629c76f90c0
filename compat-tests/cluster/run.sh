#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Several brokers of COMPAT_BROKER (a command line) with Kafka's controllers; starts and kills all of
# them itself. COMPAT_CLUSTER="java java java" takes Kafka's brokers instead. Arguments choose tests.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export COMPAT_BUILD_DIR="${COMPAT_BUILD_DIR:-$here/../../build}"
export PYTHONPATH="$here/..:$here:$here/../exactly-once:$here/../console-tools" PYTHONDONTWRITEBYTECODE=1
export COMPAT_RECOVERY=rebootstrap # harness/committed.py says why
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
case "${1:-}" in # these start clusters of their own
  test_fast_failover* | test_operations* | test_secured*) exec "$python" -m harness.unit -v "$@" ;;
esac
"$python" -m harness.unit disks_test network_test readers_test replicas_test harness.stored_test
exec "$python" run_cluster.py "$@"
