"""Picks a cheap set of victims to free missing resources. An *offer* is one victim's cost and the amounts it frees."""

from math import inf

from vcsched.search.summary import EPSILON

Amounts = dict[int, float]  # by resource column


def cheapest_cover(offers: list[tuple[float, Amounts]], short: Amounts) -> list[int]:
    """Return the indexes of a cheap set of offers that together free the amounts in `short`, or [] if no set does.

    The search is greedy. Each step takes the offer with the lowest ratio of cost to `covered` shortfall. Before each
    step, every offer that would free all the remaining shortfall is tried as the final offer. The cheapest complete set
    wins.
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
    """Drop each offer in `taken` that is not needed to cover the shortfall. Expensive offers are dropped first."""
    for spared in sorted(taken[:-1], key=lambda i: -offers[i][0]):
        rest, others = short, [i for i in taken if i != spared]
        for i in others:
            rest = minus(rest, offers[i][1])
        if not rest:
            taken = others
    return taken


def covered(amounts: Amounts, short: Amounts) -> float:
    """Return the fraction of each missing resource that `amounts` frees, summed: 2 of 4 CPUs and 1 of 1 GPU is 1.5."""
    return sum([min(1.0, amounts.get(column, 0.0) / amount) for column, amount in short.items()])


def minus(short: Amounts, amounts: Amounts) -> Amounts:
    """Return what is still short after some amounts are freed."""
    left = {column: amount - amounts.get(column, 0.0) for column, amount in short.items()}
    return {column: amount for column, amount in left.items() if amount > EPSILON}
