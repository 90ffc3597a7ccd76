"""Who could get room by an eviction is kept from session to session, and is who is found among all jobs that wait."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

import pytest
from hypothesis import HealthCheck, given, settings

from tests.actions.playing import LiveWorld
from tests.actions.situations import CAPACITY, CONFIGURATIONS, Situation, situations
from tests.generators.effort import examples, play_until
from vcsched.actions import preempt, reclaim
from vcsched.daemon.trials.life import Life
from vcsched.daemon.trials.outcome import outcome
from vcsched.eviction.waiting.attempts import Signatures
from vcsched.eviction.waiting.equivalence import EquivalenceClass
from vcsched.eviction.waiting.preemptors import EligibleJobs, claims_rest_on, reclaimers, waiting
from vcsched.framework.session import Session
from vcsched.model.job import Job


def jobs_of(found: Iterable[EquivalenceClass]) -> list[Job]:
    return [job for equals in found for job in equals.jobs]


class Checked(EligibleJobs):
    """Asks about every job that waits, too; `kept` counts the answers that were not found again."""

    kept = 0
    wrong: list[str] = []  # noqa: RUF012 (collected over all sessions of a test)

    def find(self, ssn: Session, rests_on: Iterable[object] = ()) -> Iterator[EquivalenceClass]:
        before = self._found.copy()
        kept = list(super().find(ssn, rests_on))
        found = jobs_of(kept)
        anew = [job for job in waiting(ssn) if job in self._judge(ssn, job.queue, [job])]  # type: ignore[arg-type]

        if sorted(job.key for job in found) != sorted(job.key for job in anew):
            Checked.wrong.append(f"{found}, not {anew}")
        for equals in kept:
            if equals.task is not None:
                tasks = [equals.task, *[task for job in equals.jobs for task in job.tasks.values()]]
                if len({(t.job.priority, t.priority, t.status, ssn.search.shapes.of(t)) for t in tasks}) > 1:
                    Checked.wrong.append(f"{equals} are not equivalent")
        for job in found:
            if self.signatures.of(ssn, job, ssn.reclaimable) != Signatures().of(ssn, job, ssn.reclaimable):
                Checked.wrong.append(f"{job} asks for something else")
        Checked.kept += sum(len(jobs) for queue, jobs in before.items() if self._found.get(queue) is jobs)
        return iter(kept)


@pytest.mark.inside
@pytest.mark.parametrize("conf", CONFIGURATIONS)
def test_who_is_kept_is_who_is_found_among_all(conf: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(reclaim, "EligibleJobs", Checked)
    monkeypatch.setattr(preempt, "EligibleJobs", Checked)
    monkeypatch.setattr(Checked, "kept", 0)
    monkeypatch.setattr(Checked, "wrong", [])

    @settings(examples(10), suppress_health_check=[HealthCheck.too_slow])
    @given(situations(conf))
    def play(situation: Situation) -> None:
        situation.world().play(6)

        assert not Checked.wrong

    play_until(play, lambda: Checked.kept)


def test_what_changes_after_a_look_counts_in_the_next_session() -> None:
    world = LiveWorld(CAPACITY)
    world.nodes(1, cpu=2)
    world.queue("ours", deserved={"cpu": 1})
    world.gang("first", cpu=1, queue="ours", min_resources=None)
    world.gang("second", cpu=1, queue="ours", min_resources=None)
    eligible, found = EligibleJobs(reclaimers), []
    for number in range(2):
        ssn = world.open()
        world.scheduler.actions[0].execute(ssn)
        found.append([job.name for job in jobs_of(eligible.find(ssn, claims_rest_on(ssn)))])
        if not number:
            statement = ssn.statement()
            statement.allocate(world.task("first-0"), ssn.nodes["n-0"])
            statement.commit()
        ssn.close()

    assert found == [["first", "second"], []]


@pytest.mark.parametrize("are_all_asked", [False, True])
def test_what_a_job_asks_for_follows_its_pods(are_all_asked: bool) -> None:
    world = LiveWorld(CAPACITY)
    world.nodes(1, cpu=2)
    world.queue("ours", deserved={"cpu": 2})
    world.gang("first", pods=2, min_member=1, cpu=1, queue="ours", min_resources=None)
    eligible, asked = EligibleJobs(reclaimers), []
    for _ in range(2):
        ssn = world.open()
        world.scheduler.actions[0].execute(ssn)
        jobs = eligible.everybody(ssn) if are_all_asked else eligible.find(ssn, claims_rest_on(ssn))
        asked += [eligible.signatures.of(ssn, job, ssn.reclaimable) for job in jobs_of(jobs)]
        ssn.close()
        if len(asked) == 1:
            world.delete(next(pod for pod in world.of("Pod") if pod["metadata"]["name"] == "first-1"))

    assert len(set(asked)) == len(asked) == 2


def test_in_a_trial_nobody_goes_for_those_who_are_kept_waiting() -> None:
    world = LiveWorld(CAPACITY)
    world.priority_class("high", 1)
    world.nodes(1, cpu=2)
    world.running("low", cpu=2, on="n-0")
    world.play(2)
    world.gang("other", cpu=2, priority_class="high", phase="Inqueue")
    world.gang("mine", cpu=2, phase="Inqueue")
    world.sync()
    life = Life(world.cache, world.scheduler)
    life.turn_of(world.job("mine"))

    outcome(life, "default/mine")

    assert not life.evicted
