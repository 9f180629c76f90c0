#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Hung disks, crowds and many cores; starts the brokers of COMPAT_BROKER itself.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
cd "$here"
[ $# -gt 0 ] || set -- discover
exec python3 -m harness.unit "$@"
