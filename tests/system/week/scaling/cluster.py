"""The week's cluster with node pools and an autoscaler."""

from math import ceil, inf

from tests.system.week.cluster import manifests
from tests.system.week.cluster.cluster import Cluster
from tests.system.week.cluster.controllers import run_controllers
from tests.system.week.scaling.cloud import Cloud
from tests.system.week.scaling.cluster_autoscaler import ClusterAutoscaler
from tests.system.week.scaling.karpenter import Karpenter
from tests.system.week.scaling.workloads import Workloads

AUTOSCALERS = {kind.NAME: kind for kind in (Karpenter, ClusterAutoscaler)}
NAMESPACE = "volcano-system"


class ScalingCluster(Cluster):
    """The scheduler is not told of the autoscaler, and has to detect it.

    `past_request_pods` has the last version of each pod that was ever in the scheduler's namespace, by UID.
    """

    _SESSION_AT_EVERY_TIMER = False  # most scans of the autoscaler change nothing

    def __init__(self, conf, autoscaler, pools, **options):
        self.past_request_pods = {}
        self._kind, self._pools = AUTOSCALERS[autoscaler], pools
        super().__init__(conf, **options)

    def request_pods(self):
        return [pod for pod in self._api.list("v1", "Pod").values() if pod["metadata"]["namespace"] == NAMESPACE]

    def _session(self):
        """The daemon has a session every second, so it misses no timer of an attempt."""
        before = [each for each in self._scheduler.scale_ups() if each.may_evict]
        super()._session()
        states = self._scheduler.scale_ups()
        if any(each.may_evict and each not in before for each in states):
            self._follow_up()
        if later := [each.due for each in states if each.is_open and self.clock.now < each.due < inf]:
            self._due.add(ceil(min(later)))

    def _start_controllers(self):
        self._api.create(manifests.namespace(NAMESPACE))
        self._api.watch("v1", "Pod", self._pod_changed)
        self.cloud = Cloud(self._api, self.clock, self.nodes, self._pools)
        self.autoscaler = self._kind(self._api, self.clock, self.cloud)
        self.workloads = Workloads(self._api, self.clock)
        self._loop.spawn(run_controllers(self._client, vcjobs=True))

    def _pod_changed(self, _, pod):
        if pod and pod["metadata"]["namespace"] == NAMESPACE:
            self.past_request_pods[pod["metadata"]["uid"]] = pod
