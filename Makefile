# SPDX-License-Identifier: Apache-2.0
# A thin front door; CMakePresets.json holds the settings.
#   make run        install what the build needs, build, start a broker on 127.0.0.1:9092
#   make cluster    the same with three nodes, on 127.0.0.1:9092 to 9094
#   make test       install what the tests need, build, run the tests that follow every change
#   make test-long  the others: clang-tidy, and the long suites with real clients and with Kafka
#   make build      a fully optimized build, for production
#   make release-check  all that .ci/run leaves out, resumably (docs/testing.md)
# Others: build-raft, package, compat, soak, stalls, bench, format, lint, asan, tsan, fuzz, clean.
# docs/building.md describes the variables JOBS, DEPS, UNITY and ONLY.

SHELL := /bin/bash
# They exist only in a build from environment.yml (packaging/install_deps.sh).
export PATH := $(CURDIR)/build/conda/bin:$(CURDIR)/build/rocksdb-tools:$(PATH)
# Each command asks anew: an earlier one may have waited for a build that held memory.
JOBS ?= $$(cmake/jobs.sh)
UNITY ?= $(or $(shell sed -n 's/^GNEISS_UNITY:STRING=//p' build/CMakeCache.txt 2>/dev/null),large)
ONLY ?=
RUN_FLAGS ?=
# The console's port, or any free one if that is in use.
HTTP_FLAG = --http_address=127.0.0.1:$$(python3 -c \
  'import socket; socket.create_server(("127.0.0.1", 9644))' 2>/dev/null && echo 9644 || echo 0)
CLUSTER_FLAGS ?=
BENCH_FLAGS ?=
SOAK_SECONDS ?= 3600
SHARD ?= 1/1
RETRIES ?= 3
RUNS ?= 20
MINUTES ?= 150
# Warnings are errors with CI's system and compiler; others may have warnings of their own. All
# targets agree on this, or `make test` would compile the broker again after `make run`.
WERROR ?= $(shell . /etc/os-release && [ ! -L build/conda ] && [ "$$ID $$VERSION_ID $$HOSTTYPE \
  $$($(CXX) -dumpversion 2>/dev/null | cut -d. -f1)" = "debian 12 x86_64 16" ] && echo ON || echo OFF)
# To start sooner, libraries off the record path are not optimized, except for what is shipped or
# measured. A build directory that is fully optimized stays so.
OPTIMIZE_ALL ?= $(if $(or $(filter build build-raft package bench,$(MAKECMDGOALS)), \
  $(shell grep -s '^GNEISS_OPTIMIZE_ALL:BOOL=ON' build/CMakeCache.txt)),ON,OFF)
LOCKED = cmake/with_lock.sh build
SELECTION = -DGNEISS_UNITY=$(UNITY) '-DGNEISS_ONLY_TESTS=$(ONLY)'
CONFIGURE = $(LOCKED) cmake --preset release $(SELECTION) -DGNEISS_WERROR=$(WERROR) \
  -DGNEISS_OPTIMIZE_ALL=$(OPTIMIZE_ALL)
# The compiler is faster with huge pages.
BUILD_ENV = GLIBC_TUNABLES=glibc.malloc.hugetlb=1
BUILD = $(BUILD_ENV) cmake --build
BUILD_RELEASE = $(BUILD_ENV) $(LOCKED) cmake --build build -j $(JOBS)
# Tests wait about half of their time, so more of them run than there are processors.
TEST_JOBS ?= $$((2 * $(JOBS) + 1))
RUN_TESTS = cmake/run_tests.py build/$@.xml --test-dir build -j $(TEST_JOBS) '--only=$(ONLY)' \
  --retries=$(RETRIES)
RUN_CLUSTER = compat-tests/run_compat.py cluster --
SOAK_PARTS = $(addprefix soak-,simulations faults tiered backup compression damage)
TOOLS = gneiss-tools gneiss-ldb gneiss-sst-dump gneiss_rocksdb_plugin gneiss_embed
PROGRAMS = gneiss $(TOOLS)
SOURCES = $(shell git ls-files '*.cc' '*.h')

.PHONY: run build package test test-long compat soak bench format lint asan tsan fuzz docs clean \
  asan-short tsan-short cluster build-raft deps-build deps-test deps-long package-native \
  package-arm64 sysroot-arm64 test-arm64 deps-fuzz build-broker build-test build-test-long \
  build-asan-short build-tsan-short build-asan build-tsan deps-gate build-test-gate test-gate \
  build-test-arm64 release-check stalls $(SOAK_PARTS)

run: build-broker
	@$(BUILD_ENV) cmake/build_later.sh build $(JOBS) $(TOOLS)
	exec build/bin/gneiss $(RUN_FLAGS) $(if $(findstring -http_address,$(RUN_FLAGS)),,$(HTTP_FLAG))

cluster: build-raft
	exec packaging/local_cluster.py build/bin/gneiss $(CLUSTER_FLAGS)

deps-build:
	@packaging/install_deps.sh build

deps-test:
	@packaging/install_deps.sh build raft package test

deps-gate deps-long deps-fuzz: deps-%:
	@packaging/install_deps.sh build raft package test $*

build-broker: deps-build
	@cmake/build_later.sh --stop build
	$(CONFIGURE) -DGNEISS_TESTS=OFF
	$(BUILD_RELEASE) --target gneiss

build: deps-build
	$(CONFIGURE) -DGNEISS_TESTS=OFF
	$(BUILD_RELEASE) --target $(PROGRAMS)

# Adds the Raft library, which only controllers load and which alone needs Go.
build-raft:
	@packaging/install_deps.sh build raft
	$(MAKE) build OPTIMIZE_ALL=$(OPTIMIZE_ALL)
	$(BUILD_RELEASE) --target gneiss_raft go_notices

# build/packages: a .deb, a tar.gz, and the wheel and the jar for tests.
# make package ARCH=arm64 cross-compiles them into build-arm64/packages.
package: $(if $(filter-out $(shell dpkg --print-architecture 2>/dev/null) $(shell uname -m),$(ARCH)), \
  package-$(ARCH),package-native)

package-native:
	@packaging/install_deps.sh build raft package
	$(MAKE) build-raft
	[ -L build/conda ] || cpack --config build/CPackConfig.cmake -B build/packages
	$(BUILD_ENV) JOBS=$(JOBS) packaging/conda/package.sh

sysroot-arm64:
	@packaging/install_deps.sh build raft package test arm64
	packaging/arm64/sysroot.sh build-arm64/sysroot

package-arm64: sysroot-arm64
	cmake --preset arm64 -DGNEISS_TESTS=OFF
	$(BUILD) build-arm64 -j $(JOBS) --target $(PROGRAMS) gneiss_raft go_notices
	cpack --config build-arm64/CPackConfig.cmake -B build-arm64/packages
	packaging/testing/build_packages.py --build_dir=build-arm64 --arm64_sysroot=build-arm64/sysroot

# The tests of the engine and the protocol, and real clients, under qemu-user.
build-test-arm64: sysroot-arm64
	cmake --preset arm64 -DGNEISS_TESTS=ON
	$(BUILD) build-arm64 -j $(JOBS) --target $(PROGRAMS) gneiss_raft engine/all protocol/all \
	  all_engine_tests all_protocol_tests

test-arm64: build-test-arm64
	packaging/arm64/emulate.sh cmake/run_tests.py build-arm64/test.xml --test-dir build-arm64 -j $(JOBS) \
	  -R '^((engine.*|base|frame|wire|records|messages)_test|compat_(kcat|released))$$'

build-test: deps-test
	$(CONFIGURE) -DGNEISS_TESTS=ON
	$(BUILD_RELEASE)

test: build-test
	@cmake/flaky_list.py
	@echo "not run: the $$(ctest --test-dir build -N -L long | sed -n 's/^Total Tests: //p') entries of make test-long"
	$(RUN_TESTS) -LE long

build-test-gate build-test-long: build-test-%: deps-%
	$(CONFIGURE) -DGNEISS_TESTS=ON
	$(BUILD_RELEASE) --target all long_test_programs

# Fewer at once: their loads run by the clock, so waiting for a processor adds work.
test-gate test-long: TEST_JOBS = $$((2 * $(JOBS)))
test-long: build-test-long
	$(RUN_TESTS) -L long

# By name too, so that a line of gate.txt that matches no entry is a failure.
test-gate: build-test-gate
	$(RUN_TESTS) -L long -L gate '--only=$(or $(ONLY),$(shell grep '^[a-z]' .ci/gate.txt))'

release-check:
	@packaging/install_deps.sh build
	@cmake/release_check.py '--minutes=$(MINUTES)' '--candidate=$(CANDIDATE)' '--steps=$(STEPS)'

# Repeats entries while random threads stall: make stalls ONLY=cluster_test RUNS=50
stalls: build-test-gate
	compat-tests/stalls/run.py --build_dir=build --runs=$(RUNS) $(foreach regex,$(ONLY),'$(regex)')

# The suite with real clients against any broker: BOOTSTRAP=host:port make compat
compat: build-test-long
	$(RUN_TESTS) -L compat -j 1 --retries=0

# The simulations from fresh seeds, then fault injection in a cluster of this build:
# make soak SOAK_SECONDS=600. Each prints the variables that repeat it.
soak:
	$(MAKE) -j1 $(SOAK_PARTS)

$(SOAK_PARTS): export GNEISS_TEST_SEED := $(or $(GNEISS_TEST_SEED),$(shell echo $$((SRANDOM >> 1))))
$(SOAK_PARTS): build-test
soak-simulations:
	GNEISS_FRESH_SEEDS=10 GTEST_FILTER='*SimulationTest.*' \
	  ctest --test-dir build -j $(JOBS) --verbose --no-tests=error -L simulation
soak-faults:
	export COMPAT_SECONDS=$(SOAK_SECONDS); $(RUN_CLUSTER) test_volumes.RandomVolumesTest & \
	  COMPAT_IPV6=$${COMPAT_IPV6:-1} COMPAT_CONTROLLERS=$${COMPAT_CONTROLLERS:-combined} \
	  $(RUN_CLUSTER) test_trouble; failed=$$?; wait $$! && exit $$failed
soak-tiered:
	COMPAT_SECONDS=$$(($(SOAK_SECONDS) / 2)) $(RUN_CLUSTER) test_tiered.TieredTroubleTest
soak-backup:
	COMPAT_SECONDS=$$(($(SOAK_SECONDS) / 4)) $(RUN_CLUSTER) test_backup
soak-compression:
	COMPAT_SECONDS=$$(($(SOAK_SECONDS) / 4)) $(RUN_CLUSTER) test_compression.CompressedTroubleTest
soak-damage:
	compat-tests/run_compat.py damage -- --all --shard=$(SHARD)

# Others than Kafka as well: make bench BENCH_FLAGS="--broker 'name=/path/start.sh {dir} {port}'"
bench: deps-test
	$(CONFIGURE) -DGNEISS_TESTS=ON
	$(BUILD_RELEASE) --target gneiss gneiss_raft raw_load broker_bench
	@bench/warm.py $(BENCH_FLAGS)
	@bench/compare.py $(BENCH_FLAGS)

# Sanitizer runs: all C++ tests, and the suites that compat-tests/CMakeLists.txt marks SANITIZED.
asan tsan build-asan build-tsan build-asan-short build-tsan-short: export JOB_MIB = 6000
build-asan build-tsan: build-%: deps-test
	cmake --preset $* $(SELECTION) -DGNEISS_SERVER_OPTIONS= -DGNEISS_SANITIZE_LINES=ON -DGNEISS_TESTS=ON
	$(BUILD) $@ -j $(JOBS) --target all long_test_programs

asan tsan: %: build-%
	cmake/run_tests.py build-$@/test.xml --test-dir build-$@ -j $(JOBS) -LE compat '--only=$(ONLY)'

# A quicker part of them: the concurrent code; the protocol, the engine and a broker.
SHORT_tsan = base_test loops_test peers_test cluster_test cluster_calls_test upstream_client_test \
  upstream_proxy_test dead_letters_test compat_cluster_fast_failover compat_cluster_quorum_short \
  compat_upstream_short compat_share_short compat_exactly_once_librdkafka compat_registry_topic \
  compat_upstream_proxy compat_tiered compat_tiered_backup port_offer_test
SHORT_asan = base_test frame_test wire_test records_test fuzz_frame fuzz_record_batch \
  fuzz_compressed_block fuzz_log_model fuzz_bucket_objects fuzz_s3_responses \
  engine_test $(patsubst %,engine_%_test,cleaner cut damage \
  full_disk memory move plugin power_cut quorum read recovery refetch repair segment tier unreadable) \
  compat_librdkafka compat_kcat compat_cleanup_topics compat_exactly_once_librdkafka \
  compat_cluster_fast_failover
build-asan-short: SUITE_PROGRAMS = compat_librdkafka
build-asan-short: SERVER_OPTIONS = -fno-sanitize=undefined;--param=asan-instrumentation-with-call-threshold=0
build-tsan-short: SUITE_PROGRAMS = gneiss-tools
build-asan-short build-tsan-short: build-%-short: deps-test
	cmake --preset $* -DGNEISS_TESTS=ON -DGNEISS_UNITY=$(UNITY) '-DGNEISS_ONLY_TESTS=$(SHORT_$*)' \
	  '-DGNEISS_SERVER_OPTIONS=$(SERVER_OPTIONS)' -DGNEISS_SANITIZE_LINES=OFF \
	  -DGNEISS_GO_CACHE=$(CURDIR)/build/go-cache
	$(BUILD) build-$* -j $(JOBS) --target unit_tests $(filter fuzz_%,$(SHORT_$*)) \
	  gneiss gneiss_raft compat_faulty_disk $(SUITE_PROGRAMS)

asan-short tsan-short: %-short: build-%-short
	cmake/run_tests.py build-$*/short.xml --test-dir build-$* -j $$((2 * $(JOBS))) '--only=$(SHORT_$*)'

fuzz: deps-fuzz
	cmake --preset fuzz -DGNEISS_TESTS=ON \
	  -DCMAKE_CXX_FLAGS=--gcc-install-dir=$$(dirname $$($(CXX) -print-libgcc-file-name))
	$(BUILD) build-fuzz -j $(JOBS)

docs: deps-test
	$(CONFIGURE) -DGNEISS_TESTS=ON
	$(BUILD_RELEASE) --target gneiss print_settings
	docs/settings.py build/tests/print_settings
	docs/protocol_support.py build/bin/gneiss

format:
	clang-format-22 -i $(SOURCES)
	cmake/check_python.py format
	cmake/check_web.py --write

lint: build-test-long
	cmake/check_python.py lint types
	cmake/check_web.py
	cmake/check_cpp.py --jobs $(JOBS) lint tidy

clean:
	@cmake/build_later.sh --stop build
	$(LOCKED) rm -rf build build-*
