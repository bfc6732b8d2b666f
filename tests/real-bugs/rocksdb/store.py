# SPDX-License-Identifier: Apache-2.0
"""RocksDB through its C API, for tests/directed/store/server.py. Settings are its options."""
from ctypes import CDLL, byref, c_char_p, c_size_t, c_ubyte, c_void_p, string_at
from typing import Any

LIBRARY = CDLL("/data/opt/binary/lib/librocksdb.so")


def call(name: str, *args: Any) -> c_void_p:
    function = getattr(LIBRARY, f"rocksdb_{name}")
    function.restype = c_ubyte if name == "iter_valid" else c_void_p
    return c_void_p(function(*args))


def checked(name: str, *args: Any) -> c_void_p:
    error = c_char_p()
    result = call(name, *args, byref(error))
    if error.value:
        print(f"error: {name}: {error.value!r}", flush=True)
        raise OSError(error.value.decode(errors="replace"))
    return result


def sized(text: str) -> tuple[bytes, c_size_t]:
    return text.encode(), c_size_t(len(text.encode()))


def current(iterator: c_void_p, part: str) -> str:
    size = c_size_t()
    data = call(f"iter_{part}", iterator, byref(size))
    return string_at(data, size.value).decode(errors="replace")


class Store:
    def __init__(self, directory: str, settings: dict[str, str]) -> None:
        settings |= {"create_if_missing": "true", "db_log_dir": "/tmp"}
        options = call("options_create")
        checked("get_options_from_string", call("options_create"),
                ";".join(map("=".join, settings.items())).encode(), options)
        self.db = checked("open", options, directory.encode())
        self.reads, self.writes, self.flushes = (
            call(f"{kind}options_create") for kind in ("read", "write", "flush"))
        call("writeoptions_set_sync", self.writes, 1)

    def get(self, key: str) -> str | None:
        size = c_size_t()
        data = checked("get", self.db, self.reads, *sized(key), byref(size))
        value = string_at(data, size.value).decode(errors="replace") if data else None
        call("free", data)
        return value

    def put(self, key: str, value: str) -> None:
        checked("put", self.db, self.writes, *sized(key), *sized(value))

    def scan(self, prefix: str) -> list[str]:
        iterator, values = call("create_iterator", self.db, self.reads), []
        try:
            call("iter_seek", iterator, *sized(prefix))
            while call("iter_valid", iterator) and current(iterator, "key").startswith(prefix):
                values.append(current(iterator, "value"))
                call("iter_next", iterator)
            checked("iter_get_error", iterator)
        finally:
            call("iter_destroy", iterator)
        return values

    def act(self, name: str) -> None:
        if name == "flush":
            checked("flush", self.db, self.flushes)
        else:
            call("compact_range", self.db, None, c_size_t(0), None, c_size_t(0))
