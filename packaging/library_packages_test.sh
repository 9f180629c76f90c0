#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# library_packages_test.sh PROGRAM...: the image gets a package for each library that the programs load.
set -euo pipefail
command -v dpkg-query >/dev/null || { echo "skipped: needs dpkg-query"; exit 77; }
packages=$("$(dirname "$0")/library_packages.sh" "$@")
files=$(dpkg-query -L $packages | xargs realpath -qs | sort -u)
export LD_LIBRARY_PATH=/lib/$HOSTTYPE-linux-gnu  # the image has no other directory
ldd "$@" | grep -v libstdc++-gneiss |
  sed -nE 's/^\s*(\S+) => (\/\S+|not found).*/\1 \2/p' | sort -u | while read -r library path; do
  [ "$path" != "not found" ] || { echo "$library is not there"; exit 1; }
  real=$(realpath "$path")
  grep -qxF -e "$path" -e "/usr$path" -e "$real" -e "${real#/usr}" <<<"$files" ||
    { echo "no package of the image has $library"; exit 1; }
done
echo "the image has all libraries of $# programs"
