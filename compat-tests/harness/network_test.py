# SPDX-License-Identifier: Apache-2.0

import contextlib
import socket
import struct
import threading
import unittest
from collections.abc import Iterator

from harness.network import CLIENTS, Network, peer_of

HOST = "127.0.0.1"
SHORT_SECONDS = 0.2  # in which nothing comes over a link that is cut
LONG_SECONDS = 20


def request(client_id: bytes) -> bytes:
    return struct.pack(">ihhih", 10 + len(client_id), 18, 0, 1, len(client_id)) + client_id


@contextlib.contextmanager
def echo() -> Iterator[int]:
    """Sends back what it gets, on this port."""

    def serve() -> None:
        with contextlib.suppress(OSError):
            while True:
                connection, _ = server.accept()
                threading.Thread(target=answer, args=[connection], daemon=True).start()

    def answer(connection: socket.socket) -> None:
        with connection, contextlib.suppress(OSError):
            while data := connection.recv(100):
                connection.sendall(data)

    with socket.create_server((HOST, 0)) as server:
        threading.Thread(target=serve, daemon=True).start()
        yield server.getsockname()[1]


class NetworkTest(unittest.TestCase):
    def setUp(self) -> None:
        port = self.enterContext(echo())
        self.listener = HOST, port
        self.network = Network()
        self.addCleanup(self.network.close)
        self.port = self.network.add(2, HOST, port)

    def connect(self, client_id: bytes) -> socket.socket:
        """A connection that works."""
        connection = self.enterContext(socket.create_connection((HOST, self.port), LONG_SECONDS))
        self.assertTrue(self.is_answered(connection, request(client_id)))
        return connection

    def is_answered(self, connection: socket.socket, data: bytes) -> bool:
        connection.sendall(data)
        return self.comes(connection, data, LONG_SECONDS)

    def comes(self, connection: socket.socket, data: bytes, seconds: float) -> bool:
        connection.settimeout(seconds)
        try:
            got = b""
            while len(got) < len(data):
                got += connection.recv(len(data) - len(got))
            return got == data
        except TimeoutError:
            return False

    def test_the_nodes_are_known_by_their_client_ids(self) -> None:
        ids = ["raft-client-3001", "broker-2-fetcher-0", "1", "broker-3-txn-marker-sender"]
        self.assertEqual([peer_of(one) for one in ids], [3001, 2, 1, 3])
        self.assertEqual([peer_of(one) for one in ["rdkafka", "", "producer-1"]], [CLIENTS] * 3)

    def test_either_way_of_a_link_can_be_cut(self) -> None:
        for link in [(1, 2), (2, 1)]:
            with self.subTest(link=link):
                connection, other = self.connect(b"broker-1-fetcher-0"), self.connect(b"3")
                self.network.cut([link])
                connection.sendall(b"late")
                self.assertFalse(self.comes(connection, b"late", SHORT_SECONDS))
                self.assertTrue(self.is_answered(other, b"others are not held up"))
                self.network.heal()
                self.assertTrue(self.comes(connection, b"late", LONG_SECONDS))

    def test_who_connects_over_a_link_that_is_cut_waits(self) -> None:
        self.network.cut([(1, 2)])
        with socket.create_connection((HOST, self.port)) as connection:
            connection.sendall(request(b"1"))
            self.assertFalse(self.comes(connection, request(b"1"), SHORT_SECONDS))
            self.network.heal()
            self.assertTrue(self.comes(connection, request(b"1"), LONG_SECONDS))

    def test_the_end_of_a_connection_is_passed_on(self) -> None:
        connection = self.connect(b"1")
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(connection.recv(1), b"")

    def test_connections_are_refused_while_the_node_is_down(self) -> None:
        self.network.set_up(self.listener, False)
        self.assertRaises(ConnectionRefusedError, self.connect, b"1")
        self.network.set_up(self.listener, True)
        self.connect(b"1")

    def test_a_node_that_is_away_closes_the_connection(self) -> None:
        with socket.create_server((HOST, 0)) as gone:
            port = gone.getsockname()[1]
        relay = self.network.add(4, HOST, port)
        with socket.create_connection((HOST, relay), LONG_SECONDS) as connection:
            connection.sendall(request(b"1"))
            self.assertEqual(connection.recv(1), b"")


if __name__ == "__main__":
    unittest.main()
