#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Prints the notices of libprotobuf, which is linked into the programs, and of GCC's C++ runtime,
# which they carry. Packages are built on Debian, which has the texts.
set -euo pipefail

# notice HEADING FILE...
notice() {
  printf '\n==== %s\n\n' "$1"
  [ ! -e /etc/debian_version ] || cat "${@:2}"
}
notice 'libprotobuf: BSD-3-Clause' /usr/share/doc/libprotobuf-dev/copyright
notice 'libstdc++, as libstdc++-gneiss.so.6: GPL-3.0 WITH GCC-exception-3.1' \
  /usr/share/doc/libstdc++6/copyright /usr/share/common-licenses/GPL-3
