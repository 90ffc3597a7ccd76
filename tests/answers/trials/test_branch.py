"""A copy of the process says what it found, and leaves nothing behind."""

import os
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from vcsched.answers.trials.branch import Branch, TookTooLongError, UnusableError, stop_after

ENOUGH_S = 60.0


def test_what_is_tried_there_changes_nothing_here() -> None:
    held = [1]

    def work() -> list[int]:
        held.append(2)
        return held

    assert Branch(work).answer(ENOUGH_S) == [1, 2]
    assert held == [1]


def test_a_long_answer_arrives_whole() -> None:
    assert Branch(lambda: ["x" * 1000] * 3000).answer(ENOUGH_S) == ["x" * 1000] * 3000


@pytest.mark.slow
def test_a_branch_may_have_branches() -> None:
    assert Branch(lambda: Branch(lambda: 7).answer(ENOUGH_S) + 1).answer(ENOUGH_S) == 8


@pytest.mark.slow
def test_each_branch_has_a_lower_priority_than_its_parent() -> None:
    found = Branch(lambda: [os.nice(0), Branch(lambda: os.nice(0)).answer(ENOUGH_S)]).answer(ENOUGH_S)

    assert found == [min(19, os.nice(0) + more) for more in (5, 10)]


@pytest.mark.slow
def test_what_cannot_be_tried_is_told_from_a_failure() -> None:
    def unusable() -> None:
        raise UnusableError("there is no queue q")

    def broken() -> None:
        raise KeyError("q")

    with pytest.raises(UnusableError, match=r"^there is no queue q$"):
        Branch(unusable).answer(ENOUGH_S)
    with pytest.raises(RuntimeError, match="KeyError: 'q'"):
        Branch(broken).answer(ENOUGH_S)
    with pytest.raises(RuntimeError, match="ended without an answer"):
        Branch(lambda: os._exit(1)).answer(ENOUGH_S)


@pytest.mark.slow
def test_who_has_worked_for_too_long_says_what_is_known_so_far() -> None:
    found = []

    def work() -> None:
        stop_after(0.02, lambda: found)
        while True:
            found.append(len(found))

    with ThreadPoolExecutor(1) as other_thread:  # as the session thread is
        told = other_thread.submit(lambda: Branch(work).answer(ENOUGH_S)).result()

    assert told == list(range(len(told)))
    assert len(told) > 0
    assert found == []


def test_who_takes_too_long_is_ended() -> None:
    branch = Branch(lambda: time.sleep(600))
    pid = branch.pid
    with pytest.raises(TookTooLongError):
        branch.answer(0.05)
    with pytest.raises(ProcessLookupError):
        os.kill(pid, 0)
