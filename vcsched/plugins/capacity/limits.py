"""Computes what queues may hold, deserve and are guaranteed (spec 05 §8.1, §9.3).

Without a hierarchy, a queue may hold its own guarantee plus the part of the cluster that is guaranteed to no queue. In
a tree, a queue may hold its parent's limit minus the guarantees of its siblings. In both cases the queue's capability
is an upper limit.

A queue inherits its parent's limit for each resource that its own capability does not name. If the root has a
capability, a resource other than cpu and memory is available only if that capability names it.

Amounts are arrays by resource column and queue row. Rows without a queue have arbitrary values.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.space import MEMORY, PODS
from vcsched.columns.table import BoolArray, FloatArray, IntArray
from vcsched.model.queue import ROOT
from vcsched.queues.tree import Tree
from vcsched.shares.type_filter import unlimited_types

if TYPE_CHECKING:
    from vcsched.columns.space import Space
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue


class QueueBounds(NamedTuple):
    """The limit (`most`), deserved amount, guarantee and capability of every queue, by resource column and row.

    `named` marks where a deserved amount is set, even to 0. `nothing` marks the queues that deserve no resource other
    than pods.
    """

    most: FloatArray
    deserved: FloatArray
    guarantee: FloatArray
    capability: FloatArray  # as inherited; infinite if there is no limit
    named: BoolArray  # bool[C, rows]
    nothing: BoolArray  # bool[rows]

    def within(self, left: FloatArray, total: FloatArray, top: IntArray) -> QueueBounds:
        """Return the bounds with the deserved amounts scaled down to `left`, the resources that queues can get now.

        `top` has the rows of the top-level queues. If these queues together deserve more than `left`, all deserved
        amounts shrink in proportion, but not below the guarantees. Their sum is first capped at the cluster's `total`,
        so that nothing shrinks while the whole cluster is available.
        """
        claimed = np.minimum(self.deserved[:, top].sum(axis=1), total)
        short = claimed > left
        if not short.any():
            return self
        part = np.ones_like(left)
        np.divide(left, claimed, out=part, where=short)
        return self._replace(deserved=np.maximum(self.deserved * part[:, None], self.guarantee))


def requested_below(ssn: Session, tree: Tree) -> FloatArray:
    """Return what each queue and its descendants hold, plus the pending requests that the nodes could serve."""
    requested, n = ssn.usable.requested(), ssn.queue_table.n
    for rows, parents in reversed(tree.levels):
        requested += np.array([np.bincount(parents, weights=part, minlength=n) for part in requested[:, rows]])
    return requested


def flat_limits(ssn: Session, queues: Iterable[Queue], tolerance: FloatArray) -> QueueBounds:
    """Return the limit, deserved amount and guarantee of each queue in a cluster without a queue hierarchy."""
    table, n = ssn.queue_table, ssn.queue_table.n
    guarantee = ssn.usable.guarantees()
    capability = ssn.limits.stated.copy()
    guaranteed = guarantee[:, table.alive[:n]].sum(axis=1)
    # guarantees must be left on nodes that are in service
    unusable: FloatArray = np.where(guaranteed > 0, ssn.usable.out_of_service, 0.0)
    left: FloatArray = np.maximum(ssn.total - guaranteed - unusable, 0.0)
    most: FloatArray = np.minimum(left[:, None] + guarantee, capability)
    # deserved amounts are not cut to 0 for resources of which the cluster has nothing left
    absent = (left == 0)[:, None] & (guarantee == 0)
    absent[: MEMORY + 1] = False
    stated, named = _stated(ssn, queues, guarantee)
    capped = np.where(absent, stated, np.minimum(stated, most))
    most = np.where(np.isinf(ssn.attainable)[:, None], capability, most)
    most[unlimited_types(ssn)] = np.inf
    deserved = np.maximum(capped, guarantee)
    return _limits(most, deserved, guarantee, capability, named, tolerance)


def tree_limits(ssn: Session, tree: Tree, queues: Iterable[Queue], tolerance: FloatArray) -> QueueBounds:
    """Return the limit, deserved amount and guarantee of each queue in a hierarchy, computed from the root down.

    A queue that is not connected to the root keeps the values from its spec. These values are never used.
    """
    n, guarantee = ssn.queue_table.n, ssn.usable.guarantees()
    deserved, named = _stated(ssn, queues, guarantee)
    capability = ssn.limits.stated.copy()
    most = capability.copy()
    if ROOT in tree.paths:
        root = tree.paths[ROOT][0]
        top = tree.levels[0][0] if tree.levels else np.zeros(0, dtype=np.int64)
        # the root guarantees and deserves the sums of its children, whatever its spec says
        guarantee[:, root] = guarantee[:, top].sum(axis=1)
        deserved[:, root] = deserved[:, top].sum(axis=1)
        named[:, root] = named[:, top].any(axis=1)
        typed = list(ssn.type_columns.typed)  # a type is limited only if the root names it
        of_types, capability[typed, root] = capability[typed, root], np.inf
        _set_root_limits(ssn.attainable, capability, most, root, tolerance)
        most[typed, root] = capability[typed, root] = of_types
    for rows, parents in tree.levels:
        promised = np.array([np.bincount(parents, weights=part, minlength=n) for part in guarantee[:, rows]])
        own = capability[:, rows]
        capability[:, rows] = np.where(own == np.inf, capability[:, parents], own)
        unpromised: FloatArray = most[:, parents] - promised[:, parents]
        left: FloatArray = np.maximum(unpromised, 0.0)
        most[:, rows] = np.minimum(left + guarantee[:, rows], capability[:, rows])
    return _limits(most, deserved, guarantee, capability, named, tolerance)


def _set_root_limits(
    total: FloatArray, capability: FloatArray, most: FloatArray, root: int, tolerance: FloatArray
) -> None:
    """Set the root queue's entries in `capability` and `most`, in place.

    If the root states no capability, every resource that the cluster has is unlimited. If it states one, a resource
    other than cpu and memory is available only if the capability names it.
    """
    given = capability[:, root]
    states_nothing = (given == np.inf) | (given < tolerance)
    states_nothing[PODS] = True
    if states_nothing.all():
        capability[:, root] = np.inf
        most[:, root] = np.where(total > 0, np.inf, 0.0)
        most[: MEMORY + 1, root] = np.inf
    else:
        most[:, root] = np.where(given == np.inf, 0.0, given)
        most[: MEMORY + 1, root] = given[: MEMORY + 1]


def _stated(ssn: Session, queues: Iterable[Queue], guarantee: FloatArray) -> tuple[FloatArray, BoolArray]:
    """Return the deserved amounts in the queues' specs, and a mask of the resources that each spec names.

    A queue that names one GPU type gets an amount of the other types too. For example, suppose that it deserves 10
    GPUs, of which 4 are H100s. The other 6 are divided among the other types, in proportion to how many GPUs of each
    type the cluster has.
    """
    n, types = ssn.queue_table.n, ssn.type_columns
    deserved, named = np.maximum(ssn.queue_table.deserved[:, :n], guarantee), _named(ssn.space, queues, n)
    for base, members in types.of_base.items():
        columns = list(members)
        has_types = named[columns].any(axis=0)
        rest = np.maximum(deserved[base] - deserved[columns].sum(axis=0), 0.0) * has_types
        sizes = ssn.total[columns, None] * ~named[columns]
        deserved[columns] += rest * sizes / np.maximum(sizes.sum(axis=0), 1.0)
        named[[base, *[column for column in types.typed if types.base_of(column) == base]]] |= has_types
    return types.with_sums(deserved), named


def deserved_by_gpu_type(ssn: Session, tree: Tree, limits: QueueBounds) -> FloatArray:
    """Return the deserved amounts, completed so that every queue has an amount of each GPU type.

    Sibling queues that name a GPU type get their stated amounts first. The siblings that name no type divide the rest,
    in proportion to their amounts of the plain GPU resource. If the cluster has at most one GPU type, the result is the
    object `limits.deserved` itself.
    """
    types, n = ssn.type_columns, ssn.queue_table.n
    if not any(int(np.count_nonzero(ssn.total[list(members)])) > 1 for members in types.of_base.values()):
        return limits.deserved
    parts, alive = limits.deserved.copy(), np.flatnonzero(ssn.queue_table.alive[:n])
    for depth, (rows, parents) in enumerate(tree.levels or [(alive, np.zeros_like(alive))]):
        for base, members in types.of_base.items():
            for column in members:
                whole = parts[column, parents] if depth else ssn.total[column]
                stated = np.bincount(parents, parts[column, rows])[parents]
                rest: FloatArray = np.maximum(whole - stated, 0.0)
                plain: FloatArray = parts[base, rows] * ~limits.named[column, rows]
                siblings = np.bincount(parents, plain)[parents]
                together: FloatArray = np.maximum(siblings, 1.0)
                part: FloatArray = rest * plain / together
                parts[column, rows] += np.minimum(part, plain)
    for column, (_, members) in types.typed.items():
        parts[column] = parts[list(members)].sum(axis=0)
    return parts


def _named(space: Space, queues: Iterable[Queue], n: int) -> BoolArray:
    """Return which resources each queue's deserved amount or guarantee names, as bool[C, n]."""
    named = np.zeros((space.width, n), dtype=np.bool_)
    for queue in queues:
        spec = queue.obj.spec
        for name in (*spec.deserved, *spec.guarantee.resource):
            column = space.index.get(name)
            if column is not None:
                named[column, queue.row] = True
    return named


def _limits(
    most: FloatArray,
    deserved: FloatArray,
    guarantee: FloatArray,
    capability: FloatArray,
    named: BoolArray,
    tolerance: FloatArray,
) -> QueueBounds:
    some = deserved >= tolerance[:, None]
    named[: MEMORY + 1] = some[: MEMORY + 1]  # 0 cpu counts as not named
    some[PODS] = False
    nothing: BoolArray = np.logical_not(some.any(axis=0))
    return QueueBounds(most, deserved, guarantee, capability, named, nothing)
