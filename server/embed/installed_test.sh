#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# installed_test.sh BUILD_DIR COMPILER: builds example/ against the installed library. A broker then
# serves what it wrote, and it reads what the broker's clients wrote.
set -euxo pipefail
build=$1
example=$(cd "$(dirname "$0")/example" && pwd)
work=$(mktemp -d)
pid=
trap '[ -z "$pid" ] || kill -9 "$pid"; rm -rf "$work"' EXIT
cd "$work"

cmake --install "$build" --component library --prefix "$work/prefix"
cmake -S "$example" -B example -DCMAKE_PREFIX_PATH="$work/prefix" -DCMAKE_CXX_COMPILER="$2"
cmake --build example

# The library replaces nothing of RocksDB's for other databases. Nor does the plugin.
exports() { nm --dynamic --defined-only --demangle --format=just-symbols "$1" | cut -d'(' -f1; }
exported=$(exports "$(find prefix -name libgneiss.so)" | grep -vx rocksdb::DBImpl::WriteOptionsFile)
[ "$exported" = gneiss::embed::Database::Open ]
replacements() { exports "$1" | grep -cE '^rocksdb::(port|crc32c)::' || true; }
[ "$(replacements "$build/bin/gneiss")" != 0 ]
for library in "$build"/lib/{libgneiss_rocksdb_plugin.so,gneiss/plugin-rocksdb-*.so}; do
  [ "$(exports "$library")" = register_gneiss ]
done

written=$'0 cellar=11.5\n1 attic=23.0'
[ "$(example/readings data)" = "$written" ]

coproc broker { exec "$build/bin/gneiss" --data_dir=data --listeners=PLAINTEXT://127.0.0.1:0; }
pid=$broker_PID
read -r _ listeners _ <&"${broker[0]}"
address=${listeners##*/}
[ "$(kcat -b "$address" -t readings -C -e -f '%o %k=%s\n')" = "$written" ]
"$build/bin/gneiss" topics --bootstrap-server "$address" --describe | grep retention.ms=2592000000
echo porch:7.5 | kcat -b "$address" -t readings -P -K: -X transactional.id=porch
if example/readings data; then exit 1; fi  # the broker has the lock
kill "$pid"
wait "$pid"
pid=

# Offset 3 is the transaction's marker.
[ "$(example/readings data | tail -n 3)" = $'2 porch=7.5\n4 cellar=11.5\n5 attic=23.0' ]
