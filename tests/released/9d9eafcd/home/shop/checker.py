# SPDX-License-Identifier: Apache-2.0
"""Each acknowledged order is on its account's final statement exactly once."""

import collections
import json
import sys

acknowledged = {}  # by order
statements = []
for event in map(json.loads, sys.stdin):
    if event["type"] == "ok" and event["f"] == "charge":
        acknowledged[event["args"]["order"]] = event
    elif event["type"] == "ok" and event["f"] == "statement" and event["final"]:
        statements.append(event)

witnesses = []
for statement in statements:
    account = statement["args"]["account"]
    times = collections.Counter(charge["order"] for charge in statement["result"]["charges"])
    for order, charge in acknowledged.items():
        if charge["args"]["account"] == account and times[order] != 1:
            witnesses.append({
                "anomaly": "double charge" if times[order] else "lost charge",
                "text": f"{account} was charged {times[order]} times for order {order}, "
                        f"which was acknowledged at attempt {charge['attempt']}",
                "events": [charge["invoke"], charge["index"]],
            })

if witnesses:
    print(json.dumps({"verdict": "invalid", "witnesses": witnesses}))
elif not statements:
    print(json.dumps({"verdict": "unknown", "reason": "no final statement was read"}))
else:
    print(json.dumps({"verdict": "valid"}))
