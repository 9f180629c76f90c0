#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Tiered storage; starts and kills the brokers of COMPAT_BROKER itself.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || set -- test_directory test_restore test_s3_faults test_credentials test_minio \
  test_backup test_streams
exec "$python" -m harness.unit "$@"
