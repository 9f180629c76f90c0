#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Power cuts, damage and full disks on real file systems; starts the brokers of COMPAT_BROKER itself.
set -eu
. "$(dirname "$0")/../harness/suite.sh"
export COMPAT_FILE_SYSTEM="${COMPAT_FILE_SYSTEM:-ext4}"
if ! { command -v "mkfs.$COMPAT_FILE_SYSTEM" && unshare --mount losetup --find; } >/dev/null; then
  echo "skipped: needs root, loop devices and mkfs.$COMPAT_FILE_SYSTEM"
  exit 77
fi
cd "$here"
[ $# -gt 0 ] || set -- discover
# The mounts and their loop devices go with the namespace, even if the suite is killed.
exec unshare --mount python3 -m harness.unit "$@"
