# SPDX-License-Identifier: Apache-2.0
"""The steps of `make release-check`. Commands run in bash, in a clone of the commit under test."""

import dataclasses
import re
from collections.abc import Iterator

LAST_RELEASE = "2840264f"
TRIXIE = ".ci/in_debian.sh trixie"
ROOTLESS = f"ROOTLESS=1 {TRIXIE}"
IN_CONDA = "PATH=$PWD/build-conda/bin:$PWD/build-portable/rocksdb-tools:$PATH"


@dataclasses.dataclass(frozen=True)
class Step:
    name: str
    minutes: float  # an estimate for two 2 GHz cores, until a run has been recorded
    command: str
    needs: tuple[str, ...] = ()  # of BUILDS, in order
    has_fresh_seed: bool = False


# They run when a step needs them, once for each commit and machine, and record no result.
BUILDS = [
    Step("install", 3, ".ci/install.sh build/ci release"),
    Step("programs", 15, "make build-raft"),
    Step("tests", 15, "make build-test-long"),
    Step("asan", 20, "make build-asan"),
    Step("tsan", 20, "make build-tsan"),
    Step("last-release", 10, f".ci/last_release.sh {LAST_RELEASE} ../old"),
    Step("trixie-programs", 15, f"{TRIXIE} make build-broker"),
    Step("trixie-tests", 15, f"{TRIXIE} make build-test"),
    Step("rootless-programs", 15, f"{ROOTLESS} make build-broker"),
    Step("rootless-tests", 15, f"{ROOTLESS} make build-test"),
    Step("portable", 20, "make package && cmake -B build -DGNEISS_TESTS=ON"),
    Step(
        "portable-tests",
        15,
        "packaging/conda/install.sh compiler tools build raft package test && "
        f"{IN_CONDA} cmake -B build-portable -DGNEISS_TESTS=ON && "
        f"{IN_CONDA} cmake --build build-portable -j $(cmake/jobs.sh) "
        "--target all long_test_programs",
    ),
    Step("arm64-packages", 22, "make package ARCH=arm64"),
    Step("arm64-tests", 10, "make build-test-arm64"),
]
INSTALLED = ("install",)
OPTIMIZED = (*INSTALLED, "programs", "tests")
WITH_LAST_RELEASE = (*OPTIMIZED, "last-release")
WITH_PORTABLE = (*OPTIMIZED, "portable", "portable-tests")

# The entries of `make test-long`. Each belongs to the first group that matches its name.
GROUPS = {
    "cluster": "compat_cluster.*",
    "containers": "compat_(containers|helm|test_packages).*",
    "migration": "compat_(upstream|migrate|security|manual).*",
    "kafka": "compat_(differential|kafka_tests|controller).*",
    "others": ".*",
}
RUN_TESTS = "cmake/run_tests.py build/step.xml"
LONG_JOBS = "-j $(($(cmake/jobs.sh) + 1))"
PODMAN = ".ci/with_podman.sh "
CASES_MAY_SKIP = "GNEISS_ALLOWED_SKIPS=.ci/allowed_skips_instrumented.txt"
MANY_CORES = "GNEISS_CORES=32"
SUITE = "compat-tests/run_compat.py"
# The long entries that depend most on RocksDB's behaviour.
STORAGE_ENTRIES = (
    "engine_fault_injection_test",
    "compat_(crash|damage|released|rocksdb_tools|test_packages|cluster_bad_disks|file_systems_.*)",
)


def step_of(entry: str) -> str:
    return next(f"long-{name}" for name, regex in GROUPS.items() if re.fullmatch(regex, entry))


def _long_groups() -> Iterator[Step]:
    earlier: list[str] = []
    for name, regex in GROUPS.items():
        selection = f"-R '^{regex}$'" + (f" -E '{'|'.join(earlier)}'" if earlier else "")
        wrapper = PODMAN if name == "containers" else ""
        command = f"{wrapper}{RUN_TESTS} --test-dir build -L long {LONG_JOBS} {selection}"
        yield Step(f"long-{name}", 20, command, OPTIMIZED)
        earlier.append(f"^{regex}$")


def _parts(count: int, step: Step) -> Iterator[Step]:
    """The command gets the part's number in $PART, and `count` in $PARTS."""
    for part in range(1, count + 1):
        command = f"PART={part} PARTS={count}; {step.command}"
        yield dataclasses.replace(step, name=f"{step.name}-{part}", command=command)


def _sanitized(kind: str, prefix: str = "", variables: str = "") -> Iterator[Step]:
    command = f"{RUN_TESTS} --test-dir build-{kind} -j $(cmake/jobs.sh) -LE compat -I $PART,,$PARTS"
    command = f"{variables} {CASES_MAY_SKIP} {command}".lstrip()
    return _parts(4, Step(prefix + kind, 15, command, (*INSTALLED, kind)))


def _kafka_tests(nodes: str, count: int) -> Iterator[Step]:
    command = f"{SUITE} kafka-tests -- --all --nodes={nodes} --shard=$PART/$PARTS"
    return _parts(count, Step(f"kafka-tests-{nodes}", 20, command, OPTIMIZED))


def _soak(part: str, minutes: int, variables: str = "") -> Step:
    return Step(f"soak-{part}", minutes, f"make soak-{part} {variables}", OPTIMIZED, True)


def _both_commands(system: str) -> str:
    return (
        f"{system} .ci/try_make_run.sh; "
        f"{system} env GNEISS_ALLOWED_SKIPS=.ci/allowed_skips.txt make test RETRIES=0"
    )


STEPS = [
    *_parts(4, Step("test", 8, "make test RETRIES=0", OPTIMIZED)),
    *_long_groups(),
    Step(
        "upgrade",
        5,
        "COMPAT_OTHER_BROKER=$(realpath ../old/build/bin/gneiss) "
        f"{SUITE} cluster -- test_upgrade test_backup_upgrade test_snapshot_downgrade "
        "test_dead_letters_secured",
        WITH_LAST_RELEASE,
    ),
    Step("recipes", 10, f"{SUITE} recipes", OPTIMIZED),
    Step("lint", 25, "make lint", OPTIMIZED),
    *_sanitized("asan"),
    *_sanitized("tsan"),
    Step("cores-test", 12, f"{MANY_CORES} make test RETRIES=0", OPTIMIZED),
    *_sanitized("tsan", "cores-", MANY_CORES),
    *_kafka_tests("quorum", 5),
    *_kafka_tests("standalone", 2),
    *_kafka_tests("combined", 1),
    _soak("simulations", 15),
    Step(
        "mutations", 12, "cmake/mutations.py server/testing/replication/mutations.toml", OPTIMIZED
    ),
    Step("mutations-pipeline", 12, "cmake/mutations.py engine/testing/mutations.toml", OPTIMIZED),
    _soak("faults", 65),
    *_parts(2, _soak("tiered", 18, "SOAK_SECONDS=1800")),
    _soak("backup", 18),
    _soak("compression", 18),
    *_parts(6, _soak("damage", 20, "SHARD=$PART/$PARTS")),
    Step("package", 5, f"{PODMAN}packaging/install_test.sh package", (*OPTIMIZED, "portable")),
    Step("image", 22, f"{PODMAN}packaging/install_test.sh image", INSTALLED),
    Step("fetch-content", 15, "packaging/install_test.sh fetch-content", INSTALLED),
    Step(
        "debian-13",
        10,
        f"{TRIXIE} .ci/smoke_test.py build/bin/gneiss; {_both_commands(TRIXIE)}",
        (*INSTALLED, "trixie-programs", "trixie-tests"),
    ),
    Step(
        "rootless",
        10,
        _both_commands(ROOTLESS),
        (*INSTALLED, "rootless-programs", "rootless-tests"),
    ),
    Step("portable-packages", 8, f"{SUITE} portable", WITH_PORTABLE),
    Step(
        "rocksdb-releases",
        20,
        f"COMPAT_OTHER_BUILD_DIR=$PWD/build-portable {SUITE} rocksdb-tools -- "
        "test_releases test_tools",
        WITH_PORTABLE,
    ),
    Step(
        "rocksdb-newest",
        25,
        f"{IN_CONDA} {RUN_TESTS} --test-dir build-portable {LONG_JOBS} "
        f"-R '^({'|'.join(STORAGE_ENTRIES)})$'",
        WITH_PORTABLE,
    ),
    Step(
        "arm64",
        28,
        f"{CASES_MAY_SKIP} make test-arm64",
        (*INSTALLED, "arm64-packages", "arm64-tests"),
    ),
]
