#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# build_later.sh BUILD_DIR JOBS TARGET...: builds the targets in the background, beyond the reach of
# Ctrl-C. A program (gneiss-*) that is missing or older than the broker gets a placeholder, which
# says so, finishes the build and runs it.
# build_later.sh --stop BUILD_DIR: ends that build, if it is running.
set -eu
if [ "$1" = --stop ]; then
  pid=$(cat "$2/tools.pid" 2>/dev/null) || exit 0
  if [ "/proc/$pid/fd/1" -ef "$2/tools.log" ]; then kill -- "-$pid" || [ ! -e "/proc/$pid" ]; fi
  exit
fi
dir=$(cd "$1" && pwd)
build=("$(cd "$(dirname "$0")" && pwd)/with_lock.sh" "$dir" "$(type -P cmake)" --build "$dir" -j "$2"
  --target "${@:3}")
log=$dir/tools.log

for target in "${@:3}"; do
  program=$dir/bin/$target
  [[ $target == gneiss-* && ! $program -nt $dir/bin/gneiss ]] || continue
  rm -f "$program"
  cat >"$program" <<END
#!/bin/bash
{  # read as a whole, since the linker writes into this file
log=${log@Q}
echo "$target is not built yet. It starts when the build has finished; see \$log" >&2
${build[*]@Q} </dev/null >>"\$log" 2>&1
[ "\$(stat -c %Y ${program@Q})" -gt 1 ] && exec ${program@Q} "\$@"
echo "$target could not be built; see \$log" >&2
exit 127
}
END
  chmod +x "$program"
  touch --date=@1 "$program"  # older than its sources, and the mark of a placeholder
done

echo "The tools and libraries are built in the background; see $log" >&2
# Job control gives it a process group of its own. In a new session it would not yield to the broker.
set -m
exec </dev/null >"$log" 2>&1
nohup nice -n 19 "${build[@]}" &
echo $! >"$dir/tools.pid"
