# SPDX-License-Identifier: Apache-2.0
"""Skips, directories and nested cases for Python tests.

A test skips only if tests/lib/probe finds that the host lacks something; every
failure of Ordeal after that is a failure of the test.
"""
import contextlib
import os
import subprocess
import sys
import tempfile

PROBE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "probe")
# How many nested cases may run at a time; tests/run derives it from the test's cores.
CASES = int(os.environ.get("ORDEAL_CASES", 3))


def work_directory() -> contextlib.AbstractContextManager[str]:
    """Makes a private directory. Under tests/run it stays if the test fails."""
    if parent := os.environ.get("ORDEAL_TEST_DIR"):
        # The name is short enough for Ordeal's sockets.
        made = subprocess.check_output(["mktemp", "-d", parent + "/XXX"], text=True)
        return contextlib.nullcontext(made.strip())
    return tempfile.TemporaryDirectory(prefix="ord.", dir="/tmp")


def skip(*needs: str) -> str:
    """Returns the TAP directive for an unmet need, or "" if all are met."""
    done = subprocess.run([PROBE, *needs], stdout=subprocess.PIPE, text=True, check=False)
    if done.returncode == 77:
        return " # SKIP " + done.stdout.strip()
    done.check_returncode()
    return ""


def need(*needs: str) -> None:
    """Skips the whole test if a need is unmet."""
    if directive := skip(*needs):
        print("1..0" + directive)
        sys.exit(0)
