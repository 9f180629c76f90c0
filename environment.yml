# What Gneiss is built and tested with where the PATH has no current toolchain or apt cannot install
# the libraries, and for the portable packages (docs/building.md). packaging/conda/install.sh
# installs only the groups that a command needs: it reads the "group:" comments, and one package from
# each line. A pin without a comment is conda-forge's latest release.
name: gneiss
channels:
  - conda-forge
  - nodefaults
dependencies:
  # group: compiler
  - sysroot_linux-64=2.28  # the oldest glibc on which the programs run
  - binutils=2.46.1
  - gcc=16.2.0
  - gxx=16.2.0
  # group: tools
  - cmake=4.4.4
  - python=3.14.8  # as .python-version: rocksdict has no wheel for 3.15
  # group: build
  - mold=2.40.4
  - ninja=1.13.2
  - pkg-config=0.29.2
  - expat=2.8.5
  - gflags=2.3.1
  - glog=0.7.1
  - isa-l=2.30.0  # of its rate, 2.31 has 0.58 for CRCs, and 2.32 has 0.48 for large gzip batches
  - krb5=1.22.2
  - libboost-devel=1.91.0
  - libcurl=8.23.0
  - libprotobuf=3.21.12  # 7.35 refuses stored schemas: map_entry, names like 2nd, 32 nested messages
  - lz4-c=1.10.0
  - openssl=3.6.5  # libcurl is not built for 4 yet
  - prometheus-cpp=1.3.0
  - re2=2025.11.05
  - rocksdb=11.8.1=*default  # the other build replaces malloc
  - snappy=1.2.2
  - yaml=0.2.5
  - zlib=1.3.2
  - zstd=1.5.7
  # group: raft
  - go-nocgo=1.26.3  # the latest there; install.sh fetches the Go of go.mod with it
  # group: package
  - maven=3.9.16  # the latest there; install.sh fetches 3.10 with it
  - openjdk=25.0.2
  - patchelf=0.19.2
  # group: arm64-gcc
  - libgcc-devel_linux-aarch64=16.2.0
  - libstdcxx-devel_linux-aarch64=16.2.0
  # group: gate
  - nodejs=26.10.0
  # group: test
  - benchmark=1.9.5
  - clang-22=22.1.5  # for the headers that clang-tidy needs; 22.1.6 cannot be installed
  - clang-format=22.1.0  # clang-tools requires this one
  - clang-tools=22.1.0
  - curl=8.23.0
  - git=2.56.0
  - gtest=1.18.0
  - kafkacat=1.7.1
  - librdkafka=2.13.2  # kafkacat is not built for 2.14 yet
  - procps-ng=4.0.6
