#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# debian_root.sh CODENAME DIRECTORY OPTION...: installs that Debian release there, with this machine's
# apt sources and settings. The options are mmdebstrap's. It needs root.
set -euo pipefail
. /etc/os-release
settings=$(mktemp)
trap 'rm -f "$settings"' EXIT
apt-config dump | sed -nE '/^Acquire::(https?::|Check-)/p' >"$settings"
apt-get indextargets --format 'deb $(SITE) $(RELEASE) $(COMPONENT)' \
  'Created-By: Packages' 'Origin: Debian' | sed "s/ $VERSION_CODENAME/ $1/" | sort -u |
  unshare --mount mmdebstrap --quiet --format=directory --aptopt="$settings" \
    --dpkgopt=force-unsafe-io "${@:3}" "$1" "$2" -
