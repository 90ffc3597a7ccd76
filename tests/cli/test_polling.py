"""Polling ends with the awaited result, with the last one, or with the error that it does not outlast."""

import asyncio
from unittest.mock import Mock

import pytest

from vcsched.client.polling import poll, poll_async


def on_a_loop(look, *times, **conditions):
    return asyncio.run(poll_async(lambda: asyncio.to_thread(look), *times, **conditions))


def is_missing(error):
    return isinstance(error, KeyError)


pytestmark = pytest.mark.parametrize("polled", [poll, on_a_loop])


def test_the_first_result_that_satisfies_the_condition_is_returned(polled):
    look = Mock(side_effect=[1, KeyError(), 2, 3, 4])
    assert polled(look, 60, 0, until=lambda number: number > 2, despite=is_missing) == 3


def test_when_time_is_up_the_last_look_decides(polled):
    assert polled(Mock(side_effect=[[], ["late"]]), 0) == []
    with pytest.raises(KeyError):
        polled(Mock(side_effect=[KeyError(), "late"]), 0, despite=is_missing)


def test_another_error_is_raised_at_once(polled):
    with pytest.raises(OSError):
        polled(Mock(side_effect=[OSError(), "late"]), 60, 0, despite=is_missing)
