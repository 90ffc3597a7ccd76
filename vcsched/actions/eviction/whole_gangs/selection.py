"""Proposes sets of victims that free enough resources for a gang's pods.

`Greedy` builds one set, and works for any number of possible victims. `Enumeration` lists many sets, if the possible
victims are few.
"""

import heapq
from collections import Counter
from itertools import combinations
from math import comb
from typing import TYPE_CHECKING, Final

from vcsched.actions.eviction.search.cost import rounded
from vcsched.actions.eviction.search.cover import cheapest_cover, covered, minus
from vcsched.actions.eviction.victims import gangs
from vcsched.actions.eviction.whole_gangs.offers import Offer, is_surplus, total_work
from vcsched.actions.eviction.whole_gangs.slots import Slots, freed_by

if TYPE_CHECKING:
    from vcsched.actions.eviction.victims.candidates import PreemptionContext
    from vcsched.framework.statement import Statement
    from vcsched.model.job import Job

FEW_OFFERS: Final = 40
"""Sets of victims are enumerated only if there are at most this many pods and jobs to choose from."""

_Step = tuple[tuple[float, float, float, bool], list[Offer]]
"""One step of the greedy choice of victims, which makes room on one node: (its cost, the pods and jobs to evict).

The cost has four fields. The first three are the work, the gangs and the pods lost, each divided by the number of
pending pods that gain room. The last is False, and so better, if the node runs a pod of a segment or sub-group that has
already lost a pod.
"""


class Greedy:
    """Chooses victims greedily, making room for a gang's pending pods one after another.

    Each step picks the node with the lowest loss for each pending pod that gains room. Losses are compared by work,
    then by gangs, and then by pods. Evicting a gang for one node also frees the gang's other nodes, and the room there
    counts as gained too.
    """

    def __init__(self, ctx: PreemptionContext, slots: Slots, offers: list[Offer]) -> None:
        self._ctx, self._slots = ctx, slots
        self._on_row: dict[int, list[tuple[Offer, dict[int, float]]]] = {}
        for offer in offers:
            offer.is_refused = False
            for row, amounts in freed_by(offer.tasks).items():
                self._on_row.setdefault(row, []).append((offer, amounts))
        self._evicted: dict[Offer, None] = {}
        self._gone: set[Job] = set()
        self._shrunk: set[Job] = set()  # have lost surplus pods
        self._partner_rows: set[int] = set()
        self._gains: dict[tuple[Offer, ...], float] = {}  # since the last eviction

    def evict(self, statement: Statement) -> list[Offer]:
        """Evict in `statement` until there is room for the gang's minimum, or no further eviction helps. Return what
        was evicted.
        """
        heap = [(step[0], row) for row in self._on_row if (step := self._step(row)) is not None]
        heapq.heapify(heap)
        while heap and self._slots.lacking():
            known, row = heapq.heappop(heap)
            step = self._step(row)
            if step is None:
                continue
            rows = self._take(step[1], statement) if step[0] <= known else []
            for changed in {row, *rows}:
                if (step := self._step(changed)) is not None:
                    heapq.heappush(heap, (step[0], changed))
        return list(self._evicted)

    def _take(self, offers: list[Offer], statement: Statement) -> list[int]:
        """Evict all the pods and jobs in `offers`, or none if the plugins refuse one.

        Return the rows of the nodes whose next step must be computed again.
        """
        mark, rows = statement.mark(), list(freed_by([task for offer in offers for task in offer.tasks]))
        for offer in offers:
            if not offer.evict(self._ctx, statement):
                offer.is_refused = True
                statement.rollback(mark)
                return []
        self._evicted.update(dict.fromkeys(offers))
        self._gone.update([offer.job for offer in offers if offer.is_whole])
        self._shrunk.update([offer.job for offer in offers if not offer.is_whole])
        self._slots.update(rows)
        self._gains.clear()
        partners = gangs.rows_of_partners(self._ctx.ssn, [task for offer in offers for task in offer.tasks])
        self._partner_rows |= partners
        return [*rows, *partners]

    def _step(self, row: int) -> _Step | None:
        """Return the cheapest victims that let one more pending pod fit a node, with their cost, or None."""
        best: _Step | None = None
        for number in range(len(self._slots.shapes)):
            short = self._slots.shortfall(number, row)
            offers = self._cover(row, short) if short else []
            if not offers:
                continue
            key, pods = tuple(offers), sum([len(offer.tasks) for offer in offers])
            if key not in self._gains:
                freed = freed_by({task: None for offer in offers for task in offer.tasks})
                self._gains[key] = self._slots.lacking() - self._slots.lacking(freed)
            if (gain := self._gains[key]) > 0:
                work, breaks = sum([offer.work for offer in offers]), sum([offer.breaks for offer in offers])
                cost = rounded(work / gain), breaks / gain, pods / gain, row not in self._partner_rows
                if best is None or cost < best[0]:
                    best = cost, offers
        return best

    def _cover(self, row: int, short: dict[int, float]) -> list[Offer]:
        """Return pods and jobs whose eviction frees the amounts in `short` on one node, or [] if that is impossible.

        Two sets are compared, and the one that destroys less work wins. The first avoids breaking gangs, and has as few
        victims as possible. It wins a tie. The second is chosen by work alone.
        """
        available = [
            (offer, _still_held(offer, row) if offer.is_whole and offer.job in self._shrunk else amounts)
            for offer, amounts in self._on_row.get(row, [])
            if not offer.is_refused and offer not in self._evicted and offer.job not in self._gone
            if offer.is_whole or is_surplus(offer.tasks[0])
        ]
        fewest = self._fewest(available, short)
        if not (work := total_work(fewest)):
            return fewest
        cheapest = [available[i][0] for i in cheapest_cover([(o.work, amounts) for o, amounts in available], short)]
        whole = {offer.job for offer in cheapest if offer.is_whole}
        surplus = tuple([offer for offer in cheapest if not offer.is_whole])
        is_valid = _can_be_spared(surplus) and not any(offer.job in whole for offer in surplus)
        return cheapest if cheapest and is_valid and total_work(cheapest) < work else fewest

    def _fewest(self, available: list[tuple[Offer, dict[int, float]]], short: dict[int, float]) -> list[Offer]:
        spared = [each for each in available if not each[0].breaks]
        whole = [each for each in available if each[0].breaks]
        chosen: list[Offer] = []
        while True:
            taken, rest = _largest_first(
                [each for each in spared if all(each[0].job is not o.job for o in chosen)], short
            )
            if not rest:
                return chosen + taken
            if not whole:
                return []
            offer, amounts = whole.pop(_most_useful(whole, rest))
            chosen.append(offer)
            short = minus(short, amounts)


def _still_held(offer: Offer, row: int) -> dict[int, float]:
    return freed_by([task for task in offer.tasks if task.node is not None and task.node.row == row]).get(row, {})


def _largest_first(
    offers: list[tuple[Offer, dict[int, float]]], short: dict[int, float]
) -> tuple[list[Offer], dict[int, float]]:
    """Choose victims until the amounts in `short` are freed, each time the one that frees most of what is still
    missing.

    `offers` pairs each pod or job with what it frees on the node. No job loses more single pods than it can spare.
    Return (the chosen victims, the amounts that are still missing).
    """
    taken: list[Offer] = []
    while short and offers:
        offer, amounts = offers.pop(_most_useful(offers, short))
        fewer = minus(short, amounts)
        if fewer != short and (
            offer.is_whole or sum([each.job is offer.job for each in taken]) < gangs.spare(offer.job)
        ):
            taken.append(offer)
            short = fewer
    return taken, short


def _most_useful(offers: list[tuple[Offer, dict[int, float]]], short: dict[int, float]) -> int:
    """Return the index in `offers` of the first pod or job that frees the largest part of the missing amounts in
    `short`.
    """
    best, most = 0, 0.0
    for number, (_, amounts) in enumerate(offers):
        part = covered(amounts, short)
        if part >= len(short):
            return number
        if part > most:
            best, most = number, part
    return best


class Enumeration:
    """Lists the sets of victims that free enough resources for a gang.

    `budget` is how many more sets it may examine.
    """

    def __init__(self, budget: int) -> None:
        self.budget = budget

    def breaking(self, count: int, slots: Slots, offers: list[Offer], extra: int) -> list[list[Offer]]:
        """Return the sets of victims from `offers` that free enough for the gang, and break exactly `count` running
        gangs.

        Besides these gangs, each set has as few other victims as suffice, or up to `extra` more.
        """
        whole, spared = [offer for offer in offers if offer.breaks], [offer for offer in offers if not offer.breaks]
        if len(offers) > FEW_OFFERS or comb(len(whole), count) > self.budget:
            return []
        found: list[list[Offer]] = []
        for broken in combinations(whole, count):
            others = [offer for offer in spared if all(offer.job is not each.job for each in broken)]
            if not self._suffice(slots, [*broken, *others]):
                continue
            sizes_left = extra
            for size in range(len(others) + 1):
                if sizes_left < 0 or comb(len(others), size) > self.budget:
                    break
                sets = [[*some, *broken] for some in combinations(others, size) if _can_be_spared(some)]
                sets = [each for each in sets if self._suffice(slots, each)]
                found += sets
                sizes_left -= bool(sets)
        return found

    def _suffice(self, slots: Slots, offers: list[Offer]) -> bool:
        self.budget -= 1
        return not slots.lacking(freed_by({task: None for offer in offers for task in offer.tasks}))


def _can_be_spared(offers: tuple[Offer, ...]) -> bool:
    pods = Counter([offer.job for offer in offers if not offer.is_whole])
    return all(count <= gangs.spare(job) for job, count in pods.items())
