"""fragmentation: places a pod where it leaves the most devices usable for later pods. Volcano has no such plugin.

Pods without devices are scored too. That keeps them from using up the CPUs of nodes with free devices, which later
device pods need. If no node has a device, the plugin gives no score. With `deviceshare` it also chooses the card.
"""

from typing import TYPE_CHECKING, NamedTuple, override

from vcsched.framework.plugin import Plugin
from vcsched.plugins.fragmentation.card_worth import CardWorth
from vcsched.plugins.fragmentation.demand import Demand
from vcsched.plugins.fragmentation.devices import Devices, SharedCards
from vcsched.plugins.fragmentation.mix import Asked, Mix
from vcsched.plugins.fragmentation.service_packing import ServicePacking, is_scored
from vcsched.plugins.fragmentation.worth import Worth
from vcsched.resources.shared_gpus.ledger import SharedDevices

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session

DEVICES = "nvidia.com/gpu, amd.com/gpu, habana.ai/gaudi, huawei.com/Ascend910, google.com/tpu, aws.amazon.com/neuron"
POINTS = 100.0
PACKING_FACTOR = 3.0  # more than filling the last free device of another node gains
SHARING_FACTOR = 10.0  # placements of shares differ by hundredths of a card, which other scores would drown
SHARING_JOBS = 2_000  # a larger sample, because shares come in more sizes than whole devices


class Values(NamedTuple):
    """The three node scores for one kind of device, and the summary of recent requests (`asked`) behind them."""

    asked: Asked
    worth: Worth | CardWorth
    demand: Demand
    packing: ServicePacking


class Fragmentation(Plugin):
    """Prefers nodes whose remaining devices stay usable for later pods.

    For each kind of device, it keeps a sample of recent requests, and the scores computed from it, across sessions.
    """

    name = "fragmentation"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._points = POINTS * args.int("fragmentation.weight", 10, about="Factor of the score.")
        devices = args.str("fragmentation.resources", DEVICES, about="The devices to keep usable, with commas.")
        self.devices = [name.strip() for name in devices.split(",")]
        about = "Give the replicas of Deployments a deletion cost, so that a scale-down leaves the rest packed."
        self._orders_scale_down = args.bool("fragmentation.orderScaleDown", True, about=about)
        self._mixes: dict[str, Mix] = {}
        self._values: dict[str, Values] = {}

    @override
    def open(self, ssn: Session) -> None:
        if not self._points:
            return
        shared = ssn.part(SharedDevices)
        served = {name for kind in shared.chooser.kinds.values() for name in kind.resources} if shared.pools else ()
        for device in self.devices:
            column = ssn.space.index.get(device)
            if column is not None and ssn.total[column] and device not in served:
                if device not in self._mixes:
                    self._mixes[device] = Mix(Devices(device))
                self._register(ssn, self._mixes[device])
        for name in shared.chooser.kinds if shared.pools else ():
            cards = self._mixes[name].devices if name in self._mixes else None
            if not isinstance(cards, SharedCards) or cards.chooser is not shared.chooser:
                cards = SharedCards(name, shared)
                self._mixes[name] = Mix(cards, SHARING_JOBS)
                self._values.pop(name, None)
            if cards.survey(ssn.cluster.node_log.position):
                self._register(ssn, self._mixes[name])

    def _register(self, ssn: Session, mix: Mix) -> None:
        values = self._learned(ssn, mix)
        ssn.node_order.add(self, vector=values.worth.score, reads="room", applies=is_scored)
        packing = values.packing
        ssn.node_order.add(self, vector=packing.score, reads="candidates", applies=packing.applies)
        if self._orders_scale_down:
            ssn.binding.add(self, packing.deletion_cost)
        ssn.node_order.add(self, vector=values.demand.score, reads="node", applies=values.demand.applies)

    def _learned(self, ssn: Session, mix: Mix) -> Values:
        """Add new jobs to `mix`, the sample of recent requests for one kind of device. Return its node scores.

        While the sample changes little, the same objects are returned as before, so that cached node scores stay valid.
        """
        values = self._values.get(mix.devices.name)
        jobs = ssn.touched if values is not None or not isinstance(mix.devices, SharedCards) else ssn.jobs
        if mix.learn(reversed(jobs.values()), ssn.cluster.object_faults) or values is None:
            asked = mix.asked()
            if values is None or asked.differs(values.asked):
                packing = values.packing if values else ServicePacking(mix.devices, ssn, self._points * PACKING_FACTOR)
                values = self._values[mix.devices.name] = self._valued(ssn, mix.devices, asked, packing)
        return values

    def _valued(self, ssn: Session, devices: Devices, asked: Asked, packing: ServicePacking) -> Values:
        if not isinstance(devices, SharedCards):
            demand = Demand(devices, asked, ssn, self._points)
            return Values(asked, Worth(devices.name, asked, self._points), demand, packing)
        points = self._points * SHARING_FACTOR
        worth = CardWorth(devices, ssn.part(SharedDevices), asked, points)
        devices.chooser.rank_cards(devices.name, worth.cost)
        return Values(asked, worth, Demand(devices, asked, ssn, points), packing)
