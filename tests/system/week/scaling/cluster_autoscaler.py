"""A model of Cluster Autoscaler 1.35 with `--balance-similar-node-groups` and the expander `least-waste`."""

from collections import Counter
from random import Random

import yaml

from tests.system.week.clock import MINUTE, stamp
from tests.system.week.cluster.manifests import api_object
from tests.system.week.objects import GPU
from tests.system.week.scaling.autoscaler import Autoscaler
from tests.system.week.scaling.packing import SELECTOR, TAINT, controller_of, requests

_QUIET_S = 5 * MINUTE
_LOWEST_PRIORITY = -10
_MISMATCHES = {
    SELECTOR: "node(s) didn't match Pod's node affinity/selector",
    TAINT: "node(s) had untolerated taint(s)",
}


class ClusterAutoscaler(Autoscaler):
    NAME = "cluster-autoscaler"
    SCAN_S = 10
    IDLE_S = 10 * MINUTE
    PROTECTION = "cluster-autoscaler.kubernetes.io/safe-to-evict", "false"
    REMOVAL_TAINT = "ToBeDeletedByClusterAutoscaler"
    SPOT_TAINT = "aws-node-termination-handler/spot-itn"

    new_pod_delay_s = 0  # --new-pod-scale-up-delay

    def _install(self):
        meta = {"name": "cluster-autoscaler-status", "namespace": "kube-system"}
        self._config_map = self._api.create(api_object("v1", "ConfigMap", meta))

    def _publish(self):
        now = stamp(self._clock.now).replace("T", " ").replace("Z", " +0000 UTC")
        status = {"time": now, "autoscalerStatus": "Running", "nodeGroups": list(map(self._status, self._cloud.pools))}
        meta = {"annotations": {"cluster-autoscaler.kubernetes.io/last-updated": now}}
        self._api.patch(
            self._config_map,
            {"metadata": meta, "data": {"status": yaml.dump(status, None, yaml.CSafeDumper)}},
        )

    def _status(self, pool):
        machines = self._cloud.machines_of(pool)
        sizes = {"cloudProviderTarget": len(machines), "minSize": pool.minimum, "maxSize": pool.maximum}
        counts = {"registered": {"ready": sum(bool(machine.ready_at) for machine in machines)}}
        activity = "NoActivity" if all(machine.ready_at for machine in machines) else "InProgress"
        scale_up = {"status": "Backoff" if self._is_in_backoff(pool) else activity}
        return {"name": pool.name, "health": {"status": "Healthy", "nodeCounts": counts, **sizes}, "scaleUp": scale_up}

    def _ordered(self, pods):
        """Pods of one priority come in another order in each loop."""
        pods = list(pods)
        considered = [pod for pod in pods if _is_older(pod, self._clock.now - self.new_pod_delay_s)]
        if len(considered) < len(pods):
            self._scan_after(1)
        Random(self._clock.now).shuffle(considered)
        return sorted(considered, key=_priority, reverse=True)

    def _sees(self, pod):
        return _priority(pod) >= _LOWEST_PRIORITY

    def _removes_from(self):
        """`--scale-down-delay-after-add` is as long as the idle time."""
        return max([machine.bought_at + self.idle_s for machine in self._cloud.bought[-1:]], default=0)

    def _offering_for(self, pod, scan):
        """A loop buys in one group and those like it. A group shows its first zone, but delivers in each in turn."""
        chosen = {_kind(machine.pool) for machine in scan.bought.values()}
        pools = [pool for pool in self._cloud.pools if not self._refusal(pool) and chosen <= {_kind(pool)}]
        fitting = [pool for pool in pools if not self._new_bin(pool, pool.zones[0]).obstacle(pod)]
        pool = min(fitting, key=lambda pool: (pool.cpu, len(self._cloud.machines_of(pool))), default=None)
        return pool and (pool, pool.zones[0])

    def _buy(self, pool, zone):
        return super()._buy(pool, pool.zones[sum(each.pool is pool for each in self._cloud.bought) % len(pool.zones)])

    def _knows_model(self, pool):
        """A node that has been ready for a minute becomes its group's template, also for after its removal."""
        ready = [machine.ready_at for machine in self._cloud.bought if machine.pool is pool and machine.ready_at]
        return pool.shows_model or any(at + MINUTE <= self._clock.now for at in ready)

    def _counts_nominated_pods(self):
        return True

    def _may_buy(self, pods):
        """It waits for more pods while all are new: for 2 s, or while all that ask for GPUs are under 30 s old."""
        with_gpus = [pod for pod in pods if requests(pod)[GPU]]
        if any(_is_older(pod, self._clock.now - (30 if with_gpus else 2)) for pod in with_gpus or pods):
            return True
        self._scan_after(1)
        return False

    def _may_consolidate(self, machine, node):
        """It also spares a node that is half used, and pods without a built-in controller."""
        resources = [GPU] if machine.pool.model else ["cpu", "memory"]
        return (
            all(node.free[name] > node.size[name] / 2 for name in resources)
            and all(controller_of(pod)["apiVersion"] in ("batch/v1", "apps/v1") for pod in machine.pods.values())
            and super()._may_consolidate(machine, node)
        )

    def _refusal(self, pool):
        if self._is_in_backoff(pool):
            return "in backoff after failed scale-up"
        return "max node group size reached" * (len(self._cloud.machines_of(pool)) >= pool.maximum)

    def _is_in_backoff(self, pool):
        times = {at for zone in pool.zones for at in self._timeouts[pool, zone]}
        return bool(times) and self._clock.now < max(times) + min(30, 5 * 2 ** (len(times) - 1)) * MINUTE

    def _report(self, scan):
        if scan.bought:  # a loop with a purchase reports no refusal
            groups = []
            for pool, added in Counter(machine.pool for machine in scan.bought.values()).items():
                size = len(self._cloud.machines_of(pool))
                groups.append(f"{{{pool.name} {size - added}->{size} (max: {pool.maximum})}}")
            for pod, name in scan.placed:
                if name in scan.bought and self.events.admit(pod, "TriggeredScaleUp", _QUIET_S):
                    self.events.send(pod, "Normal", "TriggeredScaleUp", f"pod triggered scale-up: [{' '.join(groups)}]")
            return
        if scan.refused and any(each.is_in_stock and not each.ready_at for each in self._cloud.machines.values()):
            self._scan_after(1)  # it may refuse other pods then
        for pod in scan.refused:
            if self.events.admit(pod, "NotTriggerScaleUp", _QUIET_S):
                reasons = Counter(self._refusal(pool) or self._mismatch(pod, pool) for pool in self._cloud.pools)
                text = ", ".join(f"{count} {reason}" for reason, count in reasons.items())
                self.events.send(pod, "Normal", "NotTriggerScaleUp", f"pod didn't trigger scale-up: {text}")
                self._scan_after(_QUIET_S)

    def _mismatch(self, pod, pool):
        obstacle = self._new_bin(pool, pool.zones[0]).obstacle(pod)
        return _MISMATCHES.get(obstacle, f"Insufficient {obstacle}")


def _kind(pool):
    return pool.model, pool.cpu, pool.memory_gi, pool.group


def _is_older(pod, time):
    return pod["metadata"]["creationTimestamp"] <= stamp(time)


def _priority(pod):
    return pod["spec"].get("priority", 0)
