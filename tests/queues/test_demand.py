"""Shares, limits and reasons agree on what a job needs."""

from tests.support.mixed_gpus import GPU, Mixed
from vcsched.queues.demand import needs_of
from vcsched.simulator.world import role


def test_a_gang_borrows_by_the_pods_that_its_roles_need_and_so_goes_after_an_owner():
    world = Mixed("capacity", evicts="", h100=1).teams(deserved={"cpu": 8}).teams("c", deserved={GPU: 8})
    roles = {"loader": role(1, min_member=0), "worker": role(1, min_member=1, requests={GPU: 8})}
    world.get("Queue", "a")["spec"] |= {"priority": 1, "deserved": {"cpu": "8", GPU: "1"}}
    world.add_job("a-gang", gpus=0, roles=roles, min_member=1, min_resources=None)

    world.submit("c-owner")

    assert world.placed("c-owner") == 1


def test_an_elastic_gang_needs_no_other_pod_in_place_of_a_pipelined_one():
    world = Mixed(h100=1).teams()
    world.add_job("a-gang", pods=6, min_member=3, gpus=1, phase="Inqueue")
    ssn = world.open()

    ssn.statement().pipeline(world.task("a-gang-0"), ssn.nodes["h100-0"])

    needs = needs_of(world.job("a-gang"))
    assert (needs.pods, needs.amounts[GPU]) == (2, 2000)
