"""The loop that both autoscalers share: pack the pending pods, buy nodes for the rest, and remove unneeded nodes."""

from abc import ABC, abstractmethod
from collections import defaultdict
from dataclasses import dataclass, field

from tests.system.week.clock import MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.objects import MODEL
from tests.system.week.scaling.events import Recorder
from tests.system.week.scaling.packing import Bin, is_unschedulable, place

PROVISION_TIMEOUT_S, SPOT_NOTICE_S = 15 * MINUTE, 2 * MINUTE
_DRAIN_S, _PERIOD_S = 30, 5 * MINUTE


@dataclass
class Scan:
    """What one pass has done with the pending pods."""

    placed: list = field(default_factory=list)  # pairs of a pod and the name of a node, which may not exist yet
    refused: list = field(default_factory=list)
    bought: dict = field(default_factory=dict)  # machines by name


class Autoscaler(ABC):
    """To save sessions, it scans only `SCAN_S` after a change, when a timer of its own ends, and every five minutes.

    `evicted` has the pods that it has evicted for consolidation.
    """

    NAME: str
    SCAN_S: int
    IDLE_S: int  # the default time for which a node must be unneeded
    PROTECTION: tuple[str, str]  # the pod annotation that stops consolidation, and its value
    REMOVAL_TAINT: str
    SPOT_TAINT: str

    def __init__(self, api, clock, cloud):
        self.idle_s, self.evicted, self.events = self.IDLE_S, [], Recorder(api, clock, self.NAME)
        self._api, self._clock, self._cloud = api, clock, cloud
        self._scans_at, self._unneeded_since = set(), {}
        self._timeouts = defaultdict(list)  # pool and zone -> the times at which a purchase was given up
        self._install()
        for pool in cloud.pools:
            for number in range(pool.minimum):
                self._buy(pool, pool.zones[number % len(pool.zones)])
        self._publish()
        self._scan_after(1)
        for kind in "Pod", "Node":
            api.watch("v1", kind, lambda *_: self._scan_after(1))

    def interrupt(self, name):
        """Give a spot node its notice. It disappears two minutes later."""
        self._cloud.mark(self._cloud.machines[name], self.SPOT_TAINT)
        self._clock.after(SPOT_NOTICE_S, self._cloud.terminate, name)

    def set_maximum(self, pool, nodes):
        pool.maximum = nodes
        self._scan_after(1)

    def is_protected(self, pod):
        return self.PROTECTION in pod["metadata"].get("annotations", {}).items()

    # -- what differs between the two

    @abstractmethod
    def _install(self):
        """Create the objects by which it can be detected."""

    @abstractmethod
    def _publish(self):
        """Update the status in those objects."""

    @abstractmethod
    def _ordered(self, pods):
        """Return the unschedulable pods that it considers, in the order of packing."""

    @abstractmethod
    def _offering_for(self, pod, scan):
        """Return the pool and zone to buy in, or None."""

    @abstractmethod
    def _refusal(self, pool):
        """Return why a pool cannot grow now, or ""."""

    @abstractmethod
    def _report(self, scan):
        """Send the pods' events."""

    def _labels(self, pool):
        """Return its labels for a node that registers, and for one that has booted."""
        return {}, {}

    def _knows_model(self, pool):
        return pool.shows_model

    def _counts_nominated_pods(self):
        return False

    def _may_buy(self, pods):
        return True

    def _sees(self, pod):
        return True

    def _removes_from(self):
        """Return the time before which it removes no node."""
        return 0

    def _may_consolidate(self, machine, node):
        return not any(map(self.is_protected, machine.pods.values()))

    # -- the loop

    def _scan_after(self, seconds):
        at = self._clock.now + seconds
        at += -at % self.SCAN_S
        if at not in self._scans_at:
            self._scans_at.add(at)
            self._clock.after(at - self._clock.now, self._scan)

    def _scan(self):
        self._scans_at.discard(self._clock.now)
        self._give_up_purchases()
        by_node = defaultdict(list)
        for pod in self._api.list("v1", "Pod").values():
            if pod["status"]["phase"] in ("Pending", "Running") and self._sees(pod):
                by_node[pod["spec"].get("nodeName")].append(pod)
        bins = self._bins(by_node)
        scan = self._scale_up(self._ordered(filter(is_unschedulable, by_node[None])), bins)
        self._scale_down(bins, needed={name for _, name in scan.placed})
        self._report(scan)
        self.events.expire()
        self._publish()
        self._scan_after(1 if scan.bought else _PERIOD_S - self._clock.now % _PERIOD_S)

    def _give_up_purchases(self):
        now = self._clock.now
        for machine in list(self._cloud.machines.values()):
            if machine.is_in_stock:
                continue
            if (left_s := machine.bought_at + PROVISION_TIMEOUT_S * (not self._cloud.reports_stock_outs) - now) > 0:
                self._scan_after(left_s)
            else:
                self._cloud.terminate(machine.name)
                self._timeouts[machine.pool, machine.zone].append(now)

    def _bins(self, pods_by_node):
        """Return the unmarked nodes by name, the ready ones first. One that boots counts as its template."""
        booting = {name: machine for name, machine in self._cloud.machines.items() if not machine.ready_at}
        skipped = {*booting, *(name for name, machine in self._cloud.machines.items() if machine.is_marked)}
        nodes = self._api.list("v1", "Node")
        bins = {name: Bin(node, pods_by_node[name]) for name, node in nodes.items() if name not in skipped}
        for name, machine in booting.items():
            bins[name] = self._new_bin(machine.pool, machine.zone, name, machine.pods.values())
        return bins

    def _new_bin(self, pool, zone, name="template", pods=()):
        node = pool.template(zone, name)
        node["metadata"]["labels"] |= self._labels(pool)[0]
        if not self._knows_model(pool):
            del node["metadata"]["labels"][MODEL]
        return Bin(node, [manifests.daemon_pod(name), *pods])

    def _scale_up(self, pods, bins):
        scan, unplaced = Scan(), []
        for pod in pods:
            if (name := pod["status"].get("nominatedNodeName")) in bins and self._counts_nominated_pods():
                bins[name].add(pod)
                scan.placed.append((pod, name))
        for pod in pods:
            if pod["status"].get("nominatedNodeName"):
                continue
            if found := place(pod, bins.values()):
                scan.placed.append((pod, found.name))
            else:
                unplaced.append(pod)
        if unplaced and self._may_buy(unplaced):
            self._buy_for(unplaced, scan)
        return scan

    def _buy_for(self, pods, scan):
        bins = []
        for pod in pods:
            if all(each.obstacle(pod) for each in bins) and (offering := self._offering_for(pod, scan)):
                machine = self._buy(*offering)
                scan.bought[machine.name] = machine
                bins.append(self._new_bin(*offering, machine.name))
            if found := place(pod, bins):
                scan.placed.append((pod, found.name))
            else:
                scan.refused.append(pod)

    def _buy(self, pool, zone):
        return self._cloud.buy(pool, zone, *self._labels(pool))

    def _scale_down(self, bins, needed):
        """Remove the empty nodes whose idle timer has ended, and at most one with pods."""
        now, machines = self._clock.now, self._cloud.machines
        earlier, self._unneeded_since = self._unneeded_since, {}
        for machine in machines.values():
            if not machine.ready_at or machine.is_marked or machine.name in needed:
                continue
            if sum(not each.is_marked for each in self._cloud.machines_of(machine.pool)) <= machine.pool.minimum:
                continue
            if any(map(self._sees, machine.pods.values())) and not self._can_move_pods(machine, bins):
                continue
            self._unneeded_since[machine] = since = earlier.get(machine, now)
            if now < (due := max(since + self.idle_s, self._removes_from())):
                self._scan_after(due - now)
            elif not (machine.pods and any(each.is_marked and each.pods for each in machines.values())):
                self._cloud.mark(machine, self.REMOVAL_TAINT)
                self.evicted += self._drain(machine)
                self._clock.after(_DRAIN_S, self._cloud.terminate, machine.name)

    def _can_move_pods(self, machine, bins):
        if not self._may_consolidate(machine, bins[machine.name]):
            return False
        excluded = {
            name for name, each in self._cloud.machines.items() if each is machine or each.is_marked or not each.pods
        }
        others = [each.copy() for name, each in bins.items() if name not in excluded]
        return all(place(pod, others) for pod in machine.pods.values())

    def _drain(self, machine):
        """Evict a machine's unprotected pods, and return them."""
        running = [pod for pod in machine.pods.values() if "deletionTimestamp" not in pod["metadata"]]
        pods = [pod for pod in running if not (self.is_protected(pod) and self._sees(pod))]
        for pod in pods:
            self._api.set_status(pod, {"DisruptionTarget": "True"}, "EvictionByEvictionAPI")
            self._api.delete(pod)
        return pods
