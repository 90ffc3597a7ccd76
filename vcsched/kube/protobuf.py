"""The wire format of protocol buffers, for the few messages that are read or written without their schemas."""

from collections.abc import Iterator
from typing import Any

CONTENT_TYPE = "application/vnd.kubernetes.protobuf"
MAGIC = b"k8s\x00"
"""The prefix of Kubernetes' protobuf bodies. An `Unknown` message follows, whose field 1 names the kind and whose field
2 is the object.
"""


def fields(data: bytes) -> Iterator[tuple[int, Any]]:
    """Yield the field numbers and values of a message: an int for a varint, and otherwise bytes."""
    place = 0
    while place < len(data):
        tag, place = _varint(data, place)
        match tag & 7:
            case 0:
                value, place = _varint(data, place)
                yield tag >> 3, value
                continue
            case 2:
                size, place = _varint(data, place)
            case 1 | 5 as wire:
                size = 8 if wire == 1 else 4
            case wire:
                raise ValueError(f"wire type {wire}")
        yield tag >> 3, data[place : place + size]
        place += size


def field(number: int, value: bytes | str | int) -> bytes:
    """Return the protobuf encoding of the field `number`. `value` is a string, an encoded message or a non-negative
    int.
    """
    if isinstance(value, int):
        return _as_varint(number << 3) + _as_varint(value)
    data = value.encode() if isinstance(value, str) else value
    return _as_varint(number << 3 | 2) + _as_varint(len(data)) + data


def merged(body: bytes, addition: bytes) -> bytes:
    """Append encoded fields to the object inside a Kubernetes protobuf body.

    When the body is decoded, the added fields extend lists and replace scalars.
    """
    envelope = fields(body.removeprefix(MAGIC))
    return MAGIC + b"".join(field(number, value + addition if number == 2 else value) for number, value in envelope)


def _varint(data: bytes, place: int) -> tuple[int, int]:
    value = shift = 0
    while True:
        byte = data[place]
        place += 1
        value |= (byte & 127) << shift
        if byte < 128:
            return value, place
        shift += 7


def _as_varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + _as_varint(value >> 7)
