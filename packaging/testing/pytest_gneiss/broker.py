# SPDX-License-Identifier: Apache-2.0
"""A broker process on a free port, with throw-away data."""

import json
import os
import re
from collections.abc import Iterable, Mapping
from pathlib import Path

from .faults import Faults
from .process import BIN, Process, StartError

__all__ = ["BIN", "Broker", "StartError"]

REGISTRY = re.compile(r" registry=([^, ]+)")


class Broker:
    """A broker that is ready when the constructor returns. Use `with`, or call `stop`.

    Args:
        seed: a seed file or directory.
        snapshot: a snapshot, of which the broker gets a copy.
        topics: empty topics to create, instead of a seed.
        partitions: the partition count of `topics` and of automatically created topics.
        schema_registry: whether to serve the Schema Registry, at `schema_registry_url`.
        faults: whether clients connect through a proxy that injects `faults`.
        settings: broker settings by Kafka's names.
        timeout: how many seconds the start may take.

    Attributes:
        bootstrap_servers: host:port of the first listener, or of the proxy.
        direct_bootstrap_servers: the same without the proxy.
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
        faults: bool = False,
        settings: Mapping[str, object] | None = None,
        timeout: float = 60,
    ) -> None:
        names = [topics] if isinstance(topics, str) else list(topics)
        if names and seed is not None:
            raise ValueError("topics cannot be combined with seed: list the topics in the seed")
        flags = [f"--set=num.partitions={partitions}"]
        flags.append(f"--set=log.flush.interval.messages={2**63 - 1}")  # tests need no fsync
        if schema_registry:
            flags.append("--set=schema.registry.listeners=http://127.0.0.1:0")
        flags += [f"--set={name}={value}" for name, value in (settings or {}).items()]

        def flags_in(directory: Path) -> list[str]:
            own_seed = _write_seed(directory, names, partitions) if names else seed
            return _data_flags(directory, own_seed, snapshot) + flags

        self._processes = [Process(flags_in, timeout)]
        ready = self._processes[0].ready
        self.direct_bootstrap_servers: str = ready[1]
        self.http_url = f"http://{ready[2]}"
        self.data_dir = Path(ready[3])
        self._registry = REGISTRY.search(ready[0])
        try:
            if faults:
                self._processes.append(
                    Process(lambda _: ["--faults", f"--proxy={ready[1]}"], timeout)
                )
        except BaseException:
            self.stop()
            raise
        self.bootstrap_servers: str = self._processes[-1].ready[1]

    @property
    def faults(self) -> Faults:
        """The rules for the clients of `bootstrap_servers`."""
        if len(self._processes) == 1:
            raise AttributeError("fault injection is off: pass faults=True")
        return Faults(self._processes[1].ready[2])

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
        return "".join(process.log() for process in self._processes)

    def stop(self) -> None:
        """Kills the broker and removes its data. Further calls do nothing."""
        for process in reversed(self._processes):
            process.stop()

    def __enter__(self) -> Broker:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def _write_seed(directory: Path, topics: list[str], partitions: int) -> Path:
    seed = directory / "topics.jsonl"
    lines = [json.dumps({"topic": topic, "partitions": partitions}) for topic in topics]
    seed.write_text("\n".join(lines), "utf-8")
    return seed


def _data_flags(
    directory: Path, seed: str | os.PathLike[str] | None, snapshot: str | os.PathLike[str] | None
) -> list[str]:
    if snapshot is None:
        data = [f"--data_dir={directory / 'data'}"]
    else:
        data = [f"--from={Path(snapshot)}", f"--scratch_dir={directory}"]
    return data if seed is None else [*data, f"--seed={Path(seed)}"]
