"""Chooses the topology domain in which to evict for a whole gang, and the cheapest plan. The steps are:

1. From the victim index, count how many of the gang's pods each domain would fit without its victims. Do so for each
   level of victims, that is, for more and more important ones.
2. Search the widest allowed domains that could hold the gang, those with the least important victims first.
3. Search the narrower domains inside the best one, and prefer a plan there that costs no more.

If a gang's sub-groups or segments have topology constraints of their own, they are planned one after another inside
each domain.
"""

from functools import partial
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.actions.eviction.whole_gangs.in_domain import InDomain
from vcsched.actions.eviction.whole_gangs.offers import eviction_options
from vcsched.actions.eviction.whole_gangs.plans import GangPlan, undo_into_plan
from vcsched.actions.eviction.whole_gangs.selection import Enumeration
from vcsched.actions.eviction.whole_gangs.slots import PendingPods, wanted_pods
from vcsched.actions.placement.domain_choice import open_domains
from vcsched.actions.placement.domain_search import pods_wanted
from vcsched.actions.placement.placer import GangPlacer
from vcsched.actions.placement.pod_run import AFTER_EVICTIONS
from vcsched.actions.placement.reasons import Reasons
from vcsched.columns.journal import PIPELINE, Op
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.framework.search_budget import steps_taken
from vcsched.model.status import PENDING, PIPELINED

if TYPE_CHECKING:
    from vcsched.actions.eviction.search.rules import VictimRules
    from vcsched.columns.table import FloatArray, IntArray
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import Domain
    from vcsched.topology.layout import Constraint, GangPart

SAMPLE: Final = 64
"""A gang's victims are first sought on only this many nodes, or on two for each pending pod if that is more.

The other nodes are searched only if that yields no plan, or if they may have victims of a lower priority.
"""

JOB_BUDGET, SESSION_BUDGET = 4_000, 40_000
"""The most sets of victims that are enumerated for one job, and for all jobs of one action."""

PROSPECT_STEPS: Final = 50
"""The cost of counting how many pods each node would fit after evictions, in the steps of `framework.search_budget`."""

LONG_STEPS: Final = 8_000
"""After this many steps of `framework.search_budget`, the search for a gang's victims stops improving its plan.

It enumerates no further sets of victims, and tries only one more narrower domain.
"""


class Prospects:
    """How many of a gang's pending pods each node could take after evictions, according to the victim index.

    The index ranks victims in levels, the least important first. `slots[shape][level]` has one count per node row, with
    all victims up to that level evicted. `now[shape]` has the counts without evictions. `shape` is a position in
    `shapes`.
    """

    def __init__(self, rules: VictimRules, tasks: list[Task]) -> None:
        ssn = rules.ssn
        self.shapes: list[PendingPods] = wanted_pods(ssn, tasks)
        self.index, kinds = rules.index(self.shapes[0].ask)
        self.index.read_all()
        ssn.search_budget.other_steps += PROSPECT_STEPS
        self.rows: IntArray = self.index.rows_with_victims(kinds)
        for wanted in self.shapes:
            wanted.rule_out_unchanging(ssn, self.rows)
        free = self.index.free_by_level(kinds)
        self.slots: list[list[FloatArray]] = [[wanted.slots(amounts) for amounts in free] for wanted in self.shapes]
        self.now: list[FloatArray] = [wanted.slots(ssn.node_table.future) for wanted in self.shapes]

    def first_level(self, minimum: int, constraint: Constraint | None) -> IntArray:
        """Return, for each domain, the lowest level up to which victims must be evicted for `minimum` pods to fit.

        The value is the number of levels if no level is enough. Without a `constraint`, the whole cluster is the only
        domain.
        """
        levels = zip(*self.slots, strict=True)
        first: IntArray = np.sum([self.fitting(list(slots), constraint) < minimum for slots in levels], axis=0)
        return first

    def fitting(self, slots: list[FloatArray], constraint: Constraint | None) -> FloatArray:
        """Return how many of the pending pods fit each domain. `slots` says, for each shape, how many fit each node.

        Without a `constraint`, the whole cluster is the only domain.
        """
        slots = [pods.at_most(each) if pods.exclusive else each for each, pods in zip(slots, self.shapes, strict=True)]
        sums = [each.sum(keepdims=True) if constraint is None else constraint.tree.sums(each) for each in slots]
        fitting: FloatArray = np.sum([np.minimum(each, w.count) for each, w in zip(sums, self.shapes, strict=True)], 0)
        return fitting

    def opening_level(self, rows: IntArray) -> IntArray:
        """Return, for each node in `rows`, the lowest level up to which victims must be evicted for one more pending
        pod to fit.

        The value is the number of levels if no level is enough.
        """
        by_shape = [
            np.sum([slots[rows] <= now[rows] for slots in levels], axis=0)
            for levels, now in zip(self.slots, self.now, strict=True)
        ]
        first: IntArray = np.min(by_shape, axis=0)
        return first


class GangPlanner:
    """Chooses the domain and the victims for whole gangs, during one run of an action.

    `is_interrupted` says whether the last search ran out of budget.
    """

    def __init__(self, rules: VictimRules) -> None:
        ssn = self._ssn = rules.ssn
        self._rules = rules
        arguments = ssn.configuration.arguments_of(rules.action)
        self._most_domains = arguments.int("maxDomains", 8, least=1)
        self.allows_whole = arguments.bool("allowWholeBundle", True)
        self._budget = SESSION_BUDGET
        self.is_interrupted = False

    def plan(
        self, job: Job, tasks: list[Task], searched: set[str], nodes: NodeSet = ALL_NODES, *, is_brief: bool = False
    ) -> Statement:
        """Return a statement that evicts victims and pipelines the job's minimum, or an empty statement if no plan is
        found.

        - `tasks`: the job's pending tasks, from which the minimum is taken.
        - `searched`: the names of the domains that an interrupted search has already tried. They are skipped, and this
          call adds those that it tries.
        - `nodes`: the nodes on which the job may be placed.
        - `is_brief`: consider only the victims on the `SAMPLE` most promising nodes.
        """
        ssn, statement = self._ssn, self._ssn.statement()
        self._job, self._searched, self._start, self._nodes = job, searched, steps_taken(ssn), nodes
        self._has_begun, self.is_interrupted, self._is_brief = False, False, is_brief
        self._search = GangPlacer(ssn, AFTER_EVICTIONS).parts
        self._enumeration = Enumeration(budget := min(JOB_BUDGET, self._budget))
        layout, minimum = ssn.topology.layout(job) or ssn.topology.plain(job), pods_wanted(ssn, job)
        self._search.begin(job, tasks, nodes, Reasons())
        best = self._best(layout.gang, tasks, minimum, None, None) if len(tasks) >= minimum else None
        self._budget -= budget - self._enumeration.budget
        if best is not None:
            statement.replay(best.ops)
        return statement

    def _best(
        self, part: GangPart, tasks: list[Task], minimum: int, inside: Domain | None, outer: Constraint | None
    ) -> GangPlan | None:
        """Return the cheapest plan that starts `minimum` of the pending `tasks` of `part`, or None.

        `part` is the whole gang, a sub-group or a segment. If it lies within a larger group of pods, `inside` is the
        domain that is being tried for that group, and `outer` is that group's constraint.
        """
        prospects, constraint = Prospects(self._rules, tasks), part.constraint
        first = prospects.first_level(minimum, constraint or outer)
        possible = first < len(prospects.slots[0])
        if constraint is None:
            is_possible = possible[0 if inside is None else inside.index]
            return self._in_domain(part, tasks, minimum, inside, outer, prospects, None) if is_possible else None
        tree, home = constraint.tree, part.home()
        allowed, is_widest = open_domains(part, inside)
        order = np.lexsort((-prospects.fitting(prospects.now, constraint), first))
        domains = [tree.domains[index] for index in order[(possible & allowed)[order]].tolist()]

        best: GangPlan | None = None
        where, plans = tree.root, 0
        for domain in [domain for domain in domains if is_widest[domain.index]][: 4 * self._most_domains]:
            if best is None and not part.title and not self._takes_up(domain):
                continue
            plan = self._in_domain(part, tasks, minimum, domain, constraint, prospects, best)
            plans += plan is not None or best is not None
            if plan is not None and (best is None or plan.cost < best.cost):
                best, where = plan, domain
            if plans == self._most_domains or (best is not None and (not best.cost.pods or self._is_long())):
                break
        if best is None or not best.cost.pods:
            return best
        narrower = [
            domain for domain in domains if where.contains(domain) and constraint.first <= domain.tier < where.tier
        ]
        for domain in [each for each in narrower if home is None or each.contains(home)][: self._most_domains]:
            plan = self._in_domain(part, tasks, minimum, domain, constraint, prospects, best)
            if plan is not None and (plan.cost, domain.tier) < (best.cost, where.tier):
                best, where = plan, domain
            if self._is_long():
                break
        return best

    def _is_long(self) -> bool:
        """Return whether the search has exceeded `LONG_STEPS`, after which it stops improving its plan."""
        return steps_taken(self._ssn) - self._start > LONG_STEPS

    def _takes_up(self, domain: Domain) -> bool:
        """Return whether to search a domain now. If so, record the domain as searched.

        A domain is searched if it was not searched before and the search budget is not used up.
        """
        if domain.name in self._searched:
            return False
        if self._has_begun and not self._ssn.search_budget.allows_more(steps_taken(self._ssn) - self._start):
            self.is_interrupted = True
            return False
        self._has_begun = True
        self._searched.add(domain.name)
        return True

    def _in_domain(
        self,
        part: GangPart,
        tasks: list[Task],
        minimum: int,
        domain: Domain | None,
        constraint: Constraint | None,
        prospects: Prospects,
        rival: GangPlan | None,
    ) -> GangPlan | None:
        if part.has_inner_constraints():
            return self._part_by_part(part, tasks, minimum, domain, constraint)
        ssn, nodes = self._ssn, ALL_NODES if domain is None else domain.nodes
        if self._nodes.rows is not None:
            nodes = NodeSet(nodes.among(self._nodes.rows).tolist())
        ctx = self._rules.context(prospects.shapes[0].ask)
        place = partial(self._search.place_part, part, tasks, minimum, domain, constraint)
        search = InDomain(self._rules, ctx, prospects.shapes, minimum, nodes, place, self._is_long)
        highest = np.inf if rival is None else rival.cost.priority

        def among(rows: IntArray) -> GangPlan | None:
            on_rows = [node for row in rows.tolist() if (node := ssn.cluster_state.node_at[row]) is not None]
            victims = [task for node in on_rows for task, _ in prospects.index.victims_on(node)]
            ssn.search_budget.other_steps += len(victims)
            offers = eviction_options(ctx, victims, allows_whole=self.allows_whole)
            return search.cheapest(offers, self._enumeration, highest)

        rows = nodes.among(prospects.rows)
        usable = rows[np.any([pods.usable[rows] for pods in prospects.shapes], axis=0)]
        if len(usable) < len(rows) and self._are_local(prospects.shapes) and not self._is_at_limit(tasks, minimum):
            rows = usable
        levels = prospects.opening_level(rows)
        size, index = max(SAMPLE, 2 * minimum), prospects.index
        keys: list[FloatArray | IntArray] = [rows, index.smallest_gangs(rows), levels]
        if len(rows) > size:
            priorities = np.array([index.priority(level) for level in range(levels.max() + 1)])[levels]
            keys += [index.least_work(ssn, rows, ctx.ask.request), priorities]
        order = np.lexsort(keys)
        plan = among(rows[order[:size]])
        if self._is_brief:
            return plan
        if len(rows) > size and (plan is None or index.priority(int(levels[order[size]])) < plan.cost.priority):
            plan = among(rows) or plan
        if plan is None and rival is None and len(rows) < len(prospects.rows):
            plan = among(prospects.rows) if self._is_at_limit(tasks, minimum) else None
        return plan

    def _are_local(self, shapes: list[PendingPods]) -> bool:
        """Return whether each node's fit for these pending pods depends only on the pods that run on that node."""
        ssn = self._ssn
        return not any(
            ssn.search.state(pods.ask).live.depends_on_other_nodes or ssn.limited_by_node(pods.ask.task)
            for pods in shapes
        )

    def _is_at_limit(self, tasks: list[Task], minimum: int) -> bool:
        """Return whether placing `minimum` of the tasks would exceed a queue limit.

        If so, evicting a pod can help even on a node that the tasks cannot use, because that relieves the limit.
        """
        ssn, statement = self._ssn, self._ssn.dry_run()
        anywhere = next(iter(ssn.nodes.values()))
        if (types := tasks[0].request.types) is not None and types.scope:  # the node decides which type is charged
            anywhere = ssn.cluster_state.node_at[int(ssn.node_table.alloc[min(types.scope)].argmax())] or anywhere
        try:
            for task in tasks[:minimum]:
                if self._rules.limit_victims(ssn.search.ask(task)) is not None:
                    return True
                if statement.pipeline(task, anywhere):  # that node lacks its devices, which says nothing of the queue
                    statement.ops.append(Op(PIPELINE, task, anywhere))
                    ssn.accounting.place(task, PIPELINED, anywhere)
            return False
        finally:
            statement.rollback()

    def _part_by_part(
        self, part: GangPart, tasks: list[Task], minimum: int, domain: Domain | None, constraint: Constraint | None
    ) -> GangPlan | None:
        ssn, statement, wanted = self._ssn, self._ssn.dry_run(), set(tasks)
        placed = 0
        for inner in self._search.in_order(part):
            pending = [task for task in inner.tasks if task in wanted and task.status == PENDING]
            least = min(len(pending), max(minimum - placed, 1))
            if inner.is_segment or minimum >= len(tasks):
                least = len(pending)
            elif inner.sub is not None:
                least = pods_wanted(ssn, inner.sub)
            plan = self._best(inner, pending, least, domain, constraint) if 0 < least <= len(pending) else None
            if plan is not None and not statement.replay(plan.ops):
                placed += sum([task.status != PENDING for task in pending])
            elif pending and minimum >= len(tasks):
                break
            if placed >= minimum and (part.title or ssn.job_pipelined(self._job)):
                return undo_into_plan(ssn, statement)
        statement.rollback()
        return None
