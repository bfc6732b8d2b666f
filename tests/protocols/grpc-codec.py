#!/usr/bin/python3 -B
# SPDX-License-Identifier: Apache-2.0
"""The engine's codec agrees with protoc on random messages of all types, in both directions.
Google's Python library gives their JSON and text forms."""
import base64
import json
import math
import os
import random
import struct
from collections.abc import Iterator
from typing import Any

from grpc_peer import Client, Peer, expect, finish, message_class, protoc

from google.protobuf import json_format, text_format

chance = random.Random(int(os.environ.get("ORDEAL_SEED", "1")))
All, Order = message_class("test.All"), message_class("test.Order")
POOL = All.DESCRIPTOR.file.pool
received: list[bytes] = []
replies: list[bytes] = []


def text() -> str:
    return "".join(chance.choices('ab_"\\{}\n\x7fé€😀', k=chance.choice([0, 1, 5, 130])))


def scalar(field: Any) -> Any:
    if field.enum_type:
        return chance.choice([0, 1, -2, 7])
    if field.cpp_type in (field.CPPTYPE_DOUBLE, field.CPPTYPE_FLOAT):
        form = "d" if field.cpp_type == field.CPPTYPE_DOUBLE else "f"
        drawn = struct.unpack_from(form, chance.randbytes(8))[0]
        return chance.choice([0.0, 3.0, 0.5, math.inf, -math.inf,
                              1.0 if math.isnan(drawn) else drawn])
    if field.cpp_type == field.CPPTYPE_STRING:
        return text() if field.type == field.TYPE_STRING else chance.randbytes(chance.randrange(6))
    if field.cpp_type == field.CPPTYPE_BOOL:
        return chance.random() < 0.5
    bits = 32 if field.cpp_type in (field.CPPTYPE_INT32, field.CPPTYPE_UINT32) else 64
    low = -2 ** (bits - 1) if field.cpp_type in (field.CPPTYPE_INT32, field.CPPTYPE_INT64) else 0
    high = low + 2 ** bits - 1
    return chance.choice([low, high, 0, chance.randint(low, high) >> chance.randrange(bits)])


def fill_known(message: Any, depth: int) -> None:
    nanos = chance.choice([0, 5, 5000, 500000000, 999999999])
    loose = {text(): [None, True, 1.5, text(), {"a": 2.5}], "b": None}
    match message.DESCRIPTOR.name:
        case "Any":
            inner = message_class(chance.choice(["test.Order", "google.protobuf.Duration"]))()
            fill(inner, depth + 1)
            message.Pack(inner)
        case "Duration":
            sign = chance.choice([1, -1])
            message.seconds = sign * chance.choice([0, 9, 315576000000])
            message.nanos = sign * nanos
        case "Timestamp":
            message.seconds, message.nanos = chance.randint(-62135596800, 253402300799), nanos
        case "FieldMask":
            message.paths.extend(chance.sample(["a", "ttl_ms", "b.ttl_ms"], chance.randrange(3)))
        case "Struct":
            json_format.ParseDict(loose, message)
        case "Value":
            json_format.ParseDict(chance.choice([loose, None, False, 0.5, "", [0.5]]), message)
        case _:
            message.value = scalar(message.DESCRIPTOR.fields[0])


def fill(message: Any, depth: int) -> None:
    message.SetInParent()
    if message.DESCRIPTOR.full_name.startswith("google."):
        return fill_known(message, depth)
    for field in message.DESCRIPTOR.fields:
        if chance.random() > 0.6 / (1 + depth * depth):
            continue
        place, inner = getattr(message, field.name), field.message_type
        if field.label != field.LABEL_REPEATED:
            fill(place, depth + 1) if inner else setattr(message, field.name, scalar(field))
            continue
        for _ in range(chance.randrange(4)):
            if not inner:
                place.append(scalar(field))
            elif not inner.GetOptions().map_entry:
                fill(place.add(), depth + 1)
            elif inner.fields[1].message_type:
                fill(place[scalar(inner.fields[0])], depth + 1)
            else:
                place[scalar(inner.fields[0])] = scalar(inner.fields[1])


def as_json(message: Any, **options: bool) -> Any:
    return json_format.MessageToDict(message, descriptor_pool=POOL, **options)


def comparable(value: Any, key: str = "") -> Any:
    """The engine writes 64-bit integers as numbers, and a float may have other last digits."""
    if isinstance(value, dict):
        return {name: comparable(one, name) for name, one in value.items()}
    if isinstance(value, list):
        return [comparable(one, key) for one in value]
    if key in ("aFloat", "floats"):
        return struct.pack("f", float(value))
    if isinstance(value, float) or key == "aDouble":
        return float(value)
    return str(value) if type(value) is int else value


def echo(requests: Iterator[bytes], context: Any) -> Iterator[bytes]:
    received.append(next(requests))
    yield replies.pop()


def exchange(sent: Any, reply: bytes) -> Any:
    """Returns the reply's JSON. The message is an argument, because its text may have braces."""
    replies.append(reply)
    answer = client.ask({"method": "Echo", "json": "{all}", "value": "body"}, args={"all": sent})
    return json.loads(answer["result"]["value"]) if "result" in answer else answer["error"]


peer = Peer({"/test.Peer/Echo": echo})
client = Client(peer.node)
for trial in range(int(os.environ.get("ORDEAL_TRIALS", "6"))):
    whole = All()
    for _ in range(40):
        fill(whole.children.add(), 0)
    encoded = protoc("--encode=test.All", given=text_format.MessageToBytes(whole))
    got = exchange(as_json(whole, preserving_proto_field_name=trial % 2 == 0), encoded)
    expect(f"{trial}: it reads what protoc writes", comparable(got),
           comparable(as_json(whole, including_default_value_fields=True)))
    exchange(got, b"")
    expect(f"{trial}: protoc reads what it writes, also from its own JSON",
           {protoc("--decode=test.All", given=one) for one in received[-2:]},
           {protoc("--decode=test.All", given=encoded)})

parts = [All(one_number=1, a_int32=1), All(one_order=Order(act="a"), packed_numbers=[1]),
         All(one_order=Order(ttl_ms=2), a_int32=2, packed_numbers=[2])]
joined = (b"".join(one.SerializeToString() for one in parts)
          + b"\x98\x01\x06" + b"\xa2\x01\x04\x07\0\0\0"  # not packed, and packed, unlike the schema
          + b"\x53\x08\x01\x54" + b"\x2d\0\0\0\0")  # an unknown group, and another wire type
expect("records merge, and unknown ones are skipped", comparable(exchange({}, joined)),
       comparable(as_json(All.FromString(joined), including_default_value_fields=True)))
for given, same in (({"a_int32": "1e2", "a_uint64": 7.0}, {"aInt32": 100, "aUint64": "7"}),
                    ({"a_bytes": "-_8"}, {"aBytes": base64.b64encode(b"\xfb\xff").decode()}),
                    ({"a_string": 12, "a_color": 1, "texts": None},
                     {"aString": "12", "aColor": "RED"}),
                    ({"mask": "a,"}, {"mask": "a,"}),
                    ({"time": "2030-01-01T01:30:00+01:30"}, {"time": "2030-01-01T00:00:00Z"})):
    exchange(given, b"")
    expect(f"it accepts {given}", as_json(All.FromString(received[-1])), same)
finish()
