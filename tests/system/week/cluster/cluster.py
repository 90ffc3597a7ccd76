"""The cluster as its users and administrators see it, and the passage of its time."""

from tests.system.week.clock import MINUTE, Clock
from tests.system.week.cluster import manifests
from tests.system.week.cluster.api import VOLCANO, Api
from tests.system.week.cluster.client import MemoryClient
from tests.system.week.cluster.controllers import run_controllers
from tests.system.week.cluster.job_controller import JobController
from tests.system.week.cluster.kubelets import Kubelets
from tests.system.week.cluster.loop import VirtualLoop
from tests.system.week.cluster.nodes import Nodes
from tests.system.week.cluster.scheduler import Replica
from tests.system.week.objects import GPU, PRIORITIES, Job
from vcsched.kube.link import Bind, Evict, PodStatus

_FOLLOW_UPS_S = 1, 11


class Cluster:
    """A session runs at each change, 1 and 11 s after it, and otherwise every `period_s`. Call `close` at the end.

    `on_session` is called after each session, with the pods that it evicted and those that it nominated, and
    `on_event` with each event of the scheduler.
    """

    _SESSION_AT_EVERY_TIMER = True
    _LOOP, _JOB_CONTROLLER = VirtualLoop, JobController

    def __init__(self, conf="shipped", seed=0, period_s=5 * MINUTE):
        self.clock, self.period_s = Clock(), period_s
        self.evicted = []  # a job for each eviction of some of its pods
        self.on_session, self.on_event = None, lambda event: None
        self._conf, self._seed, self._due = conf, seed, set()
        self._api, self._loop = Api(self.clock, seed), self._LOOP(self.clock)
        self._client = MemoryClient(self._api.registry)
        self._job_controller = controller = self._JOB_CONTROLLER(self._api, self.clock)
        self.jobs = controller.jobs
        self.cancel, self.suspend, self.resume = controller.delete, controller.suspend, controller.resume
        self._kubelets = Kubelets(self._api, self.clock, controller)
        self.nodes = Nodes(self._api, self.clock, self._kubelets, self.jobs)
        self._api.create(manifests.namespace("kube-system"))
        for name, value in PRIORITIES.items():
            self._api.create(manifests.priority_class(name, value))
        self._start_controllers()
        self._start_scheduler()

    def close(self):
        self._loop.close()

    # -- what people do

    def add_team(self, name, weight=1, limits_protections=False):
        self._api.create(manifests.namespace(name, queue=name))
        self._api.create(manifests.queue(name, weight, limits_protections))

    def set_weight(self, team, weight):
        self._api.patch(self.queues()[team], {"spec": {"weight": weight}})

    def set_capability(self, team, gpus, model="", **others):
        capability = {f"{GPU}:{model}" if model else GPU: str(gpus), **others}
        self._api.patch(self.queues()[team], {"spec": {"capability": capability}})

    def set_guarantee(self, team, gpus):
        amounts = {GPU: str(gpus)}
        self._api.patch(self.queues()[team], {"spec": {"guarantee": {"resource": amounts}, "deserved": amounts}})

    def set_node_groups(self, team, *groups):
        affinity = {"nodeGroupAffinity": {manifests.REQUIRED: list(groups)}}
        self._api.patch(self.queues()[team], {"spec": {"affinity": affinity}})

    def set_protection_limit(self, team, limit):
        self._api.patch(self.queues()[team], {"metadata": {"annotations": {"vcsched.io/protection-limit": limit}}})

    def annotate_queue(self, name, annotations):
        self._api.patch(self._api.get(VOLCANO, "Queue", name), {"metadata": {"annotations": annotations}})

    def submit(self, name, team, **options):
        self._job_controller.submit([job := Job(name, team, **options)])
        return job

    def submit_array(self, name, team, works_s, **options):
        """Submit one Job with an independent task for each run time, and return the tasks."""
        tasks = [Job(f"{name}-{n}", team, array=name, work_s=work_s, **options) for n, work_s in enumerate(works_s)]
        self._job_controller.submit(tasks)
        return tasks

    def restart_scheduler(self):
        self._scheduler.stop()
        self._start_scheduler()

    def reload_configuration(self):
        self._scheduler.reload()

    # -- what they read

    @property
    def api(self):
        """The API server, from which the judge reads objects."""
        return self._api

    def queues(self):
        """Return the teams' Queues by name."""
        queues = self._api.list(VOLCANO, "Queue")
        return {name: queue for name, queue in queues.items() if name not in ("root", "default")}

    def pod_group(self, job):
        return self._api.get(VOLCANO, "PodGroup", f"podgroup-{job.uid}", job.team)

    def explain(self, job):
        return self._scheduler.explain(job)

    def why(self, job):
        """Return the `why` line of `explain`."""
        answer = self.explain(job)
        return answer.why.sentence if answer and answer.why else ""

    def capacity(self):
        return self._scheduler.capacity()

    def helps(self, job):
        return self._scheduler.helps(job)

    def when(self, job):
        return self._scheduler.when(job)

    def estimate(self, job):
        return self._scheduler.estimate(job)

    def listed(self, job):
        return self._scheduler.listed(job)

    def waiting_rows(self):
        return self._scheduler.waiting_rows()

    def plan(self, name, team, **options):
        job = Job(name, team, **options)
        job.tasks = [job]
        return self._scheduler.plan(manifests.indexed_job(job))

    def compare(self, **args):
        return self._scheduler.compare(args)

    def pod_reason(self, job):
        """Return the reason in `kubectl describe pod`, without Volcano's text before it."""
        return job.pending[0].condition("PodScheduled").get("message", "").partition(" — ")[2]

    # -- time

    def run(self, seconds, until=lambda: False):
        """Let time pass. Returns True as soon as `until()` holds after a session, and False at the end."""
        clock, end = self.clock, self.clock.now + seconds
        self._follow_up()
        while clock.now < end:
            version = self._api.version
            clock.advance(due := min(end, (clock.now // self.period_s + 1) * self.period_s, *self._due))
            self._due.discard(clock.now)
            if self._api.version != version:
                self._follow_up()
            elif clock.now < due and not self._SESSION_AT_EVERY_TIMER and not until():
                continue
            self._session()
            if until():
                return True
        return False

    def starts(self, job, within_s):
        """Run until a job starts, or starts again. Returns whether it did in time."""
        before = job.starts
        return self.run(within_s, lambda: job.starts > before)

    def _session(self):
        pods = self._pods()
        writes = self._scheduler.session()
        pods |= self._pods()
        of_jobs = [write for write in writes if isinstance(write, Evict | PodStatus) and write.uid in pods]
        evicted = [pods[write.uid] for write in of_jobs if isinstance(write, Evict)]
        nominated = [pods[write.uid] for write in of_jobs if isinstance(write, PodStatus) and write.nominated]
        self.evicted += dict.fromkeys(pod.job for pod in evicted)
        if any(isinstance(write, Bind | Evict) for write in writes):
            self._follow_up()
        if self.on_session:
            self.on_session(evicted, nominated)

    def _pods(self):
        return dict(self._job_controller.pods)

    def _start_controllers(self):
        self._loop.spawn(run_controllers(self._client))

    def _start_scheduler(self):
        self._scheduler = Replica(self._conf, self._seed, self.clock, self._loop, self._client)
        self._scheduler.on_event = lambda event: self.on_event(event)
        self._follow_up()

    def _follow_up(self):
        self._due |= {self.clock.now + delay_s for delay_s in _FOLLOW_UPS_S}
