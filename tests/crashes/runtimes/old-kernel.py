#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs a command without the ioctl PIDFD_GET_INFO, as on Linux before 6.15."""
import ctypes
import errno
import os
import platform
import struct
import sys

LOAD, IF_EQUAL, RETURN, ALLOW, FAIL = 0x20, 0x15, 0x06, 0x7FFF0000, 0x50000
NO_NEW_PRIVS, SET_SECCOMP, FILTER = 38, 22, 2
IOCTL, PIDFD_GET_INFO = {"x86_64": 16, "aarch64": 29}[platform.machine()], 0xC040FF0B
STEPS = [(LOAD, 0, 0, 0), (IF_EQUAL, 0, 3, IOCTL), (LOAD, 0, 0, 24),
         (IF_EQUAL, 0, 1, PIDFD_GET_INFO), (RETURN, 0, 0, FAIL | errno.ENOTTY),
         (RETURN, 0, 0, ALLOW)]

code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in STEPS))
program = struct.pack("HP", len(STEPS), ctypes.addressof(code))
libc, long = ctypes.CDLL(None), ctypes.c_long
if (libc.prctl(NO_NEW_PRIVS, long(1), long(0), long(0), long(0))
        or libc.prctl(SET_SECCOMP, long(FILTER), program)):
    sys.exit("cannot install a seccomp filter")
os.execvp(sys.argv[1], sys.argv[1:])
