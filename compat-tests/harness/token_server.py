# SPDX-License-Identifier: Apache-2.0
"""An OAuth token endpoint on loopback."""

import base64
import http.server


class TokenHandler(http.server.BaseHTTPRequestHandler):
    server: TokenServer

    def do_POST(self) -> None:
        form = self.rfile.read(int(self.headers["Content-Length"])).decode()
        client = base64.b64decode(self.headers["Authorization"].removeprefix("Basic ")).decode()
        self.server.requests.append((client, form))
        responses = self.server.responses
        status, body = responses.pop(0) if len(responses) > 1 else responses[0]
        self.send_response_only(status)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body.encode())


class TokenServer(http.server.HTTPServer):
    """Sends the responses in order, and repeats the last."""

    def __init__(self, *responses: tuple[int, str]) -> None:
        super().__init__(("127.0.0.1", 0), TokenHandler)
        self.responses = list(responses)
        self.requests: list[tuple[str, str]] = []
