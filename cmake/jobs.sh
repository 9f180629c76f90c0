#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# jobs.sh [ROOT]: prints how many compilers fit into the processors and the memory of this machine
# and of this process's cgroups. Tests put their own proc/ and sys/ under ROOT.
set -eu
root=${1:-}
job_mib=${JOB_MIB:-3400}  # the peak of the largest unity file, rounded up

processors=$(nproc)
mib=$(awk '/^MemAvailable:/ { print int($2 / 1024) }' "$root/proc/meminfo")

# apply_limits DIRECTORY: those of one cgroup, of version 1 or 2. "max" and -1 mean no limit.
apply_limits() {
  local bytes quota period
  bytes=$(cat "$1/memory.max" "$1/memory.limit_in_bytes" 2>/dev/null | head -n 1)
  if [[ $bytes =~ ^[0-9]+$ ]] && ((bytes >> 20 < mib)); then mib=$((bytes >> 20)); fi
  read -r quota period < <(cat "$1/cpu.max" "$1"/cpu.cfs_{quota,period}_us 2>/dev/null | xargs)
  if [[ $quota =~ ^[0-9]+$ ]] && ((quota < processors * period)); then
    processors=$(((quota + period - 1) / period))
  fi
}

while IFS=: read -r _ controllers group; do
  while :; do
    apply_limits "$root/sys/fs/cgroup/$controllers$group"
    [[ $group == */* ]] || break
    group=${group%/*}
  done
done < <(grep -sE '^[0-9]+:(|memory|cpu|cpu,cpuacct):' "$root/proc/self/cgroup")

jobs=$((mib / job_mib))
if ((jobs == 0)); then
  echo "Only $mib MiB of memory are available, and a compiler needs up to $job_mib. If it is" \
    "killed, run make with UNITY=small, or add swap space (docs/building.md)." >&2
  jobs=1
fi
echo $((jobs < processors ? jobs : processors))
