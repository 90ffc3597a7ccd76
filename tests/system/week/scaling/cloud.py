"""Node pools, and the life of a machine from its purchase to its removal."""

from dataclasses import dataclass, field

from tests.system.week.cluster import manifests
from tests.system.week.objects import GPU, MODEL, RACK
from tests.system.week.scaling.packing import controller_of

NOT_READY = "node.kubernetes.io/not-ready"


@dataclass(eq=False)
class Pool:
    """A node group or NodePool. Its machines take the values of `boots_s` and `racks` in turn."""

    name: str
    maximum: int  # nodes in all its zones together
    minimum: int = 0
    zones: tuple[str, ...] = ("a",)
    model: str = "h100"  # of a node's 8 GPUs; "" for none
    cpu: int = 32
    memory_gi: int = 256
    boots_s: tuple[int, ...] = (90,)  # from the purchase until a node is ready and has its GPUs
    racks: tuple[str, ...] = ("rack-0",)  # not known before that
    group: str = ""  # for the plugin nodegroup
    shows_model: bool = True  # or else the autoscaler does not know it before a purchase
    limited: str = ""  # the resource in which a NodePool states its maximum; by default GPUs, or else CPUs

    @property
    def labels(self):
        return {key: value for key, value in ((MODEL, self.model), ("volcano.sh/nodegroup-name", self.group)) if value}

    def template(self, zone, name="template"):
        node = manifests.node(name, self.model, rack="", cpu=self.cpu, memory_gi=self.memory_gi, zone=zone)
        node["metadata"]["labels"] |= self.labels
        return node


@dataclass(eq=False)
class Machine:
    name: str
    pool: Pool
    zone: str
    bought_at: float
    is_in_stock: bool
    ready_at: float = 0
    is_marked: bool = False  # for removal
    pods: dict[str, dict] = field(default_factory=dict, repr=False)  # by UID, without ended and DaemonSet pods
    empty_since: float = field(default=0, repr=False)

    def __str__(self):
        return f"node {self.name}"


class Cloud:
    """`machines` has those that exist or are ordered, by name, and `bought` all that ever were.

    A machine that is ordered in a zone of `sold_out` never comes. That shows only if `reports_stock_outs`.
    """

    def __init__(self, api, clock, nodes, pools):
        self.pools, self.machines, self.bought, self.sold_out = pools, {}, [], set()
        self.reports_stock_outs = False
        self._api, self._clock, self._nodes = api, clock, nodes
        self._empty_periods = []
        api.watch("v1", "Pod", self._pod_changed)

    def machines_of(self, pool):
        return [machine for machine in self.machines.values() if machine.pool is pool]

    def empty_periods(self):
        """Return the machine, start and end of each period in which a ready machine had no pod."""
        empty = [machine for machine in self.machines.values() if machine.empty_since]
        return self._empty_periods + [(machine, machine.empty_since, self._clock.now) for machine in empty]

    def buy(self, pool, zone, labels, final_labels):
        """Order a machine. In three equal steps its Node appears, becomes ready, and gets GPUs and `final_labels`."""
        number = sum(machine.pool is pool for machine in self.bought)
        machine = Machine(f"{pool.name}-{number}", pool, zone, self._clock.now, zone not in self.sold_out)
        self.machines[machine.name] = machine
        self.bought.append(machine)
        if machine.is_in_stock:
            boot_s, rack = pool.boots_s[number % len(pool.boots_s)], pool.racks[number % len(pool.racks)]
            self._clock.after(boot_s / 3, self._register, machine, labels)
            self._clock.after(boot_s * 2 / 3, self._become_ready, machine)
            self._clock.after(boot_s, self._initialize, machine, final_labels | {RACK: rack})
        return machine

    def mark(self, machine, taint):
        machine.is_marked = True
        self._nodes.set_taint(machine.name, taint, ["NoSchedule"])

    def terminate(self, name):
        """Remove a ready machine at once with its Node and pods, or cancel one that never came."""
        if (machine := self.machines.pop(name, None)) and machine.ready_at:
            self._set_empty(machine, False)
            self._nodes.remove(name)

    def _register(self, machine, labels):
        node = machine.pool.template(machine.zone, machine.name)
        node["metadata"]["labels"] |= labels
        node["spec"]["taints"].append({"key": NOT_READY, "effect": "NoSchedule"})
        size = {name: amount for name, amount in node["status"]["capacity"].items() if name != GPU}
        node["status"] = {"capacity": size, "allocatable": size, "conditions": [{"type": "Ready", "status": "False"}]}
        self._nodes.register(node)

    def _become_ready(self, machine):
        self._api.set_status(self._api.get("v1", "Node", machine.name), {"Ready": "True"})
        self._nodes.set_taint(machine.name, NOT_READY, [])

    def _initialize(self, machine, labels):
        node = machine.pool.template(machine.zone, machine.name)
        self._api.set_status(node, capacity=node["status"]["capacity"], allocatable=node["status"]["allocatable"])
        self._api.patch(node, {"metadata": {"labels": labels}})
        machine.ready_at = self._clock.now
        self._set_empty(machine, not machine.pods)

    def _pod_changed(self, old, new):
        pod = new or old
        machine = self.machines.get(pod["spec"].get("nodeName"))
        if not machine or controller_of(pod)["kind"] == "DaemonSet":
            return
        if new and new["status"]["phase"] in ("Pending", "Running"):
            machine.pods[pod["metadata"]["uid"]] = new
        else:
            machine.pods.pop(pod["metadata"]["uid"], None)
        self._set_empty(machine, machine.ready_at and not machine.pods)

    def _set_empty(self, machine, is_empty):
        if is_empty:
            machine.empty_since = machine.empty_since or self._clock.now
        elif machine.empty_since:
            self._empty_periods.append((machine, machine.empty_since, self._clock.now))
            machine.empty_since = 0
