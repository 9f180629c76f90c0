#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Apache Kafka's own integration tests; starts the nodes itself. run.py has the arguments.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
python3 "$here/report_test.py" --quiet
exec python3 "$here/run.py" "$@"
