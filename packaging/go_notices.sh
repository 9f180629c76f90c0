#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Prints the copyright notices and licences of the Go code in libgneiss_raft.so, from the Debian
# packages that it is built from, and those of libprotobuf, which is linked into the programs.
set -euo pipefail
cd "$(dirname "$0")/../server/cluster/raft/go"
unset GOROOT GOFLAGS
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
