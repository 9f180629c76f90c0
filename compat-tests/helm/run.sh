#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The Helm chart without running pods; containers/test_helm.py runs them.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_WORK_DIR:?a folder for fetched packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
command -v helm >/dev/null || { echo "skipped: helm is not installed"; exit 77; }
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/requirements.txt")
cd "$here"
exec "$python" -m harness.unit "${@:-discover}"
