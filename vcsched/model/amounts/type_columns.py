"""The resource columns that count GPUs by type, and which column is compared with a queue's share for a job."""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.model.amounts.gpu_types import is_gpu, split_name, typed_name

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.columns.space import Space
    from vcsched.columns.table import FloatArray


class TypeColumn(NamedTuple):
    """Describes a column that counts only some GPU types of a resource. `base` is the column of the whole resource, and
    `members` are the columns of the single types that are included.
    """

    base: int
    members: frozenset[int]


class TypeColumns:
    """An index of the resource columns that count GPUs by type.

    `typed` describes the column of each type, and of each set of types to which pods are confined. `of_base` maps the
    column of a resource to the columns of its single types. Both are empty if the cluster has only one type and no
    queue names that type.
    """

    def __init__(self, space: Space, names: Sequence[str] = ()) -> None:
        self._space = space
        self.typed: dict[int, TypeColumn] = {}
        self.of_base: dict[int, frozenset[int]] = {}
        for name in names:
            resource, types = split_name(name)
            base = space.index[resource]
            members = frozenset([space.index[typed_name(resource, [each])] for each in types])
            self.typed[space.index[name]] = TypeColumn(base, members)
            self.of_base[base] = members.union(self.of_base.get(base, ()))

    def base_of(self, column: int) -> int:
        """Return the column of the whole resource for a GPU type's column. Any other column is returned unchanged."""
        return self.typed[column].base if column in self.typed else column

    def members(self, column: int) -> frozenset[int]:
        """Return the single types that a column counts."""
        return self.typed[column].members if column in self.typed else self.of_base.get(column, frozenset())

    def narrowed(self, wanted: dict[int, float], share: Sequence[float] | None = None) -> dict[int, float]:
        """Return amounts in which each GPU counts once, in the column with the fewest types. If a queue's `share` is
        given and has no type of a resource, the GPU counts in the resource's own column."""
        if not self.typed:
            return wanted
        found: dict[int, float] = {}
        for column in sorted(wanted, key=lambda each: (each not in self.typed, len(self.members(each)))):
            members = self.members(column)
            if share is not None and column in self.typed and not self.has_types(share, self.base_of(column)):
                continue
            if wanted[column] > sum([n for c, n in found.items() if c in self.typed and self.members(c) <= members]):
                found[column] = wanted[column]
        return found

    def has_types(self, share: Sequence[float], base: int) -> bool:
        """Return whether a queue's amounts include some type of a resource."""
        return any(share[column] > 0 for column in self.members(base))

    def main(self, wanted: dict[int, float]) -> dict[int, float]:
        """Return the amounts that are compared with a queue's share for a job: its GPUs, or else its other devices, or
        else all its resources. The CPUs of a GPU job are left out, because they come with the node.
        """
        names = self._space.names
        devices = {column: amount for column, amount in wanted.items() if "/" in names[column]}
        if len(devices) < 2:
            return devices or wanted
        return self.narrowed({column: n for column, n in devices.items() if is_gpu(names[column])}) or devices

    def with_sums(self, amounts: FloatArray) -> FloatArray:
        """Return amounts (float64[C, rows]) in which each column is at least the sum of its types."""
        summed = amounts.copy()
        for column in (*self.typed, *self.of_base):
            summed[column] = np.maximum(amounts[column], amounts[list(self.members(column))].sum(axis=0))
        return summed

    def within_limits(self, requested: FloatArray, most: FloatArray, total: FloatArray) -> FloatArray:
        """Return requests (float64[C, rows]), capped by the limits that `most` sets on related columns. A limit on a
        resource also bounds each of its GPU types, and the limits on the types bound their sum. `total` is the
        cluster's size.
        """
        cut = requested.copy()
        for column in (*self.typed, *self.of_base):
            members, base = list(self.members(column)), self.base_of(column)
            if members != [column] and (requested[members] > most[members]).any():
                of_types = np.minimum(requested[members], most[members]).sum(axis=0)
                # Jobs that have no pods yet, and nodes without a type, count in no member.
                others = np.maximum(cut[column] - requested[members].sum(axis=0), total[column] - total[members].sum())
                cut[column] = np.minimum(cut[column], of_types + others)
            if column != base:
                cut[column] = np.minimum(cut[column], most[base])
        return cut
