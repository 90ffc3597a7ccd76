"""resource-strategy-fit, with the figures of spec 06 §10.6."""

import numpy as np
import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry, warnings_in
from vcsched.kube.keys import SCORING_TYPE, SCORING_WEIGHTS

NAME, GPU = "resource-strategy-fit", "nvidia.com/gpu"


def world_with(arguments):
    return SessionWorld(conf(["gang", entry(NAME, arguments)]))


def scores(world, pod):
    ssn = world.open()
    found = ssn.search.scores(ssn.search.ask(world.task(pod)), np.arange(len(ssn.nodes))).tolist()
    ssn.close()
    return pytest.approx(found)


def test_gpus_are_packed_by_the_longest_prefix():
    most, least = {"type": "MostAllocated"}, {"type": "LeastAllocated"}
    world = world_with({"resources": {"nvidia.*": least, "nvidia.com/*": most}})
    world.node("large", resources={GPU: 10})
    world.node("small", resources={GPU: 5})
    world.gang("job", pods=3, cpu=1, requests={GPU: 2})
    assert scores(world, "job-0") == [200, 400]
    world.session()
    assert list(world.binds().values()) == ["small", "small", "large"]


@pytest.mark.parametrize(("weights", "score"), [('{"cpu": 2}', 250), ("{", 0), ('{"cpu": -1}', 0)])
def test_a_pod_may_choose_its_own_strategy(weights, score):
    world = world_with({})
    world.node("n", cpu=4)
    world.gang("plain", cpu=1)
    world.gang("own", cpu=1, annotations={SCORING_TYPE: "MostAllocated", SCORING_WEIGHTS: weights})
    assert (scores(world, "plain-0"), scores(world, "own-0")) == ([750], [score])


def test_pods_avoid_nodes_with_scarce_resources():
    sra = {
        "enable": True,
        "resources": "x.io/t4, x.io/a10",
        "weight": 5,
        "resourceWeight": {"x.io/t4": 2, "x.io/a10": 3},
    }
    world = world_with({"resourceStrategyFitWeight": 0, "sra": sra})
    for name, devices in enumerate([{}, {"x.io/t4": 16}, {"x.io/a10": 16}, {"x.io/t4": 8, "x.io/a10": 16}]):
        world.node(f"n{name}", resources=devices)
    world.gang("plain", cpu=1)
    world.gang("t4", cpu=1, requests={"x.io/t4": 2})
    assert (scores(world, "plain-0"), scores(world, "t4-0")) == ([500, 300, 200, 0], [0, 300, 0, 0])


def test_cpu_is_kept_for_idle_gpus():
    world = world_with({"proportional": {"enable": True, "resources": GPU, "resourceProportion": {f"{GPU}.cpu": 8}}})
    world.node("n", cpu=74, memory="128G", resources={GPU: 8})
    for name in ("first", "second"):
        world.gang(name, cpu=8)
    world.session(2)
    assert (world.bound("first"), world.bound("second")) == (1, 0)
    world.gang("trains", cpu=1, requests={GPU: 1})
    world.session(2)
    assert (world.bound("trains"), world.bound("second")) == (1, 1)


@pytest.mark.parametrize(
    "arguments",
    [{"resources": "cpu"}, {"sra": True}, {"sra": {"enable": True}}, {"resources": {"*": {}, "cpu": {}}}],
)
def test_a_bad_argument_gives_one_warning_and_the_default(arguments, caplog):
    world = world_with(arguments)
    world.node("n", cpu=4)
    world.gang("job", cpu=1)
    assert scores(world, "job-0") == [750]
    assert len(warnings_in(caplog)) == 1
