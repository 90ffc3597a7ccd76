"""The time that a job has used does not pass to another job."""

import pytest

from tests.policies.time_limits.playing import play, runs
from tests.support.e2e.daemon import CONFIGURATION
from tests.support.workloads.operators import made, pod, template
from tests.support.workloads.world import WorkloadWorld
from tests.system.week.faults.marks import require, setting_up
from vcsched.kube import keys

pytestmark = pytest.mark.slow


def submit(world, name):
    given = template() | {"metadata": {"annotations": {keys.GROUP_NAME: "group"}}}
    job = made("batch/v1", "Job", name, {"template": given})
    world.create(job, member := pod(f"{name}-0", given, job))
    return job, member


@pytest.mark.parametrize("first_minutes", [100, 130])
def test_a_new_job_in_the_podgroup_of_a_deleted_one_has_its_own_clock(first_minutes):
    world = WorkloadWorld(CONFIGURATION)
    world.nodes(1, cpu=8)
    world.queue("a", annotations={keys.DEFAULT_TIME_LIMIT: "2h"})
    world.gang("group", queue="a", pods=0, min_member=1)
    with setting_up():
        first, old = submit(world, "first")
        play(world, first_minutes)
        require(runs(old) == (first_minutes < 120), "the first job runs until its limit")
        world.delete(old)
        world.delete(first)
        play(world, 5)

        _, new = submit(world, "second")
        play(world, 60)

    assert runs(new)


@pytest.mark.parametrize("has_owner", [True, False])
def test_a_later_job_has_the_default_although_the_failed_pod_of_a_stopped_one_remains(has_owner):
    def start(name, **annotations):
        given = template() | {"metadata": {"annotations": {keys.GROUP_NAME: "group"}}}
        job = made("batch/v1", "Job", name, {"template": given}, annotations=annotations) if has_owner else None
        world.create(*[job] * has_owner, member := pod(f"{name}-0", given, job))
        return job, member

    world = WorkloadWorld(CONFIGURATION)
    world.nodes(1, cpu=8)
    world.queue("a", annotations={keys.DEFAULT_TIME_LIMIT: "1h"})
    world.gang("group", queue="a", pods=0, min_member=1)
    first, old = start("first", **{keys.RUNNING_ESTIMATE: "90m"})
    play(world, 110)
    require(not runs(old), "the first job is stopped")
    old["status"]["phase"] = "Failed"
    world.upsert([old, *(job | {"spec": job["spec"] | {"activeDeadlineSeconds": 1}} for job in [first] * has_owner)])
    play(world, 5)

    _, new = start("second")

    play(world, 50)
    assert runs(new)
    play(world, 30)
    assert not runs(new)
