"""The week's cluster with a tree of queues, quotas, vcjobs, notebooks and model servers."""

from tests.system.week.clock import DAY, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.cluster import Cluster
from tests.system.week.cluster.controllers import run_controllers
from tests.system.week.cluster.loop import VirtualWallClockLoop
from tests.system.week.company.configurations import CONFIGURATIONS
from tests.system.week.company.job_controller import CompanyJobController
from tests.system.week.company.owned_pods import OwnedPods
from tests.system.week.company.quotas import Quotas
from tests.system.week.company.services import Notebook, Server
from tests.system.week.company.vcjobs import Vcjobs
from tests.system.week.objects import Job
from vcsched.simulator.storage.errors import ApiError

_PRIORITIES = {"interactive": 300, "serving": 2000}  # beside those of the week
_FOREVER_S = 3650 * DAY


class CompanyCluster(Cluster):
    """`conf` is a name in the company's `CONFIGURATIONS`, or the text of a configuration.

    `jobs` also has the vcjobs, the notebooks, and each replica of a server. The options of all are those of `Job`.
    """

    _SESSION_AT_EVERY_TIMER = False  # most timers of the stand-ins change nothing
    _LOOP, _JOB_CONTROLLER = VirtualWallClockLoop, CompanyJobController

    def __init__(self, conf="plain", **options):
        super().__init__(CONFIGURATIONS.get(conf, conf), **options)

    # -- what administrators do

    def add_queue(self, name, deserved, parent="root", **options):
        """Add a Queue, and a namespace whose jobs go to it. The arguments are those of `manifests.tree_queue`."""
        self._api.create(manifests.tree_queue(name, parent, deserved, **options))
        self._api.create(manifests.namespace(name, queue=name))

    def add_quota(self, team, gpus):
        self._quotas.add(team, gpus)

    def maintain(self, node, in_s, for_s):
        """Announce a maintenance, drain the node when it begins, and uncordon the node when it ends."""
        self.nodes.announce_maintenance(node, in_s, for_s)
        self.clock.after(in_s, self.nodes.cordon, node)
        self.clock.after(in_s, self._drain, node)
        self.clock.after(in_s + for_s, self.nodes.uncordon, node)

    def _drain(self, node):
        """Evict a cordoned node's pods as `kubectl drain` does, which tries again where a disruption budget refuses."""
        if not self.nodes.list()[node]["spec"].get("unschedulable"):
            return
        pods = [pod for job in self.jobs.values() for pod in job.placed if pod.node == node]
        refused = [pod for pod in pods if not self._evict(pod)]
        if refused:
            self.clock.after(MINUTE, self._drain, node)

    def _evict(self, pod):
        try:
            self._api.registry.evict(pod.job.team, pod.obj["metadata"]["name"], {})
        except ApiError as error:
            if error.code != 429:
                raise
            return False
        return True

    # -- what users do

    def submit_vcjob(self, name, team, **options):
        self._vcjobs.submit(job := Job(name, team, kind="vcjob", **options))
        return job

    def add_notebook(self, name, team, **options):
        job = Job(name, team, kind="StatefulSet", work_s=_FOREVER_S, **{"priority": "interactive"} | options)
        Notebook(self._api, self.clock, self._owned_pods, job)
        return job

    def add_server(self, name, team, replicas, budget=None, **options):
        """Return a new `Server`, whose pods load their model for two minutes."""
        job = Job(name, team, kind="ReplicaSet", work_s=_FOREVER_S, priority="serving", loads_s=2 * MINUTE, **options)
        return Server(self._api, self.clock, self._owned_pods, job, replicas, budget)

    def watch_pods(self, watcher):
        """Call `watcher(pod, previous version)` after each change of a pod."""
        self._job_controller.watch_pods(watcher)
        self._owned_pods.watch_pods(watcher)

    def _pods(self):
        return super()._pods() | self._owned_pods.pods

    def _start_controllers(self):
        for name, value in _PRIORITIES.items():
            self._api.create(manifests.priority_class(name, value))
        self._quotas, self._owned_pods = Quotas(self._api), OwnedPods(self._api, self.jobs)
        self._vcjobs = Vcjobs(self._api, self.clock, self._owned_pods, self.jobs)
        self._kubelets.run_pods_of(self._owned_pods)
        self._loop.spawn(run_controllers(self._client, vcjobs=True))
