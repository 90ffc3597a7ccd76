"""Scores asked directly: a cluster state filled by hand, one request, and both number worlds."""

from collections.abc import Callable
from typing import Any

import numpy as np

from vcsched.cache.cluster_state import ClusterState
from vcsched.columns.table import FloatArray
from vcsched.framework.plugin import Ask, Nodes, OneNode
from vcsched.kube.objects import ObjectMeta, Pod, PodSpec
from vcsched.model.form import Form, Shape
from vcsched.model.task import Request, Task

Row = dict[str, dict[str, float]]
"""Column of the node table -> resource name -> amount."""


def cluster_state_of(rows: list[Row]) -> ClusterState:
    """Nodes with these amounts; `view_nonzero` holds what the scorers take pods to use."""
    cluster_state = ClusterState()
    for row in rows:
        number = cluster_state.nodes.new_row()
        for amounts in row.values():
            for name in amounts:
                cluster_state.space.offer([name])
        cluster_state.nodes.alive[number] = True
        for column, amounts in row.items():
            for name, amount in amounts.items():
                if column == "view_nonzero":
                    getattr(cluster_state.nodes, f"view_nonzero_{name}")[number] = amount
                else:
                    getattr(cluster_state.nodes, column)[cluster_state.space.index[name], number] = amount
    return cluster_state


def ask_for(asked: dict[str, float], nonzero: tuple[float, float] = (0.0, 0.0)) -> Ask:
    """A pod that asks for these amounts."""
    request = Request(items=(), by_name=asked, best_effort=False, nonzero_cpu=nonzero[0], nonzero_memory=nonzero[1])
    form = Form("default", request, PodSpec(), ())
    return Ask(Shape(form, frozenset()), Task(Pod(metadata=ObjectMeta()), request, form), None, None)


def on_arrays(cluster_state: ClusterState, score: Callable[[Ask, Nodes], Any], ask: Ask) -> FloatArray:
    """float64[n]: the scores of all nodes in one pass."""
    n = cluster_state.nodes.n
    return np.broadcast_to(np.asarray(score(ask, Nodes(cluster_state, slice(0, n), n)), dtype=np.float64), n)


def on_floats(cluster_state: ClusterState, score: Callable[[Ask, Nodes], Any], ask: Ask) -> list[float]:
    """The scores of all nodes, one at a time, as plain numbers."""
    values = [score(ask, OneNode(cluster_state, row)) for row in range(cluster_state.nodes.n)]
    assert all(type(value) in (float, int) for value in values)
    return [float(value) for value in values]
