#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The Schema Registry; starts the broker of COMPAT_BROKER itself.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
case $COMPAT_BROKER in *run_kafka.py*) exit 77 ;; esac
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/requirements.txt")
cd "$here"
if [ $# -eq 0 ]; then
  for file in test_*.py; do set -- "$@" "${file%.py}"; done
fi
exec "$python" -m harness.unit "$@"
