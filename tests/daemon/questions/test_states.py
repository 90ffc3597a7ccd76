"""The states of jobs that are suspended or have failed, and what they leave to others."""

from __future__ import annotations

from functools import partial
from typing import Any

import msgspec
import pytest

from tests.workloads.conftest import WorkloadWorld
from tests.workloads.operators import everything, indexed, job_set, made
from tests.workloads.test_captured import Replay
from vcsched.cli import jobs
from vcsched.cli.explain import podgroup
from vcsched.cli.when import _lines
from vcsched.daemon.questions import board
from vcsched.daemon.questions.explain import explain
from vcsched.daemon.questions.queues import queues
from vcsched.daemon.trials.branch import Branch
from vcsched.daemon.trials.listing import listing
from vcsched.daemon.trials.when import when
from vcsched.simulator.minting import owner_reference


@pytest.fixture
def world() -> WorkloadWorld:
    return WorkloadWorld()


def rows(world: WorkloadWorld, **args: Any) -> list[str]:
    answer = Branch(partial(listing, world.cache, world.scheduler, args)).answer(60.0)
    return [f"{each['kind']}/{each['name']} {each['state']}" for each in answer["jobs"]]


def test_a_suspended_workload_is_listed_once_and_only_for_those_who_may_see_it(world: WorkloadWorld) -> None:
    world.create(*(each for each in everything(job_set("a", ("w", 2, 2), suspend=True)) if each["kind"] != "Pod"))

    assert rows(world) == rows(world, state="Suspended") == ["JobSet/a Suspended"]
    assert rows(world, state="Pending") == rows(world, hidden={"default"}) == []
    assert [job["name"] for job in board.jobs(world.cache, world.scheduler, {"state": "suspended"})["jobs"]] == ["a"]


def test_a_job_that_has_completed_or_runs_in_another_cluster_does_not_wait_for_pods(world: WorkloadWorld) -> None:
    status = {"conditions": [{"type": "Complete", "status": "True"}]}
    world.create(made("batch/v1", "Job", "done", indexed(2)) | {"status": status})
    world.create(made("batch/v1", "Job", "far", indexed(2) | {"managedBy": "kueue.x-k8s.io/multikueue"}))

    assert rows(world) == []
    assert explain(world.cache, world.scheduler, {"kind": "job", "key": "default/done"}).state == "Completed"


@pytest.mark.parametrize("is_owner_first", [True, False])
def test_the_podgroup_of_a_suspended_job_takes_nothing_of_its_queue(world: WorkloadWorld, is_owner_first: bool) -> None:
    world.nodes(1, cpu=8)
    world.queue("small", capability={"cpu": 2})
    job = made("batch/v1", "Job", "a", indexed(2) | {"suspend": True})
    world.create(*[job] * is_owner_first)
    left = world.gang(
        f"podgroup-{job['metadata']['uid']}", pods=0, min_member=2, min_resources={"cpu": 2}, queue="small"
    )
    left.group["metadata"]["ownerReferences"] = [owner_reference(job)]
    world.session()
    world.create(job)

    world.gang("next", pods=2, cpu=1, queue="small")
    world.session()

    assert world.bound("next") == 2
    assert "Job/a Suspended" in rows(world)


def test_a_gang_whose_pods_have_all_failed_is_not_told_to_create_them(world: WorkloadWorld) -> None:
    world.nodes(1, cpu=8)
    for pod in world.gang("a", pods=2, cpu=1).pods:
        pod["spec"]["nodeName"], pod["status"]["phase"] = "n-0", "Failed"
    world.session()

    answer = explain(world.cache, world.scheduler, {"kind": "podgroup", "key": "default/a"})

    assert (answer.state, answer.why.sentence, rows(world)) == ("Failed", "it has failed", [])


def test_when_says_that_an_mpijob_has_completed_although_its_workers_run() -> None:
    replay = Replay("mpi-on-all-nodes")
    for stage in ("applied", "started", "launched"):
        replay.play(stage)
    replay.finish("a-launcher")
    world, status = replay.world, {"conditions": [{"type": "Succeeded", "status": "True"}]}
    world.create(replay.stages["applied"][0] | {"status": status})

    answer = Branch(partial(when, world.cache, world.scheduler, {"key": "default/a"})).answer(60.0)

    assert list(_lines(answer, False)) == ["default/a: it has completed"]


def explained(world: WorkloadWorld, kind: str) -> str:
    answer = explain(world.cache, world.scheduler, {"kind": kind, "key": "default/a"})
    return "\n".join(podgroup.lines(msgspec.to_builtins(answer)))


@pytest.mark.parametrize(
    ("owner", "said"),
    [
        ("batch.volcano.sh/v1alpha1", "a vcjob replaces failed pods only by a policy; without one, cancel it"),
        ("batch/v1", "it waits for a replacement"),
        ("", "nothing replaces a pod that has no controller; create it again"),
    ],
)
def test_a_gang_that_lacks_a_failed_pod_is_ahead_of_nobody(world: WorkloadWorld, owner: str, said: str) -> None:
    world.nodes(1, cpu=2)
    gang = world.gang("a", pods=2, cpu=1)
    for pod, phase in zip(gang.pods, ("Running", "Failed"), strict=True):
        pod["spec"]["nodeName"], pod["status"]["phase"] = "n-0", phase
    for each in (gang.group, *gang.pods) if owner else ():
        each["metadata"]["ownerReferences"] = [owner_reference(made(owner, "Job", "a", {}))]
    world.gang("next", pods=2, cpu=1)
    world.session()

    listed = Branch(partial(listing, world.cache, world.scheduler, {})).answer(60.0)["jobs"]

    assert {each["name"]: each["position"] for each in listed} == {"next": 1, "a": None}
    assert f"2 pods created, 1 placed, needs 2, 1 failed\nwhy    1 pod failed, and {said}" in explained(
        world, "podgroup"
    )


@pytest.mark.parametrize("phase", ["Running", "Succeeded"])
def test_an_array_shows_its_progress_also_between_two_tasks(world: WorkloadWorld, phase: str) -> None:
    world.nodes(1, cpu=8)
    job, pod = everything(made("batch/v1", "Job", "a", indexed(1) | {"completions": 6}))
    pod["spec"]["nodeName"], pod["status"] = "n-0", {"phase": phase}
    world.create(job, pod)
    world.create(job | {"status": {"succeeded": 1, "failedIndexes": "0,2-3"}})

    _, line = jobs._lines("default", Branch(partial(listing, world.cache, world.scheduler, {})).answer(60.0), False)

    assert (line.split()[2], line.split("  ")[-1].strip()) == ("Running", "1 of 6 tasks succeeded, 3 failed")
    assert "array  1 of 6 tasks succeeded, 3 failed" in explained(world, "job")


def test_a_queue_does_not_count_ended_jobs(world: WorkloadWorld) -> None:
    world.nodes(1, cpu=8)
    for phase in ("Running", "Succeeded", "Failed"):
        (pod,) = world.gang(phase.lower(), pods=1, cpu=1).pods
        pod["spec"]["nodeName"], pod["status"]["phase"] = "n-0", phase
    world.session()

    assert [each.jobs for each in queues(world.cache, world.scheduler, {}).queues] == [1]
    assert board.overview(world.cache, world.scheduler, {})["queues"]["jobs"] == [1]
    assert explain(world.cache, world.scheduler, {"kind": "queue", "key": "default"}).jobs == 1
