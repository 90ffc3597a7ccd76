"""A model of Karpenter 1.14, without NodeClaim objects and with one instance type in each NodePool."""

from collections import Counter

from tests.system.week.clock import MINUTE
from tests.system.week.cluster.manifests import api_object, definition
from tests.system.week.objects import GPU, ZONE
from tests.system.week.scaling.autoscaler import Autoscaler
from tests.system.week.scaling.packing import SELECTOR, TAINT, requests

_VERSION = "karpenter.sh/v1"
_NOMINATIONS_AT_ONCE = 10  # the burst of its rate limit; further events are dropped


class Karpenter(Autoscaler):
    NAME = "karpenter"
    SCAN_S = 5
    IDLE_S = 35  # with consolidateAfter: 0s, a nomination protects a node for 20 s, and validation takes 15 s
    PROTECTION = "karpenter.sh/do-not-disrupt", "true"
    REMOVAL_TAINT = SPOT_TAINT = "karpenter.sh/disrupted"

    def interrupt(self, name):
        super().interrupt(name)
        self._drain(self._cloud.machines[name])

    def edit(self, name, **spec):
        self._api.patch(self._api.get(_VERSION, "NodePool", name), {"spec": spec})

    def _install(self):
        self._api.create(definition(_VERSION, "NodePool", "Cluster"))
        for pool in self._cloud.pools:
            template = {
                "metadata": {"labels": pool.labels},
                "spec": {
                    "requirements": [{"key": ZONE, "operator": "In", "values": list(pool.zones)}],
                    "taints": pool.template("")["spec"]["taints"],
                },
            }
            spec = {"template": template, "limits": _limits(pool)}
            status = {"conditions": [{"type": "Ready", "status": "True"}]}
            self._api.create(api_object(_VERSION, "NodePool", {"name": pool.name}, spec=spec, status=status))

    def _publish(self):
        for pool in self._cloud.pools:
            obj = self._api.get(_VERSION, "NodePool", pool.name)
            count = sum(not machine.is_marked for machine in self._cloud.machines_of(pool))
            if not obj["spec"]["limits"].items() >= _limits(pool).items():
                self._api.patch(obj, {"spec": {"limits": _limits(pool)}})
            if obj["status"].get("nodes") != count:
                self._api.patch(obj, {"status": {"nodes": count, "resources": _resources(pool, count)}})

    def _labels(self, pool):
        registered = {"karpenter.sh/nodepool": pool.name, "karpenter.sh/registered": "true"}
        return registered, {"karpenter.sh/initialized": "true"}

    def _ordered(self, pods):
        def order(pod):
            asked, meta = requests(pod), pod["metadata"]
            return -asked["cpu"], -asked["memory"], meta["creationTimestamp"], meta["uid"]

        return sorted(pods, key=order)

    def _offering_for(self, pod, scan):
        """It spreads, and avoids the zones where purchases have failed."""
        counts = Counter((machine.pool, machine.zone) for machine in self._cloud.machines.values())
        offerings = [(pool, zone) for pool in self._cloud.pools if not self._refusal(pool) for zone in pool.zones]
        fitting = [each for each in offerings if not self._new_bin(*each).obstacle(pod)]
        return min(fitting, key=lambda each: (len(self._timeouts[each]), counts[each]), default=None)

    def _refusal(self, pool):
        is_full = len(self._cloud.machines_of(pool)) >= pool.maximum
        return f"all available instance types exceed limits for nodepool (NodePool={pool.name})" * is_full

    def _report(self, scan):
        nodes = self._api.list("v1", "Node")
        nominated = [(pod, name) for pod, name in scan.placed if self.events.admit(pod, "Nominated", 2 * MINUTE)]
        for pod, name in nominated[:_NOMINATIONS_AT_ONCE]:
            targets = [f"nodeclaim/{name}"] * (name in self._cloud.machines) + [f"node/{name}"] * (name in nodes)
            self.events.send(pod, "Normal", "Nominated", f"Pod should schedule on: {', '.join(targets)}")
            self._scan_after(2 * MINUTE)
        for pod in scan.refused:
            if self.events.admit(pod, "FailedScheduling", 5 * MINUTE):
                # The limit is checked first, so it may be reported for a pool that the pod does not match.
                errors = [self._refusal(pool) or self._mismatch(pod, pool) for pool in self._cloud.pools]
                self.events.send(pod, "Warning", "FailedScheduling", f"Failed to schedule pod, {'; '.join(errors)}")
                self._scan_after(5 * MINUTE)

    def _mismatch(self, pod, pool):
        node = self._new_bin(pool, pool.zones[0])
        if (obstacle := node.obstacle(pod)) == TAINT:
            return f"did not tolerate taint (taint={GPU}:NoSchedule)"
        if obstacle != SELECTOR:
            return "no instance type has enough resources"
        for key, value in pod["spec"].get("nodeSelector", {}).items():
            if key not in node.labels:
                return f'incompatible requirements, label "{key}" does not have known values'
            if value != node.labels[key]:
                return f"incompatible requirements, key {key}, {key} In [{value}] not in {key} In [{node.labels[key]}]"
        return "incompatible requirements"


def _limits(pool):
    name = pool.limited or (GPU if pool.model else "cpu")
    return {name: pool.maximum if name == "nodes" else _resources(pool, pool.maximum)[name]}


def _resources(pool, nodes):
    gpus = str(8 * nodes) if pool.model and nodes else None
    return {"cpu": str(pool.cpu * nodes), "memory": f"{pool.memory_gi * nodes}Gi", "nodes": str(nodes), GPU: gpus}
