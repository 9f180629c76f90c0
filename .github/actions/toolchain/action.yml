# SPDX-License-Identifier: Apache-2.0
name: Toolchain
description: The versions that packaging/install_deps.sh requires, in a Debian container
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
    - shell: bash
      run: |
        packaging/conda/toolchain.sh /opt/toolchain raft package gate
        echo /opt/toolchain/bin >>"$GITHUB_PATH"
