"""When a waiting job will start."""

import json
import signal
from datetime import UTC, datetime
from functools import partial
from typing import Any

import pytest

from tests.support.actions.protected_teams import GPU, Teams
from tests.support.answers.estimates import ample_time, ask
from tests.support.harness import SessionWorld
from tests.support.mixed_gpus import GUIDE, Mixed
from tests.support.workloads.operators import everything, indexed, made, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.answers.questions.deadlines import deadlines
from vcsched.answers.questions.maintenance import maintenance
from vcsched.answers.trials.branch import Branch, TookTooLongError
from vcsched.answers.trials.estimates import Estimates
from vcsched.answers.trials.listing import listing
from vcsched.answers.trials.run_times import RunTimes
from vcsched.answers.trials.simulated_cluster import SimulatedCluster
from vcsched.answers.trials.when import Future, when
from vcsched.cli import jobs
from vcsched.cli.when import _lines
from vcsched.kube.keys import MIN_RUNTIME, PREEMPTABLE

__all__ = ["ample_time"]

pytestmark = pytest.mark.slow


def full(world: SessionWorld, **seconds: int) -> None:
    """Nodes of one pod each, whose pods end after so many seconds."""
    for name, length in seconds.items():
        world.node(name, cpu=1)
        world.gang(f"on-{name}", pods=1, cpu=1, spec={"activeDeadlineSeconds": length}, min_resources=None)
    world.session()
    world.confirm()


def test_a_gang_starts_when_enough_pods_have_ended(world: SessionWorld) -> None:
    full(world, a=100, b=1000, c=5000)
    world.gang("pair", pods=2, cpu=1, min_resources=None)
    world.session()

    told = ask(world, "pair")

    assert told["seconds"] == pytest.approx(1000, rel=0.1)
    assert told["between"] == [told["seconds"]] * 2
    assert told["ground"] == {"ahead": 0, "ended": 2, "known": 2, "timer": False}


def test_a_pod_that_nobody_owns_is_known_by_its_own_name(world: SessionWorld) -> None:
    full(world, a=100)
    world.pod("solo", cpu=1)
    world.session()

    assert ask(world, "solo")["seconds"] == pytest.approx(100, rel=0.1)


def test_a_job_without_a_podgroup_is_known_by_its_own_name(world: SessionWorld) -> None:
    full(world, a=100)
    world.replica_set("web", 1, cpu=1)
    world.session()

    assert (ask(world, "web")["job"], ask(world, "web")["seconds"]) == ("default/web", 100)


def test_volumes_come_with_their_pods(world: SessionWorld) -> None:
    full(world, a=100)
    world.storage_class()
    length = {"activeDeadlineSeconds": 1000}
    world.gang("first", pods=1, cpu=1, min_resources=None, spec=length, claims={"scratch": {}})
    world.gang("second", pods=1, cpu=1, min_resources=None)
    world.session()

    assert ask(world, "second")["seconds"] == pytest.approx(1100, rel=0.1)


def test_who_is_ahead_starts_first(world: SessionWorld) -> None:
    full(world, a=100, b=1000)
    world.gang("first", pods=1, cpu=1, min_resources=None, spec={"activeDeadlineSeconds": 100_000})
    world.gang("second", pods=1, cpu=1, min_resources=None)
    world.session()

    assert ask(world, "second")["seconds"] == pytest.approx(1000, rel=0.1)
    assert ask(world, "second")["ground"]["ahead"] == 1


def test_where_nothing_is_known_the_range_is_wide(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.gang("runs", pods=1, cpu=1)
    world.session()
    world.confirm()
    world.now += 3600.0
    world.gang("waits", pods=1, cpu=1, min_resources=None)
    world.session()

    told = ask(world, "waits")

    assert told["between"][0] < told["seconds"] < told["between"][1]
    assert told["ground"]["known"] == 0


def test_what_can_never_start_has_no_time(world: SessionWorld) -> None:
    full(world, a=100)
    world.gang("large", pods=1, cpu=2, min_resources=None)
    world.session()

    assert ask(world, "large")["seconds"] is None
    assert ask(world, "nobody") is None
    assert ask(world, "on-a")["started"]


def test_where_too_little_is_known_nothing_is_promised(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.gang("runs", pods=1, cpu=1)
    world.session()
    world.confirm()
    world.gang("waits", pods=1, cpu=1, min_resources=None)
    world.session()

    told = Estimates().ask(world.cache, world.scheduler, {"key": "default/waits"}).answer(60.0)

    assert not told["reliable"]


def test_estimates_are_compared_with_what_came(world: SessionWorld) -> None:
    full(world, a=100, b=100, c=100, d=100, e=100, f=100)
    names = [f"w{number}" for number in range(6)]
    for name in names:
        world.gang(name, pods=1, cpu=1, min_resources=None)
    world.session()
    estimates = Estimates()

    def estimate(name: str) -> Any:
        answer = estimates.ask(world.cache, world.scheduler, {"key": f"default/{name}"}).answer(60.0)
        estimates.note(world.cache, world.scheduler, answer)
        return answer

    first = [estimate(name) for name in names]
    assert all(each["reliable"] and each["held"] == [0, 0] for each in first)
    world.now += 5000.0  # and nobody has ended

    later = estimate("w0")

    assert later["held"] == [0, 6]
    assert not later["reliable"]


@pytest.mark.parametrize(("first", "second", "seconds"), [(600, 9000, 600), (600, 300, None)])
def test_the_deadline_of_a_job_ends_its_pods_whether_they_run_or_wait(first, second, seconds) -> None:
    world = WorkloadWorld()
    world.nodes(1, cpu=1)
    for name, deadline in (("first", first), ("second", second)):
        job = made("batch/v1", "Job", name, {"activeDeadlineSeconds": deadline, "template": template()})
        job["status"] = {"startTime": datetime.fromtimestamp(world.now, UTC).isoformat()}
        world.create(job, made("v1", "Pod", f"{name}-0", template()["spec"], job) | {"status": {"phase": "Pending"}})

    told = ask(world, "second")

    assert (told["seconds"], told["between"]) == (seconds, [seconds] * 2)
    assert seconds or "activeDeadlineSeconds" in told["why"]["sentence"]


def test_a_scheduler_that_does_not_watch_jobs_lists_their_deadlines(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    job = made("batch/v1", "Job", "first", {"activeDeadlineSeconds": 600})
    job["status"] = {"startTime": datetime.fromtimestamp(world.now - 100, UTC).isoformat()}
    world.add(made("v1", "Pod", "p", template(nodeName="n-0")["spec"], job) | {"status": {"phase": "Running"}})
    world.gang("second", cpu=1, min_resources=None)
    world.session()
    pages = [{"metadata": {"continue": "next"}, "items": [made("batch/v1", "Job", "plain", {})]}, {"items": [job]}]

    args = {"key": "default/second", "deadlines": deadlines(lambda path, _: json.dumps(pages["next" in path]).encode())}

    assert Branch(partial(when, world.cache, world.scheduler, args)).answer(60.0)["seconds"] == 500


@pytest.mark.parametrize(("deadline", "ends"), [(600, []), (9000, [9000])])
def test_a_maintenance_interrupts_no_job_whose_deadline_comes_first(deadline, ends) -> None:
    world = WorkloadWorld()
    world.nodes(1, cpu=1)
    job = made("batch/v1", "Job", "first", {"activeDeadlineSeconds": deadline, "template": template()})
    job["status"] = {"startTime": datetime.fromtimestamp(world.now, UTC).isoformat()}
    world.create(job, made("v1", "Pod", "p", template(nodeName="n-0")["spec"], job) | {"status": {"phase": "Running"}})

    told = maintenance(world.cache, world.scheduler, {"nodes": ["n-0"], "start": world.now + 3600, "hidden": ()})

    assert [each["ends"] - world.now for each in told["interrupted"]] == ends


def test_jobs_that_still_run_lengthen_the_assumed_run_times() -> None:
    finished = [100.0 * number for number in range(1, 10)]

    assert RunTimes(finished, []).left_s("job", 0.0) == 500
    assert RunTimes(finished, [5000.0] * 6).left_s("job", 0.0) == 800


def test_a_pod_without_a_run_time_costs_only_the_jobs_that_wait_for_it_their_estimate(world: SessionWorld) -> None:
    gpu = {"nvidia.com/gpu": 1}
    world.nodes(1, cpu=8, resources=gpu)
    world.gang("trains", cpu=1, requests=gpu, spec={"activeDeadlineSeconds": 7200})
    world.gang("notebook", cpu=4)
    world.session()
    world.confirm()
    world.gang("for-gpu", cpu=1, requests=gpu, min_resources=None)
    world.gang("for-cpu", cpu=6, min_resources=None)
    world.session()

    for_gpu, for_cpu = (
        Estimates().ask(world.cache, world.scheduler, {"key": f"default/{name}"}).answer(60.0)
        for name in ("for-gpu", "for-cpu")
    )
    listed = Branch(partial(listing, world.cache, world.scheduler, {"start": "yes", "state": "Pending"})).answer(60.0)

    assert (for_gpu["seconds"], for_gpu["reliable"], for_cpu["reliable"]) == (7200, True, False)
    assert {each["name"]: each["startsInSeconds"] for each in listed["jobs"]} == {"for-gpu": 7200, "for-cpu": None}


def test_many_pods_that_end_close_together_share_a_session(
    world: SessionWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    full(world, **{f"n{second}": second for second in range(1, 61)})
    world.gang("wide", pods=40, cpu=1, min_resources=None)
    world.session()
    assert ask(world, "wide")["seconds"] == pytest.approx(40, rel=0.05)
    monkeypatch.setattr("vcsched.answers.trials.when.MANY_PODS", 60)

    sessions = Branch(lambda: list(Future(SimulatedCluster(world.cache, world.scheduler), 1.0, {}).sessions())).answer(
        60.0
    )

    assert len([passed for passed in sessions if passed <= 60]) == 5
    assert 40 <= ask(world, "wide")["seconds"] <= 55


@pytest.mark.parametrize("shortest_s", [20, 600])
def test_shared_sessions_do_not_add_up_to_a_later_start(
    world: SessionWorld, monkeypatch: pytest.MonkeyPatch, shortest_s: int
) -> None:
    lengths = [round(shortest_s * 8 ** (number * 0.618 % 1)) for number in range(210)]
    ends = lengths[:10]
    full(world, **{f"n{number}": length for number, length in enumerate(ends)})
    for number, length in enumerate(lengths[10:]):
        world.gang(f"job-{number:03}", cpu=1, spec={"activeDeadlineSeconds": length}, min_resources=None)
        ends[ends.index(min(ends))] += length
    world.gang("last", cpu=1, min_resources=None)
    world.session()
    monkeypatch.setattr("vcsched.answers.trials.when.MANY_PODS", 10)

    assert ask(world, "last")["seconds"] == pytest.approx(min(ends), rel=0.05)


def test_a_simulation_that_runs_out_of_time_says_so(world: SessionWorld, monkeypatch: pytest.MonkeyPatch) -> None:
    full(world, a=100)
    world.gang("waits", cpu=1, min_resources=None)
    world.session()
    monkeypatch.setattr("vcsched.answers.trials.when.COURSE_S", 0.0)
    monkeypatch.setattr(SimulatedCluster, "session", lambda _: signal.pause())

    (line,) = _lines(ask(world, "waits"), wide=False)

    assert line.startswith("default/waits: no estimate; the simulation ran out of time")


@pytest.mark.parametrize("earlier_cpu", [1, 4], ids=["assumed", "learned from equal pods"])
def test_the_list_marks_only_the_start_that_is_guessed(world: SessionWorld, earlier_cpu: int) -> None:
    gpu = {"nvidia.com/gpu": 1}
    world.nodes(1, cpu=25, resources=gpu)
    earlier = [world.gang(f"earlier-{number}", cpu=earlier_cpu).pods[0] for number in range(5)]
    world.gang("trains", cpu=1, requests=gpu, spec={"activeDeadlineSeconds": 7200})
    world.gang("notebook", cpu=4)
    world.session()
    world.confirm()
    world.session()
    for pod in earlier:
        pod["status"] = {"phase": "Succeeded", "startTime": datetime.fromtimestamp(world.now - 3600, UTC).isoformat()}
    world.upsert(earlier)
    world.gang("for-gpu", cpu=1, requests=gpu, min_resources=None)
    world.gang("for-cpu", cpu=22, min_resources=None)
    world.session()

    listed = Branch(partial(listing, world.cache, world.scheduler, {"start": "yes", "state": "Pending"})).answer(60.0)

    lines = {line.split()[0]: line for line in jobs._lines("default", listed, False)}
    assert " in 2h" in lines["podgroup/for-gpu"]
    assert " in ~" in lines["podgroup/for-cpu"]


def behind_an_array(at_once, pods, succeeded):
    world, pod = WorkloadWorld(), template()
    world.nodes(2, cpu=1)
    pod["spec"]["activeDeadlineSeconds"] = 600
    array = made("batch/v1", "Job", "array", indexed(at_once, pod) | {"completions": 6})
    array["metadata"]["annotations"] = {"scheduling.volcano.sh/group-min-member": "1"}
    array["status"] = {"succeeded": succeeded}
    world.create(*everything(array))
    world.gang("later", pods=pods, cpu=1, min_resources=None)
    world.session()
    return world


@pytest.mark.parametrize("many_pods", [1000, 1], ids=["small cluster", "large cluster"])
@pytest.mark.parametrize(
    ("at_once", "pods", "succeeded", "seconds"), [(2, 2, 0, 1800), (2, 2, 2, 1200), (2, 1, 0, 600), (1, 2, 0, 600)]
)
def test_the_later_tasks_of_an_array_go_before_a_job_that_needs_more_than_one_of_them_frees(
    monkeypatch, many_pods, at_once, pods, succeeded, seconds
):
    monkeypatch.setattr("vcsched.answers.trials.when.MANY_PODS", many_pods)

    answer = ask(behind_an_array(at_once, pods, succeeded), "later")

    assert [answer["seconds"], *answer["between"]] == pytest.approx([seconds] * 3, rel=0.1)


def test_the_range_is_open_if_there_is_no_time_to_end_the_tasks_of_an_array_one_by_one(monkeypatch):
    class OnlyOnce(Branch):
        has_run = False

        def answer(self, *args):
            found = super().answer(*args)
            if OnlyOnce.has_run:
                raise TookTooLongError
            OnlyOnce.has_run = True
            return found

    monkeypatch.setattr("vcsched.answers.trials.when.MANY_PODS", 1)
    monkeypatch.setattr("vcsched.answers.trials.when.Branch", OnlyOnce)

    answer = ask(behind_an_array(2, 2, 0), "later") | {"reliable": True}

    assert next(_lines(answer, False)).endswith("between 10m and an unknown time")


def test_a_job_starts_when_the_minimum_run_time_of_pods_that_never_end_is_over():
    world = Teams()
    service = world.gang("service", queue="a", pods=4, min_member=1, requests={GPU: 2}, annotations={MIN_RUNTIME: "1h"})
    for pod in service.pods:
        pod["metadata"]["ownerReferences"] = [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "s", "uid": "s"}]
    world.wait()
    world.submit("owner", "b", 1)

    assert ask(world, "owner")["seconds"] == pytest.approx(3600, rel=0.02)
    world.wait(minutes=60)
    assert world.placed("owner") == 1


@pytest.mark.parametrize(
    ("protection", "line"),
    [
        ({MIN_RUNTIME: "1h"}, " starts in about 52m, or sooner if pods with unknown run times end"),
        ({PREEMPTABLE: "false"}, ": no estimate; it depends on pods with unknown run times"),
    ],
)
def test_a_new_cluster_gives_the_latest_start_where_there_is_one(protection, line):
    world = Mixed(conf=GUIDE, evicts="reclaim,", h100=2).teams()
    for name in "a0", "a1":
        world.add_job(name, annotations=protection)
    world.wait()
    world.submit("b")

    answer = Estimates().ask(world.cache, world.scheduler, {"key": "default/b"}).answer(60.0)

    assert next(_lines(answer, False)).startswith(f"default/b{line}")
    world.now += answer["withinSeconds"] or 86400
    world.play_until_quiet()
    assert world.placed("b") == (MIN_RUNTIME in protection)


def test_a_job_whose_victims_terminate_starts_within_their_grace_period():
    world = Mixed(conf=GUIDE, evicts="reclaim,", h100=2).teams()
    world.leave_after = None
    for number in range(8):
        world.add_job(f"a{number}", gpus=2)
    world.play(2)
    world.add_job("b")
    world.play(2)

    answer = Estimates().ask(world.cache, world.scheduler, {"key": "default/b"}).answer(60.0)

    assert next(_lines(answer, False)).startswith("default/b starts in about 30s")


def test_evicted_jobs_teach_no_run_times():
    world = Mixed(conf=GUIDE, evicts="reclaim,", h100=2).teams()
    world.leave_after = None
    world.submit("a", gpus=1, jobs=16)
    world.submit("b")
    for victim in world.victims():
        world.finish(victim, failed=True)
    world.submit("b-more")

    answer = Estimates().ask(world.cache, world.scheduler, {"key": "default/b-more"}).answer(60.0)

    assert (len(world.victims()), answer["learnedFrom"], answer["reliable"]) == (8, 0, False)
