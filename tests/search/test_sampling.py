"""Node sampling: how many nodes a search wants, and which it finds first (spec 03 §8, §20)."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from vcsched.cache.sums.tables import NodeTable
from vcsched.columns.space import Space
from vcsched.search.sampling import Sampling, SamplingFlags


@pytest.mark.parametrize(
    ("count", "percentage", "wanted"),
    [(10, 0, 10), (10, 40, 10), (1000, 0, 420), (1000, 40, 400), (6000, 0, 300), (6000, 40, 2400)],
)
def test_the_number_to_find_follows_the_size_of_the_cluster(count: int, percentage: int, wanted: int) -> None:
    assert Sampling(SamplingFlags(percentage=percentage), adaptive=True).wanted(count) == wanted


def test_without_a_percentage_every_node_is_examined() -> None:
    sampling = Sampling(SamplingFlags(), adaptive=False)

    assert not sampling.is_on
    assert sampling.wanted(6000) == 6000


def test_the_next_search_starts_behind_the_last_node_examined() -> None:
    sampling = Sampling(SamplingFlags(minimum_nodes=2, percentage=20), adaptive=False)
    rows = np.arange(10)
    fits = np.ones(10, dtype=np.bool_)
    fits[1] = False

    first, second = sampling.found(fits, rows), sampling.found(fits, rows)

    assert first.tolist() == [0, 2]  # node 3 was examined too, and dropped
    assert second.tolist() == [4, 5]


def test_a_search_that_finds_too_few_keeps_its_start() -> None:
    sampling = Sampling(SamplingFlags(minimum_nodes=2, percentage=50), adaptive=False)
    fits = np.zeros(10, dtype=np.bool_)
    fits[7] = True

    assert sampling.found(fits, np.arange(10)).tolist() == [7]
    assert sampling.found(np.ones(10, dtype=np.bool_), np.arange(10)).tolist() == [0, 1, 2, 3, 4]


@pytest.mark.slow
@given(st.lists(st.booleans(), max_size=24), st.integers(1, 6), st.data())
def test_a_search_that_is_passed_over_moves_the_start_as_one_that_is_made(
    alive: list[bool], wanted: int, data: st.DataObject
) -> None:
    nodes = NodeTable(Space())
    for is_alive in alive:
        nodes.alive[nodes.new_row()] = is_alive
    everywhere = np.flatnonzero(alive)
    made, passed = (Sampling(SamplingFlags(minimum_nodes=wanted, percentage=1), adaptive=False) for _ in range(2))
    made.begin(nodes)
    passed.begin(nodes)

    for _ in range(4):
        fits = data.draw(st.lists(st.booleans(), min_size=len(everywhere), max_size=len(everywhere)))
        rows = everywhere[np.array(fits, dtype=np.bool_)]
        made.reached(rows)
        passed.step(passed.steps(rows))
        assert passed.reached(everywhere).tolist() == made.reached(everywhere).tolist()
