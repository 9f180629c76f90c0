# SPDX-License-Identifier: Apache-2.0
"""Workloads whose log is internal: offset commits, metadata changes and schemas.

Each write has its own key and is never retried, so that no later write can hide its loss.
"""

import json
from collections.abc import Iterable, Sequence
from typing import Any

from confluent_kafka import KafkaError

from harness.history import Entries
from harness.share import Call
from stall_client import Client, Endpoint
from stall_workload import Workload

COMMITTED_TOPIC = "quiet"
EXACT, ANY_NAME = 0, 2  # match types of DescribeClientQuotas


def commit_of(value: str) -> dict[str, Any]:
    """The fields of an offset commit, in a group of that name."""
    partitions = [{"CommittedOffset": 1, "CommittedMetadata": value}]
    return {"GroupId": value, "Topics": [{"Name": COMMITTED_TOPIC, "Partitions": partitions}]}


async def fetch_commits(call: Call, groups: Iterable[str], **fields: Any) -> Entries:
    topics = [{"Name": COMMITTED_TOPIC, "PartitionIndexes": [0]}]
    wanted = [{"GroupId": group, "Topics": topics} for group in groups]
    response = await call("OffsetFetch", 8, Groups=wanted, **fields)
    return {
        group["GroupId"]: topic["Partitions"][0]["Metadata"]
        for group in response["Groups"]
        for topic in group["Topics"]
        if topic["Partitions"][0]["CommittedOffset"] >= 0
    }


class StateWorkload(Workload):
    def __init__(self, name: str, endpoints: Sequence[Endpoint]) -> None:
        super().__init__(name, endpoints)
        self._newest: dict[Client, str] = {}

    def begin_write(self, client: Client) -> str:
        value = self._newest[client] = self.new_value()
        self.history.allowed.add(value)
        return value

    def in_flight(self) -> list[str]:
        return list(self._newest.values())


class OffsetCommits(StateWorkload):
    async def write(self, client: Client) -> None:
        value = self.begin_write(client)
        await client.call("OffsetCommit", 8, **commit_of(value))
        self.acknowledged(client, {value: value})

    async def read(self, client: Client) -> None:
        allowed = [KafkaError.NOT_COORDINATOR]
        self.saw(client, await fetch_commits(client.call, self.in_flight(), allowed=allowed))
        self.succeeded(client)

    async def check(self) -> list[str]:
        return [*self.history.check(await fetch_commits(self.admin.retry, self.history.allowed))]


class MetadataChanges(StateWorkload):
    """Client quotas, which are cheap in any number."""

    async def write(self, client: Client) -> None:
        client.rotate()
        value = await self._alter(client)
        self.acknowledged(client, {value: value})

    async def read(self, client: Client) -> None:
        for value in self.in_flight():
            self.saw(client, await self._describe(client, value))
        self.succeeded(client)

    async def check(self) -> list[str]:
        last = await self._alter(self.admin)
        wrong: list[str] = []
        for _ in self.endpoints:
            self.admin.rotate()
            while not await self._describe(self.admin, last):
                await self.pause()
            wrong += self.history.check(await self._describe(self.admin, None))
        return wrong

    async def _alter(self, client: Client) -> str:
        value = self.begin_write(client)
        entity = [{"EntityType": "client-id", "EntityName": value}]
        change = {"Entity": entity, "Ops": [{"Key": "producer_byte_rate", "Value": 1e9}]}
        await client.call("AlterClientQuotas", 1, Entries=[change])
        return value

    async def _describe(self, client: Client, name: str | None) -> Entries:
        wanted = {
            "EntityType": "client-id",
            "MatchType": EXACT if name else ANY_NAME,
            "Match": name,
        }
        response = await client.call("DescribeClientQuotas", 1, Components=[wanted])
        names = [one["Entity"][0]["EntityName"] for one in response["Entries"]]
        return {one: one for one in names}


class Schemas(StateWorkload):
    async def write(self, client: Client) -> None:
        client.rotate()
        value = self.begin_write(client)
        schema = json.dumps({"type": "fixed", "name": value, "size": 1})
        response = await client.registry(f"/subjects/{value}/versions", {"schema": schema})
        self.acknowledged(client, {response["id"]: value})

    async def read(self, client: Client) -> None:
        for value in self.in_flight():
            found = await client.registry(f"/subjects/{value}/versions/1")
            self.saw(client, self._by_id([found] if "id" in found else []))
            self.succeeded(client)
            await self.pause()

    async def check(self) -> list[str]:
        wrong: list[str] = []
        for _ in self.endpoints:
            self.admin.rotate()
            found: list[Any] = []
            while page := await self.admin.registry(f"/schemas?offset={len(found)}"):
                found += page
            wrong += self.history.check(self._by_id(found))
        return wrong

    def _by_id(self, versions: Iterable[Any]) -> Entries:
        return {one["id"]: json.loads(one["schema"])["name"] for one in versions}
