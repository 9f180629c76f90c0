# SPDX-License-Identifier: Apache-2.0
name: Toolchain
description: The versions that .ci/install.sh requires, in a Debian 12 container
runs:
  using: composite
  steps:
    - uses: mamba-org/setup-micromamba@v2
    - uses: actions/setup-go@v5
      with: {go-version: "1.27", cache: false}
    - uses: actions/setup-node@v4
      with: {node-version: 26}
    - uses: actions/setup-java@v4
      with: {distribution: temurin, java-version: 25}
    - uses: stCarolas/setup-maven@v5
      with: {maven-version: 3.10.3}
    # The builds of setup-python need a newer glibc. Only links go on the PATH, or CMake would find
    # the environment's libraries.
    - shell: bash
      run: |
        python=$(<.python-version)
        micromamba create -qy -p /opt/python -c conda-forge "python=$python" pip
        /opt/python/bin/pip install --quiet 'cmake==4.4.*'
        ln -s /opt/python/bin/{"python$python",cmake,ctest,cpack} /usr/local/bin/
