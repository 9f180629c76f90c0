# What Gneiss is built and tested with where apt cannot install it, and for the portable packages
# (docs/building.md). packaging/conda/install.sh installs only the groups that a command needs: it
# reads the "group:" comments, and one package from each line.
name: gneiss
channels:
  - conda-forge
  - nodefaults
dependencies:
  # group: build
  - sysroot_linux-64=2.28  # the oldest glibc on which the programs run
  - binutils=2.46.1
  - ccache=4.14
  - clangxx=19.1.7
  - cmake=4.4.4
  - libgcc-devel_linux-64=14.3.0
  - libstdcxx-devel_linux-64=14.3.0
  - lld=19.1.7
  - ninja=1.13.2
  - pkg-config=0.29.2
  - python=3.14.8
  - expat=2.8.5
  - gflags=2.3.1
  - glog=0.7.1
  - isa-l=2.30.0  # fetches and gzip are slower with 2.31, and 2.32 does not tell where a block ends
  - krb5=1.22.2
  - libboost-devel=1.91.0
  - libcurl=8.23.0
  - libprotobuf=3.21.12  # later ones lack parts of the parser's interface that we use
  - lz4-c=1.10.0
  - openssl=3.6.5
  - prometheus-cpp=1.3.0
  - re2=2025.11.05
  - rocksdb=11.8.1=*default  # the other build replaces malloc
  - snappy=1.2.2
  - yaml=0.2.5
  - zlib=1.3.2
  - zstd=1.5.7
  # group: raft
  - go-nocgo=1.26.3  # cgo works all the same, with our clang; go-cgo would bring GCC
  # group: package
  - maven=3.9.16
  - openjdk=25.0.2
  - patchelf=0.19.2
  # group: test
  - benchmark=1.9.5
  - clang-format=19.1.7
  - clang-tools=19.1.7
  - curl=8.23.0
  - git=2.56.0
  - gmock=1.17.0
  - gtest=1.17.0
  - kafkacat=1.7.1
  - librdkafka=2.13
  - procps-ng=4.0.6
