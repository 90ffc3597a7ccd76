"""The resource columns that count GPUs by type. Also chooses the columns by which a job is compared with a share."""

from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.model.amounts.gpu_types import is_gpu, split_name, typed_name

if TYPE_CHECKING:
    from collections.abc import Sequence

    from vcsched.columns.space import Space
    from vcsched.columns.table import FloatArray


class TypeColumn(NamedTuple):
    """Describes a column that counts only some types of a GPU resource.

    - `base`: the column of the whole resource.
    - `members`: the column of each single type that is included.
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
        """Return the column of the whole resource for a GPU type's column. Any other column is returned unchanged."""
        return self.typed[column].base if column in self.typed else column

    def members(self, column: int) -> frozenset[int]:
        """Return the columns of the single GPU types that `column` includes."""
        return self.typed[column].members if column in self.typed else self.of_base.get(column, frozenset())

    def narrowed(self, wanted: dict[int, float], share: Sequence[float] | None = None) -> dict[int, float]:
        """Return the amounts `wanted`, by column, without the columns that only repeat GPUs of a narrower column.

        For example, 2 of `nvidia.com/gpu` and 2 of `nvidia.com/gpu:h100` become just 2 of `nvidia.com/gpu:h100`.

        `share` is a queue's share. If it is given and names no GPU type of a resource, the plain column is kept
        instead.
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
        """Return whether a queue's amounts include some type of a resource."""
        return any(share[column] > 0 for column in self.members(base))

    def main(self, wanted: dict[int, float]) -> dict[int, float]:
        """Return those of a job's `wanted` amounts that are compared with its queue's share.

        These are the job's GPUs. For a job without GPUs they are its other devices, and for a job without devices all
        its resources. The CPUs of a GPU job are left out, because they come with the node.
        """
        names = self._space.names
        devices = {column: amount for column, amount in wanted.items() if "/" in names[column]}
        if len(devices) < 2:
            return devices or wanted
        return self.narrowed({column: n for column, n in devices.items() if is_gpu(names[column])}) or devices

    def with_sums(self, amounts: FloatArray) -> FloatArray:
        """Return a copy of `amounts` (float64[C, rows]) in which each GPU column is at least the sum of the types it
        includes.
        """
        summed = amounts.copy()
        for column in (*self.typed, *self.of_base):
            summed[column] = np.maximum(amounts[column], amounts[list(self.members(column))].sum(axis=0))
        return summed

    def within_limits(self, requested: FloatArray, most: FloatArray, total: FloatArray) -> FloatArray:
        """Return `requested` (float64[C, rows]), lowered where a limit on a related GPU column restricts it.

        `most` has the limits, and `total` the cluster's size. A limit on a GPU resource also caps each of its types.
        The limits on the types together cap the whole resource.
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
