"""The best row, told from what rows that looked the same were worth, is the best when all rows are asked again."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.search.kept import new_state, operate
from tests.support.generators.effort import examples
from tests.support.harness import SessionWorld
from vcsched.columns.best import NEVER
from vcsched.framework.session import Session
from vcsched.framework.statement import Statement
from vcsched.model.status import EVICTABLE, PENDING

_number = st.integers(0, 50)
MOVES = st.lists(
    st.tuples(st.sampled_from(["allocate", "allocate", "pipeline", "evict", "undo"]), _number, _number), max_size=40
)
GANGS = ("plain", "tolerant", "large")


def crowd() -> SessionWorld:
    """Nodes that differ in what they refuse and not in their room, and pods of three shapes."""
    world = SessionWorld()
    world.nodes(3, cpu=2, memory="8Gi")
    world.nodes(3, prefix="t", cpu=2, memory="8Gi", taints=["dedicated=batch:NoSchedule"])
    for name in GANGS:
        tolerations = [] if name == "plain" else ["dedicated=batch:NoSchedule"]
        world.gang(name, pods=8, cpu=2 if name == "large" else 1, memory="1Gi", tolerations=tolerations)
    world.running("there", on=["n-0", "n-0", "n-1", "t-0"], cpu=1, memory="1Gi")
    return world


@pytest.mark.slow
@examples(40)
@given(MOVES)
def test_what_is_remembered_of_like_rows_holds_for_a_row(moves: list[tuple[str, int, int]]) -> None:
    ssn = crowd().open()
    first = [next(iter(ssn.jobs[f"default/{name}"].tasks.values())) for name in GANGS]
    asks = [ssn.search.ask(task) for task in first]
    for ask in asks:
        ssn.search.choose(ask)
    statement = ssn.statement()
    for kind, one, other in moves:
        if kind == "undo":
            statement.rollback(max(0, len(statement.ops) - one % 3))
        else:
            move(ssn, kind, one, other, statement)
        for ask in asks:
            fresh = new_state(ssn.search, ssn, ask)
            values = fresh.tops.values
            choice = ssn.search.choose(ask)
            if values.max() != NEVER:
                assert choice is not None
                assert choice.idle
                assert choice.row in np.flatnonzero(values == values.max())
            else:
                assert choice is None or not choice.idle
    ssn.close()


def move(ssn: Session, kind: str, one: int, other: int, statement: Statement) -> None:
    """One operation, if there is a task for it."""
    wanted = EVICTABLE if kind == "evict" else {PENDING}
    tasks = [task for task in ssn.cluster_state.tasks.values() if task.status in wanted]
    nodes = [node for node in ssn.cluster_state.node_at if node is not None]
    if not tasks:
        return
    operate(statement, kind, tasks[one % len(tasks)], nodes[other % len(nodes)])


def test_nodes_that_took_a_pod_once_are_scored_when_somebody_asks_about_them() -> None:
    """As long as no node takes the pod, none is."""
    world = SessionWorld()
    world.nodes(40, cpu=2)
    world.gang("one", cpu=2)
    world.gang("many", pods=40, cpu=1)
    ssn = world.open()
    one, many = (list(ssn.jobs[f"default/{name}"].tasks.values()) for name in ("one", "many"))
    ask = ssn.search.ask(one[0])
    assert ssn.search.choose(ask) is not None

    statement = ssn.statement()
    for task, node in zip(many, list(ssn.nodes.values()), strict=True):
        statement.allocate(task, node)

    assert ssn.search.choose(ask) is None
    rows = np.arange(40)
    assert (ssn.search.scores(ask, rows) == new_state(ssn.search, ssn, ask).totals(ask, rows)).all()
    assert ssn.search.scores(ask, rows).any()
    statement.rollback(39)
    choice = ssn.search.choose(ask)
    assert choice is not None
    assert choice.row == list(ssn.nodes.values())[39].row
    ssn.close()


def test_nodes_that_begin_to_differ_in_more_than_room_are_asked_anew() -> None:
    world = SessionWorld()
    world.nodes(40, cpu=2)
    world.gang("one", cpu=2)
    ssn = world.open()
    assert ssn.search.choose(ssn.search.ask(world.task("one-0"))) is not None
    ssn.close()

    world.running("there", on=["n-1"], cpu=1)
    node = next(node for node in world.of("Node") if node["metadata"]["name"] == "n-0")
    node["spec"]["taints"] = [{"key": "dedicated", "value": "batch", "effect": "PreferNoSchedule"}]
    world.upsert([node])
    ssn = world.open()
    choice = ssn.search.choose(ssn.search.ask(world.task("one-0")))
    assert choice is not None
    assert choice.row == ssn.nodes["n-2"].row
    ssn.close()
