"""The real scheduler with its watches and writes, with the chart's flags. Sessions run when the cluster asks."""

from functools import partial
from unittest import mock

import msgspec

from tests.system.week.clock import stamp
from tests.system.week.fork import in_a_fork
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.vcjobs import pending_manifests
from vcsched.answers.trials import outcome
from vcsched.answers.trials.estimates import Estimates
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.plan import plan
from vcsched.cli import shipped
from vcsched.cli import when as when_command
from vcsched.conf.reader import parse
from vcsched.daemon.options import settings
from vcsched.daemon.options.flags import parse_options
from vcsched.features import new_cache
from vcsched.kube.http.errors import ApiError
from vcsched.kube.link import Event, Notice, Wrote
from vcsched.kube.objects import Pod, PodGroup, VolcanoJob, Workload
from vcsched.kube.queues import ensure_queue
from vcsched.kube.watch.autoscalers import AutoscalerWatches
from vcsched.kube.watch.reflector import Reflector
from vcsched.kube.watch.ungrouped import UngroupedPods
from vcsched.kube.workloads import kinds as workloads
from vcsched.kube.write import bodies
from vcsched.kube.write.apply import Applier, WriteResult
from vcsched.kube.write.lanes import PendingWrite
from vcsched.scheduler import Scheduler

_FLAGS = shipped.scheduler_flags()
_SHIPPED = shipped.CONFIGURATION.read_text()
TRUSTING = shipped.sharing_configuration().replace("protectionLimit: 1h", "patience: 24h")
"""`sharing` without its protection limit, so that users can protect what they have borrowed."""
OWNERS = workloads.SPARK, workloads.JOB
"""The workloads that the scheduler watches. Each further watch makes a week slower."""
CONFIGURATIONS = {
    "shipped": _SHIPPED,
    "sharing": shipped.sharing_configuration(),  # the chart with custom.scheduler_reclaim_enable
    "impatient": shipped.sharing_configuration(patience="0s"),
}


class Replica:
    """One life of the scheduler's pod. It starts from the API server's lists.

    `conf` is a name in `CONFIGURATIONS`, or the text of a configuration.
    """

    def __init__(self, conf, seed, clock, loop, client):
        options, _ = parse_options(list(_FLAGS))
        gates = settings.gates_of(options, "v1.36.0")
        cache_options = settings.for_server(settings.cache_options_of(options), gates)
        self._clock, self._loop, self._client = clock, loop, client
        self.on_event = lambda event: None
        self._cache = new_cache(options=cache_options, clock=clock, steady=clock)
        self._scheduler = Scheduler(self._cache, parse(CONFIGURATIONS.get(conf, conf)), seed=seed)
        ungrouped = UngroupedPods(self._cache.link.put)
        ungrouped.has_controller = True
        of_plugins = [kind for _, plugin in self._scheduler.plugins for kind in plugin.kinds if kind is VolcanoJob]
        reflectors = _reflectors(
            client, [*settings.kinds_of(options, gates), *of_plugins], self._cache.link.put, ungrouped
        )
        known = {each.kind: each.known for each in reflectors}
        self._applier = Applier(client, known, record=lambda _: None, replied=ungrouped.replied)
        loop.spawn(ensure_queue(client, "root", reclaimable=False))
        loop.spawn(ensure_queue(client, options.default_queue, reclaimable=True))
        self._watches = [loop.spawn(each.run()) for each in reflectors]
        AutoscalerWatches(client, self._cache.link.put, options.node_autoscaling, self._watch).begin()
        self.catch_up()
        self._send()  # as in the daemon, plugins read their stored state while the first lists arrive
        self._cache.successors.find_partially_bound()

    def stop(self):
        for watch in self._watches:
            watch.cancel()

    def reload(self):
        self._scheduler.configure(self._scheduler.configuration)

    def session(self):
        """Run one session, and return its writes once they are applied."""
        self.catch_up()
        self._scheduler.run_once()
        return self._send()

    def _send(self):
        self._cache.outbox.flush()
        applied = []
        while writes := self._take_writes():
            self._loop.spawn(self._apply(writes))
            self.catch_up()
            applied += writes
        return applied

    def _take_writes(self):
        taken = self._cache.link.take()
        for event in [each for each in taken if isinstance(each, Event)]:
            self.on_event(event)
        return [each for each in taken if not isinstance(each, Event)]

    def scale_ups(self):
        return [job.scale_up for job in self._cache.cluster_state.pending_jobs().values() if job.scale_up]

    def explain(self, job):
        """Return the answer to `kubectl vcsched explain job/NAME`, without its advice."""
        key, owner = f"{job.team}/{job.array or job.name}", "Job" if job.kind == "vcjob" else job.kind
        return explain(self._cache, self._scheduler, {"kind": "job", "key": key, "owner": owner})

    def capacity(self):
        """Return the answer to `kubectl vcsched nodes`."""
        return capacity(self._cache, self._scheduler, {})

    def helps(self, job):
        """Return the `helps` lines of that command."""

        def ask():
            with mock.patch.multiple(outcome, TRIAL_S=600.0, ALL_S=600.0):  # a busy machine gets the same answer
                helps = outcome.what_helps(self._cache, self._scheduler, {"key": self.explain(job).pod_group})
            return [each.change for each in helps.found]

        return in_a_fork(ask)

    def when(self, job):
        """Return the output of `kubectl vcsched when job/NAME`."""
        return "\n".join(when_command._lines(self.estimate(job), wide=False))

    def estimate(self, job):
        """Return the answer to `kubectl vcsched when job/NAME` as data."""
        args = {"key": self.explain(job).pod_group, "vcjob_manifests": pending_manifests(self._client.read)}
        return in_a_fork(lambda: Estimates().ask(self._cache, self._scheduler, args).answer(600.0))

    def listed(self, job):
        """Return a job's row in the answer to `kubectl vcsched when -A`."""
        return next(row for row in self.waiting_rows() if row.name == job.name)

    def waiting_rows(self):
        """Return all rows of that answer."""
        args = {"start": True, "waiting": True, "vcjob_manifests": pending_manifests(self._client.read)}
        return in_a_fork(listing, self._cache, self._scheduler, args).jobs

    def plan(self, manifest):
        """Return the answer to `kubectl vcsched plan -f` for one job."""
        return in_a_fork(plan, self._cache, self._scheduler, {"manifest": msgspec.json.encode(manifest).decode()})[0]

    def compare(self, args):
        """Return the answer to `plan --conf` or `plan --queue`."""
        return in_a_fork(plan, self._cache, self._scheduler, args)

    def _watch(self, reflector):
        self._watches.append(self._loop.spawn(reflector.run()))

    def catch_up(self):
        self._loop.settle()
        self._cache.drain()

    async def _apply(self, writes):
        with mock.patch.object(bodies, "now_text", partial(stamp, self._clock.now)):
            for write in writes:
                try:
                    result = await self._applier.apply(PendingWrite(write))
                except ApiError as error:
                    result = WriteResult(False, error.status, str(error))
                if isinstance(write, Notice) and result.ok:
                    self.on_event(write.event)
                self._cache.link.put(Wrote(write.no, *result))


def _reflectors(client, kinds, put, ungrouped):
    puts = {Pod: ungrouped.put, PodGroup: ungrouped.put_group}
    owners = []
    for source in OWNERS:
        api_version = f"{source.group}/{source.versions[0]}"
        if client.serves(api_version, source.kind):
            owners.append(Reflector(client, Workload, put, resource=source.resource(source.versions[0]), on_state=put))
            owners[-1].known.decode = partial(workloads.read, source, api_version)
    return [*owners, *(Reflector(client, kind, puts.get(kind, put), on_state=put) for kind in kinds)]
