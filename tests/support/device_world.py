"""A `SessionWorld` whose writes of resource claims are answered as the API server and its controller would."""

from tests.support.harness import SessionWorld, start_pod, wire
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.link import ReleaseClaim, ReserveClaim, Wrote
from vcsched.resources.devices.devices import Devices


def answer(claim, write):
    """Apply a write to a claim, and return the reply."""
    status = claim.setdefault("status", {})
    if isinstance(write, ReleaseClaim):
        status.clear()
    else:
        status.setdefault("allocation", write.allocation)
        status.setdefault("reservedFor", []).extend({"resource": "pods", "name": n, "uid": u} for n, u in write.pods)
    return Wrote(write.no, True, 200, obj=wire(claim))


class DeviceWorld(SessionWorld):
    def __init__(self, conf=BUILT_IN, **options):
        super().__init__(conf, **options)
        self._answered = set()

    def gpu_nodes(self, count, gpus, *, prefix="n", cpu=64, labels=None, **options):
        """Nodes `n-0` … with a pool each, and the class of their devices."""
        if not any(obj["kind"] == "DeviceClass" for obj in self.objects()):
            self.device_class()
        for index in range(count):
            self.node(f"{prefix}-{index}", cpu=cpu, labels=labels or {})
        return [self.devices(f"{prefix}-{index}", gpus, **options) for index in range(count)]

    def restart(self):
        self._answered = set(map(id, self.writes))
        super().restart()

    def remove(self, kind, name, namespace=None):
        self.sync()
        self._sent -= 1
        return super().remove(kind, name, namespace)

    def unanswered(self):
        self.cache.drain()
        self.writes.extend(self.cache.link.take())
        return [m for m in self.writes if type(m) in (ReserveClaim, ReleaseClaim) and id(m) not in self._answered]

    def answer(self, *, refuse=(), delay=()):
        """Answer all writes of claims, also those that follow. Those for the named pods are refused, or left open."""
        while writes := [write for write in self.unanswered() if write.pods[0][0] not in delay]:
            for write in writes:
                self._answered.add(id(write))
                if write.pods[0][0] in refuse:
                    self.cache.link.put(Wrote(write.no, False, 500, "etcd is down"))
                else:
                    self.cache.link.put(answer(self._claim_of(write), write))

    def _claim_of(self, write):
        try:
            return self.get("ResourceClaim", write.name, write.namespace)
        except LookupError:
            claim = self.resource_claim(write.name, requests=write.requests)
            claim["metadata"]["annotations"] = {"resource.kubernetes.io/extended-resource-claim": "true"}
            claim["metadata"]["ownerReferences"] = [{"kind": "Pod", "uid": write.pods[0][1], "controller": True}]
            return claim

    def run(self, times=1):
        """Sessions whose claims are written and whose pods then run."""
        for _ in range(times):
            self.session()
            self.answer()
            alive = {task.uid for task in self.cache.cluster_state.tasks.values() if task.assumed}
            for bind in self.binds_of(alive):
                pod = self.get("Pod", bind.name, bind.namespace)
                if not pod["spec"].get("nodeName"):
                    start_pod(pod, bind.node, self.now)
                    self.upsert([pod])

    def binds_of(self, uids):
        """The binds of these pods, without those that were lost in a restart."""
        return [m for m in self.writes if type(m).__name__ == "Bind" and m.uid in uids and id(m) not in self._answered]

    def claims_of(self, pod):
        """The claims that are reserved for a pod."""
        claims = [obj for obj in self.objects() if obj["kind"] == "ResourceClaim"]
        return [c for c in claims if any(each["name"] == pod for each in c.get("status", {}).get("reservedFor", ()))]

    def allocation(self, pod):
        return self.claims_of(pod)[0]["status"]["allocation"]

    def given(self, pod):
        """The devices of a pod as "pool/device"."""
        results = [r for claim in self.claims_of(pod) for r in claim["status"]["allocation"]["devices"]["results"]]
        return [f"{result['pool']}/{result['device']}" for result in results]

    def end(self, pod, *, deallocate=True):
        """Delete a pod; unless told otherwise, the controller then updates its claims."""
        self.delete(self.get("Pod", pod, "default"))
        if deallocate:
            self.deallocate(pod)

    def deallocate(self, pod):
        for claim in self.claims_of(pod):
            left = [each for each in claim["status"]["reservedFor"] if each["name"] != pod]
            claim["status"] = {**claim["status"], "reservedFor": left} if left else {}
            self.upsert([claim])

    def taken(self):
        """How many devices count as allocated."""
        pools = self.cache.part(Devices).inventory.pools.values()
        return sum(len(pool.usage.taken) + len(pool.usage.shares) for pool in pools)
