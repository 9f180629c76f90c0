# SPDX-License-Identifier: Apache-2.0
"""A TCP relay on loopback that adds latency without limiting bandwidth."""

import contextlib
import queue
import socket
import threading
import time


class DelayedRelay:
    """Runs until the program ends."""

    def __init__(self, target_port: int, round_trip_seconds: float) -> None:
        self._listener = socket.create_server(("127.0.0.1", 0))
        self._target_port = target_port
        self._delay = round_trip_seconds / 2
        self._lock = threading.Lock()
        self.port: int = self._listener.getsockname()[1]
        self.relayed_bytes = 0  # in both directions
        threading.Thread(target=self._accept, daemon=True).start()

    def _accept(self) -> None:
        while True:
            client, _ = self._listener.accept()
            server = socket.create_connection(("127.0.0.1", self._target_port))
            for source, sink in ((client, server), (server, client)):
                sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                chunks: queue.Queue[tuple[float, bytes]] = queue.Queue()
                threading.Thread(target=self._read, args=(source, chunks), daemon=True).start()
                threading.Thread(target=self._write, args=(sink, chunks), daemon=True).start()

    def _read(self, source: socket.socket, chunks: queue.Queue[tuple[float, bytes]]) -> None:
        with contextlib.suppress(OSError):
            while data := source.recv(1 << 20):
                with self._lock:
                    self.relayed_bytes += len(data)
                chunks.put((time.monotonic() + self._delay, data))
        chunks.put((0, b""))

    @staticmethod
    def _write(sink: socket.socket, chunks: queue.Queue[tuple[float, bytes]]) -> None:
        with contextlib.suppress(OSError):
            for due, data in iter(chunks.get, (0, b"")):
                time.sleep(max(due - time.monotonic(), 0))
                sink.sendall(data)
            sink.shutdown(socket.SHUT_WR)
