"""The Prometheus gauges of queues (spec 05 §18).

Each plugin that divides the cluster among queues keeps one `QueueGauges`. A session only hands over copies of its sums
and limits. The HTTP thread computes the gauges from these copies at the next scrape, and sets the series that changed.
"""

from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.columns.space import CPU, MEMORY
from vcsched.columns.table import FloatArray
from vcsched.model.amounts.gpu_types import is_set_of_types
from vcsched.model.amounts.resources import scale

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.metrics.queues import QueueFamily, QueueMetrics
    from vcsched.model.amounts.resources import Amounts


class QueueNumbers(NamedTuple):
    """The values of all queue gauges.

    - `families`: the amounts of each metric family, by resource column and queue row.
    - `share`, `weight`: one value for each queue row.
    - `overused`: whether a queue is overused, by queue name. A queue that no session has checked is left out.
    """

    families: Mapping[QueueFamily, FloatArray]
    share: FloatArray
    overused: Mapping[str, bool]
    weight: FloatArray | None = None


class QueueGauges:
    """Sets the gauges of queues. It remembers the values last set, by queue row, to skip those that are unchanged."""

    def __init__(self) -> None:
        self._names: dict[int, tuple[str, str]] = {}  # row -> name and uid
        self._named_at = -1
        self._shown: dict[str, FloatArray] = {}
        self._owner: dict[int, str] = {}  # row -> uid of the queue whose numbers are shown
        self._overused: dict[str, bool] = {}

    def leave(self, ssn: Session, numbers: Callable[[], QueueNumbers]) -> None:
        """Have the next scrape call `numbers` and set the gauges. `numbers` runs in another thread, so it must read
        nothing that a later session changes."""
        if self._named_at != ssn.cluster_state.global_version:
            self._named_at = ssn.cluster_state.global_version
            self._names = {queue.row: (queue.name, queue.uid) for queue in ssn.queues.values()}
        names, resources, metrics = self._names, list(ssn.space.names), ssn.metrics.queues
        metrics.show(lambda: self._write(metrics, names, resources, numbers()))

    def _write(
        self, metrics: QueueMetrics, queues: dict[int, tuple[str, str]], resources: list[str], numbers: QueueNumbers
    ) -> None:
        fresh = {row for row, (_, uid) in queues.items() if self._owner.get(row) != uid}
        self._owner = {row: uid for row, (_, uid) in queues.items()}
        unchanged = {name for row, (name, _) in queues.items() if row not in fresh}
        self._overused = {name: each for name, each in self._overused.items() if name in unchanged}
        if numbers.weight is not None:
            for row in self._changed("weight", numbers.weight[None, :], fresh):
                metrics.set_weight(queues[row][0], float(numbers.weight[row]))
        for row in self._changed("share", numbers.share[None, :], fresh):
            metrics.set_share(queues[row][0], float(numbers.share[row]))
        for family, amounts in numbers.families.items():
            for row in self._changed(family, amounts, fresh):
                cpu, memory, scalars = _parts(resources, amounts[:, row])
                metrics.set_amounts(family, queues[row][0], cpu, memory, scalars)
        for name, _ in queues.values():
            is_overused = numbers.overused.get(name)
            if is_overused is not None and self._overused.get(name) != is_overused:
                metrics.set_overused(name, is_overused)
                self._overused[name] = is_overused

    def _changed(self, what: str, now: FloatArray, fresh: set[int]) -> list[int]:
        """Return the rows of the queues for which the gauge `what` must be set, and remember its current values, `now`.

        These are the queues whose values have changed, and the new queues, whose rows are in `fresh`.
        """
        before = self._shown.get(what)
        self._shown[what] = now
        if before is None or before.shape != now.shape:
            return [row for row in range(now.shape[1]) if row in self._owner]
        return sorted({*np.flatnonzero((before != now).any(axis=0)).tolist(), *fresh}.intersection(self._owner))


def _parts(resources: list[str], amounts: FloatArray) -> tuple[float, float, Amounts]:
    """Split a queue's amounts into (cpu, memory, other resources by name), in the units of the metrics.

    Other resources are left out if their amount is 0 or unlimited.
    """
    listed = amounts.tolist()
    scalars = {
        name: amount * scale(name)
        for name, amount in zip(resources[MEMORY + 1 :], listed[MEMORY + 1 :], strict=True)
        if amount and amount != np.inf and not is_set_of_types(name)
    }
    return listed[CPU], listed[MEMORY], scalars
