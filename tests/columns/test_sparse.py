"""Dicts that have emptied are made small."""

from sys import getsizeof

from vcsched.columns.sparse import shrink


def test_what_is_left_keeps_its_order_in_little_room() -> None:
    index = {str(number): number for number in range(10_000, 0, -1)}
    for number in range(1, 10_000):
        if number % 100:
            del index[str(number)]
    left = list(index.items())

    shrink(index)

    assert list(index.items()) == left
    assert getsizeof(index) < 2 * getsizeof(dict(left))


def test_one_through_which_entries_pass_does_not_shrink_and_grow_in_turns() -> None:
    index = dict.fromkeys(range(1_370))  # just more than a power of two holds after it has grown
    for number in range(10_000):
        del index[number]
        index[number + 1_370] = None
        before = getsizeof(index)
        shrink(index)
        assert getsizeof(index) == before
