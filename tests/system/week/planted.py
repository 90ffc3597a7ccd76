"""A cluster without a scheduler, in which a test writes the binds and evictions itself."""

from tests.system.week.clock import Clock
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import Api
from tests.system.week.cluster.job_controller import JobController
from tests.system.week.cluster.kubelets import Kubelets
from tests.system.week.cluster.nodes import Nodes
from tests.system.week.objects import EVICTED_FOR, PRIORITIES, Job


class PlantedCluster:
    """It has the H100 nodes h0 and h1 in one rack and h2 in another, the A100 node a0, and the CPU node c0.

    The teams `a` and `b` belong to the department `research`, and the team `c` to `product`. Each keyword gives a
    queue further arguments of `manifests.tree_queue`.
    """

    def __init__(self, **queues):
        self.clock = Clock()
        self.api = Api(self.clock, seed=0)
        self._controller = controller = JobController(self.api, self.clock)
        self.nodes = Nodes(self.api, self.clock, Kubelets(self.api, self.clock, controller), controller.jobs)
        self.api.create(manifests.namespace("kube-system"))
        for name, value in PRIORITIES.items():
            self.api.create(manifests.priority_class(name, value))
        for name, model, rack in ("h0", "h100", "0"), ("h1", "h100", "0"), ("h2", "h100", "1"), ("a0", "a100", "2"):
            self.nodes.add(name, model, rack)
        self.nodes.add("c0")
        parents = {"research": "root", "product": "root", "a": "research", "b": "research", "c": "product"}
        for name, parent in parents.items():
            self.api.create(manifests.tree_queue(name, parent, **{"deserved": {}} | queues.get(name, {})))
            self.api.create(manifests.namespace(name, queue=name))

    def submit(self, team, *nodes, **options):
        """Submit a Job, and bind its first pods to these nodes."""
        job = Job(f"job-{len(self._controller.jobs)}", team, **{"size": len(nodes) or 1} | options)
        self._controller.submit([job])
        self.bind(job, *nodes)
        return job

    def bind(self, job, *nodes):
        for pod, node in zip(job.pods, nodes, strict=False):
            self.api.registry.bind(job.team, pod.obj["metadata"]["name"], {"target": {"name": node}})

    def evict(self, pod, action="reclaim"):
        """Mark a pod as unready and evicted, and then delete it, as the scheduler does."""
        self.api.set_status(pod.obj, {"Ready": "False", EVICTED_FOR: "True"}, action)
        self.api.delete(pod.obj)
