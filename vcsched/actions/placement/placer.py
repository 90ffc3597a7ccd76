"""The gang placer, which places a job's tasks on a node set and returns a statement or the reasons for failure.

A job consists of nested *parts*: the whole gang, its sub-groups and its segments. A part may have a topology
constraint. A plain gang is one part without a constraint.

- `domain_search` finds a domain for each part that has a constraint.
- `pod_run` gives nodes to the pods of a part.
- `backtracking` revises the choice of nodes.
"""

from collections import deque
from typing import TYPE_CHECKING, NamedTuple

from vcsched.actions.placement.domain_refusals import explain_miss
from vcsched.actions.placement.domain_search import DomainSearch, pods_wanted
from vcsched.actions.placement.one_type import may_mix_types, single_types
from vcsched.actions.placement.pod_run import ALLOCATE_NOW, ALLOCATE_OR_WAIT, Mode
from vcsched.actions.placement.reasons import Reasons
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.model.status import PENDING

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.topology.layout import GangLayout


class Placement(NamedTuple):
    """The result of the gang placer.

    - `statement`: the open statement if the gang got its minimum, or None if nothing was placed.
    - `reasons`: why the placement failed. After a success, why some pods were left out.
    """

    statement: Statement | None
    reasons: Reasons


class GangPlacer:
    """Places gangs on nodes during one action.

    A caller that chooses the topology domains itself uses the attribute `parts`, a `DomainSearch`, in place of `place`.
    """

    def __init__(self, ssn: Session, mode: Mode = ALLOCATE_OR_WAIT) -> None:
        self._ssn, self._mode = ssn, mode
        self.parts = DomainSearch(ssn, mode)

    def place(self, job: Job, tasks: deque[Task], nodes: NodeSet = ALL_NODES) -> Placement:
        """Place a job's minimum. If the job already has its minimum, place one more pod, segment or sub-group.

        `tasks` are the pods to place, in task order. The call modifies the deque: afterwards it has only the pods that
        a further call could still place. If a gang gets several GPU types, the placer tries again with each single
        type.
        """
        ssn = self._ssn
        if not self._mode.allocates or not may_mix_types(ssn, job):
            return self._place(job, tasks, nodes)
        pending = list(tasks)
        first = self._place(job, tasks, nodes)
        if first.statement is None or not ssn.job_ready(job):
            return first
        uniform = single_types(ssn, job, [op.task for op in first.statement.ops], nodes, ssn.node_table.future)
        if not uniform:
            return first
        first.statement.rollback()
        for some in uniform:
            other = GangPlacer(ssn, ALLOCATE_NOW)._place(job, deque(pending), some)
            if other.statement is not None and other.statement.ops:  # without `gang`, a job is ready with no pod
                tasks.clear()
                tasks.extend([task for task in pending if task.status == PENDING])
                return Placement(other.statement, Reasons())
        tasks.clear()
        tasks.extend(pending)
        return GangPlacer(ssn, self._mode)._place(job, tasks, nodes)

    def _place(self, job: Job, tasks: deque[Task], nodes: NodeSet) -> Placement:
        topology, reasons = self._ssn.topology, Reasons()
        layout = topology.layout(job)
        statement = None if layout is None else self._place_layout(job, layout, tasks, nodes, reasons)
        if layout is not None and (statement is not None or not layout.is_implied):
            return Placement(statement, reasons)
        if layout is not None:  # the pod affinity that implies it may also select pods of other jobs, in other domains
            reasons.fits, reasons.attempts = {}, {}
        if job.policies:
            statement = self._place_layout(job, topology.plain(job), tasks, nodes, reasons)
        else:
            statement = self.parts.place_pods(job, job.subjobs[job.key], tasks, nodes, reasons)
        if statement is not None:
            reasons.topology = None
        return Placement(statement, reasons)

    def _place_layout(
        self, job: Job, layout: GangLayout, tasks: deque[Task], nodes: NodeSet, reasons: Reasons
    ) -> Statement | None:
        ssn, pending = self._ssn, list(tasks)
        self.parts.begin(job, pending, nodes, reasons)
        statement = self.parts.place_part(layout.gang, pending, pods_wanted(ssn, job), None, None)
        if statement is None and layout.constrains and self._mode.explains:
            explain_miss(ssn, reasons, layout.gang, pending, self.parts.miss)
        elif statement is not None:
            reasons.clear()  # they are of other domains
            tasks.clear()
            tasks.extend([task for task in pending if task.status == PENDING])
        return statement
