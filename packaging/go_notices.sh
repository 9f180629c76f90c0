#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Prints the copyright notices and licences of the Go code in libgneiss_raft.so, from the Debian
# packages that it is built from, and those of libprotobuf, which is linked into the programs.
# With GO and MODULE_DIR, for a build in a conda environment, they are those of Go and of its modules.
set -euo pipefail
unset GOROOT GOFLAGS
if [ $# -gt 0 ]; then
  cd "$2"
  export GO111MODULE=on GOWORK=off GOTOOLCHAIN=local CGO_ENABLED=1
  echo "Gneiss contains code from the Go modules below. The Apache License 2.0 is in LICENSE."
  {
    "$1" list -deps -f '{{if .DepOnly}}{{with .Module}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' .
    echo "$("$1" env GOVERSION) $("$1" env GOROOT)"
  } | sort -u | while read -r name directory; do
    printf '\n==== %s\n\n' "$name"
    cat "$directory/LICENSE"
    [ ! -f "$directory/NOTICE" ] || cat "$directory/NOTICE"
  done
  exit
fi
cd "$(dirname "$0")/../server/cluster/raft/go"
packages=$(GO111MODULE=off GOPATH=/usr/share/gocode /usr/bin/go list -e -deps \
  -f '{{if .DepOnly}}{{.Dir}}{{end}}' . | xargs realpath | xargs dpkg-query -S |
  cut -d: -f1 | tr -s ', ' '\n' | grep -vx 'golang-[0-9.]*-go' | sort -u) # -src has the same text
echo "Gneiss contains code from the packages below. The Apache License 2.0 is in LICENSE."
for package in $packages libprotobuf-dev; do
  dpkg-query -W -f '\n==== ${Package} ${Version}\n\n' "$package"
  cat "/usr/share/doc/$package/copyright"
  dpkg-query -L "$package" | sed -n '\,/NOTICE$,p' | while read -r notice; do
    [ ! -f "$notice" ] || cat "$notice"
  done
done
