"""Stores compressed objects under integer keys, in as little memory as Python allows."""

from collections.abc import Iterator

import msgspec

from vcsched.kube.objects import Object
from vcsched.kube.packing import Packer


class PackedObjects:
    """A map from an integer key to a list of objects, which are stored compressed.

    The objects of one key are concatenated. Each object is preceded by a byte that gives its kind.
    """

    def __init__(self) -> None:
        self._packed: dict[int, bytes] = {}
        self._kinds: list[type[Object]] = []
        self._codecs: list[tuple[Packer, msgspec.json.Decoder[Object]]] = []

    def __contains__(self, number: int) -> bool:
        return number in self._packed

    def __len__(self) -> int:
        return len(self._packed)

    def __iter__(self) -> Iterator[int]:
        return iter(self._packed)

    def add(self, number: int, obj: Object) -> None:
        if type(obj) not in self._kinds:
            self._kinds.append(type(obj))
            self._codecs.append((Packer(), msgspec.json.Decoder(type(obj))))
        kind = self._kinds.index(type(obj))
        packed = self._codecs[kind][0].pack(msgspec.json.encode(obj))
        self._packed[number] = self._packed.get(number, b"") + bytes([kind]) + packed

    def get(self, number: int) -> list[Object]:
        """Return copies of the objects that are stored under the key `number`."""
        objects, rest = [], self._packed.get(number, b"")
        while rest:
            packer, decoder = self._codecs[rest[0]]
            data, rest = packer.unpack(rest[1:])
            objects.append(decoder.decode(data))
        return objects

    def discard(self, number: int) -> None:
        self._packed.pop(number, None)
