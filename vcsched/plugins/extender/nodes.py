"""The verbs `predicate` and `prioritize`: what the extender says about the nodes for one pod (spec 06 §8.3).

`predicate` takes one HTTP call for each node, so as few nodes as possible are sent. Before a pod's node search, the
extender is asked about the nodes that all other filters accept. The best nodes go first, and the calls stop when enough
have passed. During the search, the filter and the score only look up the answers.
"""

from collections.abc import Hashable
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

import numpy as np

from vcsched.framework.plugin import ERROR, UNRESOLVABLE, UNSCHEDULABLE, Ask, Fit, Node, Nodes, Verdict
from vcsched.kube.printable import printable
from vcsched.plugins.extender.endpoint import PARALLEL, NoAnswer
from vcsched.plugins.extender.protocol import Predicate, Priorities

if TYPE_CHECKING:
    from vcsched.columns.table import BoolArray, IntArray
    from vcsched.model.task import Task
    from vcsched.plugins.extender.conversation import Conversation

ENOUGH = 100
"""The extender is asked until this many nodes have passed. It is the fewest feasible nodes that Volcano looks for."""

_NOT_ASKED = Fit(UNRESOLVABLE, "node(s) that the extender was not asked about")


class _Answers(NamedTuple):
    """The extender's answers about one pod.

    - `fits`: by node row, why the extender refuses the node, or None if it accepts the node. The whole field is None if
      the extender's filter does not apply.
    - `could_fit`: a mask of the rows that no other filter refused. If no node passes, only these rows get the reason
      "the extender was not asked".
    - `scores`: the extender's scores, by node name.
    """

    fits: dict[int, Fit | None] | None
    could_fit: BoolArray
    scores: dict[str, float]


class NodeAnswers:
    """The extender's latest node filter results and scores, for the pods that this session has examined.

    Any other pod passes the filter and scores 0.
    """

    def __init__(self) -> None:
        self._of: dict[str, _Answers] = {}  # by uid
        self._version = 0

    def clear(self) -> None:
        self._of.clear()
        self._version += 1

    def examine(self, talk: Conversation, task: Task) -> NoAnswer | None:
        """Ask the extender to filter and score nodes for a task. Return why the task has to wait, or None."""
        self._of.pop(task.uid, None)
        self._version += 1
        scores: dict[str, float] = {}
        search, nodes = talk.ssn.search, talk.ssn.cluster.node_at
        ask = search.ask(task)
        state = search.state(ask)
        with_room, allowed = state.passing(room=True).copy(), state.passing(room=False).copy()
        rows = self._best_first(talk, ask, with_room.nonzero()[0])
        job = task.job
        enough = ENOUGH if job is not None and job.topology is None and not job.policies else len(nodes)
        fits: dict[int, Fit | None] | None = None
        if "predicate" in talk.verbs:
            fits = {}
            missing = self._filter(talk, task, rows, fits, enough)
            if missing is None and None not in fits.values() and talk.evicts:
                missing = self._filter(talk, task, (allowed & ~with_room).nonzero()[0].tolist(), fits, len(nodes))
            if missing is not None and not talk.ignores(missing):
                return missing
            fits = fits if missing is None else None
            rows = [row for row in rows if fits is None or fits.get(row, _NOT_ASKED) is None]
        if "prioritize" in talk.verbs and len(rows) > 1:
            candidates = [node for row in rows[:enough] if (node := nodes[row]) is not None]
            missing = self._prioritize(talk, task, candidates, scores)
            if missing is not None and not talk.ignores(missing):
                return missing
        self._of[task.uid] = _Answers(fits, allowed if talk.evicts else with_room, scores)
        self._version += 1
        return None

    def _best_first(self, talk: Conversation, ask: Ask, rows: IntArray) -> list[int]:
        """Order node rows as the search would: the nominated node, then nodes with idle resources, then by score."""
        if len(rows) < 2:
            return [int(row) for row in rows]
        search, nominated = talk.ssn.search, talk.ssn.nodes.get(ask.task.nominated)
        is_other = rows != (nominated.row if nominated is not None else -1)
        order = np.lexsort((-search.scores(ask, rows), ~search.state(ask).idle_ok[rows], is_other))
        return [int(row) for row in rows[order]]

    def _filter(
        self, talk: Conversation, task: Task, rows: list[int], fits: dict[int, Fit | None], enough: int
    ) -> NoAnswer | None:
        """Ask the extender about the nodes in `rows` in batches, until `enough` have passed. Add its answers to `fits`.

        Return the error if a whole batch has failed, `PENDING` if an answer is still to come, and otherwise None.
        """
        passed, pending = 0, None
        for start in range(0, len(rows), PARALLEL):
            batch = [
                node for row in rows[start : start + PARALLEL] if (node := talk.ssn.cluster.node_at[row]) is not None
            ]
            questions = [((task.uid, node.name), partial(_pair, talk, task, node)) for node in batch]
            answers = talk.ask("predicate", Predicate, questions)
            failed = [answer for answer in answers if isinstance(answer, NoAnswer) and not answer.is_pending]
            if failed and len(failed) == len(answers):
                return failed[0]
            for node, answer in zip(batch, answers, strict=True):
                if not isinstance(answer, NoAnswer):
                    code = answer.code if answer.code in (UNSCHEDULABLE, UNRESOLVABLE) else ERROR
                    fits[node.row] = Fit(code, printable(answer.status[:200])) if answer.status else None
                elif answer.is_pending or talk.ignores(answer):
                    fits[node.row], pending = None, answer if answer.is_pending else pending
                else:
                    fits[node.row] = Fit(ERROR, answer.text)
                passed += fits[node.row] is None
            if passed >= enough:
                break
        if None not in fits.values():
            talk.was_refused = True
        return pending

    def _prioritize(
        self, talk: Conversation, task: Task, nodes: list[Node], scores: dict[str, float]
    ) -> NoAnswer | None:
        def body() -> Any:
            return {"task": talk.documents.task(task), "nodes": [talk.documents.node(node) for node in nodes]}

        answer = talk.ask_one("prioritize", Priorities, task.uid, body)
        if isinstance(answer, NoAnswer):
            return answer
        if answer.error_message:
            return NoAnswer(f"the extender cannot score nodes: {printable(answer.error_message[:200])}")
        scores.update(answer.node_score or {})
        return None

    # ------------------------------------------------------------------ in the search

    def version(self, ask: Ask) -> Hashable:
        return self._version, ask.task.uid

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes that the extender has refused, and the nodes that it was not asked about.

        If unasked nodes passed, a victim could be evicted on a node that the extender would then refuse.
        """
        answers = self._of.get(ask.task.uid)
        if answers is None or answers.fits is None:
            return
        accepts_some = None in answers.fits.values()
        masks = {_NOT_ASKED: np.ones_like(answers.could_fit) if accepts_some else answers.could_fit.copy()}
        masks[_NOT_ASKED][list(answers.fits)] = False
        for row, fit in answers.fits.items():
            if fit is not None:
                masks.setdefault(fit, np.zeros(nodes.table.n, dtype=np.bool_))[row] = True
        for fit, mask in masks.items():
            verdict.fail(mask[nodes.rows], fit.reason, fit.code)

    def score(self, task: Task, nodes: list[Node]) -> dict[str, float]:
        return self._of[task.uid].scores if task.uid in self._of else {}


def _pair(talk: Conversation, task: Task, node: Node) -> Any:
    return {"task": talk.documents.task(task), "node": talk.documents.node(node)}
