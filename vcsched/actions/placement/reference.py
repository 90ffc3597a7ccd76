"""Volcano's placement of a job with sub-groups or a `networkTopology`, which tries every listed HyperNode
(spec 04 §4.5).

It is used with the switch `volcanoTopology`, and with a custom plugin that lists domains. Plugins list the domains to
try, in groups that Volcano calls gradients. Without such a plugin, the whole cluster is the only domain.

Each domain gets a dry run, which is saved as a plan and then undone. The plan with the best score is replayed. Within a
dry run, sub-jobs are placed one after another until the job has its minimum. If the job does not reach it, all are
undone.
"""

from collections import deque
from typing import TYPE_CHECKING, NamedTuple

from vcsched.actions.placement.domain_search import required_sub_jobs
from vcsched.actions.placement.pod_run import ALLOCATE_OR_WAIT, PodRun
from vcsched.actions.placement.reasons import Reasons
from vcsched.columns.live import LiveQueue
from vcsched.framework import orders
from vcsched.model.hypernode import ROOT

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Plan, Statement
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task

Work = dict[str, "deque[Task]"]
"""Sub-job key -> its tasks still to be placed, in order."""


class Solution(NamedTuple):
    """A successful dry run of a job in the domain `hypernode`: its score, the plan to replay, and the tasks that are
    left.
    """

    hypernode: str
    score: float
    plan: Plan
    left: Work
    decided: dict[str, str]  # sub-job key -> its hypernode


class DomainTrials:
    """Volcano's placement of jobs with sub-groups or a `networkTopology`.

    This class chooses the domains, and `PodRun` places the pods of each sub-job inside its domain.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._placement = PodRun(ssn, ALLOCATE_OR_WAIT)
        self._required_of: dict[str, dict[str, int]] = {}  # job -> sub-jobs that are placed first

    def run(self, job: Job, tasks: deque[Task]) -> Statement | None:
        """Place a job in its best domain and return the open statement, or None if it fits none. Tasks that were
        placed, or whose sub-job failed, are removed from `tasks`. Reasons are recorded on the job."""
        ssn = self._ssn
        work: Work = {}
        for task in tasks:
            assert task.subjob is not None
            work.setdefault(task.subjob.key, deque()).append(task)
        ssn.topology.locate(job)
        required = self._required_of.get(job.key)
        if required is None:  # computed once per session, even if turns have changed it (spec 04 §4.1 rule 8)
            required = self._required_of[job.key] = required_sub_jobs(ssn, job)
        for gradient in ssn.gradients_for_job(job):
            solutions = [s for name in gradient if (s := self._try(job, name, work, required)) is not None]
            if not solutions:
                continue
            best = max(s.score for s in solutions)
            chosen = ssn.rng.choice([s for s in solutions if s.score == best])
            statement = ssn.statement()
            if statement.replay(chosen.plan):
                return None
            tasks.clear()
            tasks.extend([task for left in chosen.left.values() for task in left])
            self._decide(job, chosen)
            return statement
        return None

    # ------------------------------------------------------------------ one domain for the job

    def _try(self, job: Job, hypernode: str, work: Work, required: dict[str, int]) -> Solution | None:
        """Place a job in one domain in a dry run, and return the result. Return None if the job does not get its
        minimum there.

        `work` has the tasks to place by sub-job, and `required` the sub-jobs that are placed first.
        """
        ssn = self._ssn
        job.fit_errors = {}
        held = {key: sub.allocated_hypernode for key, sub in job.subjobs.items()}
        left = {key: deque(tasks) for key, tasks in work.items()}
        waiting = LiveQueue(lambda a, b: self._less(a, b, required), (job.subjobs[key] for key in left))
        statement = ssn.statement()
        score = 0.0
        decided: dict[str, str] = {}
        while waiting:
            sub = waiting.pop()
            step = self._try_sub_job(job, sub, hypernode, left[sub.key])
            if step is None:
                del left[sub.key]
                continue
            part, value, chosen = step
            statement.absorb(part)
            score += value
            decided[sub.key] = self._above(decided.get(sub.key, ""), chosen)
            if left[sub.key]:
                waiting.push(sub)
            else:
                del left[sub.key]
            if ssn.job_ready(job):
                break
        for key, name in held.items():
            job.subjobs[key].allocated_hypernode = name
        if statement and (ssn.job_ready(job) or ssn.job_pipelined(job)):
            return Solution(hypernode, score, statement.plan(), left, decided)
        statement.rollback()
        return None

    def _less(self, a: SubJob, b: SubJob, required: dict[str, int]) -> bool:
        if (a.key in required) != (b.key in required):
            return a.key in required
        return orders.sub_job_less(self._ssn, a, b)

    # ------------------------------------------------------------------ one sub-job inside a domain

    def _try_sub_job(
        self, job: Job, sub: SubJob, hypernode: str, tasks: deque[Task]
    ) -> tuple[Statement, float, str] | None:
        """Place a sub-job in its best domain below `hypernode` and remove the placed tasks from `tasks`. Returns
        (statement, score, domain), or None if it fits none."""
        ssn = self._ssn
        for gradient in self._ssn.gradients_for_sub_job(sub, hypernode):
            found: dict[str, tuple[Plan, deque[Task]]] = {}
            for name in gradient:
                for uid in sub.tasks:
                    job.fit_errors.pop(uid, None)
                self._placement.forget(sub)
                left, reasons, statement = deque(tasks), Reasons(), ssn.statement()
                nodes, named = ssn.nodes_of(name), "" if name == ROOT else name
                placed = self._placement.run(job, sub, left, nodes, reasons, hypernode=named)
                reasons.record(ssn, job)
                if placed is not None and placed:
                    statement.absorb(placed)
                    found[name] = (statement.plan(), left)
            if not found:
                continue
            scores = self._ssn.hyper_node_scores(sub, list(found))
            best = max(scores.values())
            name = ssn.rng.choice([name for name, score in scores.items() if score == best])
            plan, left = found[name]
            statement = ssn.statement()
            if statement.replay(plan):
                return None
            tasks.clear()
            tasks.extend(left)
            sub.allocated_hypernode = self._above(sub.allocated_hypernode, name)
            return statement, scores[name], name
        return None

    # ------------------------------------------------------------------ the decision

    def _decide(self, job: Job, chosen: Solution) -> None:
        """Remember, for this session, which HyperNodes were chosen for a job and its sub-jobs.

        `keep` copies them to the job if its placement is committed.
        """
        self._ssn.domain_decisions[job.key] = (chosen.hypernode, chosen.decided)

    def keep(self, job: Job) -> None:
        """Set `allocated_hypernode` on a job and its sub-jobs from the domains that `run` chose. Call this after the
        commit.
        """
        decision = self._ssn.domain_decisions.pop(job.key, None)
        if decision is None:
            return
        hypernode, decided = decision
        job.allocated_hypernode = self._above(job.allocated_hypernode, hypernode)
        for key, name in decided.items():
            sub = job.subjobs.get(key)
            if sub is not None:
                sub.allocated_hypernode = self._above(sub.allocated_hypernode, name)
                sub.nominated_hypernode = ""

    def _above(self, a: str, b: str) -> str:
        return (a or b) if not a or not b or a == b else self._ssn.topology.tree.common_ancestor(a, b)
