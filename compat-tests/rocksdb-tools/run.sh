#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# RocksDB's tools on the data of COMPAT_BROKER, which it starts itself. Arguments choose tests.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
export PYTHONPATH="$PYTHONPATH:$here/../damage"
cd "$here"
[ $# -gt 0 ] || set -- test_tools test_inspection
exec python3 -m harness.unit -v "$@"
