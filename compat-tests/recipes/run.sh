#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# docs/recipes.md with the real programs; starts and kills the broker of COMPAT_BROKER itself.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || set -- test_syslog_ng test_debezium test_spark
exec "$python" -m harness.unit -v "$@"
