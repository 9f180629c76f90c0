# SPDX-License-Identifier: Apache-2.0
"""Each way to copy or move the model's topics, by its name in docs/copies.md."""

import contextlib
import pathlib
import re
from collections.abc import Callable, Iterable, Mapping, Sequence

from harness import backup, deployment, nodes
from harness.deployment import HOST, SECONDS, Deployment
from harness.event_topics import FAR, record
from harness.ports import hold_port
from harness.raw_producer import RawProducer, list_offset
from harness.waiting import wait_until
from model import TOPICS, Model, create_topics
from oracle import TOPIC_RESOURCE, Copy

SETTINGS = {
    "remote.log.storage.system.enable": "true",
    "remote.log.manager.task.interval.ms": "50",
    "gneiss.remote.backup": "true",
    "gneiss.remote.upload.interval.ms": "1000",
    "gneiss.remote.final.upload.timeout.ms": f"{SECONDS * 1000}",
    "log.retention.check.interval.ms": "100",
    "auto.create.topics.enable": "false",
    "group.share.assignment.interval.ms": "0",
}
REPLICA_COUNTS = (
    "default.replication.factor",
    "min.insync.replicas",
    "offsets.topic.replication.factor",
    "share.coordinator.state.topic.min.isr",
    "share.coordinator.state.topic.replication.factor",
)
INVALID_CONFIG, VOTER_ID = 40, 100


class Scene:
    """The brokers of one case. All of them stop when `stack` is closed."""

    model: Model

    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path) -> None:
        self.stack, self.folder = stack, folder

    def start(
        self, name: str, size: int = 1, bucket: str = "source", flags: Sequence[str] = ()
    ) -> Deployment:
        for made in (name, f"{bucket}-bucket"):
            (self.folder / made).mkdir(exist_ok=True)
        settings = SETTINGS | {"gneiss.remote.url": f"file://{self.folder}/{bucket}-bucket"}
        log_dirs = ("data",) if (self.folder / name / "node-1").exists() else ("data", "data-2")
        brokers = Deployment(
            self.stack, self.folder / name, size, settings, log_dirs=log_dirs, flags=flags
        )
        brokers.await_ready()
        return brokers

    def source(self, size: int = 1, flags: Sequence[str] = ()) -> Deployment:
        brokers = self.start("source", size, flags=flags)
        create_topics(brokers)
        self.model = Model(self.stack, brokers)
        return brokers

    def written(self) -> int:
        """The writer goes on."""
        return self.model.writer.await_progress()

    def all_written(self) -> int:
        self.model.writer.await_progress()
        return self.model.writer.stop()


def tool(brokers: Deployment, *arguments: str) -> str:
    done = brokers.run(*arguments)
    assert done.returncode == 0, f"{arguments}: {done.returncode}\n{done.stdout}{done.stderr}"
    return done.stdout


def renamed(topics: Iterable[str] = TOPICS) -> dict[str, str]:
    return {topic: f"{topic}-copy" for topic in topics}


def set_config(brokers: Deployment, topic: str, name: str, value: str) -> None:
    configs = [{"Name": name, "Value": value}]
    resource = {"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "Configs": configs}
    brokers.call("IncrementalAlterConfigs", 1, Resources=[resource])


def reassign(brokers: Deployment, topics: Iterable[str], replicas: list[int]) -> None:
    wanted = [{"Name": topic, "Partitions": [{"Replicas": replicas}]} for topic in topics]
    brokers.call("AlterPartitionReassignments", 0, Topics=wanted)
    wait_until(
        lambda: not brokers.call("ListPartitionReassignments", 0, Topics=None)["Topics"],
        "the reassignment",
        SECONDS,
    )


def reassignment(scene: Scene) -> Copy:
    brokers = scene.source(3)
    reassign(brokers, TOPICS, [2])
    return Copy(brokers, scene.all_written())


def move_between_disks(scene: Scene) -> Copy:
    def topics_by_directory() -> dict[str, set[str]]:
        results = brokers.call("DescribeLogDirs", 4, Topics=None)["Results"]
        return {one["LogDir"]: {topic["Name"] for topic in one["Topics"]} for one in results}

    brokers = scene.source()
    before = topics_by_directory()
    swapped = dict(zip(before, reversed(before.values()), strict=True))
    moves = [
        {"Path": path, "Topics": [{"Name": topic, "Partitions": [0]} for topic in topics]}
        for path, topics in swapped.items()
    ]
    brokers.call("AlterReplicaLogDirs", 2, Dirs=moves)
    wait_until(lambda: topics_by_directory() == swapped, "the moves", SECONDS)
    return Copy(brokers, scene.all_written())


def snapshot(scene: Scene) -> Copy:
    brokers, written = scene.source(), scene.written()
    to = scene.folder / "copy/node-1/data"
    to.parent.mkdir(parents=True)
    tool(brokers, "snapshot", brokers.data_flag(brokers.nodes[0]), f"--to={to}")
    return Copy(scene.start("copy"), written)


def clone(scene: Scene) -> Copy:
    brokers, written, names = scene.source(), scene.written(), {}
    for topic, name in renamed().items():
        configs = [{"Name": "gneiss.clone.source", "Value": topic}]
        new = {"Name": name, "NumPartitions": -1, "ReplicationFactor": -1, "Configs": configs}
        response = brokers.call("CreateTopics", 7, allowed=[INVALID_CONFIG], Topics=[new])
        if not response["Topics"][0]["ErrorCode"]:
            names[topic] = name
    return Copy(brokers, written, names)


def upload_beside_open_transaction(brokers: Deployment) -> None:
    problems = backup.report(brokers.bootstrap, "now")["problems"]
    assert problems and all("an open transaction" in one for one in problems), problems


def restore(scene: Scene) -> Copy:
    brokers, written = scene.source(), scene.written()
    upload_beside_open_transaction(brokers)
    scene.written()
    brokers.nodes[0].kill()
    return Copy(scene.start("copy", flags=["--restore", "--take_over"]), written)


def undo_deletion(scene: Scene, size: int, names: Mapping[str, str]) -> Copy:
    brokers = scene.source(size)
    # The final upload gets half of the request's time, and what it has not reached is lost.
    brokers.call(
        "DeleteTopics", 5, seconds=SECONDS, TopicNames=list(TOPICS), TimeoutMs=SECONDS * 1000
    )
    written = scene.model.writer.stop()
    for topic, name in names.items():
        output = backup.run(brokers.bootstrap, "undo", topic, f"--as={name}")
        log = scene.model.logs.get(topic)
        assert ("has aborted" in output) == bool(log and log.open), output
    return Copy(brokers, written, dict(names))


def undo_expired(scene: Scene) -> Copy:
    brokers, written = scene.source(), scene.written()
    names = renamed(topic for topic in TOPICS if "cleanup.policy" not in TOPICS[topic])
    del names["due"]  # which has no records
    upload_beside_open_transaction(brokers)
    for topic, name in names.items():
        scene.model.delete_records(topic, -1)
        log = scene.model.logs.get(topic)
        arguments = ["undo", topic, "--expired", f"--as={name}"]
        backup.run(brokers.bootstrap, "now", f"--topic={topic}")
        # Those behind the open transaction were deleted before they could be uploaded.
        backup.run(brokers.bootstrap, *arguments, codes=(2,) if log and log.open else (0, 2))
    return Copy(brokers, written, names, {"events": 0})


def undo_replaced(scene: Scene) -> Copy:
    first = scene.start("first")
    create_topics(first)
    backup.run(first.bootstrap, "now")
    second = scene.start("second", flags=["--restore", "--take_over"])
    scene.model = Model(scene.stack, second)
    written = scene.written()
    upload_beside_open_transaction(second)
    second.nodes[0].stop()
    backup.run(first.bootstrap, "take-back")
    names = renamed(topic for topic in TOPICS if topic != "due")
    for topic in names:  # an empty log replaces nothing
        at = FAR if "gneiss.delay.target" in TOPICS[topic] else None
        RawProducer(first.call).send(topic, record("own", at=at))
    backup.run(first.bootstrap, "now")
    for topic, name in names.items():
        backup.run(first.bootstrap, "undo", topic, "--replaced", f"--as={name}")
    return Copy(first, written, names, {"events": 0})


def set_aside_restore(scene: Scene) -> Copy:
    """A removed replica is set aside if only one stays."""
    brokers, written = scene.source(3), scene.written()
    reassign(brokers, TOPICS, [1, 2])
    reassign(brokers, TOPICS, [2])
    data, names = brokers.data_flag(brokers.nodes[0]), renamed(set(TOPICS) - {"due"})

    def listed() -> set[str]:
        return set(re.findall(r"[a-z]+", tool(brokers, "set-aside", "list", data)))

    wait_until(lambda: names.keys() <= listed(), "the entries", SECONDS)
    for topic, name in names.items():
        tool(brokers, "set-aside", "restore", topic, f"--topic={name}", data)
    return Copy(brokers, written, names)


def export_and_seed(scene: Scene) -> Copy:
    brokers, written = scene.source(), scene.written()
    seed = scene.folder / "seed.yaml"
    export = brokers.run("export", "--bootstrap-server", brokers.bootstrap)
    assert export.returncode == 2 and "an open transaction" in export.stderr, export.stderr
    seed.write_text(export.stdout)
    return Copy(scene.start("copy", bucket="copy", flags=[f"--seed={seed}"]), written)


def mirror_with_promotion(scene: Scene) -> Copy:
    def modes() -> set[str]:
        keys = {"ResourceType": TOPIC_RESOURCE, "ConfigurationKeys": ["gneiss.upstream"]}
        asked = [{"ResourceName": topic, **keys} for topic in TOPICS]
        results = copy.call("DescribeConfigs", 4, Resources=asked)["Results"]
        return {one["Configs"][0]["Value"] for one in results}

    flags = [f"--upstream={scene.source().bootstrap}", "--set=upstream.mirror.topics=.*"]
    copy = scene.start("copy", bucket="copy", flags=flags)
    wait_until(lambda: modes() == {"mirror"}, "the mirrors", SECONDS)
    written = scene.all_written()
    for topic in TOPICS:
        set_config(copy, topic, "gneiss.upstream", "promote")
    assert "promote" in modes(), "the promotion has not waited for the transaction"
    scene.model.commit_open_transaction()
    wait_until(lambda: modes() == {"none"}, "the promotions", SECONDS)
    return Copy(copy, written)


def forward(scene: Scene) -> Copy:
    def is_forwarded() -> bool:
        topics = brokers.call("OffsetFetch", 7, GroupId="gneiss.upstream", Topics=None)["Topics"]
        cursors = {one["Name"]: one["Partitions"][0]["CommittedOffset"] for one in topics}
        return all(cursors.get(one, 0) == list_offset(brokers.call, one) for one in names)

    names = {topic: topic for topic in TOPICS if topic not in ("tiered", "due")}
    copy, brokers = scene.start("copy", bucket="copy"), scene.source()
    (node,) = brokers.nodes
    node.stop()
    brokers.start(node, f"--upstream={copy.bootstrap}", "--set=upstream.forward.topics=.*")
    written = scene.all_written()
    scene.model.commit_open_transaction()
    wait_until(is_forwarded, "the cursors", SECONDS)
    assert "cannot set gneiss.upstream of tiered" in node.log.read_text()
    return Copy(copy, written, names)


def join(scene: Scene) -> Copy:
    def place(second: nodes.Place | None = None) -> nodes.Place:
        port = scene.stack.enter_context(hold_port(HOST)).getsockname()[1]
        return nodes.Place(VOTER_ID, scene.folder / "voter", HOST, port, port, None, second)

    brokers, at = scene.source(), place(place())
    for made in ("voter", "cluster-bucket"):
        (scene.folder / made).mkdir()
    settings = (
        SETTINGS
        | deployment.SETTINGS
        | {
            "gneiss.remote.url": f"file://{scene.folder}/cluster-bucket",
            "controller.quorum.voters": nodes.voters([at]),
            "controller.listener.names": "CONTROLLER",
            **dict.fromkeys(REPLICA_COUNTS, "1"),
        }
    )
    voter = nodes.gneiss_controller(at, nodes.voters([at]), settings)
    scene.stack.callback(voter.kill)
    voter.start()
    wait_until(lambda: "ready listeners=" in voter.log.read_text(), voter.log_tail, SECONDS)
    settings |= {"process.roles": "broker", "node.id": "1"}
    flags = ["--join", *(f"--set={name}={value}" for name, value in settings.items())]
    (node,) = brokers.nodes

    def assert_refused(reason: str) -> None:
        node.stop()
        brokers.start(node, *flags)
        assert node.wait() != 0 and reason in node.log_tail().splitlines()[-1], node.log_tail()
        brokers.start(node)

    assert_refused("is tiered")
    brokers.call("DeleteTopics", 5, TopicNames=["tiered"], TimeoutMs=30_000)
    assert_refused("transaction")
    scene.model.commit_open_transaction()
    node.stop()
    brokers.start(node, *flags)
    brokers.await_ready()
    reassign(brokers, ["__consumer_offsets"], [node.id])  # the oracle asks only that node
    return Copy(brokers, scene.all_written(), {one: one for one in TOPICS if one != "tiered"})


def standalone(scene: Scene) -> Copy:
    brokers = scene.source(3)
    node, *others = brokers.nodes
    node.stop()
    for other in others:
        other.kill()
        scene.stack.enter_context(brokers.without(other))
    brokers.start(node, "--standalone")
    return Copy(brokers, scene.all_written())


WAYS: dict[str, Callable[[Scene], Copy]] = {
    "reassignment": reassignment,
    "move between disks": move_between_disks,
    "snapshot": snapshot,
    "clone": clone,
    "restore": restore,
    "undo": lambda scene: undo_deletion(scene, 1, {topic: topic for topic in TOPICS}),
    "undo --as": lambda scene: undo_deletion(scene, 3, renamed()),
    "undo --expired": undo_expired,
    "undo --replaced": undo_replaced,
    "set-aside restore": set_aside_restore,
    "export and seed": export_and_seed,
    "mirror with promotion": mirror_with_promotion,
    "forward": forward,
    "--join": join,
    "--standalone": standalone,
}
