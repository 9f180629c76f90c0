# SPDX-License-Identifier: Apache-2.0
"""The registry's store: crashes, log compaction, and moving in and out by the topic."""

import json

from confluent_kafka import Producer, TopicPartition
from confluent_kafka.admin import AdminClient

from harness.broker_process import BrokerProcess
from harness.case import DEADLINE_SECONDS
from harness.console_case import GNEISS
from harness.ports import reserve_port
from registry_case import RegistryCase, avro_record

ALTER = "configs --alter --topic _schemas --add-config"


def schema_record(subject: str, schema_id: int) -> tuple[str, str]:
    """As older versions of Confluent's registry write it."""
    key = {"subject": subject, "version": 1, "magic": 0, "keytype": "SCHEMA"}
    value = {"subject": subject, "version": 1, "id": schema_id, "schema": avro_record(subject)}
    return json.dumps(key), json.dumps(value)


class TopicTest(RegistryCase):
    def producer(self, settings: dict[str, str] | None = None) -> Producer:
        return Producer({"bootstrap.servers": self.bootstrap, "log_level": 0, **(settings or {})})

    def copy_in(self, producer: Producer, *records: tuple[str, str | None]) -> None:
        for key, value in records:
            producer.produce("_schemas", value, key)
        self.assertEqual(producer.flush(DEADLINE_SECONDS), 0)

    def copy_out(self) -> list[tuple[str, str | None]]:
        """REQUIRES: the topic has not been compacted."""
        end = int(self.tool("get-offsets --topic _schemas").rpartition(":")[2])
        text = self.tool(
            "console-consumer --topic _schemas --partition 0 --offset earliest "
            f"--max-messages {end} --formatter-property print.key=true"
        )
        pairs = (line.split("\t") for line in text.splitlines())
        return [(key, None if value == "null" else value) for key, value in pairs]

    def test_acknowledged_writes_survive_kill_9(self) -> None:
        self.start_registry()
        for number in range(1, 4):
            self.assertEqual(self.register("s", avro_record(f"f{number}")), number)
            before = self.call("GET /schemas")
            self.broker.kill()
            self.broker.start()
            self.assertEqual(self.call("GET /schemas"), before)

    def test_a_compacted_copy_keeps_ids_and_reuses_none(self) -> None:
        self.start_registry()
        for subject in "kept", "gone":
            self.register(subject, avro_record(subject))
        self.call("PUT /config/kept", {"compatibility": "FULL"})
        self.call("DELETE /subjects/gone")
        self.call("DELETE /subjects/gone?permanent=true")
        compacted = [(key, value) for key, value in dict(self.copy_out()).items() if value]
        self.assertIn(
            '{"keytype":"SCHEMA","subject":"kept","version":1,"magic":1}', dict(compacted)
        )

        self.start_registry()
        self.copy_in(self.producer(), *compacted)
        self.assertEqual(self.call("GET /subjects?deleted=true"), ["kept"])
        self.assertEqual(self.call("GET /schemas/ids/1")["schema"], avro_record("kept"))
        self.assertEqual(self.call("GET /config/kept")["compatibilityLevel"], "FULL")
        self.assertEqual(self.register("new", avro_record("new")), 3)

    def test_junk_and_aborted_records_are_skipped(self) -> None:
        self.start_registry({"transaction.state.log.num.partitions": 1})
        producer = self.producer({"transactional.id": "copy", "compression.type": "zstd"})
        producer.init_transactions(DEADLINE_SECONDS)
        producer.begin_transaction()
        self.copy_in(producer, schema_record("aborted", 90))
        producer.abort_transaction(DEADLINE_SECONDS)
        producer.begin_transaction()
        self.copy_in(producer, ("no json", "x"), schema_record("committed", 7))
        producer.commit_transaction(DEADLINE_SECONDS)
        subjects = self.wait_until(lambda: self.call("GET /subjects"), "the commit marker")
        self.assertEqual(subjects, ["committed"])
        self.assertEqual(self.register("new", avro_record("new")), 8)

    def test_a_topic_with_retention_is_read_only(self) -> None:
        self.start_registry()
        self.register("s", avro_record("a"))
        self.tool(f"{ALTER} cleanup.policy=delete")
        self.assertEqual(self.register("s", avro_record("a")), 1)
        message = self.assert_error(50001, "POST /subjects/s/versions", {"schema": avro_record()})
        self.assertIn("cleanup.policy=compact", message)
        self.tool(f"{ALTER} cleanup.policy=compact")
        self.assertEqual(self.register("s", avro_record()), 2)

    def test_deleting_the_topic_empties_the_registry(self) -> None:
        self.start_registry({"schema.registry.topic": "own"})
        self.register("old", avro_record("a"))
        self.tool("topics --delete --topic own")
        self.assertEqual(self.call("GET /subjects"), [])
        self.assertIn("has lost schemas", self.broker.log_tail())
        self.assertEqual(self.register("new", avro_record("b")), 2)
        self.assertEqual(self.tool("topics --list").split(), ["own"])

    def delete_records(self) -> None:
        self.tool(f"{ALTER} cleanup.policy=delete,retention.ms=-1")
        admin = AdminClient({"bootstrap.servers": self.bootstrap, "log_level": 0})
        for done in admin.delete_records([TopicPartition("_schemas", 0, -1)]).values():
            done.result(DEADLINE_SECONDS)

    def test_ids_outlive_their_records_and_a_crash(self) -> None:
        self.start_registry()
        self.copy_in(self.producer(), schema_record("copied", 7))
        self.assertEqual(self.register(":.c:s", '"int"'), 1)
        losses = [lambda: self.tool("topics --delete --topic _schemas"), self.delete_records]
        for number, lose in enumerate(losses):
            lose()
            self.broker.kill()
            self.broker.start()
            self.assertEqual(self.call("GET /subjects"), [])
            self.assertEqual(self.register("s", '"long"'), 8 + number)
            self.assertEqual(self.register(":.c:s", '"long"'), 2 + number)
        self.assertIn("DeleteRecords has removed", self.broker.log_tail())
        self.copy_in(self.producer(), schema_record("copied", 7))
        self.assertEqual(self.call("GET /schemas/ids/7")["schema"], avro_record("copied"))

    def test_lost_ids_are_not_reused_after_a_join(self) -> None:
        controller = f"127.0.0.1:{reserve_port('127.0.0.1')}"
        quorum = {
            "controller.quorum.voters": f"9@{controller}",
            "controller.listener.names": "CONTROLLER",
        }
        own = {"process.roles": "controller", "listeners": f"CONTROLLER://{controller}"}
        self.start({**quorum, **own, "node.id": 9})
        self.start_registry()
        self.assertEqual(self.register("s", '"int"'), 1)
        self.tool("topics --delete --topic _schemas")
        self.assertEqual(self.broker.stop(), 0)
        home = self.broker.log.parent
        settings = {**quorum, "process.roles": "broker", "schema.registry.listeners": self.url}
        flags = [f"--set={name}={value}" for name, value in {**settings, "node.id": 2}.items()]
        joined = BrokerProcess([*GNEISS, "--join", *flags], home / "data", home / "log")
        joined.start()
        self.addCleanup(joined.kill)
        self.assertEqual(self.register("s", '"long"'), 2)

    def test_an_operator_can_number_from_one_again(self) -> None:
        self.start_registry()
        self.copy_in(self.producer(), schema_record("copied", 2**31 - 2))
        self.assertEqual(self.register("s", '"int"'), 2**31 - 1)
        self.tool("topics --delete --topic _schemas")
        self.tool("configs --broker-defaults --alter --delete-config gneiss.schema.ids.1")
        self.broker.kill()
        self.broker.start()
        self.assertEqual(self.register("s", '"int"'), 1)

    def test_skipped_and_displacing_records_are_reported(self) -> None:
        def raced(seq: int, schema_id: int, schema: str) -> tuple[str, str]:
            key = {"keytype": "SCHEMA", "seq": seq, "subject": "r", "version": 1}
            return json.dumps(key), json.dumps({"id": schema_id, "schema": schema})

        self.start_registry()
        self.register("early", '"int"')
        producer = self.producer()
        self.copy_in(producer, schema_record("late", 1), ("junk", "x"))
        self.copy_in(producer, raced(9, 3, '"long"'), raced(9, 3, '"double"'))
        self.assertEqual(self.call("GET /subjects/r/versions/1")["schema"], '"long"')
        self.copy_in(producer, raced(11, 3, '"float"'), raced(12, 4, '"bytes"'))
        self.assertEqual(self.call("GET /subjects"), ["early", "r"])
        for warning in (
            "skipped: .* subject=late version=1 id=1 offset=1",
            "skipped: .* key=junk offset=2",
            "skipped: .* same seq subject=r version=1 id=3",
            "changes the schema of its id subject=r version=1 id=3",
            "displaces id 3 .* id=4",
        ):
            self.assertRegex(self.broker.log_tail(), warning)

    def test_settings(self) -> None:
        self.start_registry({"schema.registry.compatibility.level": "FULL"})
        self.assertEqual(self.call("GET /config")["compatibilityLevel"], "FULL")
        for name, value in ("topic", "a/b"), ("compatibility.level", "SOME"):
            with self.assertRaisesRegex(RuntimeError, f"schema.registry.{name}"):
                self.start_registry({f"schema.registry.{name}": value})
