"""Adapters for scalar filters and scores, which are plain functions of a task and one node, or of a list of nodes.

The node search works on arrays, so an adapter wraps such a function in a loop over the nodes. The loop takes about 1 ms
for 5,000 nodes. The `reads=` of the filter or score decides how long the result is cached (docs/design.md#formulas).
"""

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Any

import numpy as np

from vcsched.model.status import ERROR, Fit
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask, OneVerdict, Rules, Verdict, reason_number

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.model.node import Node
    from vcsched.model.task import Task


def lifted_filter(function: Callable[..., Any] | None) -> Callable[[Ask, Nodes, Any], None]:
    """Convert a filter `(task, node) -> Fit | None` to a vector filter."""
    assert function is not None, "a filter needs a scalar or a vector function"

    def vector(ask: Ask, nodes: Nodes, verdict: Any) -> None:
        for row, node in enumerate(nodes.objects()):
            if node is None:
                continue
            answer = function(ask.task, node)
            if answer is None:
                continue
            fit = answer if isinstance(answer, Fit) else Fit(ERROR, str(answer))
            if isinstance(nodes, OneNode):
                one: OneVerdict = verdict
                one.fail(True, fit.reason, fit.code)
            else:
                many: Verdict = verdict
                many.codes[row] = fit.code
                many.reasons[row] = reason_number(many.texts, fit.reason)

    return vector


def lifted_score(function: Callable[..., Any] | None, batch: bool) -> Callable[[Ask, Nodes], Any]:
    """Convert a score `(task, node) -> float`, or a batch score `(task, nodes) -> {name: float}`, to a vector score."""
    assert function is not None, "a score needs a scalar or a vector function"

    def one_by_one(ask: Ask, nodes: Nodes) -> Any:
        values = [0.0 if node is None else float(function(ask.task, node)) for node in nodes.objects()]
        return values[0] if isinstance(nodes, OneNode) else np.array(values)

    def all_at_once(ask: Ask, nodes: Nodes) -> Any:
        present = nodes.objects()
        given = function(ask.task, [node for node in present if node is not None]) or {}
        values = [0.0 if node is None else float(given.get(node.name, 0.0)) for node in present]
        return values[0] if isinstance(nodes, OneNode) else np.array(values)

    return all_at_once if batch else one_by_one


def reduced(task: Task, nodes: Sequence[Node | None], rules: Rules) -> FloatArray:
    """Return each node's total score from Volcano's map-reduce extension points (spec 03 §9.1-2).

    A plugin scores each node in `node_map`, and then adjusts all its scores in `node_reduce`. A plugin without a
    `node_reduce` function adds nothing.
    """
    reduce_by = {r.plugin: r.function for r in rules.node_reduce.registered}
    total = np.zeros(len(nodes))
    for entry in rules.node_map.registered:
        reduce = reduce_by.get(entry.plugin)
        if reduce is None:
            continue
        scores: dict[str, Any] = {
            node.name: int(np.floor(entry.function(task, node))) for node in nodes if node is not None
        }
        reduce(task, scores)
        total += [float(scores.get(node.name, 0)) if node is not None else 0.0 for node in nodes]
    return total


def by_score(nodes: Sequence[Node | None], totals: FloatArray) -> dict[float, list[object]]:
    """Group the nodes by their total score."""
    groups: dict[float, list[object]] = {}
    for node, total in zip(nodes, totals, strict=True):
        groups.setdefault(float(total), []).append(node)
    return groups
