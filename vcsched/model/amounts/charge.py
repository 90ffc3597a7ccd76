"""Charges: the amounts that a pod takes of a held resource, which may depend on the node that it gets."""

from collections.abc import Container, Iterable, Mapping
from typing import NamedTuple

from vcsched.model.amounts.algebra import add_into
from vcsched.model.amounts.resources import Amounts


class Charge(NamedTuple):
    """The least and the most that a pod takes of a held resource, such as DRA devices, by resource name.

    The two bounds can differ while the pod's devices are not chosen yet. Afterwards they are equal.
    """

    least: Amounts
    most: Amounts

    @property
    def varies(self) -> bool:
        """Whether the amounts depend on the devices that are chosen."""
        return self.least != self.most

    def times(self, fewest: int, greatest: int) -> Charge:
        """Return the bounds for a pod that takes this charge at least `fewest` and at most `greatest` times."""
        least = {name: amount * fewest for name, amount in self.least.items()}
        return Charge(least, {name: amount * greatest for name, amount in self.most.items()})


NO_CHARGE = Charge({}, {})


class DividedCharge(NamedTuple):
    """The charge for something that pods of several jobs share, such as a ResourceClaim.

    The pods that count in `payers` each pay an equal part of `amounts`.
    """

    amounts: Amounts
    payers: Mapping[str, int]  # pods by job key
    users: Container[str]  # uids, also of pending pods


def exactly(amounts: Amounts) -> Charge:
    """Return a charge that does not vary."""
    return Charge(amounts, amounts)


def all_of(charges: Iterable[Charge]) -> Charge:
    """Return the sum of some charges."""
    least: Amounts = {}
    most: Amounts = {}
    for charge in charges:
        add_into(least, charge.least)
        add_into(most, charge.most)
    return Charge(least, most)


def one_of(charges: list[Charge]) -> Charge:
    """Return the bounds for a pod that will be charged exactly one of `charges`, when it is not known which."""
    names = dict.fromkeys([name for charge in charges for name in charge.most])
    least = {name: min([charge.least.get(name, 0.0) for charge in charges]) for name in names}
    return Charge(least, {name: max([charge.most.get(name, 0.0) for charge in charges]) for name in names})
