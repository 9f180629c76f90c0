#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The damage matrix; starts the brokers of COMPAT_BROKER itself. matrix.py has the arguments.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
exec python3 "$here/matrix.py" "$@"
