# SPDX-License-Identifier: Apache-2.0
"""Runs a client of registers, and falsifies one read: a violation that comes only once.

The client that removes the file $LIE_ONCE tells the lie.  Ten responses later, when the
lie is in the history, it creates $LIE_ONCE.told.
"""
import json
import os
import subprocess
import sys

FLAG = os.environ["LIE_ONCE"]


def may_lie() -> bool:
    try:
        os.unlink(FLAG)
    except FileNotFoundError:
        return False
    return True


lied_at = None
with subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE) as client:
    for number, response in enumerate(map(json.loads, client.stdout or [])):
        if response.get("result", {}).get("value") is not None and may_lie():
            response["result"]["value"], lied_at = 987654321, number
        if lied_at == number - 10:
            open(FLAG + ".told", "w").close()
        print(json.dumps(response), flush=True)
