"""Values the free resources of a node by how many of its devices future pods are expected to use.

If recent pods request single devices, every free device counts in full. If they request several at once, the devices
that would be left over count half. For example, with 4-GPU pods, 6 free GPUs count as 5. Devices are worth less if the
node lacks the CPUs and memory to go with them.

The values are precomputed in a table, so that valuing a node takes one lookup, however many kinds of pods there are.
Amounts of devices are in thousandths, and `use` also accepts fractions of a device that several pods share.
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

MOST = 128  # the most free devices of a node that the table distinguishes
TIGHTNESS = 0.02  # devices that the free CPUs which go with a device count for among nodes that lose the same


def use(free: FloatArray, sizes: Mapping[int, float]) -> FloatArray:
    """Return how much of each amount of `free` devices future pods are expected to use. Amounts are in thousandths.

    `sizes` maps each pod size to its fraction of all requested devices. The result is the mean of two values:

    - all of `free`;
    - what pods of a single size would fill, averaged over the sizes with these fractions as weights.
    """
    filled = sum((part * size * np.floor(free / size) for size, part in sizes.items()), np.zeros(len(free)))
    return (free + filled) / 2


class Worth:
    """Scores nodes by how many of their free whole devices future pods are expected to use."""

    def __init__(self, device: str, asked: Asked, points: float) -> None:
        self._device = device
        self._cpu, self._memory = asked.cpu, asked.memory
        sizes: Counter[int] = Counter()
        for (size, _), part in asked.kinds.items():
            sizes[size] += part  # type: ignore[assignment]
        self._tightness = TIGHTNESS * points / asked.tie_cpu
        self._table = use(np.arange(0.0, (MOST + 1) * ONE, ONE), sizes) / ONE * points

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        """Score each node by the change in the expected future use of its devices if it takes the pod: 0 or less.

        On a tie, the node with the fewest free CPUs wins, which leaves nodes with many free CPUs to the pods that need
        them. This tie-break applies only to nodes that have free devices.
        """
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
