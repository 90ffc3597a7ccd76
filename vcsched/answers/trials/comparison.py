"""Simulates the next sessions with and without a change, and says what differs."""

import time
from collections import Counter
from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from vcsched.answers.questions.names import shown
from vcsched.answers.questions.queue import deserved
from vcsched.answers.questions.schema import Compared
from vcsched.answers.questions.waiting import is_under_way
from vcsched.answers.trials.branch import Branch, TookTooLongError, UnusableError
from vcsched.answers.trials.plan_sentences import about_change
from vcsched.model import readiness
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_set_of_types
from vcsched.model.job_names import called

if TYPE_CHECKING:
    from vcsched.answers.trials.changes import Change
    from vcsched.answers.trials.simulated_cluster import SimulatedCluster

SESSIONS = 3
"""How many sessions are compared. The first admits and evicts, and the next ones use the freed resources."""
LIMIT_S = 30.0

type _Amounts = dict[str, dict[str, str]]  # by queue and resource


def compared(cluster: SimulatedCluster, change: Change) -> Compared:
    """Simulate the next sessions with and without `change`, each in a forked process, and return the differences."""
    until = time.monotonic() + LIMIT_S
    try:
        today, then = [
            Branch(partial(_course, cluster, make)).answer(until - time.monotonic()) for make in (_nothing, change.make)
        ]
    except TookTooLongError:
        raise UnusableError(f"these sessions take longer than {LIMIT_S:.0f} s") from None

    def named(keys: set[str]) -> list[str]:
        jobs = cluster.cache.cluster_state.jobs
        return sorted(shown(called(jobs[key]) if key in jobs else key, cluster.hidden) for key in keys)

    found = Compared(
        sessions=SESSIONS,
        placed=(today["placed"], then["placed"]),
        evicted=(sum(today["evicted"].values()), sum(then["evicted"].values())),
        queues=_differing(today["held"], then["held"]),
        starts=named(set(then["running"]) - set(today["running"])),
        waits=named(set(today["running"]) & set(then["waiting"])),
        needs_autoscaler=today["has_bought"] or then["has_bought"],
        interrupts=sorted((Counter(then["evicted"]) - Counter(today["evicted"])).items()),
        shares=_differing(today["shares"], then["shares"]),
        warnings=list(change.warnings),
        command=change.command,
    )
    return replace(found, says=about_change(found))


def _nothing(_: SimulatedCluster) -> None:
    """Change nothing, as the baseline of a comparison."""


def _course(cluster: SimulatedCluster, make: Callable[[SimulatedCluster], None]) -> dict[str, Any]:
    state = cluster.cache.cluster_state
    make(cluster)
    cluster.simulate_autoscaler()
    bound = cluster.cache.binder.sent
    for _ in range(SESSIONS):
        cluster.session()
    jobs, queues = state.attached.values(), state.queues.items()
    return {
        "placed": cluster.cache.binder.sent - bound,
        "evicted": dict(cluster.evicted),
        "held": {name: _written(state.queue_table.amounts_of("alloc", queue.row)) for name, queue in queues},
        "shares": {name: _written(deserved(cluster.scheduler, queue)) for name, queue in queues},
        "running": [job.key for job in jobs if readiness.holding(job.counts) and is_under_way(job)],
        "waiting": [job.key for job in jobs if job.pending and not is_under_way(job)],
        "has_bought": cluster.has_bought_nodes(),
    }


def _written(amounts: dict[str, float]) -> dict[str, str]:
    names = resources.in_order({name for name in amounts if name != "pods" and not is_set_of_types(name)})
    return {name: resources.human(name, amounts[name]) for name in names}


def _differing(today: _Amounts, then: _Amounts) -> dict[str, tuple[dict[str, str], dict[str, str]]]:
    pairs = {name: (today.get(name, {}), then.get(name, {})) for name in sorted({*today, *then})}
    return {name: pair for name, pair in pairs.items() if pair[0] != pair[1]}
