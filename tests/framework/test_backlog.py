"""The work of admission follows what was freed, not the number of jobs that wait for it."""

import pytest

from tests.plugins.asking import world_with
from vcsched.framework.api import ABSTAIN, Arguments, Plugin


class Votes(Plugin):
    """Lists the jobs that are voted on."""

    def __init__(self):
        super().__init__(Arguments())
        self.jobs = []

    def open(self, ssn):
        ssn.job_enqueueable.add(self, lambda job: self.jobs.append(job.name) or ABSTAIN)


def full_cluster(sharing):
    """Return a world in which 4 jobs run and 30 wait for admission, and the running gangs."""
    world = world_with("gang", "predicates", sharing, actions="enqueue, allocate")
    world.node("n", cpu=4)
    running = [world.running(f"runs{number}", on="n", cpu=1) for number in range(4)]
    for number in range(30):
        world.gang(f"waits{number}", cpu=1)
    return world, running


@pytest.mark.parametrize("sharing", ["proportion", "capacity", "overcommit {overcommit-factor: 1}"])
def test_one_freed_slot_has_one_job_voted_on(sharing):
    world, running = full_cluster(sharing)
    plugins, votes = world.scheduler.plugins, Votes()
    plugins.insert(0, (plugins[0][0]._replace(plugin="votes"), votes))
    world.session()
    assert len(votes.jobs) == 30

    votes.jobs.clear()
    for obj in (*running[0].pods, running[0].group):
        world.delete(obj)
    world.session()

    assert votes.jobs == ["waits0"]
    assert world.bound("waits0") == 1


@pytest.mark.parametrize("sharing", ["proportion", "capacity"])
def test_a_job_that_waits_behind_admitted_ones_is_not_told_that_its_queue_has_used_its_share(sharing):
    world = world_with("gang", "predicates", sharing, actions="enqueue, allocate")
    world.node("n", cpu=4)
    world.gang("admitted", cpu=4, node_selector={"no": "node"})
    world.gang("waits", cpu=1)

    world.session()

    assert "cpu 4 of 4 used or promised to jobs admitted before; this pod needs 1" in world.why("waits")
