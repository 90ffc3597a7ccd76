"""Lists of jobs share one simulation, and do not wait for a long one."""

import asyncio

import pytest

from vcsched.daemon.http import starts
from vcsched.daemon.http.starts import SharedStarts


class Scheduler:
    """Its simulation takes `took_s`, and ends when `may_end` is set."""

    def __init__(self, took_s=5.0, pods=10_000):
        self.now, self.took_s, self.state, self.age_s = 1000.0, took_s, "Pending", 9999
        self.simulations, self.may_end = 0, asyncio.Event()
        self.shared = SharedStarts(self.ask, lambda: pods, lambda: self.now)

    async def ask(self, question, args):
        if question == "starts":
            self.simulations += 1
            began = self.now
            await self.may_end.wait()
            return [began, self.took_s, {"a/train": [100, True, False]}]
        assert args.get("start", "") in ("", "own")
        if question == "jobs":
            return {"jobs": [{"key": "a/train", "stage": "no room", "age": self.age_s}]}
        return {"jobs": [{"podGroup": "a/train", "state": self.state, "ageSeconds": self.age_s}]}

    async def start(self, question="listing"):
        answer = await self.shared.ask(question, {"start": "yes"} if question == "listing" else {})
        return answer["jobs"][0].get("startsInSeconds"), answer.get("isEstimating", False)

    async def simulated(self):
        self.may_end.set()
        await self.start()
        self.may_end.clear()
        return self


def test_all_callers_and_the_page_share_one_simulation_and_none_waits_for_it(monkeypatch):
    monkeypatch.setattr(starts, "WAIT_S", 0.0)

    async def play():
        scheduler = Scheduler()
        assert await asyncio.gather(scheduler.start(), scheduler.start("jobs")) == [(None, True)] * 2
        scheduler.may_end.set()
        await asyncio.sleep(0)
        scheduler.now += 30
        assert [await scheduler.start(), await scheduler.start("jobs")] == [(70, False)] * 2
        assert scheduler.simulations == 1

    asyncio.run(play())


@pytest.mark.parametrize(("passed_s", "expected"), [(90, (10, False)), (200, (None, False)), (400, (None, True))])
def test_the_last_starts_are_shown_during_the_next_simulation_unless_they_are_outdated(passed_s, expected):
    async def play():
        scheduler = await Scheduler().simulated()
        scheduler.now += passed_s
        assert await scheduler.start() == expected
        assert scheduler.simulations == 2

    asyncio.run(play())


@pytest.mark.parametrize(("took_s", "simulations"), [(0.1, 2), (3.0, 1)])
def test_on_a_small_cluster_each_list_gets_new_starts_while_that_is_quick(took_s, simulations):
    async def play():
        scheduler = Scheduler(took_s, pods=10)
        scheduler.may_end.set()
        assert [await scheduler.start(), await scheduler.start()] == [(100, False)] * 2
        assert scheduler.simulations == simulations

    asyncio.run(play())


def test_a_new_job_awaits_the_next_simulation_although_an_earlier_one_had_its_name():
    async def play():
        scheduler = await Scheduler().simulated()
        scheduler.now, scheduler.age_s = scheduler.now + 30, 5
        assert await scheduler.start() == (None, True)

    asyncio.run(play())


def test_nothing_is_simulated_unless_somebody_asks_for_the_start_of_a_pending_job():
    async def play():
        scheduler = Scheduler()
        await scheduler.shared.ask("listing", {"start": ""})
        await scheduler.shared.ask("listing", {"start": "own"})
        scheduler.state = "Running"
        await scheduler.start()
        assert scheduler.simulations == 0

    asyncio.run(play())
