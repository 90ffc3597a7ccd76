"""Pipelines pods on resources that are free or being released, as an eviction action does after it has evicted.

Unlike `PlacementRun` it never allocates and records no reasons, because most of its runs are dry runs.
"""

from __future__ import annotations

from collections import deque
from typing import TYPE_CHECKING

from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.placement.fit import may_hold
from vcsched.placement.nominations import free_node

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.form import Shape
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.placement.packing import Packer
    from vcsched.search.rules import Ask


class PipelineRun:
    """The `Runner` of the domain search for eviction actions."""

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn

    def forget(self, sub: SubJob) -> None:
        """Do nothing: no failure is remembered between runs."""

    def run(
        self,
        job: Job,
        sub: SubJob,
        tasks: deque[Task],
        nodes: NodeSet = ALL_NODES,
        hypernode: str = "",
        packer: Packer | None = None,
        wanted: int = 0,
    ) -> Statement | None:
        """Pipeline tasks on `nodes` until the sub-job has its minimum and at least `wanted` are placed. Returns None,
        with nothing changed, if fewer than `wanted` find a node or, without `wanted`, if the minimum is not reached."""
        ssn, statement = self._ssn, self._ssn.statement()
        full: set[Shape] = set()
        for task in tasks:
            ask = ssn.search.ask(task)
            if ask.shape in full or ssn.pre_predicate(task) is not None:
                continue
            node = self._node(ask, nodes, packer)
            if node is None or statement.pipeline(task, node):
                full.add(ask.shape)
            elif len(statement.ops) >= wanted and self._has_minimum(job, sub):
                return statement
        if wanted and len(statement.ops) >= wanted:
            return statement
        statement.rollback()
        return None

    def _has_minimum(self, job: Job, sub: SubJob) -> bool:
        if job.policies:
            return sub.is_pipelined()
        return job.is_pipelined() and self._ssn.job_pipelined(job)

    def _node(self, ask: Ask, nodes: NodeSet, packer: Packer | None) -> Node | None:
        if packer is not None and ask.queue is not None and may_hold(self._ssn, ask.queue, ask.task):
            choice = packer.choose(ask)
            if choice is not None:
                return self._ssn.cluster_state.node_at[choice.row]
        return free_node(self._ssn, ask, None, nodes)
