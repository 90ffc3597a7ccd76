"""Picks a cheap set of victims that together free the resources that a node lacks.

Each possible victim is given as an *offer*: a pair of its eviction cost and the amounts that it frees.
"""

from math import inf

from vcsched.search.summary import EPSILON

Amounts = dict[int, float]  # by resource column


def cheapest_cover(offers: list[tuple[float, Amounts]], short: Amounts) -> list[int]:
    """Choose a cheap set of victims that together free the amounts in `short`. Return their indexes, or [] if no set
    does.

    `offers` has a pair for each possible victim: its eviction cost, and the amounts that it frees.

    The search is greedy, so it may miss the cheapest set. Each step takes the victim with the lowest cost for the part
    of the missing amounts that it frees. Before each step, it also notes each set that a single further victim would
    complete. The cheapest of these sets wins.
    """
    taken: list[int] = []
    best: tuple[float, list[int]] = inf, []
    rest = short
    while rest:
        covers = {i: covered(amounts, rest) for i, (_, amounts) in enumerate(offers) if i not in taken}
        for last in [i for i in covers if not minus(rest, offers[i][1])]:
            needed = _without_needless(offers, [*taken, last], short)
            if (cost := sum([offers[i][0] for i in needed])) < best[0]:
                best = cost, needed
        useful = [(offers[i][0] / part, -part, i) for i, part in covers.items() if part > 0]
        if not useful:
            break
        taken.append(min(useful)[2])
        rest = minus(rest, offers[taken[-1]][1])
    return best[1]


def _without_needless(offers: list[tuple[float, Amounts]], taken: list[int], short: Amounts) -> list[int]:
    """Return the victims in `taken` (indexes into `offers`) without those that are not needed to free `short`.

    The most expensive victims are dropped first.
    """
    for spared in sorted(taken[:-1], key=lambda i: -offers[i][0]):
        rest, others = short, [i for i in taken if i != spared]
        for i in others:
            rest = minus(rest, offers[i][1])
        if not rest:
            taken = others
    return taken


def covered(amounts: Amounts, short: Amounts) -> float:
    """Return how much freeing `amounts` helps with the missing amounts in `short`: the sum of the fraction freed of
    each resource.

    For example, freeing 2 of 4 missing CPUs and 1 of 1 missing GPU gives 1.5.
    """
    return sum([min(1.0, amounts.get(column, 0.0) / amount) for column, amount in short.items()])


def minus(short: Amounts, amounts: Amounts) -> Amounts:
    """Return which of the missing amounts in `short` are still missing after `amounts` are freed. Covered resources are
    left out.
    """
    left = {column: amount - amounts.get(column, 0.0) for column, amount in short.items()}
    return {column: amount for column, amount in left.items() if amount > EPSILON}
