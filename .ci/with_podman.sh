#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# with_podman.sh COMMAND...: runs the command with Podman serving Docker's API at DOCKER_HOST, for
# compat-tests/containers. It needs root, and no image registry.
set -euo pipefail
dir=$(mktemp -d)
arp_notify=/proc/sys/net/ipv4/conf/default/arp_notify
former_arp_notify=$(<$arp_notify)
trap 'echo "$former_arp_notify" >$arp_notify; jobs -pr | xargs -r kill; rm -rf "$dir"' EXIT

# With netavark 1.4 a bridge's MAC address changes as containers come and go. Unless the bridge
# announces that, the other containers lose their gateway and DNS server for up to a minute.
echo 1 >$arp_notify

# Podman's default limits fail where root may not raise its own. The API has to find local images.
files=$(ulimit -Hn) processes=$(ulimit -Hu)
[[ $processes != unlimited && $processes -lt 32768 ]] || processes=32768
export CONTAINERS_CONF=$dir/containers.conf
cat >"$CONTAINERS_CONF" <<END
[containers]
default_ulimits = ["nofile=$files:$files", "nproc=$processes:$processes"]
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "file"
compat_api_enforce_docker_hub = false
[network]
network_backend = "netavark"
END

# The Dockerfile's base image. It has this machine's apt sources, settings and CAs: do not publish it.
. /etc/os-release
base=debian:$VERSION_ID-slim
if ! podman image exists "$base"; then
  apt-config dump | sed -nE '/^Acquire::(https?::|Check-)/p' >"$dir/apt.conf"
  apt-get indextargets --format 'deb $(SITE) $(RELEASE) $(COMPONENT)' \
    'Created-By: Packages' 'Origin: Debian' | sort -u |
    mmdebstrap --quiet --variant=minbase --aptopt="$dir/apt.conf" --dpkgopt=force-unsafe-io \
      --customize-hook='copy-in /usr/local/share/ca-certificates /usr/local/share' \
      "$VERSION_CODENAME" "$dir/base.tar" -
  podman import --quiet --change 'CMD ["bash"]' "$dir/base.tar" "$base"
fi
# The Dockerfile takes only the program from this one.
if ! podman image exists docker.io/mambaorg/micromamba:2; then
  install -D "$(command -v micromamba)" "$dir/bin/micromamba"
  tar -C "$dir" -c bin | podman import --quiet - docker.io/mambaorg/micromamba:2
fi

# Ryuk is an image from a registry. The other two hold even if this machine is a container itself.
export DOCKER_HOST=unix://$dir/podman.sock DOCKER_BUILDKIT=0 TESTCONTAINERS_RYUK_DISABLED=true \
  TESTCONTAINERS_HOST_OVERRIDE=localhost TESTCONTAINERS_CONNECTION_MODE=docker_host
podman system service --time=0 "$DOCKER_HOST" </dev/null >"$dir/log" 2>&1 &
until [ -S "$dir/podman.sock" ]; do
  kill -0 $! || { cat "$dir/log" >&2 && exit 1; }
  sleep 0.1
done
"$@"
