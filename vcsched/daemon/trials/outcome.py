"""What becomes of a waiting job, as things are and if something were different."""

from __future__ import annotations

import time
from collections import Counter
from collections.abc import Mapping
from contextlib import suppress
from functools import partial
from typing import TYPE_CHECKING, Any

from vcsched.daemon.questions.schema import Help, Helps, Outcome, Reason
from vcsched.daemon.questions.waiting import reason
from vcsched.daemon.trials.branch import Branch, TookTooLongError, stop_after
from vcsched.daemon.trials.ideas import any_number, ideas
from vcsched.daemon.trials.life import Life
from vcsched.framework import reasons

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.daemon.trials.ideas import Idea
    from vcsched.framework.scheduler import Scheduler
    from vcsched.kube.link import Inbound
    from vcsched.model.job import Job

SESSIONS = 4
"""A job that is admitted, for which others leave and which is then placed needs three."""
TRIAL_S = 0.08
"""One trial may work for so long, and a copy of a large process takes some milliseconds more."""
ALL_S = 3.0
"""So long ideas are tried: real time, so that nobody waits for longer."""


def outcome(life: Life, key: str) -> Outcome:
    """Let the cluster go on until a job has started, or some sessions have not helped."""
    cluster_state = life.cache.cluster_state
    for _ in range(SESSIONS):
        life.session()
        if cluster_state.jobs[key].has_started():
            break
    job = cluster_state.jobs[key]
    starts = job.has_started()
    return Outcome(
        starts=starts,
        stopped=False,
        pods=len(job.tasks),
        nodes=_places(job) if starts else [],
        evicts=sorted(life.evicted.items()),
        why=None if starts else reason(reasons.why(life.cache, life.scheduler.compat, job)),
    )


def unfinished(life: Life, key: str) -> Outcome:
    """The same in the middle of a session, when there is no more time."""
    job = life.cache.cluster_state.jobs[key]
    nodes, gone = _places(job), life.evicted.total()
    placed = f"{sum(pods for _, pods in nodes):,} of {len(job.tasks):,} pods have a place"
    sentence = f"to try this out takes longer; so far {placed}" + (f", and {gone:,} would leave for it" if gone else "")
    return Outcome(False, True, len(job.tasks), nodes, sorted(life.evicted.items()), Reason("stopped", sentence))


def _places(job: Job) -> list[tuple[str, int]]:
    return sorted(Counter(task.node.name for task in job.tasks.values() if task.node is not None).items())


def what_helps(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> Helps:
    """The ideas that let the job `args["key"]` start when it is its turn, each with its outcome. To be asked in a
    branch; each idea gets its own."""
    key: str = args["key"]
    life = Life(cache, scheduler, args.get("hidden", ()))
    job = cache.cluster_state.jobs[key]
    life.turn_of(job)
    tries = _Tries(life, key)
    if (news := any_number(job)) and (seen := tries.seen(news)) and (fits := sum(pods for _, pods in seen["nodes"])):
        tries.found.append(Help(**seen, change=f"minMember {fits:,} instead of {job.min_available:,}"))
    singles = list(ideas(cache.cluster_state, job, life.hidden))
    tries.go_through(singles)
    if not tries.found:
        shares, rooms = ([idea for idea in singles if idea.gives == what] for what in ("share", "room"))
        tries.go_through([share.along_with(room) for share in shares for room in rooms])
    return Helps(tries.found, tries.untried)


class _Tries:
    """Ideas for one job, tried one after the other."""

    def __init__(self, life: Life, key: str) -> None:
        self._life = life
        self._key = key
        self._until = time.monotonic() + ALL_S
        self.found: list[Help] = []
        self.untried = 0

    def go_through(self, tried: list[Idea]) -> None:
        """Keep those that let the job start."""
        for idea in tried:
            seen = self.seen(idea.news)
            if seen is not None and seen["starts"]:
                self.found.append(Help(**seen, change=idea.text))

    def seen(self, news: list[Inbound]) -> dict[str, Any] | None:
        """The outcome after these events; None if that takes too long."""
        left_s = self._until - time.monotonic()
        if left_s > 0:
            with suppress(TookTooLongError):
                seen: dict[str, Any] = Branch(partial(_tried, self._life, news, self._key)).answer(left_s)
                if not seen["stopped"]:
                    return seen
        self.untried += 1
        return None


def _tried(life: Life, news: list[Inbound], key: str) -> Outcome:
    stop_after(TRIAL_S, partial(unfinished, life, key))
    life.happen(news)
    return outcome(life, key)
