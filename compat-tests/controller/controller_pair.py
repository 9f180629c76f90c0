# SPDX-License-Identifier: Apache-2.0
"""Kafka's controller and ours. Both get each request, and must respond and decide alike."""

import contextlib
import pathlib
import socket
import time
from collections.abc import Callable
from typing import Any

from harness import nodes, records
from harness.ports import hold_port
from harness.wire import ZERO_UUID, WireClient
from metadata_replay import Image, Record

CLUSTER_ID = "Z25laXNzLWNvbXBhdC0wMQ"
CONTROLLER_ID = 3001
METADATA_TOPIC_ID = "AAAAAAAAAAAAAAAAAAAAAQ"
HOST = "127.0.0.1"
WAIT_SECONDS = 120
RELEASES = {"3.3": 7, "4.4": 33}  # and their metadata.version
# Messages are in our own words, epochs are offsets, and the differential suite has the configs.
NOT_COMPARED = ("ErrorMessage", "BrokerEpoch", "Configs")

# A field of a request whose value each controller has chosen for itself.
Lookup = Callable[[Image], object]


def topic_id(name: str) -> Lookup:
    return lambda image: {one: key for key, one in image.topic_names.items()}.get(name, ZERO_UUID)


def broker_epoch(broker: int) -> Lookup:
    return lambda image: image.broker_epochs.get(broker, 0)


class Controller:
    def __init__(self, node: nodes.Node) -> None:
        self.image = Image()
        self._node = node
        self._client: WireClient | None = None
        self._epoch = 0

    def close(self) -> None:
        self._node.kill()
        if self._client:
            self._client.close()

    def call(self, api: str, version: int, fields: Record) -> Record:
        self._client = self._client or WireClient(self._node.place.address, "scripted")
        return dict(self._client.call(api, version, **self._resolve(fields)))

    def wait_for(self, condition: Callable[[Image], object]) -> None:
        deadline = time.monotonic() + WAIT_SECONDS
        while not condition(self.image):
            assert self._node.running and time.monotonic() < deadline, self._node.log_tail()
            time.sleep(0.05)
            with contextlib.suppress(ConnectionRefusedError):
                self.catch_up()

    def catch_up(self) -> None:
        position = {
            "CurrentLeaderEpoch": self._epoch,
            "FetchOffset": self.image.offset + 1,
            "LastFetchedEpoch": self._epoch if self.image.offset >= 0 else 0,
        }
        request = {"Topics": [{"TopicId": METADATA_TOPIC_ID, "Partitions": [position]}]}
        for topic in self.call("Fetch", 17, request)["Responses"]:
            fetched = topic["Partitions"][0]
            self._epoch = max(self._epoch, fetched["CurrentLeader"].get("LeaderEpoch", 0))
            for batch in records.batches(fetched["Records"] or b""):
                for _, value in [] if batch.is_control else batch.records:
                    self.image.replay(value or b"")
                self.image.offset = batch.next_offset - 1
        self.image.controllers.pop(CONTROLLER_ID, None)  # its own address and incarnation

    def comparable(self, value: Any) -> Any:
        """With topic names for ids, and structs in a fixed order."""
        if isinstance(value, dict):
            return {k: self.comparable(one) for k, one in value.items() if k not in NOT_COMPARED}
        if isinstance(value, list) and value and isinstance(value[0], dict):
            return sorted(map(self.comparable, value), key=repr)
        return self.image.topic_names.get(value, value) if isinstance(value, str) else value

    def _resolve(self, value: Any) -> Any:
        if isinstance(value, dict):
            return {name: self._resolve(one) for name, one in value.items()}
        if isinstance(value, list):
            return [self._resolve(one) for one in value]
        return value(self.image) if callable(value) else value


class ControllerPair:
    def __init__(
        self, stack: contextlib.ExitStack, folder: pathlib.Path, release: str, session_ms: int
    ) -> None:
        """`stack` stops them."""
        self.error_codes: set[int] = set()  # that both have responded with
        # What the scripted nodes register. Our controller connects to it.
        port = stack.enter_context(socket.create_server((HOST, 0), backlog=4096)).getsockname()[1]
        self.listeners = [{"Name": "PLAINTEXT", "Host": HOST, "Port": port}]
        settings = {
            "broker.session.timeout.ms": session_ms,
            "auto.leader.rebalance.enable": "false",
            "unclean.leader.election.interval.ms": 86_400_000,
            "controller.quorum.append.linger.ms": 0,
        }
        place = _place(stack, folder / "kafka")
        kafka = nodes.java_controller(place, nodes.voters([place]), settings)
        nodes.format_controllers([place], CLUSTER_ID, static=True, release=release)
        self._kafka = _start(stack, kafka)
        settings["gneiss.bootstrap.features"] = f"metadata.version={RELEASES[release]}"
        place = _place(stack, folder / "gneiss")
        ours = nodes.gneiss_controller(place, nodes.voters([place]), settings, CLUSTER_ID)
        self._ours = _start(stack, ours)
        self._compare("the bootstrap", {}, {}, {})

    @property
    def image(self) -> Image:
        return self._kafka.image

    def call(self, api: str, version: int, **fields: object) -> Record:
        before = {key: repr(value) for key, value in self.image.state().items()}
        responses = []
        for controller in (self._kafka, self._ours):
            response = controller.call(api, version, fields)
            controller.catch_up()
            responses.append(controller.comparable(response))
        self._compare(f"{api} v{version} {fields}", before, *responses)
        self._note_error_codes(responses[0])
        return responses[0]

    def wait_for(self, condition: Callable[[Image], object]) -> None:
        self._kafka.wait_for(condition)
        self._ours.wait_for(condition)
        self._compare("a timeout", {}, {}, {})

    def _compare(self, cause: str, before: dict[object, str], kafkas: Record, ours: Record) -> None:
        expected = {**self._kafka.image.state(), "response": kafkas}
        actual = {**self._ours.image.state(), "response": ours}
        differences = [
            f"{key}\n before: {before.get(key)}\n"
            f" Kafka:  {expected.get(key)}\n Gneiss: {actual.get(key)}"
            for key in expected | actual
            if expected.get(key) != actual.get(key)
        ]
        assert not differences, "\n".join([f"after {cause}:", *differences])

    def _note_error_codes(self, struct: Record) -> None:
        self.error_codes.add(struct.get("ErrorCode", 0))
        for field in struct.values():
            for element in field if isinstance(field, list) else []:
                if isinstance(element, dict):
                    self._note_error_codes(element)


def _place(stack: contextlib.ExitStack, folder: pathlib.Path) -> nodes.Place:
    folder.mkdir()
    port = stack.enter_context(hold_port(HOST)).getsockname()[1]
    return nodes.Place(CONTROLLER_ID, folder, HOST, port, port)


def _start(stack: contextlib.ExitStack, node: nodes.Node) -> Controller:
    controller = stack.enter_context(contextlib.closing(Controller(node)))
    node.start()
    controller.wait_for(lambda image: image.features)
    return controller
