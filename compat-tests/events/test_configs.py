# SPDX-License-Identifier: Apache-2.0
"""Which topics can be created and changed, and by whom."""

import contextlib
import functools

from events_case import (
    INVALID_CONFIG,
    POLICY_VIOLATION,
    TOPIC_RESOURCE,
    UNSUPPORTED_VERSION,
    EventsCase,
    await_equal,
    wait_for,
)
from harness import share
from harness.console_case import LOGIN, WRITABLE
from harness.event_topics import CONDITIONAL, KEY_ORDER, delay_to
from harness.nodes import new_uuid
from harness.ports import reserve_port
from harness.wire import WireClient

NOT_CONTROLLER = 41
KINDS = (CONDITIONAL, delay_to("jobs"), KEY_ORDER)


class ConfigsTest(EventsCase):
    def test_creation_is_refused_with_the_reason(self) -> None:
        self.assert_not_created({"gneiss.conditional.append": "true"}, "retention.ms")
        self.assert_not_created({"gneiss.delay.target": "jobs"}, "cleanup.policy")
        for policy in ("delete", "compact,delete"):
            self.assert_not_created(delay_to("jobs") | {"cleanup.policy": policy}, "cleanup.policy")
        for target in ("__consumer_offsets", "__transaction_state", share.STATE_TOPIC, "a b"):
            self.assert_not_created(delay_to(target), "gneiss.delay.target")

    def test_a_delay_topic_cannot_be_a_target(self) -> None:
        self.assert_not_created(delay_to(self.create(delay_to("jobs"))), "not be a delay topic")
        response = self.brokers.try_create("itself", delay_to("itself"))
        self.assertEqual(response["ErrorCode"], INVALID_CONFIG)

    def test_no_default_of_the_broker_removes_events_of_a_new_topic(self) -> None:
        brokers = self.start({"log.retention.bytes": "1", "log.cleanup.policy": "compact,delete"})
        topic = self.create(CONDITIONAL | {"retention.bytes": "5"})
        kept = [{"Name": "retention.ms", "Value": "-1"}]
        replaced = [{"ResourceType": TOPIC_RESOURCE, "ResourceName": topic, "Configs": kept}]
        brokers.call("AlterConfigs", 2, Resources=replaced)
        await_equal(lambda: brokers.configs(topic)["retention.bytes"], "-1")
        self.assertEqual(brokers.configs(topic)["cleanup.policy"], "delete")
        warning = "removes events of a conditional topic"
        self.assertNotIn(warning, brokers.first.log_tail(1 << 20))
        as_in_0_5_0 = self.create(CONDITIONAL | {"gneiss.conditional.own.retention": "false"})
        self.assertEqual(brokers.configs(as_in_0_5_0)["retention.bytes"], "1")
        advice = "set the topic's cleanup.policy=delete and retention.bytes=-1"
        line = f"{warning} topic={as_in_0_5_0}: {advice}"
        wait_for(lambda: line in brokers.first.log_tail(), line)

    def test_the_configs_never_change(self) -> None:
        brokers, ordinary = self.brokers, self.create({"cleanup.policy": "compact"})
        for configs in KINDS:
            topic, (name, value) = self.create(configs), next(iter(configs.items()))
            self.assertEqual(brokers.alter(ordinary, name, value), {INVALID_CONFIG})
            for other in ("false", None):
                self.assertEqual(brokers.alter(topic, name, other), {INVALID_CONFIG})
            self.assertFalse(brokers.alter(topic, name, value))
            self.assertFalse(brokers.alter(topic, "max.message.bytes", "5000"))
            everything = [{"ResourceType": TOPIC_RESOURCE, "ResourceName": topic}]
            brokers.final_call("AlterConfigs", 2, Resources=everything)  # refused, or keeps them
            self.create()  # all nodes have applied the earlier changes too
            self.assertLessEqual(configs.items(), brokers.configs(topic).items())

    def test_retention_cannot_be_made_to_remove_timers(self) -> None:
        timers = self.create(delay_to("jobs"))
        for policy in ("delete", "compact,delete", None):
            self.assertEqual(self.brokers.alter(timers, "cleanup.policy", policy), {INVALID_CONFIG})

    def test_flush_messages_is_1_by_default(self) -> None:
        kinds = [*KINDS, CONDITIONAL | {"flush.messages": "7"}]
        found = [self.brokers.configs(self.create(one))["flush.messages"] for one in kinds]
        self.assertEqual(found, ["1", "1", str(2**63 - 1), "7"])

    def test_partitions_cannot_be_added(self) -> None:
        for configs in KINDS[:2]:
            more = [{"Name": self.create(configs), "Count": 2, "Assignments": None}]
            response = self.brokers.final_call("CreatePartitions", 3, Topics=more, TimeoutMs=9000)
            self.assertEqual(share.errors(response), {POLICY_VIOLATION})

    def test_acls(self) -> None:
        brokers = self.start(LOGIN | WRITABLE)

        def status(path: str, body: object = None) -> int:
            response = brokers.request(brokers.nodes[-1], path, body, "eve")
            return 0 if response.status == 503 else response.status

        def allow(operation: str, *resources: str) -> None:
            rule = ["--allow-principal=User:eve", f"--operation={operation}", *resources]
            brokers.tool("acls", f"--bootstrap-server={brokers.bootstrap}", "--add", *rule)

        queue = self.create_queue("aa")
        self.assert_acquires(self.join(queue), 0)
        allow("Describe", "--topic=*", "--group=*")
        allow("Create", "--topic=*")
        wait_for(lambda: status("/topics", {"name": "jobs"}) in (201, 409), "the ACLs")
        create = functools.partial(
            status, "/topics", {"name": "timers", "configs": delay_to("jobs")}
        )
        self.assertEqual(wait_for(create, "a response"), 403)
        self.assertNotIn("timers", brokers.topics())
        allow("Write", "--topic=jobs")
        wait_for(lambda: create() in (201, 409), "the creation")
        for topic, route in (
            ("timers", "timers"),
            (queue, f"blocked?group={queue}"),
            (self.create(CONDITIONAL), "records?key=a&key_index=true&isolation=read_committed"),
        ):
            read = functools.partial(status, f"/topics/{topic}/{route}")
            await_equal(read, 403)
            allow("Read", f"--topic={topic}")
            await_equal(read, 200)


class ConfigsClusterTest(ConfigsTest):
    size = 3

    def register_older_broker(self) -> int:
        """Broker 9, with all features but gneiss.events. Returns the error code."""
        features = self.brokers.call(
            "ApiVersions", 3, ClientSoftwareName="t", ClientSoftwareVersion="1"
        )
        request = {
            "BrokerId": 9,
            "ClusterId": self.brokers.call("Metadata", 12)["ClusterId"],
            "IncarnationId": new_uuid(),
            "LogDirs": [new_uuid()],
            "Listeners": [{"Name": "PLAINTEXT", "Host": "127.0.0.1", "Port": reserve_port()}],
            "Features": [
                {"Name": one["Name"], "MaxSupportedVersion": one["MaxVersionLevel"]}
                for one in features["FinalizedFeatures"]
            ],
        }

        def codes() -> set[int]:
            address = self.brokers.controller_first()[0].place.controller.address
            with contextlib.closing(WireClient(address, "test")) as client:
                return {client.call("BrokerRegistration", 4, **request)["ErrorCode"]} - {
                    NOT_CONTROLLER
                }

        return wait_for(codes, "the active controller").pop()

    def test_rule_11_these_topics_and_older_brokers_exclude_each_other(self) -> None:
        for configs in KINDS:
            self.create(configs)
            self.assertEqual(self.register_older_broker(), UNSUPPORTED_VERSION)
            self.delete_topics(self.brokers)
        self.assertEqual(self.register_older_broker(), 0)
        self.addCleanup(self.brokers.call, "UnregisterBroker", 0, BrokerId=9)
        for configs in KINDS:
            self.assert_not_created(configs, r"[Bb]roker 9")
