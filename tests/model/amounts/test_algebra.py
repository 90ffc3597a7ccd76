"""The arithmetic of amounts against the worked tables of spec 01 §14.1; `s1` and `hp` are two scalars."""

from vcsched.model.amounts.algebra import add, add_into, is_empty, set_max
from vcsched.model.amounts.resources import Amounts

S1, HP = "scalar.io/s1", "scalar.io/hp"
NOTHING: Amounts = {}


def of(cpu: float = 0, memory: float = 0, **scalars: float) -> Amounts:
    """Amounts with the short names of the tables."""
    long = {"s1": S1, "hp": HP}
    return {"cpu": cpu, "memory": memory} | {long.get(name, name): value for name, value in scalars.items()}


FULL = of(4000, 2000, s1=1000, hp=2000)


def test_adding_creates_what_was_absent() -> None:
    left, right = of(4000, 4000, s1=1), of(4000, 2000, s1=4, hp=5)
    assert add(left, right) == of(8000, 6000, s1=5, hp=5)
    assert (left, right) == (of(4000, 4000, s1=1), of(4000, 2000, s1=4, hp=5))
    assert add(NOTHING, {S1: 100.0}) == {S1: 100}


def test_adding_in_place_changes_the_total_only() -> None:
    total, more = of(1, 1), of(2, 2, s1=3)
    add_into(total, more)
    assert (total, more) == (of(3, 3, s1=3), of(2, 2, s1=3))


def test_raising_to_the_larger_amount() -> None:
    assert set_max(NOTHING, FULL) == FULL
    assert set_max(of(4000, 4000, s1=1, hp=2), of(4000, 2000, s1=4, hp=5)) == of(4000, 4000, s1=4, hp=5)
    assert set_max(of(1, 1, s1=5), of(1, 1, hp=-3)) == of(1, 1, s1=5, hp=-3)


def test_empty_but_for_pods() -> None:
    assert is_empty(NOTHING)
    assert is_empty(of(0, 0.05, pods=3, gpu=0))
    assert not is_empty(of(gpu=1))
    assert not is_empty({"ephemeral-storage": 1.0})
