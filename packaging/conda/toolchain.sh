#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# toolchain.sh DIR [GROUP...]: puts GCC, CMake, Python and those groups of environment.yml into DIR,
# for a build with this system's libraries. DIR/bin then goes on the PATH.
set -euo pipefail
here=$(dirname "$0") dir=$(realpath -m "$1")
shift
# install.sh replaces the two environments, so they must not be somebody's folders.
if [[ ! -e $dir/.gneiss-toolchain && -n $(ls -A "$dir" 2>/dev/null) ]]; then
  echo "$dir is not empty. Name a new directory." >&2 && exit 1
fi
mkdir -p "$dir/bin"
touch "$dir/.gneiss-toolchain"
# Apart, or the compiler would find the libraries that the other tools bring.
GNEISS_CONDA_PREFIX=$dir/gcc "$here/install.sh" compiler
GNEISS_CONDA_PREFIX=$dir/tools "$here/install.sh" tools "$@"
# The linker would take conda's glibc from its sysroot, and its specs add the environment to each RPATH.
rm -rf "$dir"/gcc/*-conda-linux-gnu/sysroot "$dir"/gcc/lib/gcc/*/*/specs
for name in cc:gcc gcc:gcc c++:g++ g++:g++; do
  printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' \
    "$dir/gcc/bin/$HOSTTYPE-conda-linux-gnu-${name#*:}" | install /dev/stdin "$dir/bin/${name%:*}"
done
for tool in "$dir"/tools/bin/{cmake,cpack,ctest,python3,python3.??,go,gofmt,java,javac,jar,keytool,mvn,node,npm}; do
  [ ! -e "$tool" ] || ln -sf "$tool" "$dir/bin/"
done
