#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# install.sh GROUP...: installs those groups of environment.yml into build-conda, or into
# GNEISS_CONDA_PREFIX, with the user's micromamba, mamba or conda. Does nothing when they are there.
# Exit code 3: there is no such program. WHY is a sentence that says why they are needed.
set -euo pipefail
root=$(realpath "$(dirname "$0")/../..")
prefix=${GNEISS_CONDA_PREFIX:-$root/build-conda}
record=$prefix/conda-meta/gneiss-packages

packages=() group=none
while read -r mark first rest; do
  if [ "$mark $first" = '# group:' ]; then
    group=$rest
  elif [[ $mark = - && " $* " = *" $group "* ]]; then
    [ "$HOSTTYPE" = x86_64 ] || first=${first/linux-64/linux-$HOSTTYPE}
    packages+=("$first")
  fi
done <"$root/environment.yml"

installed=
[ ! -f "$record" ] || installed=$(<"$record")
is_complete=true
for package in "${packages[@]}"; do
  [[ " $installed " = *" $package "* ]] || is_complete=false
done
! $is_complete || exit 0

# The shell hooks of these programs set the variables, and may leave them off the PATH.
for name in micromamba "${MAMBA_EXE:-}" mamba conda "${CONDA_EXE:-}"; do
  installer=$(type -P "$name") && break
done
if [ -z "$installer" ]; then
  echo "${WHY:+$WHY }Install micromamba, mamba or conda, and run this command again." >&2
  exit 3
fi

# Groups that were installed earlier stay, unless environment.yml has changed since.
read -ra earlier <<<"$installed"
pins=$(<"$root/environment.yml")
for package in "${earlier[@]}"; do
  [[ $pins = *"- ${package/linux-$HOSTTYPE/linux-64}"* ]] || earlier=()
done
for package in "${earlier[@]}"; do
  [[ " ${packages[*]} " = *" $package "* ]] || packages+=("$package")
done
action=install
if [ ${#earlier[@]} -eq 0 ]; then
  rm -rf "$prefix"  # outdated, or what an interrupted installation has left
  action=create
fi
echo "${WHY:+$WHY }Installing from conda-forge into $prefix: ${packages[*]}"
# With --quiet, micromamba would not tell why it has failed.
if ! output=$("$installer" $action --yes --prefix "$prefix" --override-channels \
  --channel conda-forge "${packages[@]}" 2>&1); then
  echo "$output" >&2
  echo "$installer could not install them: check its message above, and the network." >&2
  exit 1
fi

# pip and Maven are to reach a mirror or proxy for which only this system has the CA.
for bundle in "${SSL_CERT_FILE:-}" /etc/ssl/certs/ca-certificates.crt /etc/pki/tls/certs/ca-bundle.crt \
  /etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem /etc/ssl/ca-bundle.pem; do
  [[ -f $bundle && -d $prefix/ssl ]] || continue
  [ "$bundle" -ef "$prefix/ssl/cacert.pem" ] || ln -sf "$bundle" "$prefix/ssl/cacert.pem"
  [ ! -x "$prefix/bin/java" ] || "$prefix/bin/java" "$root/packaging/conda/TrustStore.java" "$bundle"
  break
done

# conda-forge's Go and Maven are too old, so each fetches the current one, which takes its place.
if [ -x "$prefix/go/bin/go" ]; then
  go_root=$(GOTOOLCHAIN=auto GOMODCACHE=$prefix/opt/go GOFLAGS=-modcacherw \
    "$prefix/go/bin/go" -C "$root/server/cluster/raft/go" env GOROOT)
  ln -sf "$go_root"/bin/{go,gofmt} "$prefix/bin/"
fi
if [ -x "$prefix/opt/maven/bin/mvn" ]; then
  maven=3.10.3
  (cd "$prefix/opt" && JAVA_HOME=$prefix/lib/jvm maven/bin/mvn --batch-mode --quiet dependency:unpack \
    -Dartifact=org.apache.maven:apache-maven:$maven:tar.gz:bin -DoutputDirectory=.)
  ln -sf "../opt/apache-maven-$maven/bin/mvn" "$prefix/bin/"
fi
echo "${packages[*]}" >"$record"
