#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Kafka Streams and Kafka Connect, exactly once under kill -9; starts and kills the broker of
# COMPAT_BROKER (a command line) itself. Arguments choose: streams, streams_group, connect.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
for part in "${@:-streams streams_group connect}"; do
  for one in $part; do
    "$python" "${one}_run.py"
  done
done
