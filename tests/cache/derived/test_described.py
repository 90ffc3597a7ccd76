"""Kinds of owners that an administrator describes."""

import json
from unittest import mock

import pytest
import yaml

from tests.support.workloads.described_kinds import DOCUMENTED_KINDS, POOL, simulation
from tests.support.workloads.operators import pod, template
from tests.support.workloads.owned_jobs import planned
from vcsched.daemon.options.flags import read_options
from vcsched.kube.workloads import described, kinds


@pytest.fixture(autouse=True)
def _own_kinds():
    with mock.patch.dict(kinds.BY_NAME), mock.patch.dict(kinds.BY_KIND), mock.patch.dict(kinds.BY_LABEL):
        yield


def description(**changes):
    return json.dumps([DOCUMENTED_KINDS[0] | changes])


@pytest.mark.slow
@pytest.mark.parametrize("pools", [{"a": POOL}, [POOL | {"name": "a"}]], ids=["map", "list"])
@pytest.mark.parametrize("cpu", [2, 3])
def test_a_described_kind_starts_with_its_minimum_or_not_at_all(world, pools, cpu):
    described.register(description())
    obj, coordinator, workers = simulation(pools)
    world.nodes(1, cpu=cpu)
    world.session()

    assert planned(world, yaml.safe_dump(obj))[0]["starts"] == (cpu == 3)
    assert world.create(obj, coordinator) == (cpu == 3)
    assert world.create(*workers) == (3 if cpu == 3 else 0)


def test_a_label_leads_to_an_owner_whose_pods_have_no_roles(world):
    described.register(description(roleLabel="", ownerLabel="app", roles=[{"name": "all", "replicas": 3}]))
    world.nodes(1, cpu=2)
    assert world.create(simulation()[0], *(pod(name, template(), labels={"app": "sim"}) for name in "abc")) == 0

    world.nodes(1, cpu=1, prefix="more")
    assert world.create() == 3


def test_a_path_that_leads_nowhere_does_not_dissolve_the_gang(world):
    described.register(description(roles=[{"name": "coordinator", "replicas": "spec.sise"}]))
    world.nodes(1, cpu=2)

    assert world.create(*simulation()[:2]) == 0
    assert "Simulation default/sim: spec.sise is missing" in world.reason()


@pytest.mark.parametrize(
    ("given", "said"),
    [
        ("[{", "line 1"),
        ("kinds.yaml", "Expected `array`"),
        (description(rolelabel="x"), "unknown field `rolelabel`"),
        (description(plural="../secrets"), "$[0].plural"),
        (description(apiVersion="batch/v1", kind="Job"), "already known"),
        (description(ownerLabel="notebook-name"), "names another kind"),
        (description(roleLabel=""), "its kind a `roleLabel`"),
        (description(roles=[{"replicas": 1}]), "needs a name"),
        (description(roles=[{"name": "a", "replicas": ".spec.size"}]), "$[0].roles[0].replicas"),
        (description(roles=[{"name": "a", "replicas": 1, "later": True}]), "one has to come first"),
        (description(), "needs --gangs-from=owners"),
    ],
)
def test_a_bad_description_is_refused_at_the_start(capsys, given, said):
    with pytest.raises(SystemExit, match="2"):
        read_options("vc-scheduler", [f"--workload-kinds={given}"])

    assert said in capsys.readouterr().err


@pytest.mark.parametrize(
    ("right", "wrong", "said"),
    [
        ("spec.pools", "spec.pool", "it has no spec.pool"),
        (': "template"', ': "tmpl"', "tmpl of role a is no pod template"),
        ("example.com/role", "role", "the label role of a pod names none of its roles"),
    ],
)
def test_a_typing_error_is_reported_on_the_job(world, right, wrong, said):
    described.register(description().replace(right, wrong))
    world.create(*simulation()[:2])

    assert said in str(world.events())
