# SPDX-License-Identifier: Apache-2.0
"""What the cases of share groups have in common: a topic, a group and members for each case."""

import contextlib
import functools
from collections.abc import Iterator
from typing import Any

import transactions_run
from harness import records, share
from harness.wire import WireClient
from transaction_talk import TransactionConversation

WAIT_MS = 20_000  # of a fetch that expects records
SETTINGS = {
    **transactions_run.SETTINGS,
    "share.coordinator.state.topic.num.partitions": "1",
    "group.share.min.record.lock.duration.ms": "1000",
    # Nothing expires on a busy machine unless a case asks for it.
    "group.share.record.lock.duration.ms": "600000",
    "group.share.max.record.lock.duration.ms": "600000",
    "group.share.session.timeout.ms": "600000",
    "group.share.max.session.timeout.ms": "600000",
    "share.coordinator.write.timeout.ms": "30000",
    "group.share.assignment.interval.ms": "0",
    "group.share.assignor.offload.enable": "false",
}


class ShareConversation(TransactionConversation):
    """Error codes are compared, not their messages. Records show as their batches' offsets."""

    name = ""  # of the case's topic and of its group
    _is_recording = True

    def prepare(self, settings: dict[str, str] | None = None, partitions: int = 1) -> None:
        self.name = self.new_topic(partitions)
        for key, value in {"share.auto.offset.reset": "earliest", **(settings or {})}.items():
            self.configure_group(self.name, key, value)

    @property
    def topic_id(self) -> str:
        return self.topic_ids[self.name]

    def member(self, name: str, client: WireClient | None = None) -> share.ShareMember:
        call = functools.partial(self._call_on, client or self._connect(), name)
        return share.ShareMember(call, self.name, name, self.topic_id)

    def joined(self, name: str, client: WireClient | None = None) -> share.ShareMember:
        """With an open session. REQUIRES: no record is available."""
        member = self.member(name, client)
        with self.unrecorded():  # Kafka needs more requests for it
            self.wait_for(lambda: bool(member.poll_assignment(self.name)), "an assignment")
            self.wait_for(lambda: not share.errors(member.fetch()), "a share session")
        return member

    def produce(self, *batch_sizes: int) -> None:
        for size in batch_sizes:
            share.checked(share.produce(self.ask, self.name, records.batch(size * [b"job"])))

    def drain(self, member: share.ShareMember, at_least: int = 0) -> None:
        """Acquires all that is available. Records the delivery counts, not each response."""
        found: dict[int, int] = {}

        def is_drained() -> bool:
            more = share.delivery_counts(share.checked(member.fetch(MaxWaitMs=50)))
            found.update(more)
            return not more and len(found) >= at_least

        with self.unrecorded():
            self.wait_for(is_drained, f"{at_least} records")
        self.note("drained", str(sorted(found.items())))

    def acquire_up_to(self, member: share.ShareMember, offset: int) -> dict[int, int]:
        """Like drain, where the number of records is not known: the lowest offsets come first."""
        found: dict[int, int] = {}

        def is_reached() -> bool:
            found.update(share.delivery_counts(share.checked(member.fetch())))
            return offset in found

        with self.unrecorded():
            self.wait_for(is_reached, f"offset {offset}")
        self.note("acquired", str(sorted(found.items())))
        return found

    def request(self, api: str, version: int, **fields: Any) -> Any:
        return self._call_on(self._asking, "admin", api, version, **fields)

    def note(self, what: str, value: object) -> None:
        self.record(self.numbered(what), "note", {"value": value})

    @contextlib.contextmanager
    def unrecorded(self) -> Iterator[None]:
        self._is_recording = False
        try:
            yield
        finally:
            self._is_recording = True

    def _call_on(self, client: WireClient, who: str, api: str, version: int, **fields: Any) -> Any:
        response = client.call(api, version, **fields)
        if self._is_recording:
            self.record(self.numbered(f"{who} {api}"), api, response)
        return response

    def _normal(self, api: str, name: str, value: Any) -> Any:
        if name.endswith("ErrorMessage"):
            return "<not compared>"
        if name == "Records" and value is not None:
            return str([(one.base_offset, one.next_offset - 1) for one in records.batches(value)])
        return super()._normal(api, name, value)


class ShareProgram(transactions_run.TransactionsProgram):
    conversation = ShareConversation
    at_once = 4

    def run(self) -> None:
        with contextlib.closing(ShareConversation("start", self._address, {})) as talk:
            talk.until(
                "FindCoordinator", 4, lambda one: not share.errors(one), CoordinatorKeys=["a"]
            )
            talk.prepare()
            talk.joined("first")  # the share coordinator is loaded from here on
        super().run()
