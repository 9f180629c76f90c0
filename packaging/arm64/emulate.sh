#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# emulate.sh COMMAND...: runs it so that the arm64 programs that it starts go through qemu-user.
# The rule for that exists only in a user namespace of its own, which needs Linux 6.7.
set -euo pipefail
QEMU_LD_PREFIX=$(realpath "$(dirname "$0")/../../build-arm64/sysroot")
export QEMU_LD_PREFIX
# An ELF header has the machine at byte 18.
rule=":arm64:M:18:\\xb7\\x00::$(command -v qemu-aarch64):P"
# The command does not stay root, since a root there cannot become another user as tests do.
# shellcheck disable=SC2016
exec unshare --map-root-user --mount bash -ec '
  mount -t binfmt_misc none /proc/sys/fs/binfmt_misc
  echo "$0" >/proc/sys/fs/binfmt_misc/register
  exec unshare --map-user=65534 --map-group=65534 "$@"' "$rule" "$@"
