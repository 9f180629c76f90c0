#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# with_lock.sh BUILD_DIR COMMAND...: runs the command while no other one works in that directory.
# Ninja has no lock, and `make run` leaves a build running in the background.
set -eu
mkdir -p "$1"
exec 9>>"$1/.lock"
if ! flock --nonblock 9; then
  echo "Waiting for another build in $1" >&2
  flock 9
fi
exec "${@:2}"
