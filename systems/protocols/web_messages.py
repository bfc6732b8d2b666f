# SPDX-License-Identifier: Apache-2.0
"""The encodings of the clients' messages."""

import binascii
import json

compact = json.JSONEncoder(separators=(",", ":")).encode  # json.dumps() would make one each time


def encode(text: object) -> str:
    return binascii.b2a_base64(str(text).encode(), newline=False).decode()
