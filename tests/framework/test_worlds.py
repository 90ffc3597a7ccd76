"""One world, however it was told; same input and seed, same output; and quiet when nothing happens.

See docs/design.md#invariants.
"""

import os
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st

from tests.support.generators.configurations import CONFIGURATIONS
from tests.support.generators.digest import digest
from tests.support.generators.effort import examples
from tests.support.generators.faults import no_faults
from tests.support.generators.portrait import portrait
from tests.support.harness import SessionWorld
from tests.support.stories.events import Event, histories, stories
from tests.support.stories.story import Story
from tests.support.verify import verify
from vcsched.cache.sums.compaction import compact
from vcsched.columns.space import PODS
from vcsched.framework.blocked_jobs import BlockedJobs, RetryCandidates
from vcsched.kube.link import Bind, Evict
from vcsched.model import readiness
from vcsched.model.job import Job
from vcsched.model.status import FAILED, SUCCEEDED, status_of
from vcsched.reporting.notices import NEW_REASON_DELAY_S

KINDS = ("Node", "Pod", "PodGroup", "Queue", "PriorityClass", "Service", "Namespace")


def told_by_kind(story: Story, kinds: tuple[str, ...]) -> SessionWorld:
    """A new cache that hears of the present objects as lists, one kind after the other."""
    world = SessionWorld()
    world.now = story.world.now
    world._sent = len(world)  # the queue of every World is among the story's objects, if it is still there
    for kind in kinds:
        world.upsert(story.of(kind))
    verify(world.cache)
    return world


def come_to_rest(story: Story) -> None:
    """Sessions, each write answered and seen, until nothing is written any more; what has to hold for a while before
    it is told has held. Pods without a group have one that is never written: its phase may go on for a session more."""
    for _ in range(8):
        story.settle()
        story.world.now += NEW_REASON_DELAY_S
        before, phases = len(story.writes), _phases(story)
        story.tell(("session",))
        if len(story.writes) == before and _phases(story) == phases:
            return
    pytest.fail(f"still writing: {story.writes[before:]}")


def _phases(story: Story) -> dict[str, str]:
    return {key: job.phase for key, job in story.cache.cluster_state.jobs.items()}


def _take_collected(world: SessionWorld) -> dict[str, int]:
    """Drop the succeeded pods that are deleted, and return what `status.succeeded` preserves of them: their number
    without their roles, as far as the minimum of a PodGroup needs it, and unless a whole new run may be pending."""
    preserved = {}
    for key, job in world.cache.cluster_state.jobs.items():
        may_be_new_run = len(job.pending) >= job.min_available and not readiness.holding(job.counts)
        if job.obj is not None and job.min_available > 1 and not may_be_new_run:
            preserved[key] = min(len(job.collected), job.min_available)
        if job.collected:
            world.cache.accounting.forget_collected(job)
    return preserved


def _first_is_collected(pods: int) -> list[Event]:
    """Return a story in which one pod of a gang runs, and another succeeds and is deleted."""
    gang = [("group", 0, 0), *[("pod", 0, index, 0) for index in range(pods)]]
    return [*gang, ("runs", 1, 0), ("ends", 0, 0), ("gone", 0, 0)]


@pytest.mark.slow
@examples(24)
@given(stories)
@example(_first_is_collected(pods=2))
@example(_first_is_collected(pods=4))
@example([("pod", 0, 0, 0), ("runs", 0, 0), ("leaves", 0), ("ends", 0, 0)])
def test_a_restart_from_lists_gives_the_world_that_events_have_kept(events: list[Event]) -> None:
    with no_faults():
        story = Story()
        story.tell_all(events)
        come_to_rest(story)
        restarted = told_by_kind(story, KINDS)
        restarted.cache.successors.find_partially_bound()  # as the daemon does after its first lists
        verify(restarted.cache)
        assert _take_collected(restarted) == _take_collected(story.world)
        assert portrait(restarted.cache) == portrait(story.cache)


@pytest.mark.slow
@examples(18)
@given(histories, st.permutations(KINDS))
def test_kinds_may_come_in_any_order_and_the_decisions_are_the_same(events: list[Event], kinds: list[str]) -> None:
    with no_faults():
        story = Story()
        story.tell_all(events)
        one, other = told_by_kind(story, KINDS), told_by_kind(story, tuple(kinds))
        assert portrait(one.cache) == portrait(other.cache)
        for world in (one, other):
            world.session(2)
        assert one.binds() == other.binds()
        assert portrait(one.cache) == portrait(other.cache)


@pytest.mark.slow
@examples(12)
@given(stories)
def test_the_same_events_and_seed_give_the_same_writes(events: list[Event]) -> None:
    writes = []
    for _ in range(2):
        story = Story(seed=7)
        story.tell_all(events)
        story.tell(("session",))
        writes.append(story.writes)
    assert writes[0] == writes[1]


@pytest.mark.slow
@examples(12)
@given(stories)
def test_giving_rows_back_changes_no_decision(events: list[Event]) -> None:
    """Who waits may hear newer numbers, since all are tried again."""
    decisions = []
    for compacts in (False, True):
        with no_faults():
            story = Story(seed=7)
            for event in events:
                if event[0] == "compaction":
                    continue
                if compacts:
                    compact(story.cache.cluster_state)
                    verify(story.cache)
                story.tell(event)
            story.tell(("session",))
            decisions.append([(m.uid, getattr(m, "node", "")) for m in story.writes if isinstance(m, Bind | Evict)])
    assert decisions[0] == decisions[1]


def test_tombstones_are_given_back_once_they_are_many(world: SessionWorld) -> None:
    for number in range(100):
        node = world.node(f"spot-{number}", cpu=4)
        world.sync()
        if number < 90:
            world.delete(node)
    world.gang("late", pods=10, cpu=4)
    world.session()
    assert world.cache.cluster_state.nodes.n == 10
    assert world.bound("late") == 10


@pytest.mark.slow
@examples(18)
@given(events=stories)
@pytest.mark.parametrize("conf", CONFIGURATIONS.values(), ids=CONFIGURATIONS.keys())
def test_a_job_that_is_skipped_would_fail_again(conf: str, events: list[Event]) -> None:
    """A job whose certificate holds, whatever else has happened since, finds nothing when it is tried all the same
    (invariant 14)."""
    skipped: dict[tuple[str, str], Job] = {}
    retry_candidates = BlockedJobs.retry_candidates

    def all_that_wait(blocked_jobs: BlockedJobs, action: str) -> RetryCandidates:
        for job in story.cache.cluster_state.attached.values():
            blocked = job.blocked
            if blocked is not None and blocked.action == action and blocked.stands():
                skipped[action, job.key] = job
        for job in skipped.values():
            blocked_jobs.lift(job)
        return retry_candidates(blocked_jobs, action)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(BlockedJobs, "retry_candidates", all_that_wait)
        story = Story(conf)
        for event in [*events, ("session",)]:
            before = len(story.writes)
            skipped.clear()
            story.tell(event)
            bound = {write.gang for write in story.writes[before:] if isinstance(write, Bind)}
            alike = {key for (_, key), job in skipped.items() if len({task.form for task in job.tasks.values()}) == 1}
            assert not [key for action, key in skipped if action == "allocate" and key in bound & alike]
            assert not [key for (action, key), job in skipped.items() if action == "enqueue" and job.phase == "Inqueue"]


@pytest.mark.slow
@examples(18)
@given(events=stories)
@pytest.mark.parametrize("conf", CONFIGURATIONS.values(), ids=CONFIGURATIONS.keys())
def test_all_that_is_assumed_is_confirmed_or_reverted_once_everything_is_answered(
    conf: str, events: list[Event]
) -> None:
    """Invariant 11."""
    story = Story(conf)
    story.tell_all(events)
    story.settle()
    cluster_state = story.cache.cluster_state
    assert story.cache.outbox.in_flight == 0
    assert [task for task in cluster_state.tasks.values() if task.assumed or task.write] == []
    assert [job for job in cluster_state.jobs.values() if job.status_write] == []
    for task in cluster_state.tasks.values():
        # A pod that exits with 0 because it was deleted has not done its work, and counts as failed.
        was_stopped = task.status == FAILED and task.pod.metadata.deletion_timestamp is not None
        assert task.status == status_of(task.pod) or (was_stopped and status_of(task.pod) == SUCCEEDED), task
    for job in cluster_state.jobs.values():
        assert job.obj is None or job.phase == job.obj.status.phase, job


@pytest.mark.slow
@examples(18)
@given(stories)
@example([("bare pod", 0, 0, 0), ("ends", 0, 0), ("session",), ("ends", 0, 2)])
def test_a_world_that_is_left_alone_becomes_quiet(events: list[Event]) -> None:
    """Sessions come to rest, and then write nothing, say nothing and change no column."""
    with no_faults():
        story = Story()
        story.tell_all(events)
        come_to_rest(story)
        before = len(story.writes)
        for job in story.cache.cluster_state.attached.values():
            assert job.obj is None or job.phase == job.obj.status.phase, job
        cluster_state = story.cache.cluster_state
        still, log = digest(story.cache), cluster_state.room_log.position
        story.tell(("session",))
        assert story.writes[before:] == []
        assert digest(story.cache) == still
        # a gang that waits for pods that are leaving, or has pods that ask for nothing, holds its room in each session
        holds = bool(cluster_state.best_effort) or cluster_state.nodes.releasing[PODS].any()
        # and one of different pods is tried again now and then, with other choices among equal nodes
        holds |= any(job.blocked is not None and job.blocked.may_be_bad_luck for job in cluster_state.jobs.values())
        assert cluster_state.room_log.position == log or holds


SCRIPT = """
from tests.support.stories.story import Story
story = Story(seed=3)
for number in range(120):
    kind = number * 7919 % 101
    story.tell((("node", number, kind), ("pod", number, number // 3, kind), ("group", number, kind),
                ("bare pod", number, kind, number), ("queue", number, kind))[number % 5])
    if number % 20 == 19:
        story.tell(("session",))
        story.tell(("answers", 0))
print(story.writes)
"""


@pytest.mark.slow
def test_the_seed_of_hashes_changes_nothing() -> None:
    root = Path(__file__).parents[2]
    said: list[Any] = [
        subprocess.run(
            [sys.executable, "-c", SCRIPT],
            env={**os.environ, "PYTHONHASHSEED": seed, "PYTHONPATH": str(root)},
            cwd=root,
            capture_output=True,
            check=True,
            text=True,
        ).stdout
        for seed in ("1", "2")
    ]
    assert "Bind(" in said[0]
    assert said[0] == said[1]
