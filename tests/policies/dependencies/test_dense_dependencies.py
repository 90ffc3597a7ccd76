"""The work for the dependencies of a namespace grows no faster than their number. It is counted in lines of Python."""

import sys

import pytest

from tests.support.workloads.dependent_jobs import ended
from tests.support.workloads.operators import everything, indexed, made, pod, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube.keys import AFTER, GROUP_NAME
from vcsched.model.waiting.dependencies import BEHIND
from vcsched.policies.dependencies.waits import Dependencies


def job(name, *after):
    return made("batch/v1", "Job", name, indexed(1), annotations={AFTER: ",".join(after)} if after else {})


def stages(width):
    """Two stages of jobs, of which each waits for all of the stage before."""
    first = [f"first-{number}" for number in range(width)]
    jobs = [job(name, "failed") for name in first] + [job(f"last-{number}", *first) for number in range(width)]
    return [each for obj in jobs for each in everything(obj)]


def shared_name(width):
    """Many PodGroups have one owner, and as many jobs wait for that."""
    owner, objects = made("batch/v1", "Job", "shared", indexed(1)), []
    for name in map("part-{}".format, range(width)):
        group = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, {}, owner, annotations={AFTER: "failed"})
        objects += [group, pod(name, template() | {"metadata": {"annotations": {GROUP_NAME: name}}})]
    return [owner, *objects, *(each for number in range(width) for each in everything(job(f"last-{number}", "shared")))]


def lines_run(work):
    count = 0

    def trace(frame, event, _):
        nonlocal count
        count += event == "line"
        return trace

    before = sys.gettrace()
    sys.settrace(trace)
    try:
        work()
    finally:
        sys.settrace(before)
    return count


def lines_per_dependency(objects):
    """Return what one further waiting job costs in a namespace whose jobs are all stuck behind a failed one."""
    world, failed = WorkloadWorld(), ended(job("failed"), "Failed")
    world.create(failed, *objects)
    dependencies = world.cache.part(Dependencies)
    world.upsert(everything(job("further", "last-0")))

    lines = lines_run(dependencies.begin_session)

    assert world.gang_of("further-0").awaited.message is BEHIND
    return lines / sum(map(len, dependencies.waiting["default"].values()))


@pytest.mark.slow
@pytest.mark.parametrize(("shape", "width"), [(stages, 40), (shared_name, 80)])
def test_a_further_job_costs_no_more_for_each_dependency_in_a_larger_namespace(shape, width):
    assert lines_per_dependency(shape(width)) <= lines_per_dependency(shape(width // 2))
