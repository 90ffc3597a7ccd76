"""Chooses offers that together cover a shortfall of several resources, at a low cost."""

from __future__ import annotations

from math import inf

from vcsched.search.summary import EPSILON

Amounts = dict[int, float]  # by resource column


def cheapest_cover(offers: list[tuple[float, Amounts]], short: Amounts) -> list[int]:
    """Return the positions of offers, each a cost and amounts, that cover a shortfall cheaply; none if all do not.

    Offers are taken by their cost for the part of the shortfall that they cover. Before each step, the cheapest offer
    that would cover all the rest is noted as an alternative.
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
    """Drop the offers without which the others still cover the shortfall, the most expensive first."""
    for spared in sorted(taken[:-1], key=lambda i: -offers[i][0]):
        rest, others = short, [i for i in taken if i != spared]
        for i in others:
            rest = minus(rest, offers[i][1])
        if not rest:
            taken = others
    return taken


def covered(amounts: Amounts, short: Amounts) -> float:
    """Return the sum of the fractions of a shortfall that some amounts cover."""
    return sum([min(1.0, amounts.get(column, 0.0) / amount) for column, amount in short.items()])


def minus(short: Amounts, amounts: Amounts) -> Amounts:
    """Return what is still short after some amounts are freed."""
    left = {column: amount - amounts.get(column, 0.0) for column, amount in short.items()}
    return {column: amount for column, amount in left.items() if amount > EPSILON}
