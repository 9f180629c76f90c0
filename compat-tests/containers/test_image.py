# SPDX-License-Identifier: Apache-2.0
"""The image by itself: what `docker run` gives."""

import pathlib
import subprocess
import tempfile

import docker
from confluent_kafka.admin import AdminClient

import image
from exchange import ExchangeCase

READY = b"Transitioning from RECOVERY to RUNNING"
STOP_SECONDS = 30
TOOLS = ("topics", "configs", "consumer-groups", "console-producer", "console-consumer", "acls")
TOOLS += ("get-offsets", "delete-records", "broker-api-versions", "cluster", "storage")
TOOLS += ("features", "groups", "log-dirs", "metadata-quorum", "transactions")
TOOLS += ("leader-election", "reassign-partitions", "producer-perf-test", "consumer-perf-test")
TOOLS += ("share-groups", "streams-groups", "console-share-consumer", "dead-letters")
TOOLS += ("streams-application-reset",)


class ImageTest(ExchangeCase):
    def setUp(self) -> None:
        self.engine = image.engine()

    def start(self, **options: object) -> docker.models.containers.Container:
        """Returns when the broker says that it serves."""
        container = image.start(
            self.engine, None, ports={"9092/tcp": ("127.0.0.1", None)}, **options
        )
        self.addCleanup(container.remove, force=True, v=True)
        log = b""
        for chunk in container.logs(stream=True, follow=True):
            log += chunk
            if READY in log:
                container.reload()
                return container
        self.fail(f"the broker did not start:\n{log.decode()}")

    def run_in(self, container: docker.models.containers.Container, *command: str) -> str:
        code, output = container.exec_run(list(command))
        self.assertEqual(code, 0, output.decode())
        return output.decode()

    def output_of(self, *command: str, **options: object) -> str:
        """Docker's own `run` removes the container before it has read the log."""
        container = image.start(self.engine, list(command), **options)
        self.addCleanup(container.remove, force=True, v=True)
        code = container.wait(timeout=STOP_SECONDS)["StatusCode"]
        output = container.logs().decode()
        self.assertEqual(code, 0, output)
        return output

    def test_without_settings_it_serves_as_a_common_user(self) -> None:
        container = self.start()
        self.assertNotEqual(self.run_in(container, "id", "-u").strip(), "0")
        self.run_in(container, "gneiss", "health")
        self.run_in(container, "test", "-s", "/usr/lib/ssl/certs/ca-certificates.crt")
        there = "--bootstrap-server localhost:9092 --topic hello"
        self.run_in(container, "sh", "-c", f"echo hello | kafka-console-producer {there}")
        read = self.run_in(
            container, *f"kafka-console-consumer {there} --from-beginning --max-messages 1".split()
        )
        self.assertIn("hello", read.split())
        offsets = "kafka-run-class.sh kafka.tools.GetOffsetShell --broker-list localhost:9092"
        ends = self.run_in(container, *f"{offsets} --topic hello --time -1".split())
        self.assertEqual(ends.split(), ["hello:0:1"])
        container.stop(timeout=STOP_SECONDS)
        container.reload()
        self.assertEqual(container.attrs["State"]["ExitCode"], 0)

    def test_it_starts_from_a_mounted_seed_or_snapshot(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        folder.chmod(0o755)
        (folder / "seed.yaml").write_text("topics: [{name: orders, records: [{value: seeded}]}]")
        mount = [f"{folder}:/fixtures:ro"]
        seeded = self.start(volumes=mount, environment={"GNEISS_SEED": "/fixtures/seed.yaml"})
        snapshot = "/tmp/first"
        self.run_in(seeded, "gneiss", "snapshot", "--data_dir=/var/lib/gneiss", f"--to={snapshot}")
        chunks, _ = seeded.get_archive(snapshot)
        subprocess.run(["tar", "-xC", folder], input=b"".join(chunks), check=True)
        subprocess.run(["chmod", "-R", "a+rX", folder], check=True)
        copy = self.start(volumes=mount, environment={"GNEISS_FROM": "/fixtures/first"})
        exported = self.run_in(copy, "gneiss", "export", "--bootstrap-server", "localhost:9092")
        self.assertIn("seeded", exported)

    def test_clients_of_this_machine_reach_it_without_settings(self) -> None:
        """By a port of another number, and by the container's own address."""
        if "linuxkit" in self.engine.info()["KernelVersion"]:
            self.skipTest("this engine's containers have no address that their host can reach")
        container = self.start()
        port = container.ports["9092/tcp"][0]["HostPort"]
        network = next(iter(container.attrs["NetworkSettings"]["Networks"].values()))
        own = f"{network['IPAddress']}:9092"
        for bootstrap in (f"localhost:{port}", own):
            with self.subTest(bootstrap):
                admin = AdminClient({"bootstrap.servers": bootstrap})
                brokers = admin.list_topics(timeout=30).brokers.values()
                self.assertEqual([f"{one.host}:{one.port}" for one in brokers], [own])
                self.exchange(bootstrap)

    def test_it_starts_by_the_steps_of_other_images(self) -> None:
        """Compose files do something of their own first, and then go on as the image would."""
        steps = "bash-config configureDefaults configure launch".split()
        bitnami = "/opt/bitnami/scripts"
        for script in (
            "exec /entrypoint.sh /run.sh",
            "exec /__cacert_entrypoint.sh /etc/kafka/docker/run",
            "; ".join(f". /etc/kafka/docker/{step}" for step in steps),
            f"set -eu; . {bitnami}/libkafka.sh; info hello; exec {bitnami}/kafka/run.sh",
            "kafka-server-start.sh /opt/kafka/config/server.properties",
            "dub path /var/lib/kafka/data writable && exec /etc/confluent/docker/launch",
            'kafka-storage.sh format --cluster-id x --config "$KAFKA_CONF_FILE" && exec /run.sh',
        ):
            with self.subTest(script):
                self.start(user="appuser", entrypoint=["/bin/bash", "-c", script])

    def mounted_script(self, path: str, text: str) -> list[str]:
        file = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory())) / "script"
        file.write_text(f"#!/bin/bash\n{text}\n", encoding="utf-8")
        file.chmod(0o755)
        return [f"{file}:{path}:ro"]

    def test_a_mounted_step_or_init_script_runs_before_the_broker(self) -> None:
        library = ". /opt/bitnami/scripts/libkafka.sh"
        for path, text in {
            "/etc/kafka/docker/configure": "export KAFKA_NODE_ID=7",
            "/etc/confluent/docker/ensure": "echo node.id=7 >>/etc/kafka/kafka.properties",
            "/opt/bitnami/scripts/kafka/setup.sh": f"{library}; kafka_server_conf_set node.id 7",
            "/docker-entrypoint-initdb.d/id.sh": 'echo node.id=7 >>"$KAFKA_CONF_FILE"',
        }.items():
            with self.subTest(path):
                container = self.start(
                    user="1001",
                    volumes=self.mounted_script(path, text),
                    environment={"KAFKA_CFG_LOG_DIRS": "/bitnami/kafka"},
                )
                self.assertIn(b"[KafkaServer id=7]", container.logs())
                self.assertNotIn(b"ignoring", container.logs())

    def test_tools_run_under_a_shell_with_bitnamis_client_files(self) -> None:
        container = self.start(
            user="1001",
            environment={
                "KAFKA_CFG_LISTENERS": "SASL_PLAINTEXT://localhost:9092",
                "KAFKA_CLIENT_LISTENER_NAME": "SASL_PLAINTEXT",
                "KAFKA_CLIENT_PASSWORDS": "hush",
            },
        )
        script = """gneiss health; dub wait localhost 9092 5
            cd /opt/bitnami/kafka/config; to='--bootstrap-server localhost:9092 --topic a'
            for shell in bash sh; do
              for bin in /bin /usr/bin /opt/kafka/bin /opt/bitnami/kafka/bin; do
                echo hello |
                  $shell $bin/kafka-console-producer.sh $to --producer.config producer.properties
              done
            done
            bash kafka-console-consumer $to --consumer.config consumer.properties \
              --from-beginning --max-messages 8 --timeout-ms 30000"""
        self.assertEqual(self.run_in(container, "sh", "-ec", script).count("hello"), 8)

    def test_a_volume_may_hide_the_scripts(self) -> None:
        empty = self.enterContext(tempfile.TemporaryDirectory())
        container = self.start(volumes=[f"{empty}:/etc/kafka:ro", f"{empty}:/opt/bitnami:ro"])
        self.run_in(container, "gneiss", "health")

    def test_the_formatted_cluster_id_holds_for_data_elsewhere(self) -> None:
        script = "kafka-storage format -t abc -c /etc/kafka/kafka.properties"
        script += " && exec /etc/confluent/docker/run KAFKA_LOG_DIRS=/tmp/data"
        log = self.start(entrypoint=["sh", "-c", script]).logs()
        self.assertIn(b"cluster_id=abc ", log)
        self.assertIn(b"data_dir=/tmp/data", log)

    def test_a_variable_that_was_once_ignored_does_not_hide_data(self) -> None:
        start = "kafka-server-start /opt/kafka/config/server.properties"
        script = f"{start} >/dev/null 2>&1 & until gneiss health 2>/dev/null; do sleep 0.1; done"
        script += f"; kill $!; wait; exec env KAFKA_CFG_LOG_DIRS=/tmp/data {start}"
        log = self.start(entrypoint=["sh", "-c", script]).logs()
        self.assertIn(b"data found data_dir=/var/lib/gneiss", log)

    def test_classes_of_kafka_are_its_tools(self) -> None:
        container = self.start()
        for command in (
            "FeatureCommand describe",
            "GroupsCommand --list",
            "LogDirsCommand --describe",
            "MetadataQuorumCommand describe --status",
        ):
            with self.subTest(command):
                name, *arguments = command.split()
                run = ["kafka-run-class", f"org.apache.kafka.tools.{name}", *arguments]
                self.run_in(container, *run, "--bootstrap-server", "localhost:9092")

    def test_a_tool_is_meant_where_debian_has_a_program_of_its_name(self) -> None:
        self.assertNotIn("coreutils", self.output_of("groups", "--version"))

    def test_users_of_the_group_root_may_put_files_beside_scripts_and_settings(self) -> None:
        """Such are those without a name in the image, as `user: "1001"` gives them."""
        folders = "/etc/kafka /etc/kafka/docker /etc/confluent/docker /opt/kafka /opt/kafka/config"
        script = f"for folder in {folders}; do [ -w $folder ] || echo $folder; done"
        self.assertEqual(self.output_of("sh", "-c", script, user="1001"), "")

    def test_users_may_be_made_before_the_start(self) -> None:
        """As scripts do it for Kafka with KRaft, whose users are in its metadata."""
        make = "kafka-storage format -t x --add-scram SCRAM-SHA-256=[name=alice,password=hush] -c"
        confluent = "/etc/confluent/docker"
        for script in (
            f"{make} /etc/kafka/docker/server.properties && exec /etc/kafka/docker/run",
            f"echo '{make} /etc/kafka/kafka.properties' >>{confluent}/configure; {confluent}/run",
            f"{make} /etc/kafka/kafka.properties; kafka-server-start /etc/kafka/kafka.properties",
        ):
            with self.subTest(script):
                self.log_in_after(script)

    def log_in_after(self, script: str) -> None:
        container = self.start(
            entrypoint=["/bin/bash", "-c", script],
            environment={
                "KAFKA_LISTENERS": "SASL_PLAINTEXT://:9092",
                "KAFKA_SASL_ENABLED_MECHANISMS": "SCRAM-SHA-256",
            },
        )
        port = container.ports["9092/tcp"][0]["HostPort"]
        settings = {
            "bootstrap.servers": f"localhost:{port}",
            "security.protocol": "SASL_PLAINTEXT",
            "sasl.mechanism": "SCRAM-SHA-256",
            "sasl.username": "alice",
            "sasl.password": "hush",
        }
        self.assertTrue(AdminClient(settings).list_topics(timeout=30).brokers)

    def test_the_broker_is_stopped_by_kafkas_script(self) -> None:
        container = self.start()
        container.exec_run(["kafka-server-stop.sh"])  # which may not live to tell its exit code
        self.assertEqual(container.wait(timeout=STOP_SECONDS)["StatusCode"], 0)

    def test_any_user_can_keep_data_in_a_new_volume(self) -> None:
        for folder in ("/var/lib/kafka/data", "/tmp/kraft-combined-logs", "/tmp/kafka-logs"):
            with self.subTest(folder):
                self.keep_data_in_a_volume_at(folder)

    def keep_data_in_a_volume_at(self, folder: str) -> None:
        volume = self.engine.volumes.create()
        self.addCleanup(volume.remove, force=True)
        place = {volume.name: {"bind": folder, "mode": "rw"}}
        for _ in range(2):
            container = self.start(user="1000:1000", volumes=place)
            create = ["kafka-topics", "--bootstrap-server", "localhost:9092", "--create"]
            self.run_in(container, *create, "--if-not-exists", "--topic", "orders")
            log = container.logs().decode()
            container.stop(timeout=STOP_SECONDS)
        self.assertIn(f"data found data_dir={folder} topics=1", log)

    def test_data_may_lie_beside_the_folder_of_another_image(self) -> None:
        for folder in ("/var/lib/kafka/logs", "/bitnami/kafka/logs"):
            with self.subTest(folder):
                self.start(environment={"KAFKA_LOG_DIRS": folder})

    def test_tools_are_where_images_of_kafka_have_them(self) -> None:
        names = [f"kafka-{tool}{end}" for tool in TOOLS for end in ("", ".sh")]
        names += ["kafka-run-class.sh", "kafka-server-start.sh", "kafka-server-stop.sh"]
        names.append("zookeeper-server-start")
        folders = ("/opt/kafka/bin", "/opt/bitnami/kafka/bin")
        paths = [f"{folder}/{name}" for folder in folders for name in names if name.endswith(".sh")]
        # Where 3.x has its settings, compose files that start it by hand name them.
        paths.append("/opt/kafka/config/kraft/server.properties")
        script = "for name; do command -v $name >/dev/null || [ -r $name ] || echo $name; done"
        self.assertEqual(self.output_of("sh", "-c", script, "sh", *names, *paths), "")
