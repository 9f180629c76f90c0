#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# library_packages.sh PROGRAM...: the packages of this Debian that have the programs' libraries.
set -euo pipefail
# The image has Debian's libraries, even if this system's loader prefers those of another compiler.
export LD_LIBRARY_PATH=/lib/$HOSTTYPE-linux-gnu
libraries=$(ldd "$@" | grep -v libstdc++-gneiss | sed -nE 's/.* => (\/\S+) .*/\1/p' | xargs realpath -s | sort -u)
# The loader may say /lib where the package says /usr/lib, so one of the two is not found.
owners=$(dpkg-query -S $libraries $(printf '/usr%s\n' $libraries) 2>/dev/null || [ $? = 1 ])
for library in $libraries; do
  grep -F -e ": $library" -e ": /usr$library" <<<"$owners" ||
    { echo "no package has $library" >&2 && exit 1; }
done | grep -v '^diversion ' | cut -d: -f1 | sort -u
