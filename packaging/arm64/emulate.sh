#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# emulate.sh COMMAND...: runs it so that the arm64 programs that it starts go through qemu-user.
# The rule for that exists only in a user namespace of its own, which needs Linux 6.7.
set -euo pipefail
QEMU_LD_PREFIX=$(realpath "$(dirname "$0")/../../build-arm64/sysroot")
export QEMU_LD_PREFIX
# An ELF header has the machine at byte 18.
rule=":arm64:M:18:\\xb7\\x00::$(command -v qemu-aarch64):P"
# shellcheck disable=SC2016
exec unshare --map-root-user --mount bash -ec \
  'rules=/proc/sys/fs/binfmt_misc; mount -t binfmt_misc none $rules; echo "$0" >$rules/register; exec "$@"' \
  "$rule" "$@"
