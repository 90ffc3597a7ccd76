"""reclaim: a starving job evicts pods of queues that hold more than their share (spec 04 §7).

By default free room is used first, then the node with the fewest and least important victims. All filters and the
queue's limit are checked as if the victims were gone. With Volcano's rules it is the first node with enough
room.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from itertools import filterfalse
from math import inf
from typing import TYPE_CHECKING, ClassVar

import numpy as np

from vcsched.columns.journal import UNDONE
from vcsched.eviction import gangs
from vcsched.eviction.costs import ENOUGH_NODES, Place
from vcsched.eviction.failed_searches import WorthATry
from vcsched.eviction.limits import Counted, make_way, pods_under
from vcsched.eviction.offers import Offers
from vcsched.eviction.on_node import make_room
from vcsched.eviction.outcome import Outcome
from vcsched.eviction.rivals import Rivals
from vcsched.eviction.shares import is_claimed_back, may_take, takes_like_others, under_limit
from vcsched.eviction.victims import PreemptionContext, one_by_one, rows_to_try
from vcsched.eviction.waiting.attempts import Memory, claim, task_signature
from vcsched.eviction.waiting.equivalence import preemptors_by_queue
from vcsched.eviction.waiting.preemptors import (
    EligibleJobs,
    claims_rest_on,
    has_claim_for_all,
    is_starving,
    pre_filters_pass,
    reclaimers,
    reclaimers_in_turn,
    wants_room,
)
from vcsched.framework.orders import queue_of_queues, waiting_tasks
from vcsched.model.status import PIPELINED
from vcsched.placement.fit import fit_test, has_room
from vcsched.placement.nominations import free_node

if TYPE_CHECKING:
    from collections.abc import Iterator, Sequence

    from vcsched.columns.journal import Op
    from vcsched.columns.table import IntArray
    from vcsched.eviction.on_node import Eviction
    from vcsched.framework.rule_points import Limit
    from vcsched.framework.session import Session
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job
    from vcsched.model.node import Node
    from vcsched.model.task import Task

Cost = tuple[bool, int, int, int, int, float]
"""Whether a gang goes and leaves its queue below its share, how many pods go, what one pod is to its queue, the highest
priority and the sum of all, and how bad the node is."""


class Reclaim:
    name: ClassVar = "reclaim"

    def __init__(self) -> None:
        self._memory = Memory()
        self._offers = Offers()
        self._eligible = EligibleJobs(reclaimers)
        self._is_first = False  # nothing has been tried yet for the job

    def execute(self, ssn: Session) -> None:
        self._outcome = Outcome(ssn, self.name)
        self._rotates = ssn.compat.reclaim_node_order == "rotating"
        if not self._rotates or ssn.eviction_policy.reclaim_spares:
            self._offers.begin(ssn)
        self._rivals, self._counted = Rivals(ssn), Counted()
        self._is_foretold = (
            ssn.eviction_policy.reclaim_spares and self._rivals.are_foretold
        )  # who would be claimed back
        # whether the same pods may go whichever queue asks; then a node is looked at in vain only once
        self._are_open_to_all = self._rivals.are_foretold or not ssn.reclaimable.weighs_queues
        self._judges_each = all(ssn.reclaimable.traits(entry).judges_each for entry in ssn.reclaimable.registered)
        if self._rotates:
            self._worth_a_try = WorthATry(
                ssn, is_alike=self._are_open_to_all and not ssn.eviction_policy.reclaim_spares
            )
        spares = ssn.eviction_policy.reclaim_spares
        eligible = self._eligible.find(ssn, claims_rest_on(ssn)) if spares else self._eligible.everybody(ssn)
        jobs_of = preemptors_by_queue(ssn, eligible, partial(is_starving, ssn), partial(self._has_hope, ssn))
        queues = queue_of_queues(ssn, jobs_of, all_move=not spares)  # as others take from them
        while queues:
            queue = queues.pop()
            if ssn.overused(queue) or not wants_room(ssn, queue):
                continue
            jobs = jobs_of.pop(queue)
            jobs.review()
            for job in reclaimers_in_turn(ssn, queue, jobs):
                with ssn.guard(job):
                    self._for_job(ssn, job)
                if job.counts[PIPELINED]:
                    jobs.review()
        self._outcome.close()

    def _for_job(self, ssn: Session, job: Job) -> None:
        remembers = ssn.eviction_policy.reclaim_spares
        like = self._eligible.signatures.of(ssn, job, ssn.reclaimable) if remembers else None
        if remembers and self._memory.has(ssn, like):
            return
        tasks = waiting_tasks(ssn, job)
        if self._is_foretold and not has_claim_for_all(ssn, job, tasks):
            self._memory.add(ssn, like)
            return
        right = claim(ssn, job, ssn.reclaimable) if remembers else None
        statement = ssn.statement()
        for task in tasks:
            if not ssn.job_starving(job):
                break
            if task.never_preempts or not ssn.preemptive(job.queue, [task]):
                continue
            key = (right, task_signature(ssn, task)) if remembers else None
            if remembers and not statement and self._memory.has(ssn, key):
                continue
            before = len(statement.ops)
            found = pre_filters_pass(ssn, task) and self._for_task(ssn, task, statement)
            self._follow(ssn, statement.ops[before:])
            if remembers and not found and not statement:
                self._memory.add(ssn, key)
        done = list(statement.ops)
        settled = self._outcome.settle(statement, job)
        self._follow(ssn, [op for op in done if op.state == UNDONE], undone=True)
        self._rivals.settled(job.queue, kept=settled)
        if remembers and not settled:
            self._memory.add(ssn, like)

    def _follow(self, ssn: Session, ops: list[Op], *, undone: bool = False) -> None:
        """These operations have been made, or taken back."""
        if self._rotates:
            self._worth_a_try.changed(ops)
        if not self._rotates or ssn.eviction_policy.reclaim_spares:
            (self._offers.undone if undone else self._offers.done)(ops)

    def _has_hope(self, ssn: Session, task: Task) -> bool:
        """False if such a pod is known to find neither room nor anybody who may go."""
        ask = ssn.search.ask(task)
        return self._rotates or not self._offers.are_none(ask) or under_limit(ssn, ask) is not None

    def _for_task(self, ssn: Session, task: Task, parent: Statement) -> bool:
        if not parent and not self._has_hope(ssn, task):
            return False
        ask = ssn.search.ask(task)
        self._rivals.begin()
        if ssn.eviction_policy.reclaim_spares and (free := self._offers.prices(ask).free):
            node = free_node(ssn, ask, np.array(sorted(free)))
            if node is not None:
                return not parent.pipeline(task, node)

        ctx = PreemptionContext(
            ssn, ask, self.name, lambda each: may_take(ssn, ask, each), ssn.reclaimable, between_queues=True
        )
        rows = rows_to_try(ssn, ask, are_all=not self._rotates)
        if self._rotates:
            return any(self._on_node(ctx, row, parent) is not None for row in self._worth_a_try.among(ask, rows))
        limit = under_limit(ssn, ask)
        if limit is not None:
            return self._beyond_limit(ctx, rows, limit, parent)
        return len(rows) > 0 and self._on_cheapest_node(ctx, rows, parent)

    def _beyond_limit(self, ctx: PreemptionContext, rows: IntArray, limit: Limit, parent: Statement) -> bool:
        """A limit that queues share holds the task back: pods of these make way, then the task gets a node."""
        ssn, task = ctx.ssn, ctx.ask.task
        if all(queue is ctx.ask.queue for queue in limit.queues):
            return False  # a queue takes nothing from itself
        theirs = self._counted.among(frozenset(limit.queues), pods_under(limit), limit)
        statement = ssn.statement()
        while make_way(ctx, filterfalse(partial(self._rivals.known, ctx.ask), theirs), statement):
            gone = [op.task for op in statement.ops]
            node = free_node(ssn, ctx.ask)
            if node is not None:
                found = not statement.pipeline(task, node, after_eviction=True)
            else:
                found = len(rows) > 0 and self._on_cheapest_node(ctx, rows, statement)
            rival = next((victim for victim in gone if found and is_claimed_back(ssn, task, victim)), None)
            if found and rival is None:
                parent.absorb(statement)
                return True
            statement.rollback()
            if rival is None:
                return False
            self._rivals.note(ctx.ask, rival)
        statement.rollback()
        return False

    def _on_cheapest_node(self, ctx: PreemptionContext, rows: IntArray, parent: Statement) -> bool:
        """Take the node that costs least, then the best one; of equals, where a gang that goes whole takes its queue
        below its share comes last."""
        ssn, self._is_first = ctx.ssn, not parent
        if self._is_first:
            rows = self._offers.failed.left(ssn, ctx.ask, rows)
        best: Place | None = None
        least: Cost = (True, 0, 0, 0, 0, 0.0)
        seen = 0
        whole: dict[Job | None, float] = {}  # gangs that would go, and how good a node that gives
        for place in self._offers.cheapest_first(ctx.ask, rows, partial(self._in_turn, ctx)):
            at_least = place.pods, place.kind, place.priority
            if best is not None and (seen == ENOUGH_NODES or least[:4] <= (False, *at_least)):
                break
            if place.gang is not None and place.score <= whole.get(place.gang, -inf):
                seen += 1  # at least the same pods would go from a node that is no better
                continue
            trial = ssn.statement()
            found = self._at(ctx, place, trial)
            if found is None:
                continue
            breaks, (pods, highest, total) = found.broken[1] > 0, found.cost
            if not breaks and (pods, place.kind, highest) <= at_least:
                parent.absorb(trial)
                return True
            trial.rollback()
            seen += 1
            if breaks and len(found.units) == 1:
                whole[found.units[0][0].job] = place.score
            below = breaks and ctx.goes_below_share(found.victims)
            cost = (below, pods, place.kind, highest, total, -place.score)
            if best is None or cost < least:
                # who could go alone was read from an iterator, so those who would go are kept
                best, least = replace(place, alone=found.victims) if place.alone else place, cost
        if best is None and self._is_first:
            self._offers.failed.note(ssn, ctx.ask)
        return best is not None and self._at(ctx, best, parent) is not None

    def _at(self, ctx: PreemptionContext, place: Place, parent: Statement) -> Eviction | None:
        """Make room at a place. Where one pod is enough, it is the first that may go."""
        if not place.alone:
            return self._on_node(ctx, place.row, parent)
        if not self._judges_each:
            return self._on_node(ctx, place.row, parent, ctx.allowed(list(place.alone)))
        for victim in place.alone:
            if ctx.vote(ctx.ask.task, [victim]):
                found = self._on_node(ctx, place.row, parent, [victim])
                if found is not None or not self._rivals.known(ctx.ask, victim):
                    return found
        return None

    def _in_turn(self, ctx: PreemptionContext, tasks: list[Task]) -> Iterator[Task]:
        """Those of the tasks that may go, in the order of eviction; if their gangs can spare any, only these."""
        parts: tuple[list[Task], list[Task]] = [], []
        for task in tasks:
            parts[task.job is None or gangs.spare(task.job) <= 0].append(task)
        for part in parts:
            free = [victim for victim in part if ctx.may_look_at(victim) and not self._rivals.known(ctx.ask, victim)]
            if free:  # to put them in order takes longer than to ask who may go
                for victim in one_by_one(ctx, free):  # one at a time, in the compiled extension, too
                    if not self._rivals.known(ctx.ask, victim):
                        yield victim
                break

    def _on_node(
        self, ctx: PreemptionContext, row: int, parent: Statement, allowed: Sequence[Task] | None = None
    ) -> Eviction | None:
        """Evict on one node until the task fits, by default of all who may go; the operations go to `parent`."""
        ssn, ask, node = ctx.ssn, ctx.ask, ctx.ssn.cluster_state.node_at[row]
        may_be_rivals = ssn.eviction_policy.reclaim_spares and not (self._is_foretold and allowed is not None)
        assert node is not None
        assert ask.queue is not None
        if allowed is None:
            allowed = self._all_who_may_go(ctx, node)
        elif not has_room(ssn, ask.task, node, allowed):
            allowed = None
        if allowed is None:
            return None
        statement = ssn.statement()
        enough = (
            fit_test(ssn, ask, node, ask.queue)
            if ssn.eviction_policy.asks_filters
            else lambda: has_room(ssn, ask.task, node)
        )
        found = make_room(ctx, node, allowed, statement, enough, keep_all=not ssn.eviction_policy.reclaim_spares)
        if found is None:
            return None
        rival = next((one for one in found.victims if may_be_rivals and is_claimed_back(ssn, ask.task, one)), None)
        if rival is not None:
            statement.rollback()
            self._rivals.note(ask, rival)
            return None
        parent.absorb(statement)
        return found

    def _all_who_may_go(self, ctx: PreemptionContext, node: Node) -> Sequence[Task] | None:
        """From one node; None where they are not enough. If that holds for all who ask, nobody looks there again."""
        ssn, ask = ctx.ssn, ctx.ask
        candidates = ctx.candidates(node)
        if self._is_foretold:
            candidates = [victim for victim in candidates if not self._rivals.known(ask, victim)]
        if are_some := candidates and has_room(ssn, ask.task, node, candidates):
            allowed = ctx.allowed(candidates)
            if has_room(ssn, ask.task, node, allowed):
                return allowed
        if self._rotates:
            self._worth_a_try.failed(ask, node.row, whatever_plugins_say=not are_some)
        elif self._is_first and self._are_open_to_all:
            assert ask.queue is not None
            if not self._rivals.has_found(ask.queue) and takes_like_others(ssn, ask.queue, node):
                self._offers.close(ask, node.row)
        return None
