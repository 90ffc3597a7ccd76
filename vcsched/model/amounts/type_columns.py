"""Describes the resource columns that count GPUs by type, such as `nvidia.com/gpu:h100`.

The module also decides which of a job's resources are compared with the share of the job's queue.
"""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.model.amounts.gpu_types import is_gpu, split_name, typed_name

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.columns.space import Space
    from vcsched.columns.table import FloatArray


class TypeColumn(NamedTuple):
    """Describes a resource column that counts the GPUs of one type or of several, such as `nvidia.com/gpu:a100|h100`.

    - `base`: the column that counts the GPUs of all types, here `nvidia.com/gpu`.
    - `members`: the columns of the single types, here `nvidia.com/gpu:a100` and `nvidia.com/gpu:h100`.
    """

    base: int
    members: frozenset[int]


class TypeColumns:
    """An index of the resource columns that count GPUs by type.

    - `typed`: describes each such column. A column counts either one type, or a set of types to which some pods are
      restricted.
    - `of_base`: maps the column of a whole resource, such as `nvidia.com/gpu`, to the columns of its single types.

    Both are empty if the cluster has only one GPU type and no queue names that type.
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
        """Map the column of a GPU type, such as `nvidia.com/gpu:h100`, to that of the plain resource, `nvidia.com/gpu`.

        Any other column is returned unchanged.
        """
        return self.typed[column].base if column in self.typed else column

    def members(self, column: int) -> frozenset[int]:
        """Return the columns of the single GPU types that `column` includes."""
        return self.typed[column].members if column in self.typed else self.of_base.get(column, frozenset())

    def narrowed(self, wanted: dict[int, float], share: Sequence[float] | None = None) -> dict[int, float]:
        """Return the amounts `wanted`, by column, with each GPU counted only in the most specific column that has it.

        For example, 2 of `nvidia.com/gpu` and 2 of `nvidia.com/gpu:h100` become just 2 of `nvidia.com/gpu:h100`.

        Pass a queue's `share` if the result will be compared with that share. If the share has no amount for any type
        of a GPU resource, the result then keeps the plain column, `nvidia.com/gpu`, and drops the types.
        """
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
        """Return whether a queue's `share` has a positive amount for some type of the GPU resource in the column
        `base`.
        """
        return any(share[column] > 0 for column in self.members(base))

    def main(self, wanted: dict[int, float]) -> dict[int, float]:
        """Select, from a job's `wanted` amounts by column, the resources that decide whether it fits its queue's share.

        These are the job's GPUs. For a job without GPUs they are its other devices, and for a job without devices all
        its resources. The CPUs of a GPU job are left out, because a job that gets the GPUs of a node gets CPUs along
        with them.
        """
        names = self._space.names
        devices = {column: amount for column, amount in wanted.items() if "/" in names[column]}
        if len(devices) < 2:
            return devices or wanted
        return self.narrowed({column: n for column, n in devices.items() if is_gpu(names[column])}) or devices

    def with_sums(self, amounts: FloatArray) -> FloatArray:
        """Return a copy of `amounts` in which the total of each GPU resource is at least the sum of its types.

        For example, with 4 of `nvidia.com/gpu:a100` and 4 of `nvidia.com/gpu:h100`, `nvidia.com/gpu` is raised to 8.
        Columns for sets of types are raised in the same way. `amounts` is float64[columns, rows].
        """
        summed = amounts.copy()
        for column in (*self.typed, *self.of_base):
            summed[column] = np.maximum(amounts[column], amounts[list(self.members(column))].sum(axis=0))
        return summed

    def within_limits(self, requested: FloatArray, most: FloatArray, total: FloatArray) -> FloatArray:
        """Return a copy of the queues' `requested` amounts, lowered by what their GPU limits imply for related columns.

        A limit on a GPU resource, such as `nvidia.com/gpu`, also caps each of its types. The limits on the types
        together cap the whole resource. `requested` and the limits in `most` are float64[columns, queues]. `total` has
        the cluster's amount of each column.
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
