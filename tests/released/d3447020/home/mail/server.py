# SPDX-License-Identifier: Apache-2.0
"""Hands each mail to the mailer before it responds. $BUG is 'none', 'twice' or 'drop'."""
import http.server
import json
import os
import socketserver
import sys
import urllib.request

TOKEN = os.urandom(8).hex()
CALLS = {"none": 1, "twice": 2, "drop": 0}[os.environ["BUG"]]


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        status, response = 200, {}
        if self.path == "/login":
            response = {"token": TOKEN}
        elif self.headers["Authorization"] != "Bearer " + TOKEN:
            status = 401
        else:
            mail = json.loads(body)["mail"]
            for call in range(CALLS if mail // 1000 % 5 == 4 else 1):
                urllib.request.urlopen(urllib.request.Request(sys.argv[1] + "/send", body, {
                    "Content-Type": "application/json", "Idempotency-Key": f"{mail}-{call}"}))
        self.send_response_only(status)
        self.end_headers()
        self.wfile.write(json.dumps(response).encode())


socketserver.ThreadingTCPServer(("", 8000), Handler).serve_forever()
