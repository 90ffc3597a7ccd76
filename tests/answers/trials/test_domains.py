"""Advice, plans and estimates for jobs with a topology name one domain."""

from functools import partial

import pytest
import yaml

from tests.support import racks
from tests.support.answers import estimates
from tests.support.answers.explaining import ask
from tests.support.answers.helps import helps
from tests.support.racks import RACK, WHOLE_NODE
from vcsched.answers.questions.node_map import nodes
from vcsched.answers.trials import plan
from vcsched.answers.trials.branch import Branch
from vcsched.cli.plan import job_lines
from vcsched.client.explain import podgroup
from vcsched.simulator.world import World

pytestmark = pytest.mark.slow

IN_A_RACK = {"annotations": {"vcsched.io/topology-required": RACK}, "min_resources": None, **WHOLE_NODE}


def test_advice_is_about_the_rack_that_lacks_least():
    world = racks.racks()
    racks.busy(world, "A0", "A1", "A2", "B1", "B2", "C0", "C1", "C2")
    world.gang("train", pods=4, **IN_A_RACK)
    world.session()

    assert helps(world, "train") == [
        "minMember 2 instead of 4",
        "2 more nodes like B0 in rack B",
        "wait for default/on-b1, default/on-b2 to end in rack B",
    ]


def test_further_nodes_join_a_hypernode():
    world = racks.switches()
    racks.gang(world, "train", 3, "rack", cpu=7, min_resources=None)
    world.session()

    assert "one more node like n0 in rack s0" in helps(world, "train")


def test_when_and_explain_name_the_domain():
    world = racks.racks()
    racks.busy(world, "A0", "C0", spec={"activeDeadlineSeconds": 90_000_000})
    world.gang("first", pods=4, spec={"activeDeadlineSeconds": 600}, **IN_A_RACK)
    racks.settle(world)
    world.gang("train", pods=4, **IN_A_RACK)
    world.session()

    assert estimates.ask(world, "train")["domain"] == "rack B"
    assert "domain rack B" in podgroup.lines(ask(world, "podgroup", "default/first"))


@pytest.mark.parametrize(("members", "said"), [(["A0", "B0"], "would start now in pair ab on"), (["A0"], "would wait")])
def test_plan_applies_the_hypernodes_of_the_file(members, said):
    world, file = racks.racks(more=racks.AWARE), World()
    world.session()
    file.hypernode("ab", 1, nodes=members, tier_name="pair")
    racks.gang(file, "train", 2, 1, **WHOLE_NODE)
    manifest = yaml.safe_dump_all(obj for obj in file.objects() if obj["kind"] in ("HyperNode", "PodGroup", "Pod"))

    planned = Branch(partial(plan.plan, world.cache, world.scheduler, {"manifest": manifest})).answer(60.0)

    assert said in next(job_lines(planned, False))


@pytest.mark.parametrize(
    ("make", "by", "node", "domain"),
    [
        (racks.switches, "", "n2", "s6 / s4 / rack s1"),
        (racks.switches, "tier:2", "n7", "s6 / block s5"),
        (racks.switches, "tier:2", "control-plane", ""),
        (partial(racks.racks, more=racks.LEVELS), "", "C1", "2 / rack C"),
        (racks.racks, RACK, "C1", "C"),
    ],
)
def test_nodes_are_grouped_by_hypernodes_levels_or_a_label(make, by, node, domain):
    world = make()
    world.session()

    shown = nodes(world.cache, world.scheduler, {"by": by})

    assert shown["domain"][shown["name"].index(node)] == domain
