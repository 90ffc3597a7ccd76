"""Equal jobs share a shortage, and no job is told that of a different one."""

import pytest

from tests.reporting.gpu_cluster import H100, cluster
from vcsched.kube.keys import NVIDIA_GPU as GPU
from vcsched.reporting.findings import Findings


def backlog(**difference):
    """Return a full cluster in which two gangs wait for admission."""
    world = cluster((8, 1))
    world.running("large", on="a100", cpu=1, requests={GPU: 8})
    for name, options in {"first": {}, "second": difference}.items():
        world.gang(name, **{"pods": 2, "cpu": 1, "requests": {GPU: 4}} | options)
    world.play(2)
    return world


def shortages(world, *jobs):
    findings = Findings(world.scheduler.diagnoser.supply)
    return [findings.of(job)[1].shortage for job in jobs]


def test_equal_jobs_share_one_shortage():
    world = backlog()

    first, second = shortages(world, world.job("first"), world.job("second"))

    assert first is second
    assert first.sentence.endswith("this gang needs 8")


@pytest.mark.parametrize(
    "difference",
    [{"pods": 3}, {"requests": {GPU: 3}}, {"min_resources": {GPU: 9}}, {"node_selector": H100}, {"namespace": "other"}],
)
def test_a_different_job_has_its_own_shortage(difference):
    world = backlog(**difference)
    job = world.job("second", difference.get("namespace", "default"))

    first, second = shortages(world, world.job("first"), job)

    assert first.sentence != second.sentence == shortages(world, job)[0].sentence


def test_a_shared_shortage_follows_the_cluster():
    world = backlog()
    assert world.why("first").startswith("no GPU is free")

    world.node("new", cpu=16, resources={GPU: 1})
    world.play()

    assert world.why("second").startswith("1 of 17 GPUs free")
