"""fragmentation: a pod goes where it spoils least of what later pods could use. Ours; Volcano has none like it.

Counts for pods without devices, too: they leave the CPUs of nodes with free devices to those that need them. Where
no node has a device, it says nothing.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from vcsched.framework.plugin import Plugin
from vcsched.plugins.fragmentation.demand import Demand
from vcsched.plugins.fragmentation.mix import Asked, Mix
from vcsched.plugins.fragmentation.worth import Worth

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

DEVICES = "nvidia.com/gpu, amd.com/gpu, habana.ai/gaudi, huawei.com/Ascend910, google.com/tpu, aws.amazon.com/neuron"
POINTS = 100.0


class Values(NamedTuple):
    """What nodes are worth under one mix."""

    asked: Asked
    worth: Worth
    demand: Demand


class Fragmentation(Plugin):
    """Keeps the mix of each kind of device, and the values that follow from it, over sessions."""

    name = "fragmentation"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._points = POINTS * args.int("fragmentation.weight", 10, about="Factor of the score.")
        devices = args.str("fragmentation.resources", DEVICES, about="The devices to keep usable, with commas.")
        self.devices = [name.strip() for name in devices.split(",")]
        self._mixes: dict[str, Mix] = {}
        self._values: dict[str, Values] = {}

    def open(self, ssn: Session) -> None:
        if not self._points:
            return
        for device in self.devices:
            column = ssn.space.index.get(device)
            if column is not None and ssn.total[column]:
                values = self._learned(ssn, device)
                ssn.node_order.add(self, vector=values.worth.score, reads="room")
                ssn.node_order.add(self, vector=values.demand.score, reads="node", applies=values.demand.applies)

    def _learned(self, ssn: Session, device: str) -> Values:
        """The same objects as before, and with them all scores that are kept, unless the mix has changed."""
        mix = self._mixes.setdefault(device, Mix(device))
        values = self._values.get(device)
        if mix.learn(reversed(ssn.touched.values())) or values is None:
            asked = mix.asked()
            if values is None or asked.differs(values.asked):
                values = self._values[device] = Values(
                    asked, Worth(device, asked, self._points), Demand(device, asked, ssn, self._points)
                )
        return values
