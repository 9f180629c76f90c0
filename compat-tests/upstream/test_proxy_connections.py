# SPDX-License-Identifier: Apache-2.0
"""How --proxy chooses, opens and verifies its connections to upstream."""

import contextlib
import socket
import struct
import subprocess
from collections.abc import Mapping

from brokers import AUTHORIZATION, HOST, USER, Broker, gneiss_command
from endpoint import Endpoint
from harness.case import DEADLINE_SECONDS
from harness.cluster import CLUSTER_ID
from harness.network import Address, Network
from harness.ports import reserve_port
from harness.records import batch
from harness.relay import Relay
from harness.waiting import wait_until
from proxy_case import Proxy, ProxyCase, nodes_of
from test_proxy_security import OWN_TOKEN, OWN_USERS, TOKEN, authenticate
from test_security import AuthenticatedEndpoint, SecuredCase

CLOSED = (EOFError, ConnectionError)
SASL_AUTHENTICATE = 36
NODE_IDS = "upstream.proxy.node.ids"
PASSES_SASL = {"upstream.security.protocol": "SASL_PLAINTEXT"}
NEEDS_SASL = {
    key.replace("sasl_plaintext", "plaintext"): one for key, one in AUTHORIZATION.items()
} | {
    "listener.security.protocol.map": "PLAINTEXT:SASL_PLAINTEXT",
    "super.users": f"User:{USER}",
}


def listener_of(broker: Broker) -> Address:
    return HOST, broker.process.port


class ConnectionsTest(ProxyCase, SecuredCase):
    def setUp(self) -> None:
        super().setUp()
        self.network = self.enterContext(contextlib.closing(Network()))

    def balancer_of(self, broker: Broker) -> str:
        return f"{HOST}:{self.network.add(1, *listener_of(broker))}"

    def start_advertising_a_balancer(self, settings: Mapping[str, object]) -> Broker:
        broker = self.start_broker(settings, f"--cluster_id={CLUSTER_ID}")
        broker.stop()
        broker.settings["advertised.listeners"] = f"PLAINTEXT://{self.balancer_of(broker)}"
        broker.start()
        return broker

    def await_page(self, proxy: Proxy, text: str) -> None:
        self.wait_until(lambda: text in "\n" + proxy.page("/readyz"), text)

    def test_bootstrap_address_that_moves_to_another_cluster_is_not_followed(self) -> None:
        blue, green = self.start_broker({}), self.start_broker({})
        ids = [one.call("Metadata", 12)["ClusterId"] for one in (blue, green)]
        proxy = self.start_proxy(self.balancer_of(blue))
        (node,) = nodes_of(self.connect(proxy.bootstrap)).values()
        with self.network.redirect(listener_of(blue), listener_of(green), True):
            for side in (proxy, Endpoint(node)) * 3:
                self.assertEqual(side.call("Metadata", 12)["ClusterId"], ids[0])
            blue.kill()
            self.assertRaises(CLOSED, proxy.call, "ApiVersions", 0)
            self.await_page(proxy, "not ready")
            blue.start()
        self.assertIn(ids[0], proxy.log_lines(ids[1])[0])

    def test_configured_cluster_id_holds_in_both_modes(self) -> None:
        pinned = {"upstream.cluster.id": "another"}
        self.assertRaises(
            CLOSED, self.start_proxy(self.upstream.bootstrap, pinned).call, "ApiVersions", 0
        )
        cache = self.start("cache", pinned)
        self.wait_until(lambda: cache.log_lines("upstream.cluster.id"), "the warning")

    def test_no_handshake_completes_with_a_stranger_at_the_brokers_address(self) -> None:
        broker = self.start_advertising_a_balancer(NEEDS_SASL)
        balancer = str(broker.settings["advertised.listeners"])
        passing = self.start_proxy(balancer, PASSES_SASL | {NODE_IDS: 1})
        own = self.start_proxy(
            broker.bootstrap, self.link() | OWN_USERS | {NODE_IDS: 1}, "SASL_PLAINTEXT"
        )
        strangers = (
            self.start_broker(NEEDS_SASL),
            self.start_broker(NEEDS_SASL | {"node.id": 2}, f"--cluster_id={CLUSTER_ID}"),
        )
        for proxy, token in ((passing, TOKEN), (own, OWN_TOKEN)):
            node = f"{HOST}:{proxy.process.port + 1}"
            for stranger in strangers:
                self.assertEqual(authenticate(self.connect(node), token), 0)
                with self.network.redirect(listener_of(broker), listener_of(stranger), True):
                    self.assertRaises(CLOSED, authenticate, self.connect(node), token)
                    bare = self.connect(node)
                    bare.call("SaslHandshake", 0, Mechanism="PLAIN")
                    bare.socket.sendall(struct.pack(">i", len(token)) + token)
                    self.assertRaises(CLOSED, bare.read_frame)

    def test_backlog_without_acks_survives_a_restart_behind_a_balancer(self) -> None:
        self.create_upstream()
        self.grant(self.upstream, "WRITE")
        (node,) = nodes_of(self.connect(self.upstream.bootstrap))
        balancer = self.network.add(1, HOST, self.upstream.ports["SASL_PLAINTEXT"])
        proxy = self.start_proxy(f"{HOST}:{balancer}", PASSES_SASL | {NODE_IDS: node})
        data = [{"Name": self.topic, "PartitionData": [{"Records": batch([b"queued"])}]}]
        with AuthenticatedEndpoint(f"{HOST}:{proxy.process.port + 1}").connect() as client:
            for _ in range(100):
                client.send("Produce", 9, {"Acks": 0, "TopicData": data})
            self.await_equal(lambda: self.upstream.offset(self.topic), 100)

    def test_requests_may_follow_the_last_token_at_once(self) -> None:
        proxy = self.start_proxy(self.upstream.addresses["SASL_PLAINTEXT"], PASSES_SASL)
        for api, version in (("Metadata", 12), ("ApiVersions", 0)):
            client = self.connect(proxy.bootstrap)
            client.send("SaslHandshake", 1, {"Mechanism": "PLAIN"})
            client.send("SaslAuthenticate", 1, {"AuthBytes": TOKEN})
            client.send(api, version, {})
            self.assertEqual([int.from_bytes(client.read_frame()[:4]) for _ in range(3)], [1, 2, 3])
            self.assertTrue(nodes_of(client))

    def test_bootstrap_server_that_hangs_gets_no_clients(self) -> None:
        hung = self.enterContext(socket.create_server((HOST, 0)))
        servers = f"{HOST}:{hung.getsockname()[1]},{self.upstream.addresses['SASL_PLAINTEXT']}"
        proxy = self.start_proxy(servers, PASSES_SASL)
        self.await_page(proxy, "\nready")
        for _ in range(6):
            self.assertEqual(proxy.call("ApiVersions", 0)["ErrorCode"], 0)

    def test_client_of_a_server_that_begins_to_hang_is_sent_to_another(self) -> None:
        listener = HOST, self.upstream.ports["SASL_PLAINTEXT"]
        servers = f"{HOST}:{self.network.add(1, *listener)},{HOST}:{listener[1]}"
        proxy = self.start_proxy(servers, PASSES_SASL)
        self.await_page(proxy, "\nready")
        with self.network.silence(listener):
            for _ in range(4):
                wait_until(
                    lambda: proxy.call("ApiVersions", 0),
                    "a response",
                    DEADLINE_SECONDS,
                    retry_on=CLOSED,
                )

    def test_not_ready_if_only_old_connections_work(self) -> None:
        proxy = self.start_proxy(self.relay.address)
        self.await_page(proxy, "\nready")
        self.relay.set_up((HOST, self.upstream.ports["RELAYED"]), False)
        self.assertRaises(CLOSED, proxy.call, "ApiVersions", 0)
        self.await_page(proxy, "not ready")

    def test_clients_connect_side_by_side_and_nothing_continues_for_those_that_leave(self) -> None:
        hung = self.enterContext(socket.create_server((HOST, 0), backlog=200))
        hung.settimeout(DEADLINE_SECONDS)
        proxy = self.start_proxy(f"{HOST}:{hung.getsockname()[1]}", self.link())
        clients = [self.connect(proxy.bootstrap) for _ in range(100)]
        for client in clients:
            client.send("ApiVersions", 0, {})
        opened = [self.enterContext(hung.accept()[0]) for _ in clients]
        for client in clients:
            client.close()
        for one in opened:
            one.settimeout(DEADLINE_SECONDS)
            while one.recv(1000):
                pass
        # Only the proxy's own check may have timed out.
        self.assertLess(proxy.series("proxy_connect_errors_total"), 10)

    def test_only_an_authenticated_client_costs_a_login_upstream(self) -> None:
        relay = self.enterContext(
            contextlib.closing(Relay((HOST, self.upstream.ports["SASL_PLAINTEXT"])))
        )
        settings = self.link() | OWN_USERS | {"upstream.address.map": f"*={relay.address}"}
        proxy = self.start_proxy(
            self.upstream.addresses["SASL_PLAINTEXT"], settings, "SASL_PLAINTEXT"
        )
        clients = [self.connect(proxy.bootstrap) for _ in range(20)]
        for client in clients:
            self.assertTrue(client.call("ApiVersions", 0)["ApiKeys"])
        self.assertLess(relay.responses[SASL_AUTHENTICATE], 10)  # those of its checks
        for client in clients:
            self.assertEqual(authenticate(client, OWN_TOKEN), 0)
        self.assertGreaterEqual(relay.responses[SASL_AUTHENTICATE], 20)

    def test_ready_only_if_clients_reach_a_broker(self) -> None:
        nowhere = f"{HOST}:{reserve_port(HOST)}"
        broker = self.start_broker(
            {"node.id": 1001, "advertised.listeners": f"PLAINTEXT://{nowhere}"}
        )
        mapped = {"upstream.address.map": f"{nowhere}={broker.bootstrap}"}
        for settings, text in (
            ({}, "upstream.address.map"),
            (mapped | {NODE_IDS: "0-1"}, NODE_IDS),
            (mapped, "\nready"),
        ):
            proxy = self.start_proxy(broker.bootstrap, settings)
            self.await_page(proxy, text)
            self.assertIn(
                f'gneiss_proxy_node_up{{node="1001"}} {int(settings is mapped)}',
                proxy.page("/metrics"),
            )
            flags = [
                f"--listeners=PLAINTEXT://{proxy.bootstrap}",
                "--set=upstream.proxy.enable=true",
            ]
            health = subprocess.run(
                [gneiss_command()[0], "health", *flags], check=False, capture_output=True
            )
            self.assertEqual(health.returncode == 0, settings is mapped, health.stderr)

    def test_port_that_is_taken_is_not_replaced_by_another(self) -> None:
        proxy = self.start_proxy(self.upstream.bootstrap, restarts=True)
        ((node, address),) = nodes_of(self.connect(proxy.bootstrap)).items()
        proxy.stop()
        with socket.create_server((HOST, int(address.split(":")[1]))):
            proxy.start()
            self.assertEqual(nodes_of(self.connect(proxy.bootstrap)), {node: f"{HOST}:0"})
        self.assertEqual(nodes_of(self.connect(proxy.bootstrap)), {node: f"{HOST}:0"})
