"""The live queue pops what the heap of spec 03 §11 pops, also while the order changes under it."""

import math
from collections.abc import Iterator

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.generators.effort import examples
from tests.support.oracle.heap import Heap
from vcsched.columns.live import JoinedQueue, KeyedQueue, Line, LiveQueue

KEYS = 8
steps = st.lists(
    st.one_of(
        st.tuples(st.just("push"), st.integers(0, KEYS - 1), st.just(0)),
        st.tuples(st.just("push"), st.integers(0, KEYS - 1), st.just(0)),
        st.tuples(st.just("pop"), st.just(0), st.just(0)),
        st.tuples(st.just("drift"), st.integers(0, KEYS - 1), st.integers(0, 5)),
    ),
    max_size=80,
)


@pytest.mark.slow
@examples(100)
@given(steps)
def test_pops_follow_the_plain_heap_while_shares_drift(events: list[tuple[str, int, int]]) -> None:
    shares = [0] * KEYS
    queue: LiveQueue[int] = LiveQueue(lambda a, b: shares[a] < shares[b])
    plain: Heap[int] = Heap(lambda a, b: shares[a] < shares[b])
    count = 0
    for what, key, share in events:
        if what == "drift":
            shares[key] = share
        elif what == "push":
            queue.push(key)
            plain.push(key)
            count += 1
        elif count:
            assert queue.pop() == plain.pop()
            count -= 1
        assert len(queue) == count
    while queue:
        assert queue.pop() == plain.pop()


@examples(100)
@given(st.lists(st.integers()))
def test_a_fixed_order_comes_out_sorted(values: list[int]) -> None:
    queue = LiveQueue(lambda a, b: a < b, values)
    assert [queue.pop() for _ in values] == sorted(values)


@examples(50)
@given(st.lists(st.integers(), min_size=1), st.integers(0, 20))
def test_a_copy_pops_the_same_and_leaves_the_original_alone(values: list[int], popped: int) -> None:
    queue = LiveQueue(lambda a, b: a // 4 < b // 4, values)
    for _ in range(min(popped, len(values) - 1)):
        queue.pop()
    twin = queue.copy()
    taken = [twin.pop() for _ in range(len(twin))]
    assert [queue.pop() for _ in range(len(queue))] == taken


def test_an_empty_queue_has_nothing_to_pop() -> None:
    queue: LiveQueue[int] = LiveQueue(lambda a, b: a < b)
    assert not queue
    with pytest.raises(IndexError):
        queue.pop()


@pytest.mark.slow
@examples(100)
@given(st.lists(st.one_of(st.integers(0, 99), st.none()), max_size=60))
def test_a_keyed_queue_pops_the_smallest_key_whenever_it_was_pushed(events: list[int | None]) -> None:
    queue: KeyedQueue[int] = KeyedQueue(lambda number: number % 10 * 1000 + number)
    waiting: set[int] = set()
    for number in events:
        if number is not None and number not in waiting:
            queue.push(number)
            waiting.add(number)
        elif waiting:
            first = min(waiting, key=lambda item: (item % 10, item))
            assert queue.pop() == first
            waiting.remove(first)
        assert len(queue) == len(waiting)
    assert [queue.pop() for _ in range(len(queue))] == sorted(waiting, key=lambda item: (item % 10, item))
    with pytest.raises(IndexError):
        queue.pop()


@pytest.mark.slow
@examples(100)
@given(
    st.lists(st.sets(st.integers(0, 30), max_size=8), max_size=4), st.lists(st.one_of(st.none(), st.integers(31, 60)))
)
def test_a_joined_queue_pops_as_if_all_lines_had_been_pushed(lines: list[set[int]], events: list[int | None]) -> None:
    def key(number: int) -> int:
        return number * 7 % 61

    looked_at = 0

    def read(line: set[int]) -> Iterator[tuple[int, int]]:
        nonlocal looked_at
        for place in sorted((key(number), number) for number in line):
            looked_at += 1
            yield place

    queue = JoinedQueue(key, [read(line) for line in lines])
    assert looked_at <= len(lines)
    waiting = set().union(*lines)
    for number in events:
        if number is not None and number not in waiting:
            queue.push(number)
            waiting.add(number)
        elif waiting:
            first = min(waiting, key=key)
            assert queue.pop() == first
            waiting.remove(first)
        assert bool(queue) is bool(waiting)
    assert [queue.pop() for _ in waiting] == sorted(waiting, key=key)
    with pytest.raises(IndexError):
        queue.pop()


@pytest.mark.slow
@examples(100)
@given(st.lists(st.tuples(st.sampled_from(["come", "go", "change", "look", "forget"]), st.integers(0, KEYS - 1))))
def test_a_line_is_as_sorted_anew_whoever_comes_goes_or_changes(events: list[tuple[str, int]]) -> None:
    line: Line[int] = Line()
    places = {item: item for item in range(KEYS)}
    there: set[int] = set()
    for number, (what, item) in enumerate(events):
        if what == "come" and item not in there:
            there.add(item)
            line.add(item)
        elif what == "go":
            there.discard(item)
            line.discard(item)
        elif what == "change":
            places[item] = KEYS + number
            line.renew(item)
        elif what == "forget":
            line.forget_order()
        else:
            assert line.in_order(places.__getitem__) == sorted((places[item], item) for item in there)
        assert (len(line), set(line)) == (len(there), there)


def test_who_leaves_a_line_takes_nobody_along_whatever_the_keys_are() -> None:
    line: Line[int] = Line()
    keys = [3.0, math.nan, 1.0, math.nan, 0.0, 2.0]
    for item in range(len(keys)):
        line.add(item)
    line.in_order(keys.__getitem__)
    for item in range(len(keys)):
        line.discard(item)

        assert {other for _, other in line.in_order(keys.__getitem__)} == set(range(item + 1, len(keys)))


def test_a_line_whose_keys_cannot_be_compared_is_as_it_was() -> None:
    line: Line[int] = Line()
    keys: list[float | None] = [2.0, 1.0, None]
    line.add(0)
    line.add(1)
    assert line.in_order(keys.__getitem__) == [(1.0, 1), (2.0, 0)]
    line.add(2)
    with pytest.raises(TypeError):
        line.in_order(keys.__getitem__)

    line.discard(2)
    line.discard(0)

    assert line.in_order(keys.__getitem__) == [(1.0, 1)]
