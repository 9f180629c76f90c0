# SPDX-License-Identifier: Apache-2.0
"""One cell of the damage matrix: write, damage a file, and compare with the model."""

import contextlib
import dataclasses
import functools
import os
import pathlib
import random
import re
import shutil
import subprocess
from collections.abc import Callable

import file_kinds
from harness.control import why_not_ready
from harness.deployment import SECONDS, Deployment, UnavailableError
from harness.nodes import Node, kill_together
from harness.waiting import wait_until
from model import Model

# A standalone broker keeps records offline, or refuses to start, only after damage to these.
SOLE_COPIES = "store|store-wal|segment|sst-(?!state).*|metadata|metadata-(wal|sst)"
# A conditional topic and a delay topic make a case half as long again, so only these have them.
WITH_EVENT_TOPICS = "key-index.*|sst-(conditional|delay|state)|store|store-(wal|manifest)"
STARTING = re.compile("Error|Disconnected|is being opened")
SETTINGS = {
    "gneiss.log.scan.interval.ms": "0",
    "metadata.log.max.record.bytes.between.snapshots": "2000",  # a standalone broker gets an SST
}


@dataclasses.dataclass(frozen=True)
class Case:
    kind: file_kinds.Kind
    damage: str
    role: str
    state: str

    def __str__(self) -> str:
        return f"{self.kind.name}/{self.damage}/{self.role}/{self.state}"


class Scenario:
    def __init__(
        self, stack: contextlib.ExitStack, folder: pathlib.Path, case: Case, seed: int
    ) -> None:
        self._case = case
        self._choice = random.Random(f"{seed} {case}")
        self._is_alone = case.role == "standalone"
        bucket = {
            "remote.log.storage.system.enable": "true",
            "gneiss.remote.url": f"file://{folder}/bucket",
        }
        more = bucket if case.kind.name == "remote-owner" else {}
        if case.kind.is_compressed:
            more = {"gneiss.storage.compression": "zstd", "gneiss.storage.compression.lag.ms": "0"}
        if (case.kind.name, case.damage, case.state) == ("store", "delete", "all-killed"):
            more = {"min.insync.replicas": "2"}  # or the lost replica may be the last of the ISR
        self._nodes = Deployment(stack, folder, 1 if self._is_alone else 3, SETTINGS | more)
        self._victim = self._nodes.nodes[0]
        self._data = self._victim.place.folder / "data"
        self._older = folder / "older"
        self._nodes.await_ready()
        self._model = Model(self._nodes.call, bool(re.fullmatch(WITH_EVENT_TOPICS, case.kind.name)))
        self._may_look_like_power_cut = False
        self._synced_ends: dict[str, int] = {}
        self.done = "nothing"

    def run(self) -> str:
        """Returns the outcome in a word."""
        self._write()
        if self._case.kind.name == "segment":
            wait_until(self._suspend_with_segment, "an open segment", SECONDS, 0.5)
        victim, state = self._victim, self._case.state
        if state == "all-killed":
            kill_together(self._nodes.nodes)
        else:
            {"running": victim.sleep, "stopped": victim.stop, "killed": victim.kill}[state]()
        file_kinds.check_all_are_known(file_kinds.names_in(self._data))
        self._damage()
        if state == "running":
            victim.wake()
            if self._is_alone:
                self._unavailable()
            else:
                self._model.write_round()
                self._check_each_replica()
            self._stop()  # a start finds what a running broker does not read
        for node in self._nodes.nodes if state == "all-killed" else [victim]:
            self._nodes.start(node)
        outcome = self._check_standalone() if self._is_alone else self._check_healed()
        file_kinds.check_all_are_known(file_kinds.names_in(self._data))
        return outcome

    def _write(self) -> None:
        self._model.write_round()
        self._retry(lambda: self._check(self._victim))  # also builds its key index
        self._victim.stop()
        self._synced_ends = self._model.log_ends()
        self._keep_older_version()
        self._flush_with_ldb()
        self._nodes.start(self._victim)
        self._nodes.await_ready()
        if not self._is_alone:
            leader = self._nodes.nodes[self._case.role == "follower"]
            self._retry(lambda: self._nodes.elect(leader))
        self._model.write_round()
        if self._case.kind.is_compressed:
            files = functools.partial(self._case.kind.files, self._data)
            wait_until(files, "a compressed file", SECONDS, retry_on=(FileNotFoundError,))
        self._victim.sleep()
        if not any(map(pathlib.Path.is_dir, self._case.kind.files(self._data))):
            self._keep_older_version()
        self._victim.wake()
        self._model.write_round()

    def _suspend_with_segment(self) -> bool:
        """On a slow machine the partition counts as quiet, and RocksDB ingests its segment."""
        self._victim.sleep()
        if self._case.kind.files(self._data):
            return True
        self._victim.wake()
        self._model.write_large_record()
        return False

    def _keep_older_version(self) -> None:
        unused = shutil.ignore_patterns("reserve", "control.sock")
        shutil.copytree(self._data, self._older, ignore=unused, dirs_exist_ok=True)

    def _flush_with_ldb(self) -> None:
        """A broker writes these SSTs only after megabytes."""
        kind = self._case.kind
        if not kind.pattern.endswith("sst") or kind.is_compressed or kind.files(self._data):
            return
        ldb = pathlib.Path(os.environ["COMPAT_BUILD_DIR"], "bin/gneiss-ldb")
        family = kind.family or "default"
        for path in self._data.iterdir():
            if re.fullmatch(kind.pattern.partition("/")[0], path.name):
                command = [str(ldb), f"--db={path}", f"--column_family={family}", "compact"]
                subprocess.run(command, check=False, capture_output=True)  # one store has it

    def _damage(self) -> None:
        kind, damage = self._case.kind, self._case.damage
        files = kind.files(self._data)
        assert files, f"the workload has left no file of the kind {kind.name}"
        path = self._choice.choice([one for one in files if one.stat().st_size] or files)
        older = self._older / path.relative_to(self._data)
        self.done = f"{path.relative_to(self._data)}: "
        if path.is_dir():
            shutil.rmtree(path)
            if damage == "older":
                shutil.copytree(older, path)
        elif damage == "delete":
            path.unlink()
        else:
            # The same file earlier, or a predecessor with a lower number.
            versions = [one.read_bytes() for one in kind.files(self._older)]
            differing = [one for one in versions if one != path.read_bytes()]
            earlier = self._choice.choice(differing or [b""]) if damage == "older" else b""
            self.done += file_kinds.overwrite(path, damage, earlier, self._choice)
        # The newest records were never fsynced (docs/damage.md).
        is_unsynced = kind.name in ("store", "store-wal", "segment")
        self._may_look_like_power_cut = is_unsynced and self._case.state == "killed"

    def _stop(self) -> None:
        """A store that has failed ends it with 1, but never an abort does."""
        self._await_started()
        self._victim.process.terminate()
        code = self._victim.wait()
        assert code in (0, 1, 143), f"the broker has ended with {code}"

    def _retry(self, action: Callable[[], None]) -> None:
        def succeeds() -> bool:
            action()
            return True

        wait_until(succeeds, "the broker", SECONDS, retry_on=(UnavailableError,))

    def _check(self, node: Node) -> None:
        if not self._is_alone:
            self._nodes.elect(node)
        for check in self._model.checks(functools.partial(self._nodes.get, node)).values():
            check(functools.partial(self._nodes.ask, node))

    def _check_each_replica(self) -> None:
        for node in self._nodes.nodes:
            self._retry(functools.partial(self._check, node))

    def _check_healed(self) -> str:
        self._check_each_replica()
        self._model.commit_open_transaction()
        self._retry(lambda: self._check(self._victim))
        self._model.check_delivery()
        self._nodes.await_ready()
        if not self._is_alone:
            self._verify_replicas()
        return "healed"

    def _verify_replicas(self) -> None:
        address = f"--bootstrap-server={self._victim.place.address}"
        verify = functools.partial(self._nodes.run, "cluster", "verify", address)
        was_found = b"a file is damaged" in (self._victim.place.folder / "log").read_bytes()
        result = verify()
        # Reads need no index of an SST, so the checks may have passed before its repair has ended.
        if was_found and " is damaged" in result.stdout:
            wait_until(lambda: " is damaged" not in verify().stdout, "the repair", SECONDS)
            self._retry(lambda: self._nodes.elect(self._victim))
            result = verify()
        assert result.returncode == 0, result.stdout + result.stderr

    def _await_started(self) -> None:
        victim = self._victim
        wait_until(
            lambda: not victim.running or not STARTING.search(why_not_ready(victim)),
            "the start",
            SECONDS,
        )

    def _unavailable(self) -> list[str]:
        """Of a standalone broker. Everything else has to be right."""
        failed = []
        get = functools.partial(self._nodes.get, self._victim)
        for name, check in self._model.checks(get).items():
            try:
                check(functools.partial(self._nodes.ask, self._victim))
            except UnavailableError:
                failed.append(name)
        return failed

    def _has_asked_for_repair(self) -> bool:
        """In a line that names the file, or the directory that has lost one."""
        lines = self._victim.log.read_text(errors="replace").splitlines()
        remedy = re.compile("gneiss repair|snapshot|mounted")
        return any(
            remedy.search(one) and re.search(rf"{self._data}|\.open", one)
            for one in lines
            if not one.startswith("I")
        )

    def _check_standalone(self) -> str:
        self._await_started()
        try:
            if self._victim.running:
                wait_until(
                    lambda: not self._unavailable() or self._has_asked_for_repair(),
                    lambda: f"{self._unavailable()}, or a message that says what to do",
                    SECONDS,
                )
                if not self._has_asked_for_repair():
                    return self._check_healed()
        except AssertionError:
            if not self._may_look_like_power_cut:
                raise
            if not self._has_asked_for_repair():
                self._check_loss("")
                return "power-cut"
        assert self._has_asked_for_repair(), "the broker does not start, and does not say why"
        assert re.fullmatch(SOLE_COPIES, self._case.kind.name), "this can be rebuilt"
        return self._check_repair()

    def _check_repair(self) -> str:
        self._stop()
        repair = self._nodes.run("repair", f"--data_dir={self._data}")
        is_gone = self._case.damage == "delete" and self._case.kind.name in ("store", "metadata")
        if is_gone or "metadata cannot be repaired" in repair.stderr:
            return "needs-backup"
        has_lost = " lost " in repair.stdout or " offline " in repair.stdout
        assert repair.returncode == (2 if has_lost else 0), repair.stderr
        self._nodes.start(self._victim)
        self._nodes.await_ready()
        self._check_loss(repair.stdout)
        return "repaired"

    def _check_loss(self, report: str) -> None:
        """A record may be missing if that is reported, or if it was never fsynced."""
        log = self._victim.log.read_text(errors="replace")
        lost = re.findall(r"lost family=(\w+)\S* from_offset=(\d+) to_offset=(\d+)", report)
        lost += re.findall(r"set aside family=(\w+).* from=(\d+) to=(\d+)", log)

        def is_intact(topic: str, offset: int) -> bool:
            if self._may_look_like_power_cut and offset >= self._synced_ends[topic]:
                return False
            return not any(name == topic and int(a) <= offset <= int(b) for name, a, b in lost)

        self._model.check_after_loss(self._nodes.call, is_intact)
        get = functools.partial(self._nodes.get, self._victim)
        self._retry(lambda: self._model.check_index_after_loss(get, self._nodes.call))
