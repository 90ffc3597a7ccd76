"""usage: the filter, the estimates for new pods, and what happens when loads change or grow stale."""

from collections import Counter
from datetime import UTC, datetime

import numpy as np
import pytest

from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry, warnings_in
from vcsched.conf.arguments import Arguments
from vcsched.kube.link import Measured
from vcsched.model.load import NodeLoad
from vcsched.plugins.usage.estimator import Estimator


def measured(arguments=None, **cpu):
    world = SessionWorld(conf(["gang", entry("usage", {"memory.weight": 0, **(arguments or {})})]))
    for name in cpu:
        world.node(name, cpu=10)
    world.sync()
    report(world, **cpu)
    return world


def report(world, **cpu):
    world.cache.link.put(Measured({name: NodeLoad(n, 0.0, world.now) for name, n in cpu.items() if n is not None}))
    world.cache.drain()


def scores(world):
    if "default/probe" not in world.cache.cluster_state.jobs:
        world.gang("probe", cpu=1, gates=["hold"])
    ssn = world.open()
    found = ssn.search.scores(ssn.search.ask(world.task("probe-0")), np.arange(len(ssn.nodes))).tolist()
    ssn.close()
    return pytest.approx(found)


def test_new_pods_count_before_they_are_measured():
    world = measured(idle=0, busy=30)
    world.gang("job", pods=8, cpu=1)
    world.session()
    assert Counter(world.binds().values()) == {"idle": 6, "busy": 2}


def test_an_estimate_ends_when_the_pod_has_run_for_one_interval():
    world = measured(n=10)
    (pod,) = world.running("new", on="n", cpu=2).pods
    pod["status"]["startTime"] = datetime.fromtimestamp(world.now, UTC).isoformat()
    assert scores(world) == [500 * (1 - 0.1 - 0.14)]
    world.now += 31
    assert scores(world) == [450]


def test_a_gang_that_does_not_fit_leaves_no_estimate():
    world = measured(n=10)
    world.gang("too-big", pods=11, cpu=1)
    world.session()
    assert scores(world) == [450]


@pytest.mark.parametrize("how", ["falls", "grows stale"])
def test_a_job_waits_for_an_overloaded_node_until_its_load(how):
    world = measured(n=81)
    world.gang("job", cpu=1)
    world.session(2)
    assert "the CPU load of the node exceeds the upper limit" in world.why("job")
    if how == "falls":
        report(world, n=80)
    else:
        world.now += 301
    world.session()
    assert world.bound("job") == 1


def test_a_node_without_data_is_not_taken_for_idle_and_one_that_is_left_out_keeps_its_load():
    world = measured(unknown=None, known=70, other=75)
    report(world, other=50)
    assert scores(world) == [0, 150, 250]


def test_a_source_that_knows_no_node_is_reported_once(caplog):
    world = measured(n=None)
    report(world, **{"10.0.0.1": 5})
    (warning,) = warnings_in(caplog)
    assert "must be the node's name" in warning


@pytest.mark.parametrize(
    ("limit", "request_ratio", "burst_ratio", "load", "expected"),
    [
        (2, 1, 0, 0, 500),
        (2, 0, 0, 0, 0),
        (2, 1, 1, 0, 2000),
        (2, 0.5, 0.2, 0, 550),
        (0.6, 1, 0, 0.6, 600),
        (0, 1, 1, 1, 500),
    ],
)
def test_the_estimate_lies_between_nothing_and_the_limit(limit, request_ratio, burst_ratio, load, expected):
    world = SessionWorld()
    world.pod("p", cpu=0.5)["spec"]["containers"][0]["resources"]["limits"] = {"cpu": str(limit)}
    world.sync()
    estimator = Estimator(Arguments({"request_ratio": request_ratio, "burst_ratio": burst_ratio}))
    assert estimator.of(world.task("p"), load)[0] == pytest.approx(expected)


@pytest.mark.parametrize(
    ("cpu", "memory", "expected"), [(500, 300, (500, 300)), ("1", "1Gi", (1000, 1024)), ("-1", "bad", (250, 200))]
)
@pytest.mark.parametrize("claims", [{}, {"devices": ["gpu"]}, {"claims": ["data"]}], ids=["none", "device", "volume"])
def test_a_pod_without_requests_has_a_fixed_estimate(cpu, memory, expected, claims):
    world = SessionWorld()
    world.device_class()
    world.devices("", 1)
    world.resource_claim("gpu")
    world.pod("p", **claims)
    world.sync()
    found = Estimator(Arguments({"be_cpu": cpu, "be_mem": memory})).of(world.task("p"), 0.0)
    assert (found[0], found[1] / 2**20) == expected
