#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""What TLS and ten thousand ACLs cost: the same load in plain text, by TLS, and with ACLs.

    bench/security.py [--rounds 3] [--only Gneiss]

Each is a broker of its own, which takes records of 1 KB as fast as it can and gives them back. The
cost is the broker's CPU time for a gigabyte. Beside it: that for a request to write to a thousand
topics.
"""

from __future__ import annotations

import argparse
import os
import pathlib
import shutil
import subprocess
import sys

from brokers import Command, Figures, print_spreads, run_in_turn
from harness.ports import free_port
from raw_client import Client, one_record_batch, produce_all
from workloads import Turn, flag_parser

AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
ACLS_PER_REQUEST = 1000
TOPIC, GROUP, CLUSTER = 2, 3, 4
LITERAL, ALL, ALLOW = 3, 2, 3
TOPICS, REQUESTS = 1000, 300


def make_certificate(directory: pathlib.Path) -> pathlib.Path:
    """A key and its certificate in one file, which is both key store and trust store."""
    key, certificate = directory / "key.pem", directory / "certificate.pem"
    openssl = ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-days", "2"]
    names = ["-subj", "/CN=127.0.0.1", "-addext", "subjectAltName=IP:127.0.0.1"]
    files = ["-keyout", str(key), "-out", str(certificate)]
    subprocess.run([*openssl, *names, *files], check=True, capture_output=True)
    store = directory / "store.pem"
    store.write_text(key.read_text() + certificate.read_text(), encoding="ascii")
    return store


def acl(kind: int, name: str, user: str) -> dict[str, object]:
    resource = {"ResourceType": kind, "ResourceName": name, "ResourcePatternType": LITERAL}
    return {
        **resource,
        "Principal": f"User:{user}",
        "Host": "*",
        "Operation": ALL,
        "PermissionType": ALLOW,
    }


def create_acls(port: int, count: int) -> None:
    """The load's own ones and, for others, so many more."""
    acls = [acl(TOPIC, f"of-others-{i}", f"user-{i}") for i in range(count)]
    acls += [acl(TOPIC, "*", "ANONYMOUS"), acl(GROUP, "*", "ANONYMOUS")]
    acls.append(acl(CLUSTER, "kafka-cluster", "ANONYMOUS"))
    client = Client(port)
    for at in range(0, len(acls), ACLS_PER_REQUEST):
        client.require("CreateAcls", 1, "Results", Creations=acls[at : at + ACLS_PER_REQUEST])


def request_for_many_topics(turn: Turn) -> float:
    """Milliseconds of the broker's CPU time."""
    client = Client(turn.broker.port)
    topics = {f"one-of-many-{i}": 1 for i in range(TOPICS)}
    partitions = [(topic, 0) for topic in topics]
    batch = one_record_batch(100)
    client.create(topics)
    produce_all(client, partitions, batch)
    with turn.watched():
        before = turn.broker.cpu_seconds()
        for _ in range(REQUESTS):
            if client.produce(partitions, batch):
                sys.exit("Produce was refused")
        return (turn.broker.cpu_seconds() - before) / REQUESTS * 1000


def measure(
    flags: argparse.Namespace, command: Command, directory: pathlib.Path, way: str
) -> Figures:
    """One broker under the load. `way`: how clients come to it."""
    directory.mkdir()
    settings, client, listeners = [], {}, "PLAINTEXT://127.0.0.1:{port}"
    if way == "TLS":
        store = make_certificate(directory)
        port = free_port()
        listeners += f",SSL://127.0.0.1:{port}"
        settings = [f"ssl.keystore.location={store}", "ssl.keystore.type=PEM"]
        trust = f"security.protocol=ssl,ssl.ca.location={directory / 'certificate.pem'}"
        client = {"client": trust, "bootstrap": f"127.0.0.1:{port}"}
    elif way == "ACLs":
        # Everybody is let in until there are ACLs: somebody has to create them.
        settings = [f"authorizer.class.name={AUTHORIZER}", "allow.everyone.if.no.acl.found=true"]
    own = ["--data_dir={dir}", f"--listeners={listeners}", *(f"--set={one}" for one in settings)]
    turn = Turn(flags, [*command, *own], str(directory))
    try:
        if way == "ACLs":
            create_acls(turn.broker.port, flags.acls)
        turn.warm_up()
        figures = {}
        for workload in ("produce", "consume"):
            load, cpu = turn.measure(workload=workload, records=flags.records, **client)
            gigabytes = flags.records * 1024 / 1e9
            figures[f"{way}: {workload}, MB/s"] = load["mb_per_s"]
            figures[f"{way}: {workload}, CPU s/GB"] = cpu / gigabytes
        if way != "TLS":
            figures[f"{way}: request for {TOPICS} topics, CPU ms"] = request_for_many_topics(turn)
        return figures
    finally:
        turn.close()
        shutil.rmtree(directory)  # or the next one shares the disk with its files
        os.sync()


def one_run(flags: argparse.Namespace, command: Command, directory: str) -> Figures:
    figures: Figures = {}
    for way in ("plain", "TLS", "ACLs"):
        figures |= measure(flags, command, pathlib.Path(directory, way), way)
    return figures


def main() -> None:
    parser = flag_parser(__doc__ or "", rounds=3)
    parser.add_argument("--acls", type=int, default=10_000)
    parser.add_argument("--records", type=int, default=2_000_000, help="of 1 KB, each way")
    flags = parser.parse_args()
    print_spreads(run_in_turn(flags, one_run, f"{flags.records} records, {flags.acls} ACLs"))


if __name__ == "__main__":
    main()
