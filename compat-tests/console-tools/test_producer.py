# SPDX-License-Identifier: Apache-2.0
"""kafka-console-producer and kafka-producer-perf-test: the same results from Kafka's and ours."""

import pathlib
import signal
import subprocess
import tempfile
import unittest

from harness.broker_process import BrokerProcess
from harness.tools import ToolCase, command_of, native_program, nothing_done

LINES = [str(number) for number in range(100)]
KEYED = ("--reader-property", "parse.key=true")


def settings(*pairs: str) -> list[str]:
    return [f"--command-property={pair}" for pair in pairs]


class ProducerCase(ToolCase):
    def send(self, topic: str, lines: list[str], *arguments: str, expect: int = 0) -> str:
        """Returns stderr. It has its own process, since Kafka's tool flushes when the JVM exits."""
        with self.producer(topic, *arguments) as tool:
            errors = tool.communicate("".join(f"{line}\n" for line in lines), timeout=60)[1]
        self.assertEqual(tool.returncode, expect, errors)
        return errors

    def producer(self, topic: str, *arguments: str) -> subprocess.Popen[str]:
        target = ["--bootstrap-server", self.bootstrap, "--topic", topic]
        command = [*command_of("console-producer"), *target, *arguments]
        return subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE, text=True)

    def ends(self, topic: str) -> list[int]:
        lines = self.run_tool("get-offsets", "--topic", topic).split()
        return [int(line.rpartition(":")[2]) for line in lines]

    def read(self, topic: str, count: int, *arguments: str) -> list[str]:
        start = ("--partition", "0", "--offset", "earliest")
        return self.consume(topic, count, *arguments, start=start)


class ConsoleProducerTest(ProducerCase):
    def test_lines_without_keys_stay_in_one_partition(self) -> None:
        topic = self.create_topic(partitions=6)
        self.send(topic, LINES, *settings("ssl.truststore.location=/absent.jks"))
        self.assertEqual(sorted(self.ends(topic)), [0, 0, 0, 0, 0, 100])

    def test_keys_are_hashed_with_murmur2(self) -> None:
        topic = self.create_topic(partitions=5)
        self.send(topic, [f"{'é' * (i % 7)}{i}\tv" for i in range(500)], *KEYED)
        self.assertEqual(self.ends(topic), [92, 96, 94, 115, 103])

    def test_round_robin_ignores_keys(self) -> None:
        topic = self.create_topic(partitions=3)
        name = "partitioner.class=org.apache.kafka.clients.producer.RoundRobinPartitioner"
        self.send(topic, ["k\tv"] * 7, *KEYED, *settings(name))
        self.assertEqual(sorted(self.ends(topic)), [2, 2, 3])

    def test_oversized_records_are_reported(self) -> None:
        topic = self.create_topic(configs=["max.message.bytes=500"])
        # Otherwise Kafka's producer lets its second batch overtake the first, which is split.
        options = settings("max.in.flight.requests.per.connection=1")
        errors = self.send(
            topic,
            ["x" * 2**20, *LINES, "x" * 600],
            "--batch-size=600",
            *options,
            expect=nothing_done(),
        )
        self.assertEqual(errors.count("Error when sending message"), 2, errors)
        self.assertIn("The message is 1048664 bytes when serialized", errors)
        self.assertEqual(self.read(topic, 100), LINES)

    def test_sync_ends_at_the_first_error(self) -> None:
        topic = self.create_topic(configs=["cleanup.policy=compact"])
        errors = self.send(topic, LINES, "--sync", "--timeout", "0", expect=1)
        self.assertIn("InvalidRecordException", errors)

    def test_lines_before_a_malformed_one_are_sent(self) -> None:
        topic = self.unique("auto-created")
        self.assertIn("line number 2", self.send(topic, ["k\tv", "v"], *KEYED, expect=1))
        self.assertEqual(sum(self.ends(topic)), 1)

    def test_an_invalid_topic_is_logged(self) -> None:
        self.assertIn("InvalidTopicException", self.send("a/b", ["v"], expect=nothing_done()))

    def test_unusable_settings_are_refused(self) -> None:
        for pair in ("delivery.timeout.ms=2000", "partitioner.class=com.example.Mine"):
            self.assertIn(pair.partition("=")[0], self.send("t", [], *settings(pair), expect=1))


@unittest.skipUnless(native_program(), "too slow with a JVM per run")
class DeliveryTest(ProducerCase):
    def own_broker(self, config: str = "") -> BrokerProcess:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        command = [native_program().removesuffix("-tools"), "--http_address=127.0.0.1:0"]
        (folder / "server.properties").write_text(config)
        command.append(f"--config={folder}/server.properties")
        broker = BrokerProcess(command, folder / "data", folder / "log")
        broker.start()
        self.addCleanup(broker.kill)
        self.bootstrap = broker.bootstrap
        return broker

    def test_every_codec_and_acks(self) -> None:
        topic = self.create_topic()
        for codec, acks in {"gzip": "all", "snappy": "1", "lz4": "-1", "zstd": "0"}.items():
            self.send(topic, LINES, "--compression-codec", codec, "--request-required-acks", acks)
        self.assertEqual(self.read(topic, 400), LINES * 4)

    def test_only_the_oversized_records_are_lost(self) -> None:
        # Kafka 4.4's producer never separates the large record from the small ones after it. It
        # splits that batch until its sender thread overflows the stack, and loses the rest.
        topic = self.create_topic(configs=["max.message.bytes=500"])
        errors = self.send(topic, [*LINES, "x" * 600, "x" * 2**20, *LINES], expect=nothing_done())
        self.assertEqual(errors.count("Error when sending message"), 2, errors)
        self.assertIn("The message is 1048664 bytes when serialized", errors)
        self.assertEqual(self.read(topic, 200), LINES * 2)

    def test_max_block_may_be_shorter_than_linger(self) -> None:
        topic = self.create_topic()
        options = ("--max-block-ms=20000", "--timeout=600000", "--max-memory-bytes=1000")
        self.send(topic, LINES, *options)
        self.assertEqual(self.read(topic, 100), LINES)

    def test_a_topic_that_cannot_be_created_yet_is_waited_for(self) -> None:
        self.own_broker("default.replication.factor=3")
        self.assertIn(
            "not present in metadata",
            self.send("t", ["v"], "--max-block-ms=300", expect=nothing_done()),
        )

    def test_a_signal_flushes(self) -> None:
        topic = self.create_topic()
        with self.producer(topic, "--timeout=600000", *settings("max.request.size=200")) as tool:
            assert tool.stderr
            print("kept", "x" * 200, sep="\n", file=tool.stdin, flush=True)
            self.assertTrue(any("RecordTooLarge" in line for line in tool.stderr))
            tool.terminate()
            self.assertEqual(tool.wait(60), 128 + signal.SIGTERM)
        self.assertEqual(self.read(topic, 1), ["kept"])

    def test_a_restart_loses_and_repeats_nothing(self) -> None:
        broker, topic = self.own_broker(), self.create_topic()
        lines = [str(number) for number in range(30_000)]
        with self.producer(topic, "--batch-size=150") as tool:
            print(*lines[:-1], sep="\n", file=tool.stdin, flush=True)
            self.wait_until(lambda: self.ends(topic) != [0], "the first records")
            broker.kill()
            broker.start()
            self.assertNotIn("ERROR", tool.communicate(lines[-1], timeout=60)[1])
        self.assertEqual(self.ends(topic), [len(lines)])
        self.assertEqual(self.read(topic, len(lines)), lines)

    def test_records_time_out_without_a_broker(self) -> None:
        broker, topic = self.own_broker(), self.create_topic()
        with self.producer(topic, "--timeout=0", *settings("delivery.timeout.ms=1500")) as tool:
            print("first", file=tool.stdin, flush=True)
            self.wait_until(lambda: self.ends(topic) == [1], "the first record")
            broker.kill()
            self.assertIn("Expiring 1 record(s)", tool.communicate("second", timeout=60)[1])
        errors = self.send(topic, ["v"], "--max-block-ms=100", expect=nothing_done())
        self.assertIn("not present in metadata after 100 ms", errors)


class ProducerPerfTest(ProducerCase):
    def perf(self, topic: str, options: str, expect: int = 0) -> str:
        words = f"--topic {topic} --num-records 100 --throughput -1 {options}".split()
        return self.run_tool("producer-perf-test", *words, expect=expect)

    def test_summaries_and_metrics(self) -> None:
        topic = self.create_topic()
        options = "--record-size 13 --warmup 10 --print-metrics --producer-props acks=1 linger.ms=1"
        out = self.perf(topic, options)
        self.assertIn("Option --producer-props has been deprecated", out)
        self.assertRegex(out, r"\n100 records sent, \d+\.\d{6} .*99.9th.\n90 steady state records")
        self.assertRegex(out, r"record-send-total:\{client-id=perf-producer-client\} +: 100.000")
        self.assertRegex(" ".join(self.read(topic, 100)), r"^([A-Z]{13} ?){100}$")

    def test_transactions_are_committed(self) -> None:
        topic = self.create_topic()
        keys = "--key-distribution range --record-key-range 3"
        self.perf(topic, f"--payload-monotonic --transaction-duration-ms 1 {keys}")
        options = ("--isolation-level=read_committed", "--formatter-property=print.key=true")
        self.assertEqual(self.read(topic, 100, *options), [f"{i % 3}\t{i}" for i in range(100)])
        self.assertGreater(self.ends(topic)[0], 100)

    def test_payloads_come_from_a_file(self) -> None:
        topic = self.create_topic()
        with tempfile.NamedTemporaryFile("w") as file:
            print(";a,b;", end="", file=file, flush=True)
            out = self.perf(topic, f"--payload-file {file.name} --payload-delimiter [,;]")
        self.assertIn("Number of records read: 2", out)
        self.assertEqual(set(self.read(topic, 100)), {"a", "b"})

    def test_usage_errors(self) -> None:
        for options in ("0", "x", "1 stray", "1 --payload-monotonic", "1 --record-key-range 2"):
            self.perf("t", f"--record-size {options}", expect=1)
            self.assertRegex(self.stderr, r"kafka-producer-perf-test:\s+error:")
