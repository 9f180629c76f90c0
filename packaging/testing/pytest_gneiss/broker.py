# SPDX-License-Identifier: Apache-2.0
"""A broker process on a free port, with throw-away data."""

import json
import os
import re
import selectors
import shutil
import subprocess
import tempfile
from collections.abc import Iterable, Mapping
from pathlib import Path

BIN = Path(__file__).resolve().parent / "native" / "bin"
READY = re.compile(r"ready listeners=[^:]+://([^, ]+)\S* http=(\S+).*? data_dir=(.*)")
REGISTRY = re.compile(r" registry=([^, ]+)")


class StartError(RuntimeError):
    """The broker did not become ready. The message includes its log."""


class Broker:
    """A broker that is ready when the constructor returns. Use `with`, or call `stop`.

    Args:
        seed: a seed file or directory.
        snapshot: a snapshot, of which the broker gets a copy.
        topics: empty topics to create, instead of a seed.
        partitions: the partition count of `topics` and of automatically created topics.
        schema_registry: whether to serve the Schema Registry, at `schema_registry_url`.
        settings: broker settings by Kafka's names.
        timeout: how many seconds the start may take.

    Attributes:
        bootstrap_servers: host:port of the first listener.
        http_url: the console, its JSON API and the metrics.
        data_dir: the broker's data, removed by `stop`.
    """

    def __init__(
        self,
        *,
        seed: str | os.PathLike[str] | None = None,
        snapshot: str | os.PathLike[str] | None = None,
        topics: Iterable[str] = (),
        partitions: int = 1,
        schema_registry: bool = False,
        settings: Mapping[str, object] | None = None,
        timeout: float = 60,
    ) -> None:
        names = [topics] if isinstance(topics, str) else list(topics)
        if names and seed is not None:
            raise ValueError("topics cannot be combined with seed: list the topics in the seed")
        flags = [f"--set=num.partitions={partitions}"]
        if schema_registry:
            flags.append("--set=schema.registry.listeners=http://127.0.0.1:0")
        flags += [f"--set={name}={value}" for name, value in (settings or {}).items()]
        self._final_log: str | None = None
        self._directory = Path(tempfile.mkdtemp(prefix="gneiss-test-"))
        try:
            self._launch(flags, self._write_seed(names, partitions) if names else seed, snapshot)
        except BaseException:
            shutil.rmtree(self._directory)
            raise
        try:
            ready = self._wait_until_ready(timeout)
        except BaseException:
            self.stop()
            raise
        self.bootstrap_servers: str = ready[1]
        self.http_url = f"http://{ready[2]}"
        self.data_dir = Path(ready[3])
        self._registry = REGISTRY.search(ready[0])

    @property
    def schema_registry_url(self) -> str:
        """What serializers take as `schema.registry.url`."""
        if self._registry is None:
            raise AttributeError("the Schema Registry is off: pass schema_registry=True")
        return self._registry[1]

    def get_bootstrap_server(self) -> str:
        """`bootstrap_servers`, by the name that Testcontainers uses."""
        return self.bootstrap_servers

    def log(self) -> str:
        """What the broker has logged. Also available after `stop`."""
        if self._final_log is not None:
            return self._final_log
        try:
            return (self._directory / "broker.log").read_text("utf-8", "replace")
        except FileNotFoundError:
            return ""

    def stop(self) -> None:
        """Kills the broker and removes its data. Further calls do nothing."""
        if self._final_log is None:
            self._final_log = self.log()
            # Closing the pipe is not enough: a forked child of this process may hold it open.
            self._process.communicate(b"\n")

    def __enter__(self) -> "Broker":
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()

    def _write_seed(self, topics: list[str], partitions: int) -> Path:
        seed = self._directory / "topics.jsonl"
        lines = [json.dumps({"topic": topic, "partitions": partitions}) for topic in topics]
        seed.write_text("\n".join(lines), "utf-8")
        return seed

    def _launch(
        self,
        settings: list[str],
        seed: str | os.PathLike[str] | None,
        snapshot: str | os.PathLike[str] | None,
    ) -> None:
        if snapshot is None:
            data = [f"--data_dir={self._directory / 'data'}"]
        else:
            data = [f"--from={Path(snapshot)}", f"--scratch_dir={self._directory}"]
        if seed is not None:
            data.append(f"--seed={Path(seed)}")
        self._process = subprocess.Popen(
            [BIN / "test-broker", self._directory, *data, *settings],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            start_new_session=True,  # Ctrl-C in a debugger must not stop the broker
        )

    def _wait_until_ready(self, timeout: float) -> re.Match[str]:
        assert self._process.stdout is not None
        with selectors.DefaultSelector() as selector:
            selector.register(self._process.stdout, selectors.EVENT_READ)
            if not selector.select(timeout):
                raise StartError(f"the broker was not ready after {timeout} s:\n{self.log()}")
        ready = READY.match(os.fsdecode(self._process.stdout.readline()))
        if ready is None:
            raise StartError(f"the broker did not start:\n{self.log()}")
        return ready
