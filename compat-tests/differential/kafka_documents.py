# SPDX-License-Identifier: Apache-2.0
"""Kafka's documents of earlier runs, so that it need not be started and asked the same again."""

import hashlib
import pathlib
import shutil

ROOT = pathlib.Path(__file__).resolve().parents[2]
# What a document depends on: Kafka's pinned version, its settings, the cases and their clients.
INPUTS = (
    "compat-tests/console-tools",
    "compat-tests/differential",
    "compat-tests/harness",
    "compat-tests/kafka",
    "protocol/schema",
)
SUFFIXES = {".gks", ".java", ".py", ".xml"}


class KafkaDocuments:
    def __init__(self, work_dir: str) -> None:
        digest = hashlib.sha256()
        for path in sorted(path for folder in INPUTS for path in (ROOT / folder).rglob("*")):
            if path.suffix in SUFFIXES:
                digest.update(path.read_bytes())
        self._folder = pathlib.Path(work_dir, "kafka-documents", digest.hexdigest()[:16])

    def find(self, name: str) -> pathlib.Path | None:
        path = self._folder / name
        return path if path.exists() else None

    def keep(self, name: str, document: pathlib.Path) -> None:
        """Only one that has passed the comparison: a disturbed run must not fail all later ones."""
        self._folder.mkdir(parents=True, exist_ok=True)
        partial = self._folder / f"{name}.partial"
        shutil.copyfile(document, partial)
        partial.rename(self._folder / name)
