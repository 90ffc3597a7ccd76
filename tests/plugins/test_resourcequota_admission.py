"""`resourcequota` refuses what the API server's quota admission would refuse, and nothing else."""

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.situations.loading import conf_of, load

CASE = "quota-counts-a-pod-twice"
GPU = "nvidia.com/gpu"


def with_quota(hard, used=None, **spec):
    world = LiveWorld(conf_of(CASE))
    world.nodes(1, cpu=64, resources={GPU: 8})
    world.priority_class("high", 100)
    quota = world.quota("team", hard)
    quota["spec"] |= spec
    quota["status"] = {"hard": hard, "used": used or {}}
    return world


def gang(world, name, *, pods=4, created=0, **options):
    """A gang of pods of one CPU, of which only the first `created` exist."""
    for pod in world.gang(name, pods=pods, cpu=1, **options).pods[created:]:
        world.remove("Pod", pod["metadata"]["name"])


def is_admitted(world, name="job"):
    world.play()
    return world.job(name).phase != "Pending"


@pytest.mark.parametrize(("compatibility", "placed"), [("", 1), ("quotaAsWritten: true", 0)])
def test_a_pod_that_the_quota_has_charged_is_not_asked_for_again(compatibility, placed):
    world = load(CASE, compatibility=compatibility)

    world.play()

    assert world.placed("notebook") == placed


@pytest.mark.parametrize(("hard", "admitted"), [("4", True), ("3", False)])
def test_only_the_pods_yet_to_be_created_are_asked_for(hard, admitted):
    world = with_quota({"requests.cpu": hard}, {"requests.cpu": "3"})
    gang(world, "job", created=3)

    assert is_admitted(world) == admitted


def test_a_complete_gang_starts_under_a_quota_that_was_lowered():
    world = with_quota({"cpu": "1"}, {"cpu": "4"})
    gang(world, "job", created=4)

    assert is_admitted(world)


@pytest.mark.parametrize(
    ("name", "admitted"),
    [("cpu", False), ("requests.cpu", False), ("pods", False), ("count/pods", False), (f"requests.{GPU}", False),
     (GPU, True), ("limits.cpu", True), ("services", True)],
)  # fmt: skip
def test_names_mean_what_they_mean_to_the_api_server(name, admitted):
    world = with_quota({name: "3"})
    gang(world, "job", requests={GPU: 1})

    assert is_admitted(world) == admitted


def of_class(operator):
    return {
        "scopeSelector": {
            "matchExpressions": [{"scopeName": "PriorityClass", "operator": operator, "values": ["high"]}]
        }
    }


@pytest.mark.parametrize(
    ("scope", "options", "admitted"),
    [
        ({"scopes": ["BestEffort"]}, {}, True),
        ({"scopes": ["NotBestEffort"]}, {}, False),
        ({"scopes": ["Terminating"]}, {"created": 1}, True),
        ({"scopes": ["Terminating"]}, {"created": 1, "spec": {"activeDeadlineSeconds": 60}}, False),
        ({"scopes": ["NotTerminating"]}, {}, True),
        (of_class("In"), {"priority_class": "high"}, False),
        (of_class("In"), {"created": 1}, True),
        (of_class("NotIn"), {"created": 1}, False),
    ],
)
def test_a_quota_applies_only_to_the_pods_of_its_scopes(scope, options, admitted):
    world = with_quota({"pods": "2"}, **scope)
    gang(world, "job", **options)

    assert is_admitted(world) == admitted


def test_a_gang_admitted_earlier_keeps_its_part_until_its_pods_are_overdue():
    world = with_quota({"cpu": "6"})
    gang(world, "first")
    world.play()
    gang(world, "second")

    assert not is_admitted(world, "second")
    assert world.why("second").endswith(
        "another 4 promised, 4 asked (waiting pods count too); first goes first, and its pods do not all exist yet"
    )

    world.now += 300
    world.play()
    assert is_admitted(world, "second")
