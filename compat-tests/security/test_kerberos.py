# SPDX-License-Identifier: Apache-2.0
"""SASL GSSAPI with a real KDC: clients, wrong and rotated keys, clusters and upstream."""

import contextlib
import os
import pathlib
import random
import socket
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

import kdc
import test_clients
from harness import wire
from harness.broker_process import BrokerProcess
from harness.page import DOCS, Page
from harness.ports import reserve_port
from kerberos_case import MODULE, SERVICE, KerberosCase, keytab_login
from security_case import AUTHENTICATION_FAILED, AUTHORIZER, DEADLINE, GNEISS, properties

REFUSAL = "invalid credentials with SASL mechanism GSSAPI"
RULES = "sasl.kerberos.principal.to.local.rules"
OWN_MODULE = "listener.name.sasl_plaintext.gssapi.sasl.jaas.config"
SASL_AUTHENTICATE = 36
CONSUME = "console-consumer --topic t --partition 0 --offset 0 --max-messages"


class PageTest(KerberosCase):
    def test_a_broker_and_a_client_are_set_up_as_the_manual_says(self) -> None:
        port = reserve_port("127.0.0.1")
        self.address = f"localhost:{port}"
        words = {
            "broker1.example.com": "localhost",
            "EXAMPLE.COM": kdc.REALM,
            "://:9092": f"://127.0.0.1:{port}",
            "broker1.example.com:9092": self.address,
            "/etc/gneiss": str(self.folder),
            "alice.keytab": str(self.alice),
        }
        page = Page(self.folder, words, DOCS / "kerberos.md")
        page.add_program("kadmin", ["/usr/sbin/kadmin.local"])
        self.kdc.admin("delprinc", SERVICE)
        self.keytab.unlink()

        create_keytab, settings = page.commands("Set up a broker")
        page.run(create_keytab)
        command = [*GNEISS, f"--config={self.write('server.properties', settings)}"]
        self.home = self.folder
        broker = BrokerProcess(command, self.home / "data", self.home / "log", ())
        self.addCleanup(broker.kill)
        broker.start()

        (client_settings,) = page.commands("Set up a client")
        self.client_file.write_text(client_settings)
        self.assertIn("Created topic t", self.assert_accepted("topics --create --topic t"))


class ClientsTest(KerberosCase):
    def test_java_with_a_keytab_over_tls(self) -> None:
        self.start({**self.listener("SASL_SSL"), **AUTHORIZER, "super.users": "User:alice"}, ())
        test_clients.JavaTest.setUpClass()
        given = {
            "bootstrap": self.address,
            "protocol": "SASL_SSL",
            "authority": self.authority.certificate,
            "topic": "t",
            "mechanism": "GSSAPI",
            "jaas": keytab_login("alice", self.alice),
        }
        os.environ["JAVA_TOOL_OPTIONS"] = f"-Djava.security.krb5.conf={self.kdc.config}"
        read = subprocess.check_output(
            test_clients.JavaTest.command, input=properties(given), text=True, timeout=120
        )
        self.assertEqual(read, "hello\n")

    def kcat(self, words: str) -> str:
        command = ["kcat", "-b", self.address, "-Xsecurity.protocol=SASL_PLAINTEXT", *words.split()]
        command += ["-Xsasl.kerberos.min.time.before.relogin=0", "-Xbroker.address.family=v4"]
        return subprocess.check_output(command, input="one\n", text=True, timeout=DEADLINE)

    def test_librdkafka_also_with_bare_tokens_and_through_proxies(self) -> None:
        self.kinit()
        self.serve()
        self.kcat("-P -t t")
        proxy = [f"--proxy={self.address}", "--set=upstream.security.protocol=SASL_PLAINTEXT"]
        passes_through = {"sasl.enabled.mechanisms": "", "java.security.auth.login.config": ""}
        authenticates = {
            "upstream.sasl.mechanism": "GSSAPI",
            "upstream.sasl.jaas.config": keytab_login("alice", self.alice),
        }
        for settings in (None, passes_through, authenticates):
            if settings:
                self.serve(settings, proxy)
            self.assertEqual(self.kcat("-C -t t -c 1"), "one\n")
            old = "-Xapi.version.request=false -Xbroker.version.fallback=0.10.0"
            self.assertIn('topic "t"', self.kcat(f"-L -m {DEADLINE} {old}"))

    def test_tools_take_javas_and_librdkafkas_settings(self) -> None:
        os.environ["KAFKA_OPTS"] = (
            f"-Djava.security.krb5.conf={self.kdc.config} -Dkeys={self.keytab}"
        )
        self.write(
            "jaas.conf", f"KafkaServer {{ {keytab_login(SERVICE, pathlib.Path('${keys}'))} }};"
        )
        self.kinit()
        os.environ["KRB5_CONFIG"] = str(self.write("invalid.conf", "[libdefaults\n"))
        self.serve()
        self.assert_accepted()
        for settings in (
            {"sasl.kerberos.keytab": str(self.alice), "sasl.kerberos.principal": "alice"},
            {"sasl.jaas.config": f"{MODULE} useTicketCache=true;"},
            {"sasl.mechanisms": "GSSAPI"},
        ):
            self.use_client(settings)
            self.assert_accepted()
        self.use_client({"sasl.username": "bob"})
        self.assert_refused("sasl.username needs sasl.mechanism")
        self.use_client({"sasl.kerberos.service.name": "other"})
        self.assert_refused("ticket for other/localhost .* not found in Kerberos database")

    def use_modules(self, modules: str) -> None:
        jaas = self.write("client.conf", f"KafkaClient {{ {modules} }};")
        os.environ["KAFKA_OPTS"] = (
            f"-Djava.security.auth.login.config={jaas} -Duser.home={self.folder}"
        )
        self.use_client({})

    def test_the_default_keytab_is_javas(self) -> None:
        self.serve()
        self.use_modules(f"{MODULE} useKeyTab=true principal=alice;")
        self.assert_refused(f"keytab {self.folder}/krb5.keytab")
        names = f"[libdefaults]\ndefault_keytab_name = {self.folder}/missing FILE:{self.alice}"
        self.kdc.config.write_text(self.kdc.config.read_text().replace("[libdefaults]", names))
        self.assert_accepted()

    def test_the_next_module_is_tried_unless_one_is_required(self) -> None:
        cache = f"{MODULE} useTicketCache=true;"
        missing = keytab_login("alice", self.folder / "missing")
        failing = cache.replace("required", "sufficient") + missing.replace("required", "optional")
        own = keytab_login(SERVICE, self.keytab)
        self.write("jaas.conf", f"KafkaServer {{ {failing} {own} }};")
        self.serve()
        alice = keytab_login("alice", pathlib.Path("${user.home}${/}alice.keytab"))
        self.use_modules(failing + alice)
        self.assert_accepted()
        self.use_modules(cache + alice)
        self.assert_refused("No Kerberos credentials")
        self.kinit()
        self.use_modules(failing + missing)
        self.assert_accepted()

    def test_the_library_is_loaded_only_when_configured(self) -> None:
        self.set_users("admin")
        self.start({})
        self.assertNotIn("krb5", pathlib.Path(f"/proc/{self.broker.pid}/maps").read_text())

    def test_the_http_port_needs_another_mechanism(self) -> None:
        http = {
            "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,HTTP:SASL_PLAINTEXT"
        }
        with self.assertRaisesRegex(RuntimeError, "=GSSAPI: the HTTP port needs PLAIN"):
            self.serve(http)
        self.set_users("admin")
        own = {OWN_MODULE: keytab_login(SERVICE, self.keytab)}
        self.serve({**http, **own, "sasl.enabled.mechanisms": "GSSAPI,PLAIN"})
        self.assertEqual((self.status("/metrics"), self.status("/metrics", "admin")), (401, 200))

    def test_rules_name_the_user_of_acls(self) -> None:
        self.serve({**AUTHORIZER, RULES: "RULE:[1:$1](alice)s/.*/admin/,RULE:[1:$1](eve)"})
        self.assert_accepted("topics --create --topic t")
        self.use_client({"sasl.jaas.config": keytab_login("eve", self.kdc.add("eve"))})
        self.assertEqual(self.assert_accepted().strip(), "")
        self.use_client({"sasl.jaas.config": keytab_login("admin", self.kdc.add("admin"))})
        self.assert_refused(REFUSAL)
        self.wait_for_log(f"user=admin@EXAMPLE.TEST .*no rule in {RULES} applies")


class KeysTest(KerberosCase):
    def test_a_wrong_keytab_stops_the_start(self) -> None:
        os.mkfifo(self.folder / "pipe")
        for keytab, reason in (
            (self.alice, f"No key table entry found for {SERVICE}"),
            (self.folder / "missing", "the file cannot be read"),
            (self.folder / "pipe", "it is not a regular file"),
            (self.kdc.config, "Unsupported key table format"),
        ):
            with self.assertRaisesRegex(RuntimeError, f"{OWN_MODULE}: keytab {keytab}: {reason}"):
                self.serve({OWN_MODULE: keytab_login(SERVICE, keytab)})

    def test_a_rotated_keytab_needs_no_restart(self) -> None:
        self.serve()
        new = self.kdc.rotate(SERVICE, "new")
        self.assert_refused(REFUSAL)
        self.wait_for_log("Cannot find key .* kvno 3 in keytab")
        new.rename(self.keytab)
        self.wait_until(lambda: self.tool().returncode == 0)
        self.keytab.write_bytes(self.alice.read_bytes())
        self.wait_until(lambda: REFUSAL in self.tool().stdout)
        self.wait_for_log(f"No key table entry found for {SERVICE}")

    def test_a_client_says_why_it_has_no_ticket(self) -> None:
        self.serve()
        self.kdc.rotate("alice", "new")
        self.assert_refused(f"keytab {self.alice}: Preauthentication failed")
        self.kdc.kill()
        self.assert_refused("Cannot contact any KDC")
        self.use_client({})
        self.assert_refused("ticket cache: No Kerberos credentials available")

    def first_token(self) -> bytes:
        """Relays a tool's requests up to its first token. Empty if it sends none."""
        broker = self.connect()
        with socket.create_server(("127.0.0.1", 0)) as server, ThreadPoolExecutor() as pool:
            server.settimeout(DEADLINE)
            self.address = f"localhost:{server.getsockname()[1]}"
            pool.submit(self.tool)
            with server.accept()[0] as tool, tool.makefile("rb") as requests:
                while size := requests.read(4):
                    request = requests.read(int.from_bytes(size))
                    if int.from_bytes(request[:2]) == SASL_AUTHENTICATE:
                        refusal = request[4:8] + wire.encode(
                            "SaslAuthenticateResponse", 1, {"ErrorCode": AUTHENTICATION_FAILED}
                        )
                        tool.sendall(len(refusal).to_bytes(4) + refusal)
                        return request[14 + int.from_bytes(request[8:10]) :]
                    broker.socket.sendall(size + request)
                    response = broker.read_frame()
                    tool.sendall(len(response).to_bytes(4) + response)
        return b""

    def error_codes(self, *tokens: bytes) -> list[object]:
        client = self.handshake("GSSAPI")
        return [client.call("SaslAuthenticate", 1, AuthBytes=one)["ErrorCode"] for one in tokens]

    def test_a_copied_or_damaged_token_is_refused(self) -> None:
        self.serve()
        token, seeded = self.first_token(), random.Random(1)
        self.assertEqual(self.error_codes(token, b"", b"\1\0\0\0"), [0, 0, AUTHENTICATION_FAILED])
        with self.assertRaises(EOFError):  # which clients retry
            self.error_codes(token)
        self.wait_for_log("Request is a replay")
        for at in range(0, len(token), 7):
            for damaged in (token[:at], token[:at] + seeded.randbytes(1) + token[at + 1 :]):
                with contextlib.suppress(EOFError):  # still a replay
                    self.assertEqual(self.error_codes(damaged), [AUTHENTICATION_FAILED])
        self.assertEqual(self.broker.stop(), 0)

    def test_a_token_needs_no_handshake(self) -> None:
        self.serve()
        token, client = self.first_token(), self.connect()
        client.socket.sendall(len(token).to_bytes(4) + token + bytes(4))
        ap_rep, wrapped = client.read_frame(), client.read_frame()
        self.assertEqual((ap_rep[:1], wrapped[:2]), (b"\x60", b"\5\4"))

    def serve_without_clock_skew(self) -> None:
        strict = self.kdc.config.read_text().replace("clockskew = 300", "clockskew = 1")
        os.environ["KRB5_CONFIG"] = str(self.write("strict.conf", strict))
        self.serve()
        self.use_client({})

    def test_a_connection_ends_with_its_ticket(self) -> None:
        self.serve_without_clock_skew()

        def was_closed() -> bool:
            self.kinit("-l", "3s")
            self.tool(f"{CONSUME} 1 --timeout-ms 6000")
            return "its Kerberos ticket has expired" in self.log()

        self.wait_until(was_closed)

    def test_an_expired_ticket_is_refused_on_both_sides(self) -> None:
        self.serve_without_clock_skew()
        address, tokens = self.address, []

        def has_token() -> bytes:
            self.kinit("-l", "3s")
            tokens.append(self.first_token())
            return tokens[-1]

        self.wait_until(has_token)
        expired_at = time.time() + 5
        self.wait_until(lambda: time.time() > expired_at)
        self.assertEqual(self.error_codes(tokens[-1]), [AUTHENTICATION_FAILED])
        self.wait_for_log("Ticket expired")
        self.address = address
        self.assert_refused("ticket cache: .*expired")


class NodesTest(KerberosCase):
    def test_a_mirror_goes_on_after_both_keys_are_rotated(self) -> None:
        self.serve({"connections.max.reauth.ms": 2000})
        self.assert_accepted("console-producer --topic t")
        upstream, upstream_log = self.address, self.broker.log
        link = {
            "upstream.bootstrap.servers": upstream,
            "upstream.security.protocol": "SASL_PLAINTEXT",
            "upstream.sasl.mechanism": "GSSAPI",
            "upstream.sasl.kerberos.service.name": "kafka",
            "upstream.sasl.jaas.config": keytab_login("alice", self.alice),
            "upstream.mirror.topics": "t",
        }
        self.serve(link)
        self.assertIn("one\n", self.assert_accepted(f"{CONSUME} 1"))
        self.kdc.rotate("alice", "new").rename(self.alice)
        self.kdc.rotate(SERVICE, "new").rename(self.keytab)
        self.wait_until(lambda: "kvno 2 in keytab" in upstream_log.read_text())
        mirror, self.address = self.address, upstream
        self.wait_until(lambda: self.tool().returncode == 0)
        self.assert_accepted("console-producer --topic t")
        self.address = mirror
        self.wait_until(lambda: self.tool().returncode == 0)
        self.assertIn("one\none\n", self.assert_accepted(f"{CONSUME} 2"))

    def test_a_cluster_replicates_and_renews_its_tickets(self) -> None:
        self.kdc.admin("modprinc", "-maxlife", "4s", SERVICE)
        ports = {node: reserve_port("127.0.0.1") for node in (1, 2, 3)}
        protocols = "CONTROLLER:SASL_PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT"
        nodes = []
        for node, port in ports.items():
            own = self.listener()
            settings = {
                **own,
                **AUTHORIZER,
                "super.users": "User:kafka;User:alice",
                "node.id": node,
                "process.roles": "broker,controller",
                "listeners": f"{own['listeners']},CONTROLLER://127.0.0.1:{port}",
                "controller.listener.names": "CONTROLLER",
                "controller.quorum.voters": ",".join(
                    f"{n}@localhost:{p}" for n, p in ports.items()
                ),
                "listener.security.protocol.map": protocols,
                "inter.broker.listener.name": "SASL_PLAINTEXT",
                "java.security.auth.login.config": self.folder / "jaas.conf",
                "connections.max.reauth.ms": 2000,
            }
            self.home = self.folder / str(node)
            self.home.mkdir()
            config = self.write(f"{node}/server.properties", properties(settings))
            command = [*GNEISS, f"--config={config}"]
            self.broker = BrokerProcess(command, self.home / "data", self.home / "log", ())
            self.addCleanup(self.broker.kill)
            nodes.append(self.broker)
        with ThreadPoolExecutor() as pool:
            list(pool.map(BrokerProcess.start, nodes))
        create = "topics --create --topic t --replication-factor 3 --config min.insync.replicas=3"
        self.wait_until(lambda: self.tool(f"{create} --if-not-exists").returncode == 0)
        expired_at = time.time() + 6  # both the tickets and the sessions
        self.wait_until(lambda: time.time() > expired_at)
        self.assert_accepted("console-producer --topic t")
        self.assertIn("one\n", self.assert_accepted(f"{CONSUME} 1"))
        self.assertTrue(all(one.running for one in nodes))
