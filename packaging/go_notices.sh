#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# go_notices.sh GO...: prints the copyright notices and licences of the Go code in libgneiss_raft.so.
# Run it in that module, with the command for Go.
set -euo pipefail
echo "Gneiss contains code from the packages below. The Apache License 2.0 is in LICENSE."
{
  "$@" list -deps -f '{{if .DepOnly}}{{with .Module}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' .
  echo "$("$@" env GOVERSION) $("$@" env GOROOT)"
} | sort -u | while read -r name directory; do
  printf '\n==== %s\n\n' "$name"
  cat "$directory/LICENSE"
  [ ! -f "$directory/NOTICE" ] || cat "$directory/NOTICE"
done
