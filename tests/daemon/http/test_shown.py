"""How often open pages make the session thread fork, on a simulated clock."""

import asyncio

import pytest

from vcsched.daemon.http.shown import OLDEST_S, Shown

ANSWER_S = 0.25


class Cluster:
    """Answers each question with its number of changes, which takes `ANSWER_S`."""

    def __init__(self) -> None:
        self.now, self.changes, self.asked = 0.0, 0, 0
        self.shown = Shown(self._ask, lambda: (self.changes, 0.0), lambda: self.now)

    def view(self, queue: int, question: str = "jobs") -> object:
        return asyncio.run(self.shown.answer(question, {"queue": queue}))

    async def _ask(self, *_: object) -> int:
        self.now += ANSWER_S
        self.asked += 1
        return self.changes


@pytest.mark.parametrize("views", [1, 4, 12])
def test_all_pages_together_take_a_fifth_of_the_time(views: int) -> None:
    cluster = Cluster()
    while cluster.now < 60:
        for queue in range(views):
            cluster.view(queue)
        cluster.now += 1

    assert cluster.asked * ANSWER_S == pytest.approx(60 / 5)


def test_a_page_hears_of_a_change_once_its_view_would_show_it() -> None:
    cluster = Cluster()
    cluster.view(0)
    cluster.changes = 1
    assert (cluster.shown.news()[0], cluster.view(0)) == (0, 0)

    cluster.now += 1

    assert (cluster.shown.news()[0], cluster.view(0)) == (1, 1)


def test_open_pages_do_not_age_the_answer_to_a_command_or_a_new_view() -> None:
    cluster = Cluster()
    cluster.view(0, "waiting")
    for queue in range(12):
        cluster.view(queue)
    cluster.changes = 1

    assert (cluster.view(0), cluster.view(0, "waiting"), cluster.view(12)) == (0, 1, 1)


def test_new_views_do_not_keep_an_old_one_cached_for_ever() -> None:
    cluster = Cluster()
    cluster.view(0)
    cluster.changes = 1
    while cluster.now < OLDEST_S:
        cluster.view(cluster.asked)

    assert cluster.view(0) == 1


def test_a_slow_api_server_delays_only_the_answer_that_needs_it_and_is_asked_once() -> None:
    is_asked, responds, reads = asyncio.Event(), asyncio.Event(), []

    async def complete(question, answer):
        if question == "jobs":
            reads.append(answer)
            is_asked.set()
            await responds.wait()
        return answer.upper()

    async def clients():
        shown = Shown(lambda question, _: asyncio.sleep(0, question), lambda: (0, 0.0), lambda: 0.0, complete)
        leaves, stays = [asyncio.create_task(shown.answer("jobs", {})) for _ in range(2)]
        async with asyncio.timeout(60):
            await is_asked.wait()
            other = await shown.answer("waiting", {})
            leaves.cancel()
            responds.set()
            return other, await stays

    assert asyncio.run(clients()) == ("WAITING", "JOBS")
    assert reads == ["jobs"]
