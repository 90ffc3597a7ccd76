"""Whether jobs start in the order of their queue.

Create `Order(cluster, findings, Answers(cluster))` before the cluster runs, and call its `check()` after every
session. It adds to the topic "order" of the findings: `CONTESTED` counts the starts beside a waiting job of the same
queue, and `BY_PRIORITY` and `BY_AGE` the jobs that were wrongly passed, with examples. It sets no timer.
"""

import math
from collections import defaultdict
from contextlib import contextmanager

from tests.system.week.clock import DAY
from tests.system.week.judge.manifests import node_of
from tests.system.week.judge.situation import Situation, key_of, unix_time
from tests.system.week.objects import AUTO_RESUME, GPU, TOPOLOGY

CONTESTED = "starts while another job of the queue waits"
BY_PRIORITY = "jobs passed by one of a lower priority"
BY_AGE = "jobs passed by one that is behind them at the same priority"

_HANDICAP_S = DAY  # `starving-after`
_USER = "vcsched.io/user"
_BROKEN, _UNSTARTED, _RUNNING = range(3)


class Line:
    """The order of the jobs in a queue, as the manual describes it.

    The higher priority goes first. Then come gangs that have lost pods, jobs that have not started, and running jobs
    with further pods. Among the unstarted jobs of one user, those with a reservation go first. The others queue by
    age, each as if it were younger by up to a day, in proportion to the part of a node that it needs. The order of
    different users is open, because fair share may decide it, and so is that of jobs whose pods do not all exist.
    """

    def __init__(self, now, holds):
        self._now = now
        self._reserving = {hold["holder"] for hold in holds if hold["is_reservation"] and hold["nodes"]}
        self._largest = defaultdict(float)
        for size in now.snapshot.size.values():
            for resource, amount in size.items():
                self._largest[resource] = max(self._largest[resource], amount)

    def of(self, queue):
        """Return the jobs of a queue that wait for their start. Those without pods may wait for something else."""
        waiting = [job for job in self._now.jobs.values() if job.pending or _awaits_pods(job)]
        return [job for job in waiting if job.queue == queue and not (job.has_minimum and job.placed)]

    def is_ahead(self, job, other):
        """Return whether a job is sure to come before another one of its queue."""
        if job.priority != other.priority:
            return job.priority > other.priority
        if job.lacks_pods or other.lacks_pods:
            return False
        if {_stage(job), _stage(other)} != {_UNSTARTED}:
            return _stage(job) < _stage(other)
        if _user(job) != _user(other):
            return False
        if self._reserving & {job.key, other.key}:
            return other.key not in self._reserving
        return job.queued + self._handicap_s(job) < other.submitted + self._handicap_s(other)

    def _handicap_s(self, job):
        parts = [job.minimum * amount / (self._largest[name] or math.inf) for name, amount in job.needs.amounts.items()]
        return _HANDICAP_S * min(1, max(parts))


class Order:
    """A job is wrongly passed if it still waits, and would have fitted instead of jobs behind it that have started.

    It would not have fitted on nodes or within a capability that are held for a third job, unless that is a
    reservation of its own queue with a lower priority. A job keeps what was held for it or freed for it by an
    eviction; only a higher priority takes a reservation. A job within its queue's share may pass one that would
    borrow. Jobs without their pods are not judged, nor are protected ones under a protection limit, whose share may
    stop them.
    """

    def __init__(self, cluster, findings, answers):
        self._api, self._clock, self._findings, self._answers = cluster.api, cluster.clock, findings, answers
        self._holds, self._bound = [], []
        self._api.watch("v1", "Pod", self._pod_changed)

    def check(self):
        """Judge the binds since the last call."""
        earlier, self._holds = self._holds, self._answers.holds()
        bound, self._bound = self._bound, []
        if bound and not all(map(node_of, self._api.list("v1", "Pod").values())):
            self._judge(Situation(self._api, self._clock.now, self._answers), bound, earlier)

    def _pod_changed(self, old, new):
        if old and new and node_of(new) and not node_of(old):
            self._bound.append(old)

    def _judge(self, now, bound, earlier):
        started = _undo(now, {pod["metadata"]["uid"] for pod in bound})
        nominated = {key_of(pod) for pod in bound if pod["status"].get("nominatedNodeName")}
        line = Line(now, holds := earlier + self._holds)
        waiting = [job for job in now.jobs.values() if job.pending and job not in started and _is_judged(now, job)]
        queues = {job.queue for job in waiting}
        if contested := sum(other.queue in queues for other in started):
            self._findings.add("order", CONTESTED, contested)
        for job in waiting:
            respected = [hold for hold in holds if _binds(now, job, hold)]
            entitled = {hold["holder"] for hold in respected} | nominated
            behind = [other for other in started if other.queue == job.queue and line.is_ahead(job, other)]
            passing = {other: started[other] for other in behind if other.key not in entitled}
            if passing and _borrows(now, job, passing):
                passing = {other: nodes for other, nodes in passing.items() if _borrows(now, other, started)}
            if passing and _fits_instead(now, job, passing, respected):
                kind = BY_PRIORITY if any(other.priority < job.priority for other in passing) else BY_AGE
                self._findings.add("order", kind, 1, job, f"passed by {', '.join(map(str, passing))}")


def _awaits_pods(job):
    owner = job.owner or {"spec": {}}
    is_suspended = owner["spec"].get("suspend") and AUTO_RESUME not in owner["metadata"].get("labels", {})
    return not (job.has_minimum or is_suspended)


def _stage(job):
    return _RUNNING if job.has_minimum else _BROKEN if job.placed else _UNSTARTED


def _user(job):
    return job.namespace, job.needs.annotations.get(_USER)


def _undo(now, uids):
    """Make the jobs look as they did before some pods were bound. Returns the nodes of those pods by job."""
    started = {}
    for job in now.jobs.values():
        if new := [pod for pod in job.placed if pod["metadata"]["uid"] in uids]:
            started[job] = [node_of(pod) for pod in new]
            job.placed = [pod for pod in job.placed if pod["metadata"]["uid"] not in uids]
            job.pending += new
    return started


def _is_judged(now, job):
    """Return whether the scheduler knew all the pods and the PodGroup of a job before this session."""
    known = [pod for pod in job.pending if unix_time(pod["metadata"]["creationTimestamp"]) < now.now]
    is_limited = job.is_protected and now.protection_limit_s(job.queue) < math.inf
    return bool(job.group) and job.queued < now.now and len(known) >= job.missing and not is_limited


def _binds(now, job, hold):
    """Return whether a job must respect a hold."""
    holder = now.jobs.get(hold["holder"])
    if holder is None or holder is job:
        return False
    return not (hold["is_reservation"] and holder.queue == job.queue and holder.priority < job.priority)


@contextmanager
def _changed(snapshot, changes):
    """Add pods to a snapshot for a while. Each change has the arguments of `Snapshot.add`."""
    for change in changes:
        snapshot.add(*change)
    yield
    for needs, node, count in changes:
        snapshot.add(needs, node, -count)


def _removals(started):
    return [(job.needs, node, -1) for job, nodes in started.items() for node in nodes]


def _borrows(now, job, started):
    """Return whether a job would exceed its queue's share without some starts. A job with GPUs is judged by those."""
    shares = now.shares.get(job.queue, {})
    shared = [resource for resource in job.charged if resource in shares and resource != "pods"]
    main = [resource for resource in shared if GPU in resource][-1:] or shared
    with _changed(now.snapshot, _removals(started)):
        return any(now.held(job.queue, each) + job.missing * job.asks(each) > shares[each] + 0.001 for each in main)


def _fits_instead(now, job, passing, holds):
    changes = _removals(passing)
    for key, nodes in {hold["holder"]: hold["nodes"] for hold in holds}.items():
        holder = now.jobs[key]  # it counts for its queue on any one node, because all its nodes are closed
        if not holder.has_minimum or holder.pending:
            changes += [(holder.needs, node, holder.missing) for node in (nodes or holder.tolerated)[:1]]
    closed = {node for hold in holds for node in hold["nodes"]}
    label = job.needs.annotations.get(TOPOLOGY)
    own = {now.label(node_of(pod), label) for pod in job.placed}
    domains = [nodes for domain, nodes in job.domains.items() if own <= {domain}]
    with _changed(now.snapshot, changes):
        return any(_fits(now.snapshot, job, [node for node in nodes if node not in closed]) for nodes in domains)


def _fits(snapshot, job, nodes):
    """Return whether the missing pods of a job fit some nodes within all limits. They are equal, so this is exact."""
    taken = []
    for node in nodes:
        while len(taken) < job.missing and job.slots([node]) and not any(snapshot.broken_for_team(job.needs, node)):
            snapshot.add(job.needs, node)
            taken.append(node)
    for node in taken:
        snapshot.add(job.needs, node, -1)
    return len(taken) == job.missing
