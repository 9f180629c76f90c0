#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Conditional append, delayed delivery and order by key, on one broker with 100-byte values.

conditions  rate, latency, a key's history, memory, restart and rebuild
timers      rate and lateness beside pending timers, memory, restart and rebuild
order       share consumers on one partition, with 1000 keys and with one
workers     one and eight default Java workers, with 200 keys and jobs of 10 ms
baseline    history, paced conditions and rebuild, in turn with the broker of --baseline
nats        conditions in turn with NATS JetStream's, without fsync and with it
"""

import argparse
import contextlib
import functools
import http.client
import json
import os
import pathlib
import re
import shutil
import signal
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator

import brokers
import machine
from brokers import ROOT, Broker, Figures, Loaded, PeakMemory
from harness import packages, share
from harness.ports import free_port
from harness.process import WITH_PARENT, Process
from harness.waiting import wait_until
from raw_client import Client

PARTITIONS = 4
ENTITIES = 50
FSYNC = {"flush.messages": "1"}
CONDITIONAL = {"gneiss.conditional.append": "true", "retention.ms": "-1"}


@functools.cache
def load_program() -> str:
    return str(packages.go_program(ROOT / "build/compat", ROOT / "bench/events_load"))


def load(server: Loaded, workload: str, **flags: object) -> Figures:
    return brokers.load(load_program(), server, workload=workload, **flags)


def show(what: str, figures: Figures) -> None:
    text = ", ".join(f"{value:.2f} {unit}" for unit, value in figures.items())
    print(f"{what}: {text}", flush=True)


@contextlib.contextmanager
def gneiss(flags: argparse.Namespace, data: pathlib.Path, *more: str) -> Iterator[Broker]:
    """Ends with kill -9."""
    broker = Broker([flags.gneiss, *more], data)
    yield broker
    broker.kill()


def create(broker: Broker, configs: dict[str, str], topic: str = "bench") -> None:
    share.create_topic(Client(broker.port).call, topic, PARTITIONS, configs)


def restart(flags: argparse.Namespace, data: pathlib.Path, workload: str, **probe: object) -> None:
    """From the start of the process until 64 random keys have been served."""
    for what in ("serving after kill -9", "serving after a rebuild of the index"):
        started = time.monotonic()
        with gneiss(flags, data) as broker, PeakMemory(broker) as peak:
            load(broker, workload, **probe)
            show(what, {"s": time.monotonic() - started, "MB at most": peak.mb})
        shutil.rmtree(data / "key-index")


def get(connection: http.client.HTTPConnection, path: str) -> tuple[int, bytes]:
    connection.request("GET", path)
    response = connection.getresponse()
    return response.status, response.read()


def history_ms(connection: http.client.HTTPConnection, entity: int) -> float:
    """Until the last byte, without the parsing. 0.5.0 has only the console's route."""
    key = f"key=entity.{entity}"
    started = time.perf_counter()
    status, body = get(connection, f"/topics/bench/history?{key}")
    if status == http.HTTPStatus.NOT_FOUND:
        started = time.perf_counter()
        query = f"{key}&key_index=true&isolation=read_committed&limit=500"
        status, body = get(connection, f"/topics/bench/records?{query}")
    elapsed = time.perf_counter() - started
    if status != http.HTTPStatus.OK or len(json.loads(body)["records"]) != 100:
        sys.exit(f"entity.{entity} does not have 100 events: {status} {body[:200]!r}")
    return 1000 * elapsed


def histories(port: int) -> Figures:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        times = [history_ms(connection, entity) for entity in range(ENTITIES)]
    return {"history p50 ms": statistics.median(times), "history ms at most": max(times)}


def show_memory(ordinary: float, ours: float) -> None:
    show("peak anonymous memory", {"MB": ours, "MB more than ordinary": ours - ordinary})


def conditions(flags: argparse.Namespace, folder: pathlib.Path) -> None:
    keys = {"keys": flags.keys, "state": folder / "offsets"}
    run = {**keys, "workers": flags.writers, "duration": f"{flags.seconds}s"}
    peaks, port = [], free_port()
    for kind, configs in (("ordinary", FSYNC), ("conditional", CONDITIONAL)):
        address = f"--http_address=127.0.0.1:{port}"
        with gneiss(flags, folder / kind, address) as broker, PeakMemory(broker) as peak:
            create(broker, configs)
            show(f"{kind}, fill", load(broker, "fill", entities=ENTITIES, **keys))
            broker.settle()
            if kind == "conditional":
                show("100 events", histories(port))
            for name, rate in (("paced", flags.rate), ("full speed", 0)):
                os.sync()
                show(f"{kind}, {name}", load(broker, "conditions", rate=rate, **run))
        peaks.append(peak.mb)
    show_memory(*peaks)
    restart(flags, folder / "conditional", "conditions", **keys)


def timers(flags: argparse.Namespace, folder: pathlib.Path) -> None:
    with gneiss(flags, folder / "ordinary") as broker, PeakMemory(broker) as ordinary:
        create(broker, FSYNC | {"cleanup.policy": "compact"})
        show("ordinary, fill", load(broker, "pending", records=flags.pending))
    with gneiss(flags, folder / "delay") as broker, PeakMemory(broker) as peak:
        create(broker, {}, "target")
        create(broker, {"gneiss.delay.target": "target", "cleanup.policy": "compact"})
        show("delay, fill", load(broker, "pending", records=flags.pending))
        broker.settle()
        run = {"records": int(flags.rate * flags.seconds), "duration": f"{flags.seconds}s"}
        for name, rate in (("paced", flags.rate), ("all due at once", 0)):
            show(f"lateness and deliveries, {name}", load(broker, "timers", rate=rate, **run))
    show_memory(ordinary.mb, peak.mb)
    restart(flags, folder / "delay", "timers", records=64)


def order(flags: argparse.Namespace, folder: pathlib.Path) -> None:
    run = {"records": flags.jobs, "workers": flags.consumers, "duration": f"{flags.seconds}s"}
    joining = [f"--set=group.share.{one}heartbeat.interval.ms=200" for one in ("", "min.")]
    for keys in (1000, 1):
        with gneiss(flags, folder / str(keys), *joining) as broker:
            call = Client(broker.port).call
            share.create_topic(call, "bench", 1, {"gneiss.share.key.order": "true"})
            share.configure_group(call, "bench", {"share.auto.offset.reset": "earliest"})
            show(f"order by key, {keys} distinct", load(broker, "order", keys=keys, **run))


def workers(flags: argparse.Namespace, folder: pathlib.Path) -> None:
    command = brokers.java_load(str(ROOT / "build/compat"), "KeyWorkers")
    port = free_port()
    with gneiss(flags, folder / "data", f"--http_address=127.0.0.1:{port}") as broker:
        call, sent = Client(broker.port).call, 0.0
        for count in (1, 8):
            name, jobs = f"workers-{count}", int(flags.seconds * 100 * count)
            share.create_topic(call, name, 1, {"gneiss.share.key.order": "true"})
            share.configure_group(call, name, {"share.auto.offset.reset": "earliest"})
            arguments = [f"127.0.0.1:{broker.port}", name, str(count), str(jobs)]
            figures = json.loads(subprocess.check_output([*command, *arguments]))
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
                metrics = get(connection, "/metrics")[1].decode()
            (total,) = re.findall(r'gneiss_response_bytes_total\{api="ShareFetch"\} (.*)', metrics)
            figures["response bytes per byte of a job"] = (float(total) - sent) / (100 * jobs)
            sent = float(total)
            show(name, figures)


def baseline(flags: argparse.Namespace, folder: pathlib.Path) -> None:
    programs = {"today": flags.gneiss, "baseline": flags.baseline}
    port = free_port()

    def run(name: str, workload: str, broker: Broker, **more: object) -> Figures:
        return load(broker, workload, keys=flags.keys, state=folder / f"{name}.offsets", **more)

    def start(name: str) -> Broker:
        return Broker([programs[name], f"--http_address=127.0.0.1:{port}"], folder / name)

    for name in programs:
        broker = start(name)
        create(broker, CONDITIONAL)
        show(f"{name}, fill", run(name, "fill", broker, entities=ENTITIES))
        broker.settle()
        broker.stop()
    runs: dict[str, list[Figures]] = {name: [] for name in programs}
    paced = {"workers": flags.writers, "rate": flags.rate, "duration": f"{flags.seconds}s"}
    for number in range(flags.rounds):
        for name in sorted(programs, reverse=number % 2 == 1):
            shutil.rmtree(folder / name / "key-index")
            os.sync()
            started = time.monotonic()
            broker = start(name)
            run(name, "conditions", broker)
            figures = {"rebuild s": time.monotonic() - started}
            broker.settle()
            figures["rebuild and its compactions, CPU s"] = broker.cpu_seconds()
            os.sync()
            runs[name].append(figures | histories(port) | run(name, "conditions", broker, **paced))
            broker.stop()
    brokers.print_spreads(runs)


class Nats(Process):
    name = "NATS"

    def __init__(self, program: str, folder: pathlib.Path, fsync: bool) -> None:
        self.port = free_port()
        config = folder / f"nats-{fsync}.conf"
        sync = ", sync_interval: always" if fsync else ""
        config.write_text(
            f'listen: "127.0.0.1:{self.port}"\njetstream {{store_dir: "{folder}"{sync}}}\n'
        )
        super().__init__([*WITH_PARENT, program, "-c", str(config)], config.with_suffix(".log"))
        self.spawn()
        wait_until(lambda: "Server is ready" in self.log_tail(), self.log_tail, 120)

    def close(self) -> None:
        self.process.terminate()
        self.process.wait()


def nats(flags: argparse.Namespace, folder: pathlib.Path) -> None:
    def run(name: str, workload: str, **more: object) -> Figures:
        os.sync()
        keys = {"keys": flags.nats_keys, "state": folder / f"{name}.offsets"}
        figures = load(servers[name], workload, nats=name == "NATS", **keys, **more)
        if name == "Gneiss":
            broker.settle()  # its compactions must not slow NATS
        return figures

    with gneiss(flags, folder / "data") as broker:
        create(broker, CONDITIONAL)
        for fsync in (False, True):
            interval = 1 if fsync else sys.maxsize
            Client(broker.port).set_config(["bench"], "flush.messages", str(interval))
            with contextlib.closing(Nats(flags.nats_server, folder, fsync)) as other:
                servers: dict[str, Loaded] = {"Gneiss": broker, "NATS": other}
                for name in () if fsync else servers:
                    show(f"{name}, fill", run(name, "fill"))
                for writers in (flags.writers, 1):
                    size = {"workers": writers, "duration": f"{flags.seconds / flags.rounds}s"}
                    runs: dict[str, list[Figures]] = {name: [] for name in servers}
                    for number in range(flags.rounds):
                        for name in sorted(servers, reverse=number % 2 == 1):
                            runs[name].append(run(name, "conditions", **size))
                    print(f"\n{'with' if fsync else 'without'} fsync, {writers} in flight")
                    brokers.print_spreads(runs)
                    sys.stdout.flush()


def main() -> None:
    parts = {part.__name__: part for part in (conditions, timers, order, workers, baseline, nats)}
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--gneiss", default=str(ROOT / "build/bin/gneiss"))
    parser.add_argument("--nats_server", default="nats-server")
    parser.add_argument("--baseline", help="the gneiss of another release")
    parser.add_argument("--dir", default=str(ROOT / "build"), help="where the data is kept")
    parser.add_argument("--parts", nargs="+", choices=parts)
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--nats_keys", type=int, default=1_000_000, help="for both servers")
    parser.add_argument("--pending", type=int, default=10_000_000, help="timers")
    parser.add_argument("--jobs", type=int, default=1_000_000, help="the share group's backlog")
    parser.add_argument("--writers", type=int, default=256, help="conditions in flight")
    parser.add_argument("--consumers", type=int, default=4)
    parser.add_argument("--rate", type=int, default=20_000, help="of the paced loads")
    parser.add_argument("--seconds", type=float, default=9, help="of each load, over all rounds")
    parser.add_argument("--rounds", type=int, default=3, help="beside NATS or the baseline")
    flags = parser.parse_args()
    flags.parts = flags.parts or [name for name in parts if name != "baseline" or flags.baseline]
    if "baseline" in flags.parts and not flags.baseline:
        parser.error("the part baseline needs --baseline")
    if "nats" in flags.parts and not shutil.which(flags.nats_server):
        parser.error("the part nats needs --nats_server")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("stopped"))
    load_program()
    print(machine.describe())
    for name in flags.parts:
        print(f"\n## {name}", flush=True)
        with brokers.data_directory(flags) as directory:
            parts[name](flags, pathlib.Path(directory))


if __name__ == "__main__":
    main()
