"""What is left of a node is worth the use that can be expected of it, in devices.

Free devices count in full where single ones are asked for. Where pods ask for several at once, those that would
be left over count half. Without CPUs and memory to go with them, devices are of less use. All that was asked for is
summed up in a table, so that a node is valued by one look at it, however many kinds of pods there are.

Amounts of devices are in thousandths, and `use` asks for no whole ones: it also values the rest of one device
that several pods share.
"""

from collections import Counter
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.kube.keys import CPU, MEMORY
from vcsched.plugins.fragmentation.devices import ONE

if TYPE_CHECKING:
    from vcsched.columns.maths import Maths
    from vcsched.columns.table import FloatArray
    from vcsched.framework.plugin import Ask, Nodes
    from vcsched.plugins.fragmentation.mix import Asked

MOST = 128  # devices of a node that are told apart
TIGHTNESS = 0.02  # devices that the free CPUs which go with a device count for among nodes that lose the same


def use(free: FloatArray, sizes: Mapping[int, float]) -> FloatArray:
    """How much of so many free thousandths will be used: the mean of all of it and of what is used where only pods of
    one size come, over all sizes. `sizes` has the part of all devices asked for that goes to pods of a size."""
    filled = sum((part * size * np.floor(free / size) for size, part in sizes.items()), np.zeros(len(free)))
    return (free + filled) / 2


class Worth:
    """The value of what nodes have left, in points."""

    def __init__(self, device: str, asked: Asked, points: float) -> None:
        self._device = device
        self._cpu, self._memory = asked.cpu, asked.memory
        sizes: Counter[int] = Counter()
        for (size, _), part in asked.kinds.items():
            sizes[size] += part  # type: ignore[assignment]
        self._tightness = TIGHTNESS * points / asked.tie_cpu
        self._table = use(np.arange(0.0, (MOST + 1) * ONE, ONE), sizes) / ONE * points

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """By how much a node's value falls (below 0) when the pod comes to it. Of nodes that lose the same, the one
        with the fewest free CPUs beside free devices is better: others may need them together."""
        maths, free, request = nodes.maths, nodes.future, ask.request
        devices, cpu, memory = free[self._device], free[CPU], free[MEMORY]
        after = self._value(
            maths, devices - request.get(self._device), cpu - request.get(CPU), memory - request.get(MEMORY)
        )
        together = maths.where(devices > 0, cpu, 0.0)
        return after - self._value(maths, devices, cpu, memory) - together * self._tightness

    def _value(self, maths: Maths, devices: Any, cpu: Any, memory: Any) -> Any:
        free = devices / ONE
        supply = maths.minimum(maths.div(cpu, free * self._cpu), maths.div(memory, free * self._memory))
        return maths.look_up(self._table, free) * maths.sqrt(maths.minimum(maths.maximum(supply, 0.0), 1.0))
