#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# package_test.sh BUILD_DIR: the packages can be made, and have what a system needs. Exit code 77
# (skipped) where the tools for a .deb are missing.
set -euo pipefail
command -v dpkg-shlibdeps dpkg-deb >/dev/null || { echo "skipped: needs dpkg-dev"; exit 77; }
made=$(mktemp -d)
trap 'rm -rf "$made"' EXIT
grep -v CPACK_GNEISS_HAS_RAFT "$1/CPackConfig.cmake" >"$made/without_raft.cmake"
if cpack --config "$made/without_raft.cmake" -B "$made/refused" &>"$made/refusal"; then
  echo "packages can be made without the Raft library"; exit 1
fi
grep -q libgneiss_raft.so "$made/refusal"
cpack --config "$1/CPackConfig.cmake" -B "$made" >/dev/null

# From here on as on a bare system: not with the C++ runtime of a newer compiler.
export LD_LIBRARY_PATH=/usr/lib/$HOSTTYPE-linux-gnu
dpkg-deb -x "$made"/*.deb "$made/deb"
dpkg-deb -e "$made"/*.deb "$made/control"
for file in usr/bin/gneiss usr/bin/gneiss-ldb usr/share/man/man1/gneiss.1 \
  usr/include/gneiss/database.h usr/share/man/man1/gneiss-tools.1 etc/gneiss/server.properties \
  lib/systemd/system/gneiss.service usr/share/bash-completion/completions/gneiss; do
  [ -s "$made/deb/$file" ] || { echo "the .deb lacks $file"; exit 1; }
done
[ "$("$made/deb/usr/bin/kafka-storage.sh" random-uuid | wc -c)" = 23 ]
grep -q '^Depends:.*librocksdb' "$made/control/control" || { echo "the .deb needs no RocksDB"; exit 1; }
grep -q '^Depends:.*ca-certificates' "$made/control/control" || { echo "the .deb trusts no CA"; exit 1; }
grep -qx /etc/gneiss/server.properties "$made/control/conffiles"
for line in StateDirectoryMode=0750 UMask=0027; do
  grep -qx $line "$made/deb/lib/systemd/system/gneiss.service" || { echo "the unit lacks $line"; exit 1; }
done

mkdir "$made/tar"
tar -xzf "$made"/*.tar.gz -C "$made/tar" --strip-components=1
[ "$("$made/tar/bin/gneiss" version)" = "$("$made/deb/usr/bin/gneiss" version)" ]
[ "$("$made/tar/bin/kafka-topics" --version)" = "$("$made/tar/bin/gneiss" topics --version)" ]
[ ! -e "$made/tar/etc" ]
"$made/tar/bin/gneiss-tools" --make-links "$made/not/there/yet"
[ "$("$made/not/there/yet/kafka-topics.sh" --version)" = "$("$made/tar/bin/gneiss" topics --version)" ]
[ -z "$("$made/tar/bin/gneiss-tools" --make-links "$made/not/there/yet" 2>&1)" ]
ln -s tar/bin/kafka-topics.sh "$made/linked"
for shell in bash sh; do
  for tool in linked not/there/yet/kafka-topics.sh deb/usr/bin/kafka-{producer,consumer}-perf-test; do
    { "$shell" "$made/$tool" --help 2>&1 || true; } | grep -e --topic >/dev/null
  done
done
PATH="$made/tar/bin:$PATH" bash kafka-topics.sh --version

# The unpacked programs need nothing of the checkout.
coproc broker {
  cd "$made" && exec tar/bin/gneiss --data_dir=data --listeners=PLAINTEXT://127.0.0.1:0 2>broker.log
}
pid=$broker_PID
trap 'kill -9 "$pid" 2>/dev/null; rm -rf "$made"' EXIT
read -r _ listeners _ <&"${broker[0]}"
there=(--bootstrap-server "${listeners##*/}" --topic hello)
echo one | "$made/tar/bin/kafka-console-producer.sh" "${there[@]}"
[ "$("$made/deb/usr/bin/kafka-console-consumer" "${there[@]}" --from-beginning --max-messages 1)" = one ]
kill "$pid"
wait "$pid"
trap 'rm -rf "$made"' EXIT
while read -r file; do
  ! ldd "$file" 2>&1 | grep 'not found' || { echo "$file lacks a library"; exit 1; }
  ! patchelf --print-rpath "$file" | tr : '\n' | grep '^[^$]' || { echo "in the RPATH of $file"; exit 1; }
done < <(find "$made/deb" -type f '(' -name '*.so*' -o -path '*/bin/gneiss*' ')')
store=$(dirname "$(grep -l hello-0 "$made"/data/store-*/OPTIONS-* | tail -n 1)")
LD_PRELOAD=$(find "$made/deb" -name libgneiss_rocksdb_plugin.so) \
  ldb --db="$store" --try_load_options --column_family=hello-0 scan --hex | grep 6F6E65 >/dev/null

# They find their Raft library, and `make cluster` works with them.
"$(dirname "$0")/local_cluster_test.py" "$made/tar/bin/gneiss"
cmp "$made"/{tar,deb/usr}/lib/gneiss/libgneiss_raft.so
for notices in "$made"/{tar,deb/usr}/share/gneiss/THIRD_PARTY_NOTICES; do
  for part in 'go1\.' go.etcd.io/raft google.golang.org/protobuf libprotobuf libstdc++; do
    grep -q "^==== .*$part" "$notices" || { echo "$notices lacks $part"; exit 1; }
  done
done

completed() {
  PATH="$made/tar/bin:$PATH" bash -c '. "$0"; COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)); _gneiss
    echo "${COMPREPLY[*]}"' "$made/tar/share/bash-completion/completions/gneiss" gneiss "$@"
}
[ "$(completed log-d)" = log-dirs ]
[ "$(completed storage random)" = random-uuid ]
[ "$(completed storage format --con)" = --config ]
