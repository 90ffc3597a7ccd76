"""Columns kept about shapes equal freshly asked ones, bit for bit, whatever was placed or happened meanwhile."""

from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.search.kept import assert_kept_is_fresh, operate
from tests.support.generators.effort import examples
from tests.support.generators.faults import no_faults
from tests.support.stories.events import Event, histories, stories
from tests.support.stories.story import Story
from tests.support.verify import verify
from vcsched.conf.loader import BUILT_IN
from vcsched.framework.combining import Opening
from vcsched.framework.plugin import Ask, Fit, Node, Nodes, Plugin
from vcsched.framework.session import Session
from vcsched.framework.statement import Statement
from vcsched.model.status import EVICTABLE, PENDING
from vcsched.model.task import Task
from vcsched.search import shape_state, summary

CONF = f"""{BUILT_IN}\
    arguments:
      mostrequested.weight: 3
  - name: binpack
    arguments:
      binpack.resources: nvidia.com/gpu
  - name: fragmentation
"""


class Own(Plugin):
    """Scalar, normalised and never kept functions beside the built-in ones."""

    name = "own"

    def open(self, ssn: Session) -> None:
        ssn.predicate.add(self, self.fits, reads="node")
        ssn.predicate.add(self, self.fits_live)
        ssn.node_order.add(self, self.likes, reads="room")
        ssn.batch_node_order.add(self, vector=self.pods, reads="room", normalise=self.stretch)
        ssn.batch_node_order.add(self, vector=self.zones, reads="node", normalise=self.stretch)

    def fits(self, task: Task, node: Node) -> Fit | None:
        refused = node.labels.get("pool") == "gpu" and task.best_effort
        return Fit.unresolvable("no idlers on GPU nodes") if refused else None

    def fits_live(self, task: Task, node: Node) -> Fit | None:
        return Fit.unschedulable("five is enough") if len(node.tasks) >= 5 else None

    def likes(self, task: Task, node: Node) -> float:
        return float(len(node.tasks) % 3)

    def pods(self, ask: Ask, nodes: Nodes) -> Any:
        return nodes.view_pods * 1.0

    def zones(self, ask: Ask, nodes: Nodes) -> Any:
        return nodes.label("topology.kubernetes.io/zone").map(lambda zone: float(zone == "a"))

    def stretch(self, ask: Ask, raw: Any) -> Any:
        most = raw.max(initial=0.0)
        return np.trunc(raw * 100.0 / most) if most else np.zeros(len(raw))


def new_story(*, own: bool) -> Story:
    """With the plugin above, every choice compares candidates; without it, most take the kept totals."""
    story = Story(CONF)
    scheduler = story.world.scheduler
    if own:
        scheduler.plugins.append((Opening("own", 2, lambda switch: True), Own(scheduler.plugins[0][1].args)))
    return story


def shapes_of_interest(story: Story) -> list[Task]:
    """Tasks of every job; running ones too, as their shapes were asked when they were pending."""
    return [task for task in story.cache.cluster_state.tasks.values() if task.job is not None]


@contextmanager
def repaired(*, as_arrays: bool) -> Iterator[None]:
    """Few rows that changed are judged one by one, and small clusters have no others."""
    with pytest.MonkeyPatch.context() as patch:
        if as_arrays:
            patch.setattr(shape_state, "ONE_BY_ONE", 0)
            patch.setattr(shape_state, "MANY", 1)
            patch.setattr(summary, "ONE_BY_ONE", 0)
        yield


@pytest.mark.slow
@examples(16)
@given(stories, st.booleans(), st.booleans())
def test_kept_columns_stay_right_over_events_and_sessions(events: list[Event], own: bool, as_arrays: bool) -> None:
    with no_faults(), repaired(as_arrays=as_arrays):
        story = new_story(own=own)
        for event in events:
            story.tell(event)
            session = story.world.open()
            assert_kept_is_fresh(story.world.scheduler.search, session, shapes_of_interest(story))
            session.close()


_number = st.integers(0, 50)
OPERATIONS = st.lists(
    st.one_of(
        st.tuples(st.just("allocate"), _number, _number),
        st.tuples(st.just("allocate"), _number, _number),
        st.tuples(st.just("pipeline"), _number, _number),
        st.tuples(st.just("evict"), _number, st.just(0)),
        st.tuples(st.just("rollback"), _number, _number),
    ),
    min_size=1,
    max_size=25,
)


@pytest.mark.slow
@examples(24)
@given(histories, OPERATIONS, st.booleans(), st.booleans(), st.booleans())
def test_kept_columns_stay_right_after_every_placement_and_its_undoing(
    events: list[Event], operations: list[Event], commits: bool, own: bool, as_arrays: bool
) -> None:
    with no_faults(), repaired(as_arrays=as_arrays):
        story = new_story(own=own)
        for index in range(3):
            story.tell(("node", index, index))
        story.tell_all(events)
        session = story.world.open()
        tasks = shapes_of_interest(story)
        statement = session.statement()
        for operation in operations:
            assert_kept_is_fresh(session.search, session, tasks)
            do(session, statement, operation, tasks)
        assert_kept_is_fresh(session.search, session, tasks)
        if commits:
            statement.commit()
            assert_kept_is_fresh(session.search, session, tasks)
        session.close()
        assert_kept_is_fresh(session.search, session, tasks)
        verify(story.cache)


def do(session: Session, statement: Statement, operation: Event, tasks: list[Task]) -> None:
    """One operation, if there is a task for it."""
    kind, first, second = operation
    nodes = [node for node in session.cluster_state.node_at if node is not None]
    if kind == "rollback":
        statement.rollback(first % (len(statement.ops) + 1))
        return
    statuses = EVICTABLE if kind == "evict" else {PENDING}
    able = [task for task in tasks if task.status in statuses and (kind != "evict" or task.node is not None)]
    if not able or not nodes:
        return
    operate(statement, kind, able[first % len(able)], nodes[second % len(nodes)])
