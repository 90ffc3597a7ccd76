"""Suggests changes that might start a gang that must fit into one topology domain.

A change either adds nodes to one domain, or ends other jobs in one domain.
"""

import math
from collections import defaultdict
from collections.abc import Container, Iterator
from functools import partial
from typing import TYPE_CHECKING

import numpy as np
from msgspec.structs import replace

from vcsched.answers.trials.ideas import ALTERNATIVES, Idea, can_end, ended, more_nodes_like
from vcsched.answers.trials.new_nodes import copies_of, smallest_fitting_node
from vcsched.cache.topology.domains import HYPERNODES
from vcsched.kube.objects import Pod
from vcsched.kube.objects.topology import ExactMatch, HyperNodeMember, MemberSelector

if TYPE_CHECKING:
    from vcsched.cache.cluster_state import ClusterState
    from vcsched.columns.table import FloatArray
    from vcsched.kube.objects import Object
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import Domain
    from vcsched.topology.layout import Constraint, GangPart

MOST_JOBS = 4
"""The most jobs that one suggestion may end."""


class DomainIdeas:
    """Suggests changes that let a gang, sub-group or segment (`part`) meet its hard topology constraint.

    `needed` has the pods of `part` that must still be placed. The domains into which the most of those pods fit now are
    considered first.
    """

    def __init__(self, state: ClusterState, job: Job, part: GangPart, needed: list[Task]) -> None:
        assert part.constraint is not None
        self._state, self._job, self._needed = state, job, needed
        self._constraint: Constraint = part.constraint
        tree, home = self._constraint.tree, part.home()
        self._idle = state.nodes.idle[:, : state.nodes.n]
        self._free = tree.sums(self._slots(self._idle))
        widest = (self._constraint.widest(each) for each in (tree.domains if home is None else [home]))
        domains = {each.index: each for each in widest if each is not None}
        self._domains = sorted(domains.values(), key=lambda each: (-self._free[each.index], each.index))

    def more_nodes(self) -> Iterator[Idea]:
        """Yield suggestions to add nodes to the domain that is closest to fitting the waiting pods."""
        for domain in self._domains[: ALTERNATIVES**2]:
            like, holds = smallest_fitting_node(self._state, self._needed[0], domain.rows)
            if like is not None:
                missing = max(1.0, len(self._needed) - self._free[domain.index])
                where = f" in {self._constraint.name_of(domain)}"
                yield from more_nodes_like(like, math.ceil(missing / holds), partial(self._copies, like), where)
                return

    def others_gone(self, hidden: Container[str]) -> Iterator[Idea]:
        """Yield suggestions to end other jobs of the same queue, so that the waiting pods fit into one domain.

        Suggestions that end fewer jobs come first. Jobs in `hidden` namespaces are not named.
        """
        found = [(jobs, each) for each in self._domains[: ALTERNATIVES**2] if (jobs := self._in_the_way(each))]
        for jobs, domain in sorted(found, key=lambda pair: len(pair[0]))[:ALTERNATIVES]:
            idea = ended(jobs, hidden)
            yield idea._replace(text=f"{idea.text} in {self._constraint.name_of(domain)}")

    def _slots(self, idle: FloatArray) -> FloatArray:
        slots = np.full(idle.shape[1], float(len(self._needed)))
        for column, amount in self._needed[0].request.items:
            if amount > 0:
                np.minimum(slots, idle[column].clip(min=0) // amount, out=slots)
        return slots

    def _copies(self, like: Node, count: int) -> list[Object]:
        """Return the objects that add `count` copies of the node `like` to that node's domain.

        If HyperNodes define the domains, the result includes the node's HyperNode, with the copies as further members.
        """
        copies = copies_of(like, count)
        if self._constraint.key != HYPERNODES:
            return copies
        tree = self._constraint.tree
        obj = self._state.domains.hypernodes[tree.domains[tree.leaf[like.row]].name].obj
        nodes = [each for each in copies if not isinstance(each, Pod)]
        selectors = (MemberSelector(exact_match=ExactMatch(name=node.metadata.name)) for node in nodes)
        added = [HyperNodeMember(type="Node", selector=selector) for selector in selectors]
        return [*copies, replace(obj, spec=replace(obj.spec, members=(*obj.spec.members, *added)))]

    def _in_the_way(self, domain: Domain) -> list[Job]:
        """Return a few jobs of the same queue whose end would let the waiting pods fit into `domain`.

        The jobs are chosen greedily. The result is empty if `MOST_JOBS` jobs are not enough.
        """
        idle = self._idle[:, domain.rows].copy()
        held: dict[Job, list[tuple[int, Task]]] = defaultdict(list)
        for place, row in enumerate(domain.rows.tolist()):
            node = self._state.node_at[row]
            for task in node.tasks.values() if node is not None else ():
                if task.job is not None and task.job is not self._job and task.job.queue is self._job.queue:
                    held[task.job].append((place, task))
        held = {job: tasks for job, tasks in held.items() if can_end(job)}
        columns = [(column, amount) for column, amount in self._needed[0].request.items if amount > 0]

        def without(job: Job) -> FloatArray:
            freed = idle.copy()
            for place, task in held[job]:
                for column, amount in task.request.items:
                    freed[column, place] += amount
            return freed

        def worth(job: Job) -> tuple[float, float, int]:
            """Return a sort key for how much the end of a job would help. The criteria are, in order:

            - how many of the waiting pods would then fit into the domain;
            - how close the best of the job's nodes would come to fitting one pod;
            - the job's size: the job with fewer pods wins.
            """
            freed, places = without(job), [place for place, _ in held[job]]
            nearest = np.min([freed[column, places] / amount for column, amount in columns], axis=0).max()
            return min(float(self._slots(freed).sum()), len(self._needed)), min(float(nearest), 1.0), -len(job.tasks)

        chosen: list[Job] = []
        while self._slots(idle).sum() < len(self._needed):
            if len(chosen) == MOST_JOBS or not held or not columns:
                return []
            chosen.append(max(held, key=worth))
            idle = without(chosen[-1])
            del held[chosen[-1]]
        return chosen
