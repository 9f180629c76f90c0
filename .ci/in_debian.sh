#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# in_debian.sh CODENAME COMMAND...: runs the command in a minimal system of that Debian release, in
# a copy of the working tree: in_debian.sh trixie make test. It needs root and mmdebstrap.
# The system is in DEBIAN_ROOT, by default build-CODENAME. It keeps its packages and build
# directories between calls, so a long build can be split into steps. Delete it to start afresh.
# It has this machine's micromamba, and the current toolchain on its PATH.
# With ROOTLESS=1 a user without root or sudo runs the command, and has no toolchain.
# That system is in build-CODENAME-rootless.
set -euo pipefail
if [ $# -lt 2 ] || [[ ! $1 =~ ^[a-z]+$ ]]; then
  echo "usage: $0 CODENAME COMMAND..." >&2 && exit 2
fi
[ "$(id -u)" -eq 0 ] || { echo "$0 needs root, for chroot." >&2 && exit 1; }
codename=$1
shift
source=$(realpath "$(dirname "$0")/..")
home=$(realpath -m "${DEBIAN_ROOT:-$source/build-$codename${ROOTLESS:+-rootless}}")
root=$home/system
mkdir -p "$home"
exec 9>"$home/lock"
flock 9

# An interrupted installation is not reused.
if [ ! -d "$root" ]; then
  rm -rf --one-file-system "$root.partial"
  "$source/.ci/debian_root.sh" "$codename" "$root.partial" --variant=minbase --include=make
  # Packages start no services.
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root.partial/usr/sbin/policy-rc.d"
  mv "$root.partial" "$root"
fi

# pip and Maven reach their registries as on this machine.
for path in /etc/{hosts,resolv.conf} /usr/local/share/ca-certificates; do
  [ ! -e "$path" ] || cp -RL --parents "$path" "$root"
done

# Files keep their times, so only what has changed is compiled again. The linters ask git for them.
tree=$root/gneiss
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0=safe.directory GIT_CONFIG_VALUE_0=$tree
git init --quiet "$tree"
(cd "$tree" && git ls-files -z | xargs -0r rm -f --)
git -C "$source" ls-files -z --cached --others --exclude-standard |
  tar -C "$source" -c --format=posix --ignore-failed-read --null -T - |
  tar -C "$tree" -x --no-same-owner
git -C "$tree" add --all

install "$(command -v micromamba)" "$root/usr/bin/"
cp -L --parents /etc/ssl/certs/ca-certificates.crt "$root"
user=0 user_home=/root
if [ -n "${ROOTLESS:-}" ]; then
  user=1000 user_home=/home/user
  grep -q ^user: "$root/etc/passwd" || chroot "$root" useradd --create-home --uid=$user user
  find "$tree" ! -uid $user -exec chown -h $user:$user {} +
else
  set -- sh -c 'packaging/conda/toolchain.sh /opt/toolchain raft package && exec "$@"' - "$@"
fi

# The mounts are private, and end with the command. The root is one too, for tests that unshare.
unshare --mount --propagation private bash -ec '
  mount --bind "$0" "$0"
  for path in /dev /proc /sys; do mount --rbind $path "$0$path"; done
  exec chroot --userspec="$1:$1" "$0" "${@:2}"' "$root" $user \
  env -i -C /gneiss HOME=$user_home LANG=C.UTF-8 PATH=/opt/toolchain/bin:/usr/sbin:/usr/bin \
  ${JOBS:+"JOBS=$JOBS"} PIP_CERT=/etc/ssl/certs/ca-certificates.crt "$@" 9>&-
