#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Runs `make run` on a free port, and sends a record through its broker with the tools that it builds.
set -euo pipefail
cd "$(dirname "$0")/.."
data=$(mktemp -d)
set -m  # a process group, as Ctrl-C would stop it
coproc make { exec make run "RUN_FLAGS=--data_dir=$data --listeners=PLAINTEXT://127.0.0.1:0"; }
trap "kill -- -$make_PID 2>/dev/null; wait; rm -rf $data" EXIT
word=
until [ "$word" = ready ]; do
  read -r word listeners rest <&"${make[0]}"
  echo "$word $listeners $rest"
done
echo "the broker was ready after $SECONDS s"
there=(--bootstrap-server "${listeners##*/}" --topic hello)
echo one | build/bin/gneiss-tools console-producer "${there[@]}"
[ "$(build/bin/gneiss-tools console-consumer "${there[@]}" --from-beginning --max-messages 1)" = one ]
