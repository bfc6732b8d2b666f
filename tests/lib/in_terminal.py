#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""in_terminal.py COLUMNS ROWS COMMAND...: what it writes to such a terminal.

The exit status is that of the command.
"""
from __future__ import annotations

import contextlib
import fcntl
import os
import pty
import struct
import sys
import termios


def copy_output(terminal: int) -> None:
    with contextlib.suppress(OSError):  # the last writer has gone
        while data := os.read(terminal, 65536):
            sys.stdout.buffer.write(data)


def main() -> int:
    """The terminal is the command's; its output goes to ours as it is."""
    columns, rows = int(sys.argv[1]), int(sys.argv[2])
    pid, terminal = pty.fork()
    if pid == 0:
        fcntl.ioctl(0, termios.TIOCSWINSZ,
                    struct.pack("HHHH", rows, columns, 0, 0))
        os.environ["TERM"] = "vt100"
        os.execvp(sys.argv[3], sys.argv[3:])
    copy_output(terminal)
    status = os.waitpid(pid, 0)[1]
    # A read can find no data, and then see the end of a command that wrote more in between.
    copy_output(terminal)
    sys.stdout.flush()
    return os.waitstatus_to_exitcode(status)


if __name__ == "__main__":
    sys.exit(main())
