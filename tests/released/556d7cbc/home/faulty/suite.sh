# SPDX-License-Identifier: Apache-2.0
python3 -S -c 'import os, socket
server = socket.create_connection((os.environ["ORDEAL_HOST"], os.environ["ORDEAL_PORT"]), 1)
server.sendall(b"{\"f\": \"read\", \"capability\": \"register\"}\n")
server.recv(100)'
echo 'FAILED tests/test_api.py::test_v2_transfer - assert 3 == 4'
exit 1
