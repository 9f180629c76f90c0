#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Conditions, timers and order by key under faults; starts the brokers of COMPAT_BROKER itself.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
cd "$here"
[ $# -gt 0 ] || set -- test_oracle
exec python3 -m harness.unit "$@"
