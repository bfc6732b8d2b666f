# SPDX-License-Identifier: Apache-2.0
"""ctl.py PORT status|snapshot|step-down: sends a command to the server on this node."""

import json
import socket
import sys

with socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=5) as server:
    server.sendall(json.dumps({"function": sys.argv[2]}).encode() + b"\n")
    response = json.loads(server.makefile("rb").readline())
print(json.dumps(response))
sys.exit(0 if "result" in response else 1)
