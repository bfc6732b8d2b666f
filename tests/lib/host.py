# SPDX-License-Identifier: Apache-2.0
"""Skips for Python tests.

A test skips only if tests/lib/probe finds that the host lacks something; every
failure of Ordeal after that is a failure of the test.
"""
import os
import subprocess
import sys

PROBE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "probe")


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
