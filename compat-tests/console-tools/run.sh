#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The command line tools against BOOTSTRAP: gneiss-tools, if COMPAT_BUILD_DIR says where it is, and
# those of the pinned Apache Kafka. With COMPAT_TOOLS=native or =kafka only the ones or the others.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
: "${BOOTSTRAP:?host:port of a broker}" "${COMPAT_WORK_DIR:?a folder for fetched packages}"
export PYTHONPATH="$here/.." PYTHONDONTWRITEBYTECODE=1
cd "$here"
[ $# -gt 0 ] || set -- test_tools test_producer test_consumer_groups test_console_consumer test_cluster_tools \
  test_share_groups test_exit_codes
for tools in ${COMPAT_TOOLS:-${COMPAT_BUILD_DIR:+native} kafka}; do
  echo "$tools tools:" >&2
  COMPAT_TOOLS=$tools python3 -m harness.unit "$@"
done
