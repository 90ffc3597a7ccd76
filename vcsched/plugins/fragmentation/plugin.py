"""fragmentation: a pod goes where it spoils least of what later pods could use. Ours; Volcano has none like it.

Counts for pods without devices, too: they leave the CPUs of nodes with free devices to those that need them. Where
no node has a device, it says nothing. With `deviceshare` it also chooses the card.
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
ENDLESS_FACTOR = 3.0  # more than filling the last free device of another node gains
SHARING_FACTOR = 10.0  # placements of shares differ by hundredths of a card, which other scores would drown
SHARING_JOBS = 2_000  # the latest ones that count: shares come in more sizes than whole devices


class Values(NamedTuple):
    """What nodes are worth under one mix."""

    asked: Asked
    worth: Worth | CardWorth
    demand: Demand
    endless: ServicePacking


class Fragmentation(Plugin):
    """Keeps the mix of each kind of device, and the values that follow from it, over sessions."""

    name = "fragmentation"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._points = POINTS * args.int("fragmentation.weight", 10, about="Factor of the score.")
        devices = args.str("fragmentation.resources", DEVICES, about="The devices to keep usable, with commas.")
        self.devices = [name.strip() for name in devices.split(",")]
        about = "Give the replicas of Deployments a deletion cost, so that a scale-down leaves the rest packed."
        self._orders_scale_down = args.bool("fragmentation.orderScaleDown", False, about=about)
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
        endless = values.endless
        ssn.node_order.add(self, vector=endless.score, reads="candidates", applies=endless.applies)
        if self._orders_scale_down:
            ssn.binding.add(self, endless.deletion_cost)
        ssn.node_order.add(self, vector=values.demand.score, reads="node", applies=values.demand.applies)

    def _learned(self, ssn: Session, mix: Mix) -> Values:
        """The same objects as before, and with them all scores that are kept, unless the mix has changed."""
        values = self._values.get(mix.devices.name)
        jobs = ssn.touched if values is not None or not isinstance(mix.devices, SharedCards) else ssn.jobs
        if mix.learn(reversed(jobs.values()), ssn.cluster.object_faults) or values is None:
            asked = mix.asked()
            if values is None or asked.differs(values.asked):
                endless = values.endless if values else ServicePacking(mix.devices, ssn, self._points * ENDLESS_FACTOR)
                values = self._values[mix.devices.name] = self._valued(ssn, mix.devices, asked, endless)
        return values

    def _valued(self, ssn: Session, devices: Devices, asked: Asked, endless: ServicePacking) -> Values:
        if not isinstance(devices, SharedCards):
            demand = Demand(devices, asked, ssn, self._points)
            return Values(asked, Worth(devices.name, asked, self._points), demand, endless)
        points = self._points * SHARING_FACTOR
        worth = CardWorth(devices, ssn.part(SharedDevices), asked, points)
        devices.chooser.rank_cards(devices.name, worth.cost)
        return Values(asked, worth, Demand(devices, asked, ssn, points), endless)
