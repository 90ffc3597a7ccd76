"""The work of admission follows what was freed, not the number of jobs that wait for it."""

import random

import pytest

from tests.support.plugins.asking import world_with
from vcsched.framework.api import ABSTAIN, Arguments, Plugin
from vcsched.framework.orders import first_pending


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

    assert world.why("waits") == "idle resources are held for other jobs, which were admitted before"


@pytest.mark.slow
def test_the_first_pending_job_of_a_queue_is_found_from_the_cached_order():
    chance = random.Random(1)
    world = world_with("priority", "gang", "drf", "overcommit", "proportion", actions="enqueue, allocate")
    world.nodes(3, cpu=4)
    world.queue("other")
    world.priority_class("high", 100)
    gangs, compared = {}, 0

    def accepts(job):
        return not job.name.endswith("0")

    for step in range(12):
        for name in (f"job{step}-{number}" for number in range(3)):
            options = {"priority_class": "high"} if chance.random() < 0.3 else {}
            queue = chance.choice(["default", "other"])
            gangs[name] = world.gang(name, pods=chance.randint(1, 3), min_member=1, cpu=3, queue=queue, **options)
        world.session()
        gang = gangs.pop(chance.choice(list(gangs)))
        for obj in (*gang.pods, gang.group):
            world.delete(obj)

        ssn, expected = world.open(), {}
        for job in filter(accepts, {**ssn.cluster.waiting_admission, **ssn.cluster.placeable}.values()):
            if job.queue not in expected or ssn.job_less(job, expected[job.queue]):
                expected[job.queue] = job
        assert first_pending(ssn, accepts, lambda queue: True) == expected
        ssn.close()
        compared += len(expected)

    assert compared > 12
