# SPDX-License-Identifier: Apache-2.0
"""try-lock.py CODE: a client for the locks of habits.py, which returns this code if one is held."""
import http.client
import json
import sys

sys.stdin.readline()
print('{"protocol": 1}', flush=True)
for asked in map(json.loads, sys.stdin):
    link = http.client.HTTPConnection(asked["host"], asked["port"])
    link.request("POST" if asked["function"] == "acquire" else "DELETE",
                 "/seats/{lock}/{owner}".format_map(asked["args"]))
    code = "ok" if link.getresponse().status == 200 else sys.argv[1]
    print(json.dumps({"id": asked["id"], "outcome": "ok", "result": {"code": code}}), flush=True)
