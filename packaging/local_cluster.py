#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs three combined broker and controller nodes on 127.0.0.1 until Ctrl-C.

The first run writes DIR/node-N.properties. Later runs use those files as they find them.
"""

import argparse
import contextlib
import os
import pathlib
import re
import select
import shlex
import signal
import socket
import subprocess
import sys
import time

HOST = "127.0.0.1"
NODE_IDS = (1, 2, 3)
CONTROLLER_PORT_OFFSET = 100
STOP_SECONDS = 60
ISR_SECONDS = 30
ISR_POLL_SECONDS = 0.05
LOG_TAIL_LINES = 5
STOP_SIGNALS = (signal.SIGINT, signal.SIGTERM, signal.SIGHUP)


def reserve_port(wanted: int) -> int:
    """Until this process ends, the system does not pick it for others. A node can listen on it."""
    with socket.socket() as holder:
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            holder.bind((HOST, wanted))
        except (OSError, OverflowError) as error:
            sys.exit(f"cannot listen on port {wanted}: {error}; choose another --port")
        port = int(holder.getsockname()[1])
        holder.detach()
    return port


def choose_ports(first: int) -> list[int]:
    """Of the brokers, then of the controllers. Exits if one is in use."""
    return [
        reserve_port(first + offset + index if first else 0)
        for offset in (0, CONTROLLER_PORT_OFFSET)
        for index in range(len(NODE_IDS))
    ]


def write_configs(files: list[pathlib.Path], first_port: int) -> None:
    ports = choose_ports(first_port)
    controllers = dict(zip(NODE_IDS, ports[len(NODE_IDS) :], strict=True))
    voters = ",".join(f"{node}@{HOST}:{port}" for node, port in controllers.items())
    for node, file, port in zip(NODE_IDS, files, ports, strict=False):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(
            "process.roles=broker,controller\n"
            f"node.id={node}\n"
            f"controller.quorum.voters={voters}\n"
            "controller.listener.names=CONTROLLER\n"
            f"listeners=PLAINTEXT://{HOST}:{port},CONTROLLER://{HOST}:{controllers[node]}\n",
            encoding="utf-8",
        )


class Node:
    def __init__(self, program: str, config: pathlib.Path) -> None:
        self.name = config.stem
        self.log = config.with_suffix(".log")
        self.command = [program, f"--config={config}", f"--data_dir={config.with_suffix('')}"]
        self.command.append(f"--http_address={HOST}:0")
        self.console = ""
        self.address = ""  # of its first listener, once it is ready
        self._stdout, pipe = os.pipe()
        with self.log.open("ab") as log:
            # It gets exactly one stop signal: from this program, or when this program is killed.
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "TERM", *self.command],
                stdin=subprocess.DEVNULL,
                stdout=pipe,
                stderr=log,
                start_new_session=True,
            )
        os.close(pipe)

    def fileno(self) -> int:
        return self._stdout

    def read_output(self) -> bool:
        """Returns False once the node has exited."""
        output = os.read(self._stdout, select.PIPE_BUF)
        if ready := re.search(rb"ready listeners=\w+://([^,\s]+)\S* http=(\S+)", output):
            self.address = ready[1].decode()
            self.console = f"http://{ready[2].decode()}/"
        return bool(output)


def next_exited(nodes: list[Node]) -> list[Node]:
    """Waits until any of them prints or exits."""
    readable, _, _ = select.select(nodes, [], [])
    return [node for node in readable if not node.read_output()]


def wait_for_full_isr(program: str, servers: str) -> None:
    """After a restart, writes with acks=all fail until the followers have rejoined the ISR."""
    command = [program, "topics", f"--bootstrap-server={servers}", "--describe"]
    deadline = time.monotonic() + ISR_SECONDS
    with contextlib.suppress(subprocess.SubprocessError):  # such as a listener with SASL
        while subprocess.check_output(
            [*command, "--under-replicated-partitions"],
            stderr=subprocess.DEVNULL,
            timeout=deadline - time.monotonic(),
        ):
            time.sleep(ISR_POLL_SECONDS)


def supervise(program: str, nodes: list[Node]) -> None:
    """Returns if a node does not start, or when all have exited."""
    while not all(node.address for node in nodes):
        if failed := next_exited(nodes):
            lines = failed[0].log.read_text(errors="replace").splitlines()[-LOG_TAIL_LINES:]
            print(f"{failed[0].name} did not start:", *lines, sep="\n", file=sys.stderr)
            return
    servers = ",".join(node.address for node in nodes)
    wait_for_full_isr(program, servers)
    print(f"ready bootstrap.servers={servers}", flush=True)
    print("console at", *(node.console for node in nodes), flush=True)
    running = list(nodes)
    while running:
        for node in next_exited(running):
            running.remove(node)
            print(f"{node.name} has exited; to restart it: {shlex.join(node.command)}", flush=True)


def stop(nodes: list[Node]) -> None:
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)
    for node in nodes:
        node.process.terminate()
    for node in nodes:
        try:
            node.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            node.process.kill()
            node.process.wait()
            print(f"{node.name} did not stop in {STOP_SECONDS} s: killed", file=sys.stderr)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the path of gneiss")
    parser.add_argument(
        "--dir", type=pathlib.Path, default="gneiss-cluster", help="for settings, data and logs"
    )
    parser.add_argument(
        "--port",
        type=int,
        default=9092,
        help="of the first broker of a new cluster; controllers are 100 higher; 0: any free ports",
    )
    arguments = parser.parse_args()
    configs = [arguments.dir / f"node-{node}.properties" for node in NODE_IDS]
    if not any(config.exists() for config in configs):
        write_configs(configs, arguments.port)
    for number in STOP_SIGNALS:
        signal.signal(number, signal.default_int_handler)
    nodes = []
    try:
        for config in configs:
            nodes.append(node := Node(arguments.program, config))
            print(f"{node.name} pid={node.process.pid} log={node.log}", flush=True)
        supervise(arguments.program, nodes)
    except KeyboardInterrupt:
        return 0
    finally:
        stop(nodes)
    return 1


if __name__ == "__main__":
    sys.exit(main())
