#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Groups under trouble; starts, stops and kills the broker of COMPAT_BROKER (a command line) itself.
# COMPAT_MEMBERS names the clients of the members (clients.py) for one run with these.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
"$python" -m harness.unit ledger_test
if [ -n "${COMPAT_MEMBERS:-}" ]; then
  exec "$python" chaos.py $COMPAT_MEMBERS
fi
"$python" chaos.py java
"$python" chaos.py python librdkafka java
