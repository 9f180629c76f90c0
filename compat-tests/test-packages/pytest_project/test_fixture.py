# SPDX-License-Identifier: Apache-2.0
"""The installed wheel, as a project uses it."""

import contextlib
import os
import signal
import subprocess
import sys
import time
import urllib.request
from pathlib import Path

import pytest
from confluent_kafka import Consumer, Producer

from pytest_gneiss import Broker, StartError

pytestmark = pytest.mark.gneiss(seed="../orders.yaml")
SECONDS = 60
GNEISS = [sys.executable, "-m", "pytest_gneiss"]


def produce(broker: Broker) -> int:
    """The offset of a new order."""
    offsets = []
    producer = Producer({"bootstrap.servers": broker.bootstrap_servers})
    producer.produce("orders", b"new", on_delivery=lambda _, sent: offsets.append(sent.offset()))
    producer.flush(SECONDS)
    return offsets[0]


def next_order(broker: Broker) -> bytes:
    settings = {"bootstrap.servers": broker.get_bootstrap_server(), "group.id": "billing"}
    with contextlib.closing(Consumer(settings)) as consumer:
        consumer.subscribe(["orders"])
        return consumer.poll(SECONDS).value()


def process_of(data_dir: Path) -> Path | None:
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            words = (process / "cmdline").read_bytes().split(b"\0")
            if words[0].endswith(b"/gneiss") and b"--data_dir=" + bytes(data_dir) in words:
                return process
    return None


@pytest.mark.parametrize("_run", range(2))
def test_each_test_starts_from_the_seed(gneiss: Broker, _run: int) -> None:
    assert next_order(gneiss) == b"open"
    assert produce(gneiss) == 2


@pytest.mark.gneiss(seed=None, topics=["a", "b"], partitions=3, settings={"node.id": 7})
def test_the_closest_marker_wins(gneiss: Broker) -> None:
    cluster = Producer({"bootstrap.servers": gneiss.bootstrap_servers}).list_topics(timeout=SECONDS)
    assert {name: len(topic.partitions) for name, topic in cluster.topics.items()} == {
        "a": 3,
        "b": 3,
    }
    assert list(cluster.brokers) == [7]


def test_copies_of_a_snapshot_are_independent(gneiss: Broker, tmp_path: Path) -> None:
    snapshot = [*GNEISS, "snapshot", f"--data_dir={gneiss.data_dir}", f"--to={tmp_path}"]
    subprocess.run(snapshot, check=True)
    with Broker(snapshot=tmp_path) as first:
        assert (next_order(first), produce(first)) == (b"open", 2)
        with Broker(snapshot=tmp_path) as second:
            assert (next_order(second), produce(second)) == (b"open", 2)


def test_an_export_is_a_seed(gneiss: Broker, tmp_path: Path) -> None:
    produce(gneiss)
    export = [*GNEISS, "export", "--bootstrap-server", gneiss.bootstrap_servers]
    (tmp_path / "seed.yaml").write_bytes(subprocess.check_output(export))
    with Broker(seed=tmp_path / "seed.yaml") as copy:
        assert produce(copy) == 3


def test_the_console_is_served(gneiss: Broker) -> None:
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(f"{gneiss.http_url}/topics", timeout=SECONDS) as response:
        assert b'"orders"' in response.read()


@pytest.mark.gneiss(schema_registry=True)
def test_the_registry_is_served(gneiss: Broker) -> None:
    request = urllib.request.Request(
        f"{gneiss.schema_registry_url}/subjects/orders-value/versions",
        b'{"schemaType": "PROTOBUF", "schema": "message Order {}"}',
        {"Content-Type": "application/json"},
    )
    without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with without_proxy.open(request, timeout=SECONDS) as response:
        assert b'"id":1' in response.read()
    test_only_the_runtime_comes_from_the_system(gneiss)


def test_only_the_runtime_comes_from_the_system(gneiss: Broker) -> None:
    maps = (process_of(gneiss.data_dir) / "maps").read_text().splitlines()
    outside = [line for line in maps if ".so" in line and "/pytest_gneiss/" not in line]
    names = {Path(line).name.split(".")[0].split("-")[0] for line in outside}
    assert {"ld", "libc", "libm"} <= names
    assert names <= {"ld", "libc", "libdl", "libgcc_s", "libm", "libpthread", "librt"}


def test_stop_is_complete_and_repeatable(gneiss: Broker) -> None:
    gneiss.stop()
    assert process_of(gneiss.data_dir) is None
    assert not gneiss.data_dir.exists()
    assert "started" in gneiss.log()


def test_a_killed_test_process_leaves_nothing() -> None:
    program = "import pytest_gneiss; print(pytest_gneiss.Broker().data_dir, flush=True); input()"
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen([sys.executable, "-c", program], process_group=0, **pipes) as child:
        data_dir = Path(child.stdout.readline().strip())
        assert process_of(data_dir) is not None
        os.killpg(child.pid, signal.SIGKILL)
    deadline = time.monotonic() + SECONDS
    while data_dir.parent.exists():
        assert time.monotonic() < deadline
        time.sleep(0.01)
    assert process_of(data_dir) is None


def test_a_failed_start_says_why() -> None:
    with pytest.raises(StartError, match=r"num\.partitions.*many"):
        Broker(settings={"num.partitions": "many"})
    with pytest.raises(StartError, match="no-such-snapshot"):
        Broker(snapshot="no-such-snapshot")
    with pytest.raises(ValueError, match="list the topics in the seed"):
        Broker(seed="orders.yaml", topics=["a"])


def test_reports_show_the_log_and_seed_errors(pytester: pytest.Pytester) -> None:
    pytester.makefile(".yaml", bad="topics:\n  - name: a\n    partitions: many")
    pytester.makepyfile("""
        import pytest
        @pytest.mark.gneiss(seed="bad.yaml")
        def test_bad_seed(gneiss): pass
        def test_fails(gneiss): assert False
    """)
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(errors=1, failed=1)
    result.stdout.fnmatch_lines(["*bad.yaml:3*partitions*", "*Broker log of gneiss*", "*started*"])
