"""How the history records a job that a rule of its queue has ended, whatever then happens to its owner."""

import pytest

from tests.history.gpus import GpuWorld, with_gpus
from tests.support.history.databases import SQLITE_ONLY
from tests.support.workloads.operators import made, pod
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of

pytestmark = [SQLITE_ONLY, pytest.mark.slow]

RULES = pytest.mark.parametrize(("rule", "reason"), [("Idle", "Idle"), ("TimeLimit", "DeadlineExceeded")])


@pytest.fixture
def world(engine, monkeypatch):
    return GpuWorld(engine, monkeypatch)


def mark(world, obj, rule):
    world.now += 3600
    stop = {"type": keys.STOPPED, "status": "True", "reason": rule, "lastTransitionTime": stamp_of(world.now)}
    world.set_status(obj, conditions=[stop])
    world.restart_history()
    world.now += 30


def suspend(world, job, is_suspended=True):
    job["spec"]["suspend"] = is_suspended
    world.upsert([job])


def ending(world):
    job = world.only_job()
    return job.state, job.reason, job.evictions


@RULES
@pytest.mark.parametrize("then", ["fails", "is suspended", "is suspended first", "is deleted"])
def test_a_job_has_failed_for_the_rule_that_ended_it(world, rule, reason, then):
    job, own = world.start()
    mark(world, own, rule)
    if then == "is suspended first":
        suspend(world, job)
    else:
        world.exit(own, 137, "Error", reason="DeadlineExceeded")
    if then == "fails":
        world.set_status(job, conditions=[{"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded"}])
    elif then == "is suspended":
        suspend(world, job)
    world.delete(own, *[job] * (then == "is deleted"))
    world.restart_history()

    assert ending(world) == ("Failed", reason, 0)
    assert [run.reason for run in world.ask("job", namespace="default", name="train").runs] == [reason]


@RULES
def test_a_notebook_keeps_its_end_although_its_pod_is_replaced_for_a_moment_until_it_is_used_again(world, rule, reason):
    notebook = made("kubeflow.org/v1", "Notebook", "lab", {})
    owner = made("apps/v1", "StatefulSet", "lab", {}, notebook)
    first, replacement, later = (pod("lab-0", with_gpus(), owner, {keys.NOTEBOOK_NAME: "lab"}) for _ in range(3))
    world.create(notebook, owner, first)
    mark(world, first, rule)
    world.exit(first, 137, reason="DeadlineExceeded")
    world.delete(first)
    world.create(replacement)
    world.now += 10
    world.delete(replacement)
    assert ending(world) == ("Failed", reason, 0)

    world.create(later)
    assert ending(world) == ("Running", "", 0)
    world.now += 3600
    world.delete(later)
    assert ending(world) == ("Completed", "", 0)


def test_a_job_that_completes_before_it_is_ended_has_completed(world):
    job, own = world.start()
    mark(world, own, "Idle")
    world.exit(own)
    world.set_status(job, conditions=[{"type": "Complete", "status": "True"}])

    assert ending(world) == ("Completed", "", 0)


def test_an_array_goes_on_without_its_idle_task(world):
    job, idle, other = world.start(pods=2, backoffLimitPerIndex=0)
    mark(world, idle, "Idle")
    world.exit(idle, 137, reason="DeadlineExceeded")
    assert world.only_job().state == "Running"

    world.exit(other)
    world.set_status(job, conditions=[{"type": "Failed", "status": "True", "reason": "FailedIndexes"}])

    assert ending(world) == ("Failed", "Idle", 0)
    assert "task 0" in world.only_job().message
