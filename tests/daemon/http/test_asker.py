"""Who answers questions, and what the others say."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace
from typing import Any

import pytest

from vcsched.daemon.http.asker import Asker


@pytest.mark.parametrize(
    ("missing", "is_leading", "says"),
    [
        ([], True, "no answer yet: this replica has just become the leader"),
        (["the first session has not ended"], True, "no answer yet: the first session has not ended"),
        ([], False, "this replica stands by; other leads: ask there"),
    ],
    ids=["a leader that has just got the lease", "a leader that has just begun", "a standby"],
)
def test_who_runs_no_sessions_says_why(missing: list[str], is_leading: bool, says: str) -> None:
    io = SimpleNamespace(stats=lambda: SimpleNamespace(leader="other", leading=is_leading))
    scheduling: Any = SimpleNamespace(runs_sessions=False, lacking=lambda: missing, io=io)

    with pytest.raises(TimeoutError, match=says):
        asyncio.run(Asker(scheduling).ask("waiting", {}))
