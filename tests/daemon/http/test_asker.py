"""Who answers questions, and what the others say."""

import asyncio
import json
from types import SimpleNamespace
from typing import Any

import pytest

from vcsched.daemon.http import lanes, polled, shown
from vcsched.daemon.http.asker import Asker
from vcsched.daemon.http.server import BusyError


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
    scheduling: Any = SimpleNamespace(runs_sessions=False, news=lambda: (0, 0.0), lacking=lambda: missing, io=io)

    with pytest.raises(TimeoutError, match=says):
        asyncio.run(Asker(scheduling).ask("waiting", {}))


async def behind_two_when() -> tuple[Asker, list[asyncio.Task[Any]]]:
    """Return an asker whose session thread answers with the arguments, but never to `when`, and two such questions."""
    link = SimpleNamespace(put=lambda asked: asked.name == "when" or asked.reply(asked.args))
    io = SimpleNamespace(stats=lambda: SimpleNamespace(has_podgroup_controller=True))
    asker = Asker(SimpleNamespace(runs_sessions=True, news=lambda: (0, 0.0), link=link, io=io))  # type: ignore[arg-type]
    others = [asyncio.create_task(asker.ask("when", {})) for _ in range(2)]
    await asyncio.sleep(0)
    return asker, others


def test_jobs_and_plan_do_not_wait_for_when() -> None:
    async def play() -> None:
        asker, others = await behind_two_when()

        assert await asker.ask("listing", {"start": "yes"})
        assert (await asker.ask("plan", {"manifest": "text"}))["has_podgroup_controller"]
        assert not any(each.done() for each in others)

    asyncio.run(play())


def test_a_command_waits_for_one_open_page_at_most() -> None:
    order: list[str] = []
    link = SimpleNamespace(put=lambda asked: asked.reply(order.append(asked.name)))
    asker = Asker(SimpleNamespace(runs_sessions=True, news=lambda: (0, 0.0), link=link))  # type: ignore[arg-type]

    async def play() -> None:
        await asyncio.gather(*(asker.ask(question, {}) for question in ("overview", "nodes", "jobs", "ahead")))

    asyncio.run(play())

    assert order == ["overview", "ahead", "nodes", "jobs"]


def test_a_trial_that_waits_too_long_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    async def play() -> None:
        asker, _others = await behind_two_when()
        monkeypatch.setattr(lanes, "WAIT_S", 0.0)

        with pytest.raises(BusyError, match="ask again"):
            await asker.ask("helps", {})

    asyncio.run(play())


def test_a_poll_gets_the_progress_and_an_abandoned_trial_is_not_started(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(polled, "POLL_S", 0.0)

    async def play() -> None:
        lane, end, begun = lanes.Lane(), asyncio.Event(), []
        trials = polled.PolledTrials(lane)

        async def work(report: Any) -> None:
            begun.append(report("half"))
            await end.wait()

        assert [await trials.poll(key, work, "none") for key in "aabb"] == ["none", "half", "none", "none"]
        monkeypatch.setattr(polled, "ABANDONED_S", -1.0)
        end.set()
        async with lane.turn():
            assert len(begun) == 1

    asyncio.run(play())


def test_open_pages_share_one_read_of_a_job_without_pods(monkeypatch):
    monkeypatch.setattr(shown, "FRESH_S", shown.OLDEST_S)
    row, paths = {"key": "default/job:a:1", "stage": "no pods", "says": "", "each": 0}, []
    link = SimpleNamespace(put=lambda asked: asked.reply({"jobs": [row], "resource": "cpu"}))
    template = {"spec": {"containers": [{"name": "main", "resources": {"requests": {"cpu": "2"}}}]}}

    def read(path, _):
        paths.append(path)
        return json.dumps({"metadata": {"uid": "1"}, "spec": {"template": template}}).encode()

    asker = Asker(SimpleNamespace(runs_sessions=True, news=lambda: (0, 0.0), link=link), read)

    async def play():
        return await asyncio.gather(*(asker.ask("jobs", {}) for _ in range(10)))

    answers = asyncio.run(play())

    assert [answer["jobs"][0]["each"] for answer in answers] == [2] * 10
    assert paths.count("/apis/batch/v1/namespaces/default/jobs/a") == 1
