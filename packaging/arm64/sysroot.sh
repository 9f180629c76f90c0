#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# sysroot.sh DIR: unpacks the arm64 packages of the installed build libraries into DIR, from apt's
# sources. Many of them cannot be installed beside this machine's own. It needs no root.
# GCC's libraries go into gcc beside DIR.
set -euo pipefail
root=$(realpath -m "$1")
GNEISS_CONDA_PREFIX=${root%/*}/gcc "$(dirname "$0")/../conda/install.sh" arm64-gcc
wanted=$("$(dirname "$0")/../install_deps.sh" --list build test | grep -- '-dev$')
[ "$(cat "$root/packages" 2>/dev/null)" = "$wanted" ] && exit 0

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
database=$root/var/lib/dpkg
mkdir -p "$work"/{lists,archives}/partial "$database/info"
: >"$work/status"
apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Debug::NoLocking=1
  -o APT::Sandbox::User="$(id -un)" -o Dir::State="$work" -o Dir::State::status="$work/status"
  -o Dir::Cache="$work")
"${apt[@]}" update
# shellcheck disable=SC2086
"${apt[@]}" install --download-only --no-install-recommends $wanted

# Enough of dpkg's database to find a library's package.
for archive in "$work"/archives/*.deb; do
  name=$(dpkg-deb --field "$archive" Package)
  dpkg-deb --vextract "$archive" "$root" | sed 's|^\./$|./.|; s|^\.||' >"$database/info/$name.list"
  dpkg-deb --info "$archive" shlibs >"$database/info/$name.shlibs" 2>/dev/null || true
  printf '%s\nStatus: install ok installed\n\n' "$(dpkg-deb --field "$archive")"
done >"$database/status"
[ -e "$root/lib" ] || ln -s usr/lib "$root/lib"
find "$root" -lname '/*' | while read -r link; do
  ln -sfnr "$root$(readlink "$link")" "$link"
done
sed -i "s|\([\";]\)/usr|\1$root/usr|g" "$root"/usr/lib/*/cmake/{Snappy,rocksdb,gflags}/*.cmake
echo "$wanted" >"$root/packages"
