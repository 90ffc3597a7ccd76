"""The domain search: places a job so that each group of its pods with a topology constraint is inside one domain.

Such a group, a `GangPart`, is the whole gang, a sub-group or a segment. These steps run for each:

1. Count how many of its pods fit each domain, and drop the domains that are too small.
2. Try the other domains in the order of `domain_choice`. Skip a domain if an interchangeable one has failed.
3. In a domain, place the group's smaller groups in the same way. If it has none, place its pods, packed and in rank
   order.
4. Keep the first domain in which the pods can start now. If there is none, keep the first in which they can be
   pipelined.
"""

from collections import deque
from collections.abc import Hashable
from functools import cmp_to_key
from typing import TYPE_CHECKING

import numpy as np

from vcsched.actions.placement.backtracking import Backtracking
from vcsched.actions.placement.demand import Demand
from vcsched.actions.placement.domain_choice import candidates
from vcsched.actions.placement.domain_packing import Packer, by_rank, fill_order, order_by_rank
from vcsched.actions.placement.pod_run import Mode, PodRun, give_up
from vcsched.columns.journal import ALLOCATE
from vcsched.columns.live import LiveQueue
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.framework import orders
from vcsched.model.status import PENDING, PIPELINED

if TYPE_CHECKING:
    from vcsched.actions.placement.reasons import Reasons
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Plan, Statement
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import Domain
    from vcsched.model.waiting.fit_errors import FitRecord
    from vcsched.topology.layout import Constraint, GangPart


class Miss:
    """Describes the first gang, sub-group or segment of a job (`part`) that found no domain for its hard constraint.

    - `demand`, `wanted`: its pending pods, and how many of them had to be placed.
    - `inside`: the domain within which the search looked.
    - `home`: the domain of its placed pods, or None.
    - `tried`: the best domain that seemed to have enough room, or None.
    - `fit`: why the nodes of `tried` refused a pod.
    """

    def __init__(self, part: GangPart, demand: Demand, wanted: int, inside: Domain, home: Domain | None) -> None:
        self.part = part
        self.demand = demand
        self.wanted = wanted
        self.inside = inside
        self.home = home
        self.tried: Domain | None = None
        self.fit: FitRecord | None = None


class DomainSearch:
    """Places gangs, with their sub-groups and segments, in topology domains during one action.

    After a failure, `miss` says which of these groups of pods found no domain.
    """

    def __init__(self, ssn: Session, mode: Mode) -> None:
        self._ssn, self._mode = ssn, mode
        self._pods, self._backtracking = PodRun(ssn, mode), Backtracking(ssn, mode)
        self.miss: Miss | None = None

    def begin(self, job: Job, tasks: list[Task], nodes: NodeSet, reasons: Reasons) -> None:
        """Prepare to place a job. `tasks` are its pods that may be placed, in task order; `reasons` collects
        failures.
        """
        self._job, self._order = job, {task: number for number, task in enumerate(tasks)}
        self._nodes, self._reasons = nodes, reasons
        self._waits = not self._mode.allocates or self._ssn.expects_pods(job)
        self.miss = None

    def place_part(
        self, part: GangPart, tasks: list[Task], wanted: int, inside: Domain | None, outer: Constraint | None
    ) -> Statement | None:
        """Place at least `wanted` of the pending `tasks` of `part`, which is a gang, sub-group or segment.

        Return the statement, or None on failure. If `part` lies within a larger group of pods, `inside` is the domain
        that is being tried for that group, and `outer` is that group's constraint.
        """
        constraint = part.constraint
        if constraint is None:
            demand = Demand(self._ssn, tasks, outer) if outer is not None and not part.parts else None
            return self._in_domain(part, tasks, wanted, inside, outer, demand)
        job, demand, home = self._job, Demand(self._ssn, tasks, constraint), part.home()
        miss = Miss(part, demand, wanted, inside or constraint.tree.root, home)
        reasons = self._reasons
        failed: set[Hashable] = set()
        pipelined: Plan | None = None
        could_start = None
        for domain in candidates(self._ssn, job, part, demand, wanted, miss.inside, home):
            if (could_start is not None and not could_start[domain.index]) or (
                failed and demand.signature(domain) in failed
            ):
                continue
            statement = self._in_domain(part, tasks, wanted, domain, constraint, demand)
            if statement is None:
                if miss.tried is None:
                    miss.tried, miss.fit = domain, next(iter(reasons.fits.values()), None)
                if not part.parts:
                    if reasons.is_of_queue and not reasons.fits:
                        break  # the queue refuses, whatever the domain
                    failed.add(demand.signature(domain))
            elif self._waits or all(op.kind == ALLOCATE for op in statement.ops):
                return statement
            elif pipelined is None:
                pipelined, could_start = statement.plan(), demand.fits_idle(wanted)
            else:
                statement.rollback()
        if pipelined is not None:
            statement = self._ssn.dry_run()
            return None if statement.replay(pipelined) else statement
        if self.miss is None and constraint.is_hard:
            self.miss = miss
        return None

    def _in_domain(
        self,
        part: GangPart,
        tasks: list[Task],
        wanted: int,
        domain: Domain | None,
        constraint: Constraint | None,
        demand: Demand | None,
    ) -> Statement | None:
        if not part.parts:
            return self._place_pods(part, tasks, wanted, domain, constraint, demand)
        inner = self.in_order(part)
        statement = self._place_parts(part, inner, wanted, domain, constraint)
        if statement is None and not self._ssn.compat.first_choice_stands:
            largest_first = sorted(inner, key=_size, reverse=True)
            if largest_first != inner:
                statement = self._place_parts(part, largest_first, wanted, domain, constraint)
        if statement is None and self._reasons.attempts and not part.title and not part.has_inner_constraints():
            nodes = self._nodes if domain is None else NodeSet(self._nodes.among(domain.rows))
            return self._revised(self._job, tasks, deque(), nodes, self._reasons, 0)
        return statement

    # ------------------------------------------------------------------ the inner parts

    def in_order(self, part: GangPart) -> list[GangPart]:
        """Return the sub-groups, pod sets or segments of `part` in placement order.

        The sub-groups that the job needs for its minimum come first.
        """
        if part.parts[0].sub is None:
            return part.parts
        required = required_sub_jobs(self._ssn, self._job)

        def compare(a: GangPart, b: GangPart) -> int:
            assert a.sub is not None
            assert b.sub is not None
            if (a.sub.key in required) != (b.sub.key in required):
                return -1 if a.sub.key in required else 1
            return -1 if orders.sub_job_less(self._ssn, a.sub, b.sub) else 1

        return sorted(part.parts, key=cmp_to_key(compare))

    def _place_parts(
        self, part: GangPart, inner: list[GangPart], wanted: int, domain: Domain | None, constraint: Constraint | None
    ) -> Statement | None:
        """Place the sub-groups, pod sets or segments in `inner` one after another, within `domain`.

        Stop once `wanted` pods are placed and the job has its minimum. Return the statement, or None if too few pods
        fit.
        """
        statement = self._ssn.dry_run()
        waiting = deque([(each, tasks) for each in inner if (tasks := self._pending(each))])
        left = sum([len(tasks) for _, tasks in waiting])
        while waiting and len(statement.ops) + left >= wanted:
            each, tasks = waiting.popleft()
            left -= len(tasks)
            least = len(tasks) if each.is_segment else max(1, wanted - len(statement.ops) - left)
            if each.sub is not None:
                least = max(least, pods_wanted(self._ssn, each.sub))
            step = self.place_part(each, tasks, least, domain, constraint) if least <= len(tasks) else None
            if step is None:
                continue
            statement.absorb(step)
            if len(statement.ops) >= wanted and self._has_minimum():
                return statement
            if each.sub is not None and (tasks := self._pending(each)):
                waiting.append((each, tasks))
                left += len(tasks)
        if len(statement.ops) >= wanted and (part.title or self._ssn.job_pipelined(self._job)):
            return statement
        give_up(statement, self._reasons)
        return None

    def _pending(self, part: GangPart) -> list[Task]:
        order = self._order
        return sorted([task for task in part.tasks if task.status == PENDING and task in order], key=order.__getitem__)

    def _has_minimum(self) -> bool:
        job, ssn = self._job, self._ssn
        return ssn.job_ready(job) or (job.counts[PIPELINED] > 0 and job.is_pipelined() and ssn.job_pipelined(job))

    # ------------------------------------------------------------------ the pods

    def _place_pods(
        self,
        part: GangPart,
        tasks: list[Task],
        wanted: int,
        domain: Domain | None,
        constraint: Constraint | None,
        demand: Demand | None,
    ) -> Statement | None:
        ssn, job = self._ssn, self._job
        sub = part.sub or tasks[0].subjob
        assert sub is not None
        nodes, packer = ALL_NODES if domain is None else domain.nodes, None
        if self._nodes.rows is not None:
            nodes = NodeSet(nodes.among(self._nodes.rows))
        elif domain is not None and domain.children and constraint is not None and demand is not None:
            rows = part.rows() or self._rows_of_job()
            used = constraint.tree.sums(np.bincount(rows, minlength=len(constraint.tree.leaf))) if rows else None
            order = fill_order(domain, demand.main.by_domain, demand.main.count, used)
            packer = Packer(ssn, order, needs_idle=not self._waits)
        if constraint is None:  # the reasons of the other sub-groups stay
            self._reasons.fits = {task: fit for task, fit in self._reasons.fits.items() if task.subjob is not sub}
        else:  # they are of another domain
            self._reasons.fits, self._reasons.replaces = {}, True
        self._pods.forget(sub)
        if demand is not None and len(demand.shapes) == 1 and wanted >= len(tasks):
            tasks = sorted(tasks, key=by_rank)  # usually leaves nothing to exchange afterwards
        statement = self.place_pods(job, sub, deque(tasks), nodes, self._reasons, packer, wanted if part.title else 0)
        if statement is None or not statement:
            return None
        if constraint is not None:
            order_by_rank(statement, constraint.tree)
        return statement

    def place_pods(
        self,
        job: Job,
        sub: SubJob,
        tasks: deque[Task],
        nodes: NodeSet,
        reasons: Reasons,
        packer: Packer | None = None,
        wanted: int = 0,
    ) -> Statement | None:
        """Place `tasks` on `nodes` greedily with `PodRun.run`, which explains the arguments and the result.

        If only some of the pods find a node, make a second attempt with `Backtracking`.
        """
        is_whole = wanted == len(tasks) or not (wanted or job.is_ready())
        pending = list(tasks) if is_whole and len(tasks) > 1 else []
        statement = self._pods.run(job, sub, tasks, nodes, reasons, packer=packer, wanted=wanted)
        if statement is not None or not any(task in reasons.attempts for task in pending):
            return statement
        return self._revised(job, pending, tasks, nodes, reasons, wanted)

    def _revised(
        self, job: Job, pending: list[Task], tasks: deque[Task], nodes: NodeSet, reasons: Reasons, wanted: int
    ) -> Statement | None:
        if self._mode.explains and not reasons.fits:
            return None  # only the queue has refused
        statement = self._backtracking.place(job, pending, nodes, wanted)
        if statement is not None:
            reasons.clear()
            for sub in job.subjobs.values():
                self._pods.forget(sub)
            tasks.clear()
            tasks.extend([task for task in pending if task.status == PENDING])
        return statement

    def _rows_of_job(self) -> list[int]:
        job = self._job
        if job.is_all_pending():
            return []
        return [task.node.row for task in job.tasks.values() if task.node is not None]


def pods_wanted(ssn: Session, unit: Job | SubJob) -> int:
    """Return how many more pods a job or sub-job needs for its minimum, at least 1."""
    if not ssn.job_ready:
        return 1  # no plugin enforces minima
    return max(1, unit.missing_pods())


def required_sub_jobs(ssn: Session, job: Job) -> dict[str, int]:
    """Return the sub-jobs that a job must still start to have its minimum number of sub-groups (spec 04 §4.1 rule 8).

    The result maps each one's key to its position in sub-job order. These sub-jobs are placed first.
    """
    minimums = job.group_minimums()
    count = dict.fromkeys(minimums, 0)
    unready: LiveQueue[SubJob] = LiveQueue(lambda a, b: orders.sub_job_less(ssn, a, b))
    for sub in job.subjobs.values():
        if sub.is_ready():
            if sub.policy in count:
                count[sub.policy] += 1
        else:
            unready.push(sub)
    required: dict[str, int] = {}
    while unready:
        sub = unready.pop()
        if sub.policy in count and count[sub.policy] < minimums[sub.policy]:
            count[sub.policy] += 1
            required[sub.key] = len(required)
    return required


def _size(part: GangPart) -> tuple[int, list[float]]:
    return len(part.tasks), [amount for task in part.tasks[:1] for _, amount in task.request.items]
