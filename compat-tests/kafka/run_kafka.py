#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Runs the pinned Apache Kafka as one broker with its own controller, behind Gneiss's interface.

The same flags, the same `ready` line and the same stop on SIGTERM as Gneiss, so that whatever
drives one can drive the other:

    compat-tests/kafka/run_kafka.py --data_dir=DIR --listeners=PLAINTEXT://127.0.0.1:0
"""

import argparse
import os
import pathlib
import shlex
import signal
import socket
import struct
import subprocess
import sys
import time

ROOT = pathlib.Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT))

from harness import java_programs, packages
from harness.ports import reserve_port
from harness.process import WITH_PARENT

CLUSTER_ID = "Z25laXNzLWNvbXBhdC0wMQ"
START_SECONDS = 180

# One broker, so everything internal has one replica.
SETTINGS = {
    "process.roles": "broker,controller",
    "node.id": "1",
    "controller.listener.names": "CONTROLLER",
    "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,"
    "SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL",
    "offsets.topic.replication.factor": "1",
    "transaction.state.log.replication.factor": "1",
    "transaction.state.log.min.isr": "1",
    "share.coordinator.state.topic.replication.factor": "1",
    "share.coordinator.state.topic.min.isr": "1",
}


def main():
    flags = parse_flags()
    data_dirs = [pathlib.Path(name).resolve() for name in flags.data_dir.split(",")]
    for data_dir in data_dirs:
        data_dir.mkdir(parents=True, exist_ok=True)
    listeners = [with_port(listener) for listener in flags.listeners.split(",")]
    properties = write_properties(data_dirs, listeners, flags.set)
    work_dir = flags.work_dir or data_dirs[0]
    if flags.kafka_version:
        version = {"kafka.version": flags.kafka_version}
        classes = ["-cp", packages.classpath(work_dir, ROOT / "kafka" / "pom.xml", **version)]
    else:
        classes = java_programs.kafka_options(work_dir)
    options = [  # as for Kafka's own scripts
        option
        for name in ("KAFKA_JVM_PERFORMANCE_OPTS", "KAFKA_OPTS")
        for option in shlex.split(os.environ.get(name, ""))
    ]
    java = ["java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn", *options, *classes]
    if not (data_dirs[0] / "log" / "meta.properties").exists():
        subprocess.run(
            java + ["kafka.tools.StorageTool", "format", "-t", CLUSTER_ID, "-c", str(properties)],
            check=True,
            stdout=sys.stderr,
        )
    broker = subprocess.Popen(
        [*WITH_PARENT, *java, "-Xms1G", "-Xmx1G", "kafka.Kafka", str(properties)], stdout=sys.stderr
    )
    signal.signal(signal.SIGTERM, lambda *_: broker.terminate())
    host, port = listeners[0].partition("://")[2].rsplit(":", 1)
    wait_until_served(broker, host, int(port))
    print(f"ready listeners={','.join(listeners)} data_dir={flags.data_dir}", flush=True)
    code = broker.wait()
    # A JVM that ends in order after SIGTERM says 143.
    return 0 if code in (0, 128 + signal.SIGTERM) else 1


def parse_flags():
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--data_dir", required=True, help="may be a list, as log.dirs")
    parser.add_argument(
        "--listeners", default="PLAINTEXT://127.0.0.1:0", help="the first one without TLS"
    )
    parser.add_argument("--set", action="append", default=[], metavar="KEY=VALUE")
    parser.add_argument("--work_dir", help="where the list of fetched archives is kept")
    parser.add_argument("--kafka_version", help="another one than pom.xml has")
    return parser.parse_args()


def with_port(listener):
    """With a free port for port 0."""
    name, _, address = listener.partition("://")
    host, port = address.rsplit(":", 1)
    return f"{name}://{host}:{int(port) or reserve_port(host)}"


def write_properties(data_dirs, listeners, overrides):
    settings = dict(SETTINGS)
    controller = f"127.0.0.1:{reserve_port('127.0.0.1')}"
    settings["controller.quorum.voters"] = f"1@{controller}"
    settings["listeners"] = ",".join([*listeners, f"CONTROLLER://{controller}"])
    settings["advertised.listeners"] = ",".join(listeners)
    settings["log.dirs"] = ",".join(str(data_dir / "log") for data_dir in data_dirs)
    settings.update(override.split("=", 1) for override in overrides)
    path = data_dirs[0] / "server.properties"
    path.write_text(
        "".join(f"{key}={value}\n" for key, value in settings.items()), encoding="utf-8"
    )
    return path


def wait_until_served(broker, host, port):
    """Kafka opens its sockets last, so an answered ApiVersions means that everything is served."""
    request = struct.pack(">ihhih", 10, 18, 0, 1, -1)
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        if broker.poll() is not None:
            sys.exit(f"Kafka ended with exit code {broker.returncode} before it was ready")
        try:
            with socket.create_connection((host, port), timeout=5) as connection:
                connection.sendall(request)
                if len(connection.recv(8)) == 8:
                    return
        except OSError:
            pass
        time.sleep(0.1)
    broker.kill()
    sys.exit(f"Kafka was not ready after {START_SECONDS} s")


if __name__ == "__main__":
    sys.exit(main())
