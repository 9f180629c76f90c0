#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# depends.sh SYSROOT BUILD_DIR: a line for each package whose library the .deb needs.
# dpkg-shlibdeps knows only the packages that are installed.
set -euo pipefail
readelf --dynamic "$2"/bin/gneiss* "$2"/lib/*.so "$2"/lib/gneiss/*.so |
  sed -n 's/.*(NEEDED).*\[\(.*\)\.so\.\(.*\)\]/\1 \2/p' | grep -v gneiss | sort -u |
  while read -r library; do
    grep -h "^$library " "$1"/var/lib/dpkg/info/*.shlibs | cut -d' ' -f3-
  done | sort -u
