#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# What holds with no setting touched; starts the brokers of COMPAT_BROKER itself.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
python=$(python3 -c 'import sys; from harness import packages; print(packages.python_with(*sys.argv[1:]))' \
  "$COMPAT_WORK_DIR" "$here/../python/requirements.txt")
cd "$here"
[ $# -gt 0 ] || set -- discover
exec "$python" -m harness.unit "$@"
