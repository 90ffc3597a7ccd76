"""The worked tables of spec 07 §13.1 hold for the oracle's rules, and for ours where they are the same question."""

import pytest

from vcsched.model.rules import numa

from .model.numa import Cpu, Hint, admits, allocate, hints, merge, read_cpus

MACHINE = {cpu: Cpu(numa=cpu // 4, socket=cpu // 4, core=cpu // 2) for cpu in range(8)}
LAYOUT = numa.Layout({number: numa.Place(*cpu) for number, cpu in MACHINE.items()})
ANY_POLICY = ("best-effort", "restricted", "single-numa-node")


def p(*nodes: int) -> Hint:
    return Hint(frozenset(nodes), True)


def n(*nodes: int) -> Hint:
    return Hint(frozenset(nodes), False)


@pytest.mark.parametrize(
    ("free", "request_", "expected"),
    [
        pytest.param("0-7", 4, [p(0), p(1), n(0, 1)], id="4 of 8"),
        pytest.param("1-7", 4, [p(1), n(0, 1)], id="4 of 7"),
        pytest.param("0-7", 5, [p(0, 1)], id="5 of 8"),
        pytest.param("0-7", 8, [p(0, 1)], id="all"),
        pytest.param("0-7", 9, [], id="too many"),
        pytest.param("2-5", 4, [n(0, 1)], id="4 that are half here, half there"),
    ],
)
def test_hints(free: str, request_: int, expected: list[Hint]) -> None:
    assert hints(MACHINE, read_cpus(free), request_) == expected
    best = LAYOUT.narrowest(numa.read_set(free), request_)
    assert (best and len(best)) == (len(expected[0].nodes or ()) if expected else None)
    if expected:
        assert expected[0].preferred is (len(best or ()) == LAYOUT.least(request_))


@pytest.mark.parametrize(
    ("free", "nodes", "request_", "expected"),
    [
        ("0-7", (0,), 4, "0-3"),
        ("1-7", (1,), 4, "4-7"),
        ("0-7", (0, 1), 5, "0-4"),
        ("1-7", (0, 1), 5, "1,4-7"),
        ("1-7", (0, 1), 8, ""),
    ],
)
def test_allocation(free: str, nodes: tuple[int, ...], request_: int, expected: str) -> None:
    assert allocate(MACHINE, read_cpus(free), nodes, request_) == read_cpus(expected)
    if expected:
        given = numa.give(LAYOUT, numa.read_set(free), numa.BEST_EFFORT, [("main", request_)])
        assert numa.write_set(given.cpus) == expected


@pytest.mark.parametrize("policy", ANY_POLICY)
@pytest.mark.parametrize(
    ("lists", "expected"),
    [
        pytest.param([[n(0, 1), p(0)], [n(0, 1), p(0)]], p(0), id="both the first"),
        pytest.param([[p(1)], [p(1)]], p(1), id="both the second"),
        pytest.param([[p(0), p(1)], [p(0), p(1)]], p(0), id="the lower of two"),
    ],
)
def test_merging_is_the_same_under_every_policy(lists: list[list[Hint] | None], expected: Hint, policy: str) -> None:
    assert merge(policy, lists, (0, 1)) == expected


@pytest.mark.parametrize(
    ("lists", "expected", "under_single"),
    [
        # the table leaves out the hint for both nodes, which every provider gives
        pytest.param([[p(0), n(0, 1)], [p(1), n(0, 1)]], n(0), n(0, 1), id="apart"),
        pytest.param([[n(0, 1), p(0)], [p(0, 1)]], p(0), n(0, 1), id="one needs both"),
        pytest.param([[p(0, 1)], [p(0, 1)]], p(0, 1), n(0, 1), id="both need both"),
    ],
)
def test_merging_under_single_numa_node(lists: list[list[Hint] | None], expected: Hint, under_single: Hint) -> None:
    assert merge("best-effort", lists, (0, 1)) == merge("restricted", lists, (0, 1)) == expected
    assert merge("single-numa-node", lists, (0, 1)) == under_single
    assert admits("restricted", expected) is expected.preferred
    assert not admits("single-numa-node", under_single)
