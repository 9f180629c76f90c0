# SPDX-License-Identifier: Apache-2.0
# Sourced by the run.sh of a suite that starts its own brokers. Sets $here to its folder.
here=$(cd "$(dirname "$0")" && pwd)
: "${COMPAT_BROKER:?command line of a broker}" "${COMPAT_WORK_DIR:?a folder for data and packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
