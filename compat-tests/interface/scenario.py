# SPDX-License-Identifier: Apache-2.0
"""Runs the files of scenarios/. README.md describes their steps."""

import contextlib
import http.client
import json
import os
import pathlib
import re
import shutil
import string
import subprocess
import tempfile
from typing import Any

import metrics
from harness import records, share
from harness.broker_process import BrokerProcess
from harness.case import DEADLINE_SECONDS
from harness.console_case import GNEISS, exchange
from harness.ports import reserve_port
from harness.waiting import wait_until
from harness.wire import WireClient
from masks import masked

HERE = pathlib.Path(__file__).resolve().parent
BIN = pathlib.Path(GNEISS[0]).parent
PADDING = re.compile(r" +(?=\t|$)|(?<=\S ) +")


def _parsed(text: str) -> Any:
    """JSON, or else lines, of which each may be JSON. The width of columns is left out."""
    try:
        return json.loads(text)
    except ValueError:
        lines = [PADDING.sub("", line) for line in text.splitlines()]
        return [_parsed(line) if line[:1] == "{" and len(lines) > 1 else line for line in lines]


class Scenario:
    """Its brokers and files last until `stack` is closed."""

    def __init__(self, stack: contextlib.ExitStack) -> None:
        self._stack = stack
        scratch = tempfile.TemporaryDirectory(dir=os.environ["COMPAT_WORK_DIR"])
        self._folder = pathlib.Path(stack.enter_context(scratch)).resolve()
        shutil.copytree(HERE / "inputs", self._folder, dirs_exist_ok=True)
        self._brokers: dict[str, BrokerProcess] = {}
        self._variables = {"PATH": f"{BIN}:{os.defpath}", "DIR": str(self._folder), "TZ": "UTC"}
        for name in ("RESERVED_1", "RESERVED_2", "RESERVED_3"):
            self._variables[name] = f"127.0.0.1:{reserve_port('127.0.0.1')}"
        version = self._shell("gneiss version").stdout.split()[-1]
        self._literals = {"dir": str(self._folder), "version": version}

    def run(self, name: str) -> dict[str, Any]:
        """The result of each step that has one, by its line."""
        text = (HERE / "scenarios" / f"{name}.txt").read_text(encoding="utf-8")
        results: dict[str, Any] = {}
        for line in re.findall("^[^#\n].*", re.sub("\n +", " ", text), re.MULTILINE):
            if (result := self.step(line)) is not None:
                key = " ".join(line.split()[:2]) if line.startswith(("start", "metrics")) else line
                while key in results:
                    key += " (again)"
                results[key] = self.masked(result)
        return results

    def step(self, line: str) -> Any:
        verb, _, rest = line.partition(" ")
        if verb.isupper():
            verb, rest = "http", line
        return getattr(self, "_" + verb.replace("$", "command"))(rest)

    def masked(self, value: object) -> Any:
        return masked(value, self._literals)

    def call(self, api: str, version: int, **fields: Any) -> Any:
        with contextlib.closing(WireClient(self._variables["ADDRESS"], "scenario")) as client:
            return client.call(api, version, **fields)

    def _start(self, line: str) -> object:
        name, *flags = (string.Template(one).substitute(self._variables) for one in line.split())
        command = [*GNEISS, "--config=server.properties", "--http_address=127.0.0.1:0", *flags]
        listeners = [] if "--listeners" in line else ["PLAINTEXT"]
        data = self._folder / name
        broker = BrokerProcess(command, data, f"{data}.log", listeners, self._folder)
        self._brokers[name] = broker
        self._stack.callback(broker.kill)
        broker.start()
        self._use(name)
        return self._ready

    def _use(self, name: str) -> None:
        broker = self._brokers[name]
        self._ready = dict(re.findall(r" (\w+)=((?<=data_dir=).*|\S+)", broker.ready_line))
        address = broker.bootstrap
        self._variables |= {"ADDRESS": address, "B": f"--bootstrap-server={address}"}

    def _stop(self, name: str) -> object:
        return {"exit": self._brokers[name].stop()}

    def _shell(self, line: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["timeout", str(DEADLINE_SECONDS), "bash", "-o", "pipefail", "-c", line],
            cwd=self._folder,
            env=self._variables,
            input="",
            capture_output=True,
            encoding="utf-8",
            errors="backslashreplace",
            check=False,
        )

    def _command(self, line: str) -> object:
        done = self._shell(line)
        result = {"exit": done.returncode, "stdout": _parsed(done.stdout)}
        if exceptions := re.findall(r"\w+Exception\b", done.stderr if done.returncode else ""):
            result["stderr"] = dict.fromkeys(exceptions, True)
        return result

    def _send(self, server: str, line: str) -> tuple[dict[str, object], str]:
        method, path, *body = line.replace("$DIR", str(self._folder)).split(" ", 2)
        address = self._ready[server].removeprefix("http://")
        connection = http.client.HTTPConnection(address, timeout=DEADLINE_SECONDS)
        data = body[0].encode() if body else None
        response = exchange(
            connection, method, path, data, "admin", {"Content-Type": "application/json"}
        )
        return {"status": response.status, "type": response.headers["Content-Type"]}, response.text

    def _http(self, line: str, server: str = "http") -> object:
        """Repeats a GET that has run into one of the broker's time limits."""

        def complete() -> object:
            head, text = self._send(server, line)
            is_partial = re.search(r'"done": ?false', text) and "limit=" not in line
            if line.startswith("GET") and (head["status"] == 503 or is_partial):
                raise LookupError(text)
            return head | {"body": _parsed(text)}

        return wait_until(complete, line, DEADLINE_SECONDS, retry_on=(LookupError,))

    def _registry(self, line: str) -> object:
        return self._http(line, "registry")

    def _metrics(self, line: str) -> object:
        name, *patterns = line.split()
        self._use(name)
        head, text = self._send("http", "GET /metrics")
        return head | metrics.families(text, "|".join(patterns))

    def _until(self, line: str) -> None:
        pattern, _, step = line.partition(" in ")

        def has_matched() -> bool:
            if not re.search(pattern, text := json.dumps(self.step(step))):
                raise LookupError(text)
            return True

        wait_until(has_matched, line, DEADLINE_SECONDS, retry_on=(LookupError,))

    def _pick(self, line: str) -> object:
        paths, _, step = line.partition(" of ")
        result, picked = self.step(step), {}
        for path in paths.split():
            picked[path] = result
            for key in path.split("."):
                picked[path] = picked[path][int(key) if key.isdigit() else key]
        return picked

    def _kafka(self, line: str) -> None:
        api, version, fields = line.split(" ", 2)
        wait_until(
            lambda: share.checked(self.call(api, int(version), **json.loads(fields))),
            line,
            DEADLINE_SECONDS,
            retry_on=(RuntimeError,),
        )

    def _transactional(self, topic: str) -> None:
        (state,) = self.call("DescribeTransactions", 0, TransactionalIds=[topic])[
            "TransactionStates"
        ]
        producer = state["ProducerId"], state["ProducerEpoch"]
        batch = records.batch([b"open"], 1000, *producer, 0, records.TRANSACTIONAL)
        data = [{"Name": topic, "PartitionData": [{"Records": batch}]}]
        share.checked(
            self.call(
                "Produce", 12, TransactionalId=topic, Acks=-1, TimeoutMs=30_000, TopicData=data
            )
        )

    def _stored(self, topic: str) -> object:
        wanted = [{"Topic": topic, "Partitions": [{"PartitionMaxBytes": 1 << 20}]}]
        (found,) = share.partitions_of(share.checked(self.call("Fetch", 12, Topics=wanted)))
        batches = records.batches(found["Records"])
        return [f"{key!r} {value!r}" for batch in batches for key, value in batch.records]
