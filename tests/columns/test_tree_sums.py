"""Sums over a tree of rows, kept by the rows that changed."""

import numpy as np
import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.generators.effort import examples
from vcsched.columns.tree_sums import TreeSums

ROWS, WIDTH = 8, 2
changes = st.lists(
    st.dictionaries(st.integers(0, ROWS - 1), st.tuples(st.integers(-9, 9), st.integers(-9, 9)), max_size=ROWS)
)


@pytest.mark.slow
@examples(100)
@given(st.lists(st.integers(0, ROWS - 1), min_size=ROWS, max_size=ROWS), changes)
def test_they_are_as_added_up_anew_whatever_changes(
    parents: list[int], rounds: list[dict[int, tuple[int, int]]]
) -> None:
    ways = {}
    for row in range(ROWS):
        ways[row] = [row]
        while parents[ways[row][-1]] < ways[row][-1]:  # so there are no rings
            ways[row].append(parents[ways[row][-1]])
    own = np.zeros((WIDTH, ROWS))
    sums = TreeSums(ways, own)
    for changed in rounds:
        before = sums.total.copy()
        for row, amounts in changed.items():
            own[:, row] = amounts
        told = sums.update([*changed], [column.data for column in own])
        expected = [[own[c, [r for r in ways if row in ways[r]]].sum() for c in range(WIDTH)] for row in range(ROWS)]
        assert sums.total.tolist() == expected
        assert {row for row in range(ROWS) if (before[row] != sums.total[row]).any()} <= set(told)
