#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Data that released builds stored; starts the broker of COMPAT_BROKER (a command line) on it.
# run.sh store ARCHIVE has that broker store data for later builds.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
if [ "${1:-}" = store ]; then
  for kind in features bucket producers events backups; do
    case $2 in *-$kind.tar.xz) exec "$python" $kind.py "$2" ;; esac
  done
  exec "$python" store.py "$2"
fi
exec "$python" -m harness.unit "${@:-released_test}"
