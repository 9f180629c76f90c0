#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Compares the controller of COMPAT_BROKER with Kafka's. Arguments choose tests.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/..:$here" PYTHONDONTWRITEBYTECODE=1
cd "$here"
[ $# -gt 0 ] || set -- test_decisions
exec python3 -m harness.unit -v "$@"
