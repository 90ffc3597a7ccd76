"""Finds the cheapest victims that let some pending pods start in one domain.

An *offer* is a pod or a whole job that may be evicted, and a *slot* is the room for one pending pod on a node. The
search first uses only the offers of the lowest priority. It adds the next higher priority until these steps yield a
plan:

1. Evict greedily until enough slots are free, and pipeline the pods with all filters and queue limits.
2. If the pods still do not fit, evict further offers until they do. Then spare the victims that are not needed.
3. If there are few offers, also try the other sets of victims that break no more gangs.
"""

from collections.abc import Callable
from typing import TYPE_CHECKING, Final

from vcsched.actions.eviction.search.dry_run import Eviction
from vcsched.actions.eviction.search.reprieve import reprieve_victims
from vcsched.actions.eviction.victims.gangs import count_partitions
from vcsched.actions.eviction.whole_gangs.offers import total_work
from vcsched.actions.eviction.whole_gangs.plans import GangPlan, stranded, undo_into_plan
from vcsched.actions.eviction.whole_gangs.selection import FEW_OFFERS, Enumeration, Greedy
from vcsched.actions.eviction.whole_gangs.slots import PendingPods, Slots, freed_by
from vcsched.columns.journal import EVICT, PIPELINE

if TYPE_CHECKING:
    from vcsched.actions.eviction.search.rules import VictimRules
    from vcsched.actions.eviction.victims.candidates import PreemptionContext
    from vcsched.actions.eviction.whole_gangs.offers import Offer
    from vcsched.columns.node_set import NodeSet
    from vcsched.framework.statement import Statement

MOST_FURTHER: Final = 256
"""Limits how many more pods or jobs are evicted in a dry run, if the gang does not fit after the greedy choice of
victims.

The limit is this number, plus eight for each pod of the gang's minimum.
"""

MOST_DRY_RUNS: Final = 48
"""The most sets of victims that get a dry run, among the sets that break the same number of gangs."""

MOST_FAILURES: Final = 2 * MOST_DRY_RUNS
"""After this many failed dry runs in one domain, the search does not go on to sets of victims that break more gangs."""

PLACEMENT_STEPS: Final = 10
"""The fixed cost of one call of the gang placer, in the steps of `framework.search_budget`.

The placements that the call makes are counted in addition.
"""

ENOUGH_PLANS: Final = 8
"""The most successful dry runs that are compared, among the sets of victims that break the same number of gangs."""


class InDomain:
    """The search for the victims that let a gang start in one set of nodes.

    - `shapes`, `minimum`: the gang's pending pods by shape, and how many of them must start.
    - `place`: a function that pipelines the gang's pods on `nodes`. It returns the statement, or None on failure.
    - `is_long`: a function that returns True once the search has taken too long. No further sets of victims are
      enumerated after that.
    """

    def __init__(
        self,
        rules: VictimRules,
        ctx: PreemptionContext,
        shapes: list[PendingPods],
        minimum: int,
        nodes: NodeSet,
        place: Callable[[], Statement | None],
        is_long: Callable[[], bool],
    ) -> None:
        self._ssn, self._rules, self._ctx = rules.ssn, rules, ctx
        self._shapes, self._minimum, self._nodes, self._place_pods = shapes, minimum, nodes, place
        self._is_long = is_long
        self._slots_decide = True  # whether enough slots have always been enough for the pods
        self._failures = 0  # of the dry runs of enumerated sets

    def cheapest(self, offers: list[Offer], enumeration: Enumeration, highest: float) -> GangPlan | None:
        """Return the cheapest plan that lets the gang start, or None.

        `offers` are the single pods and whole jobs that may be evicted. Those with a priority above `highest` are not
        used.
        """
        slots = self._slots()
        if not slots.lacking() and (plan := self._dry_run([])) is not None:
            return plan
        for priority in sorted({offer.priority for offer in offers if offer.priority <= highest}):
            allowed = [offer for offer in offers if offer.priority <= priority]
            if slots.lacking(freed_by({task: None for offer in allowed for task in offer.tasks})):
                continue
            best = self._greedy(allowed)
            if len(allowed) <= FEW_OFFERS:
                allowed = allowed if best is not None else list(filter(self._may_go_alone, allowed))
                best = self._enumerated(allowed, slots, enumeration, best)
            if best is not None:
                return best
        return None

    def _may_go_alone(self, offer: Offer) -> bool:
        """Return whether the plugins allow evicting the pod or job in `offer`, if nothing else is evicted.

        If they do not, no set of victims that contains it needs to be tried.
        """
        statement = self._ssn.dry_run()
        is_allowed = offer.evict(self._ctx, statement)
        statement.rollback()
        return is_allowed

    def _place(self) -> Statement | None:
        self._ssn.search_budget.other_steps += PLACEMENT_STEPS
        return self._place_pods()

    def _slots(self) -> Slots:
        return Slots(self._ssn, self._shapes, self._minimum, self._nodes)

    def _greedy(self, offers: list[Offer]) -> GangPlan | None:
        statement, slots = self._ssn.dry_run(), self._slots()
        taken = set(Greedy(self._ctx, slots, offers).evict(statement))
        placed = None if slots.lacking() else self._place()
        if placed is None:
            self._slots_decide = False
            further = [offer for offer in offers if offer not in taken and not offer.is_refused]
            most, mark = MOST_FURTHER + 8 * self._minimum, statement.mark()
            placed = self._evict_further(further[:most], statement)
            # A filter, such as that of devices, may need whole nodes. A share may not allow the other victims too.
            if placed is None and (len(further) > most or any(pods.ask.task.held for pods in self._shapes)):
                statement.rollback(mark)
                placed = self._evict_further(self._by_node(further)[:most], statement)
        return self._conclude(statement, placed)

    def _by_node(self, offers: list[Offer]) -> list[Offer]:
        """Return those of `offers` (pods or jobs to evict) that free resources on nodes which the pending pods could
        use.

        They are ordered node by node, starting with the node of the cheapest.
        """
        on_row: dict[int, list[Offer]] = {}
        for offer in offers:
            for row in freed_by(offer.tasks):
                if row in self._nodes and any(pods.usable[row] for pods in self._shapes):
                    on_row.setdefault(row, []).append(offer)
        return list(dict.fromkeys([offer for some in on_row.values() for offer in some]))

    def _evict_further(self, offers: list[Offer], statement: Statement) -> Statement | None:
        """Evict as few of `offers` as let the gang be placed, taking these pods and jobs in their given order.

        The evictions are added to `statement`. Return the statement with the gang's placements, or None if evicting all
        is not enough.
        """
        marks = [statement.mark()]  # after each number of offers
        # The number of offers is doubled until the placement succeeds, and then bisected.
        too_few, enough = 0, 0
        while offers and enough != too_few + 1 and too_few < len(offers):
            count = (too_few + enough) // 2 if enough else min(len(offers), 2 * too_few + 1)
            placed = self._place_without(offers, count, marks, statement)
            if placed is None:
                too_few = count
            else:
                enough = count
                placed.rollback()
        return self._place_without(offers, enough, marks, statement) if enough else None

    def _place_without(
        self, offers: list[Offer], count: int, marks: list[int], statement: Statement
    ) -> Statement | None:
        del marks[count + 1 :]
        statement.rollback(marks[-1])
        for offer in offers[len(marks) - 1 : count]:
            offer.evict(self._ctx, statement)
            marks.append(statement.mark())
        return self._place()

    def _enumerated(
        self, offers: list[Offer], slots: Slots, enumeration: Enumeration, best: GangPlan | None
    ) -> GangPlan | None:
        """Try many sets of victims from `offers`, those that break the fewest gangs first.

        Return the cheapest plan found, or `best` if none is cheaper.
        """
        is_stranded = {task: stranded(self._ssn, [task]) for offer in offers for task in offer.tasks[:FEW_OFFERS]}

        def estimate(chosen: list[Offer]) -> tuple[float, int, int, int]:
            tasks = [task for offer in chosen for task in offer.tasks]
            without_node = sum([is_stranded.get(task, 1) for task in tasks])
            return total_work(chosen), without_node, len(tasks), count_partitions(self._ssn, tasks)

        extra = 0 if self._slots_decide and len(self._shapes) == 1 else 2
        for count in range(sum([offer.breaks for offer in offers]) + 1):
            if self._failures >= MOST_FAILURES or (best is not None and best.cost.gangs < count):
                break
            plans = 0
            for chosen in sorted(enumeration.breaking(count, slots, offers, extra), key=estimate)[:MOST_DRY_RUNS]:
                if self._is_long():
                    return best
                if best is not None and total_work(chosen) > best.cost.work:
                    break
                if (plan := self._dry_run(chosen)) is not None:
                    best = plan if best is None or plan.cost < best.cost else best
                    plans += 1
                else:
                    self._failures += 1
                if plans == ENOUGH_PLANS:
                    break
        return best

    def _dry_run(self, offers: list[Offer]) -> GangPlan | None:
        """Try evicting the pods and jobs in `offers` and placing the gang. Return the plan, or None. Everything is
        undone.
        """
        statement = self._ssn.dry_run()
        # The largest goes last, because only the last eviction may take a queue below its share.
        ordered = sorted(offers, key=lambda offer: offer.size(self._ssn))
        are_allowed = all(offer.evict(self._ctx, statement) for offer in ordered)
        return self._conclude(statement, self._place() if are_allowed else None)

    def _conclude(self, statement: Statement, placed: Statement | None) -> GangPlan | None:
        """Undo a dry run, and return it as a plan without its unnecessary victims.

        `statement` has the evictions, and `placed` the gang's placements. Return None if `placed` is None, or if the
        action objects to a victim.
        """
        if placed is not None:
            statement.absorb(placed)
        if placed is not None and reprieve_victims(self._ssn, statement, self._rules.action):
            node = next(op.node for op in statement.ops if op.kind == PIPELINE)
            victims = [[op.task] for op in statement.ops if op.kind == EVICT]
            if not victims or self._rules.objection(self._ctx, Eviction(node, victims)) is None:
                return undo_into_plan(self._ssn, statement)
        statement.rollback()
        return None
