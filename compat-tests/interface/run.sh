#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Compares the interfaces of this build with those of each release.
# run.sh record VERSION [TEST...] writes the record of a new release.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1 INTERFACE_RECORD=
case $COMPAT_BROKER in *run_kafka.py*) echo "skipped: the interfaces are Gneiss's"; exit 77 ;; esac
if [ "${1:-}" = record ]; then
  INTERFACE_RECORD=${2:?the version of the release}
  shift 2
  [ $# -gt 0 ] || set -- test_programs test_chart
fi
[ $# -gt 0 ] || set -- record_test test_programs
python=python3
case $* in *test_chart*)
  command -v helm >/dev/null || { echo "skipped: helm is not installed"; exit 77; }
  python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
    "$COMPAT_WORK_DIR" "$here/../helm/requirements.txt") ;;
esac
cd "$here"
exec "$python" -m harness.unit "$@"
