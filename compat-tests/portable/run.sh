#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The packages of `make package`, on systems that have nothing but glibc. Arguments choose tests.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
if [ ! -d "$COMPAT_BUILD_DIR/packages" ]; then
  echo "skipped: run make package first"
  exit 77
fi
cd "$here"
[ $# -gt 0 ] || set -- test_portable
exec python3 -m harness.unit -v "$@"
