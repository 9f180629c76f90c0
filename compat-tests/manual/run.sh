#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# The first pages of the manual; starts the brokers of COMPAT_BROKER itself.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
cd "$here"
[ $# -gt 0 ] || set -- discover
exec python3 -m harness.unit "$@"
