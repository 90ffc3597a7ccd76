"""Simulates whether a waiting job starts, both as things are and after each suggested change."""

import time
from collections import Counter
from collections.abc import Iterable, Mapping
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

import msgspec

from vcsched.answers.questions.domains import domain_of
from vcsched.answers.questions.schema import Help, Helps, Prediction, Reason
from vcsched.answers.questions.waiting import is_under_way, reason
from vcsched.answers.trials.branch import Branch, TookTooLongError, UnusableError, report
from vcsched.answers.trials.domain_ideas import DomainIdeas
from vcsched.answers.trials.ideas import any_number, fewer_pods, ideas, ideas_of_capacity, needed_by
from vcsched.answers.trials.pool_ideas import higher_maximum
from vcsched.answers.trials.simulated_cluster import SimulatedCluster
from vcsched.columns.space import PODS
from vcsched.kube.link import Autoscalers, Deleted
from vcsched.kube.objects import Pod
from vcsched.model import readiness
from vcsched.model.status import RELEASING
from vcsched.model.waiting.codes import ERROR, LATER_STAGE, NEW_NODES, VOLUMES, WAITS
from vcsched.model.work import hours_lost
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.topology.topology import asks_for_topology

if TYPE_CHECKING:
    from vcsched.answers.trials.ideas import Idea
    from vcsched.cache.cache import SchedulerCache
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.link import Inbound
    from vcsched.model.job import Job
    from vcsched.scheduler import Scheduler

SESSIONS = 4
"""The most sessions that a trial runs. A job needs three to be admitted, to evict others and to be placed."""
TRIAL_S = 10.0
"""How long one suggested change is simulated, so that a slow simulation leaves time for the other changes."""
ALL_S = 30.0
"""How long all suggested changes are simulated in total. This and `TRIAL_S` are real time, because a client waits."""


def outcome(cluster: SimulatedCluster, key: str, least_placed: int = 0) -> Prediction:
    """Simulate sessions until the job `key` has started with at least `least_placed` pods, and return the outcome.

    Give up after `SESSIONS` sessions.
    """
    for _ in range(SESSIONS):
        cluster.session()
        job = cluster.cache.cluster_state.jobs[key]
        if starts := is_under_way(job) and readiness.holding(job.counts) >= least_placed:
            break
    gpu_hours, cpu_hours = hours_lost(cluster.victims, cluster.cache.clock())
    return Prediction(
        starts=starts,
        stopped=False,
        pods=len(job.tasks),
        nodes=_places(job) if starts else [],
        evicts=sorted(cluster.evicted.items()),
        why=None if starts else reason(cluster.scheduler.diagnoser.diagnose(job)),
        domain=domain_of(cluster.scheduler, job) if starts and asks_for_topology(job) else "",
        gpu_hours_lost=round(gpu_hours, 2),
        cpu_hours_lost=round(cpu_hours, 2),
    )


def unfinished(cluster: SimulatedCluster, key: str) -> Prediction:
    """Return the partial outcome for the job `key` when a trial runs out of time in the middle of a session."""
    job = cluster.cache.cluster_state.jobs[key]
    nodes, gone = _places(job), cluster.evicted.total()
    placed = f"{sum(pods for _, pods in nodes):,} of {len(job.tasks):,} pods have a place"
    sentence = f"the trial was stopped early; so far {placed}" + (f", and {gone:,} would be evicted" if gone else "")
    return Prediction(False, True, len(job.tasks), nodes, sorted(cluster.evicted.items()), Reason("stopped", sentence))


def _places(job: Job) -> list[tuple[str, int]]:
    return sorted(Counter(task.node.name for task in job.tasks.values() if task.node is not None).items())


def what_helps(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Helps:
    """Return the changes that would let the job `args["key"]` start, each with its simulated outcome.

    - All waiting jobs compete in each simulation, so a change whose benefit goes to another job is not returned.
    - No change is returned for a job that will start anyway once terminating pods are gone.
    - For a running job, such as a Deployment that scales up, a change must place at least one more pod.

    Call this only in a `Branch`, a forked copy of the scheduler. Each change is simulated in a further fork.
    """
    key: str = args["key"]
    cluster, state = SimulatedCluster(cache, scheduler, args.get("hidden", ())), cache.cluster_state
    if (job := state.jobs.get(key)) is None:  # it was deleted while the question waited
        return Helps([], 0)
    code = scheduler.diagnoser.diagnose(job).code
    if code in ("", NEW_NODES, WAITS, VOLUMES, LATER_STAGE, ERROR) or job.queue is None:
        return Helps([], 0)
    cluster.apply_events(_terminated(state))
    cluster.simulate_autoscaler()
    tries = _Tries(cluster, key)
    if (unchanged := tries.seen([])) is None or unchanged["starts"]:
        return tries.helps()
    if (news := any_number(job)) and (seen := tries.seen(news)) and (fits := sum(pods for _, pods in seen["nodes"])):
        tries.first_of(fewer_pods(job, fits) if fits < job.min_available else ())
    own = [list(alternatives) for alternatives in ideas(state, job)]
    for alternatives in (*own, *_of_capacity(cluster, job)):
        tries.first_of(alternatives)
    for share in [] if tries.found else [idea for each in own for idea in each if idea.gives == "share"]:
        for alternatives in _of_capacity(cluster, job):
            tries.first_of(map(share.along_with, alternatives))
    return tries.helps()


def _terminated(state: ClusterState) -> list[Inbound]:
    """Return deletion events for the terminating pods that are expected to go away."""
    nodes = (state.node_at[row] for row in state.nodes.releasing[PODS, : state.nodes.n].nonzero()[0].tolist())
    tasks = (task for node in nodes if node is not None for task in node.tasks.values())
    return [Deleted(Pod, task.key, task.uid) for task in tasks if task.status == RELEASING and not task.lingers]


def _of_capacity(cluster: SimulatedCluster, job: Job) -> Iterable[Iterable[Idea]]:
    """Return groups of suggestions that add nodes for a job or free some. The suggestions in a group are alternatives.

    For a job with a hard topology constraint, the nodes are added or freed within one domain.
    """
    state = cluster.cache.cluster_state
    if asks_for_topology(job):
        ssn = cluster.scheduler.open_session()
        layout, needed = ssn.topology.request(job), set(needed_by(job))
        ssn.close()
        for part in layout.gang.walk() if layout is not None else ():
            pods = [task for task in part.tasks if task in needed]
            if part.constraint is not None and part.constraint.is_hard and pods:
                of_domains = DomainIdeas(state, job, part, pods)
                return (
                    of_domains.more_nodes(),
                    higher_maximum(cluster.cache, job),
                    of_domains.others_gone(cluster.hidden),
                )
    return *ideas_of_capacity(state, job, cluster.hidden), higher_maximum(cluster.cache, job)


class _Tries:
    """Simulates suggested changes for the job `key`, each in a fork, and collects those that start the job."""

    def __init__(self, cluster: SimulatedCluster, key: str) -> None:
        self._cluster = cluster
        self._key = key
        job = cluster.cache.cluster_state.jobs[key]
        self._least_placed = readiness.holding(job.counts) + 1 if job.pending and is_under_way(job) else 0
        self._until = time.monotonic() + ALL_S
        self.found: list[Help] = []
        self._tried = self._untried = 0

    def helps(self, *, running: bool = False) -> Helps:
        """Return the changes that have been found to work so far. `running` means that more results will follow."""
        return Helps(self.found, self._untried, self._tried, running)

    def first_of(self, alternatives: Iterable[Idea]) -> None:
        """Simulate the changes in `alternatives` in order, and add the first that starts the job to `found`.

        That change is first reduced to the smallest amount that still works. Stop early if a simulation takes too long.
        """
        too_few = 0
        for idea in alternatives:
            if (seen := self.seen(idea.news)) is None:
                return
            if seen["starts"]:
                idea, seen = self._with_least_raise(idea, seen)
                self.found.append(self._with_fewest_nodes(idea, seen, too_few if too_few < idea.nodes else 0))
                return
            too_few = idea.nodes

    def _with_least_raise(self, idea: Idea, seen: dict[str, Any]) -> tuple[Idea, dict[str, Any]]:
        """Reduce a change that raises a queue's limit to the smallest raise that still starts the job.

        `seen` is the simulated outcome of `idea`. Return the reduced change and its outcome.
        """
        # A bisection. The original amount is often the smallest, so one step less is tried first.
        for name, steps in idea.steps:
            lowered, works, count, fails = idea.lowered, 0, 1, steps + 1
            while lowered is not None and works < count < fails:
                less = lowered(name, count)
                if less.news and (then := self.seen(less.news)) is not None and then["starts"]:
                    idea, seen, works = less, then, count
                else:
                    fails = count
                count = (works + fails) // 2
        return idea, seen

    def _with_fewest_nodes(self, idea: Idea, seen: dict[str, Any], too_few: int) -> Help:
        """Reduce a change that adds nodes to the fewest nodes that still start the job, and return it as a `Help`.

        `seen` is the simulated outcome of `idea`. `too_few` is a number of nodes that is known to fail, or 0.
        """
        # A bisection. The original number is often the smallest, so one node less is tried first.
        count = idea.nodes - 1
        while idea.resized is not None and count > too_few:
            fewer = idea.resized(count)
            if (then := self.seen(fewer.news)) is None:
                break
            if then["starts"]:
                idea, seen = fewer, then
            else:
                too_few = count
            count = (too_few + idea.nodes) // 2
        return msgspec.convert({**seen, "change": idea.text + self._remark(idea, seen)}, Help)

    def _remark(self, idea: Idea, seen: dict[str, Any]) -> str:
        """Return a remark in parentheses to append to the text of a suggested change, or "".

        The remark says how many of the added nodes other jobs would take, or that the change relies on the autoscaler.
        """
        cache = self._cluster.cache
        if idea.nodes and not any(isinstance(message, Autoscalers) for message in idea.news):
            job = cache.cluster_state.jobs[self._key]
            taken = len([name for name in seen["nodesOfOthers"] if name not in cache.cluster_state.nodes_by_name])
            others = f" (other waiting jobs would take {taken})" if 0 < taken < idea.nodes else ""
            return others + " (the node pool must allow that)" * cache.part(Autoscaler).adds_nodes_for_job(job)
        is_on_new_nodes = any(name not in cache.cluster_state.nodes_by_name for name, _ in seen["nodes"])
        return " (if the autoscaler then adds nodes)" if is_on_new_nodes else ""

    def seen(self, news: list[Inbound]) -> dict[str, Any] | None:
        """Simulate the events `news` in a forked process, and return the job's outcome.

        Return None if the trial exceeds its time or memory limit.
        """
        report(self.helps(running=True))
        if (left_s := min(TRIAL_S, self._until - time.monotonic())) > 0:
            with suppress(TookTooLongError, UnusableError):
                trial = partial(_tried, self._cluster, news, self._key, self._least_placed)
                seen: dict[str, Any] = Branch(trial).answer(left_s)
                self._tried += 1
                return seen
        self._untried += 1
        return None


def _tried(cluster: SimulatedCluster, news: list[Inbound], key: str, least_placed: int) -> dict[str, Any]:
    """Apply the events `news` to the simulated cluster, and return the `outcome` for the job `key` as a dict.

    The extra key `nodesOfOthers` lists the nodes that received pods of other jobs, but no pod of this job.
    """
    if cluster.expects_nodes():
        cluster.session()  # or other jobs would take an idea's nodes in place of those that were ordered for them
    cluster.apply_events(news)
    found = outcome(cluster, key, least_placed)
    return {**msgspec.to_builtins(found), "nodesOfOthers": sorted(cluster.bound_nodes() - dict(found.nodes).keys())}
