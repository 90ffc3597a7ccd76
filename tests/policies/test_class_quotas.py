"""A ResourceQuota for a priority class also limits the class of a PodGroup whose pods have a lower one."""

import pytest

from tests.support.actions.playing import LiveWorld
from tests.system.week.cluster.scheduler import CONFIGURATIONS


def limited(hard, used=None, operator="In", classes=("top",)):
    world = LiveWorld(CONFIGURATIONS["shipped"])
    world.nodes(1, cpu=2)
    for name, value in ("low", 1), ("middle", 10), ("top", 100):
        world.priority_class(name, value)
    quota = world.quota("classes", hard)
    scope = {"scopeName": "PriorityClass", "operator": operator, "values": list(classes)}
    quota["spec"]["scopeSelector"] = {"matchExpressions": [scope]}
    quota["status"] = {"hard": quota["spec"]["hard"], "used": used or {}}
    return world


def submit(world, name, of_pods="low", pods=2, **options):
    world.gang(name, pods=pods, cpu=1, priority_class=of_pods, **options).group["spec"]["priorityClassName"] = "top"


@pytest.mark.parametrize(
    ("quota", "of_pods", "is_first"),
    [
        ({"hard": {"pods": 0}}, "low", False),
        ({"hard": {"pods": 0}, "operator": "NotIn", "classes": ["low"]}, "low", False),
        ({"hard": {"cpu": 1}}, "low", False),
        ({"hard": {"cpu": 2}, "used": {"cpu": "1"}}, "low", False),
        ({"hard": {"cpu": 2}}, "low", True),
        ({"hard": {"cpu": 2}, "used": {"cpu": "2"}}, "top", True),
        ({"hard": {"cpu": 2}, "used": {"cpu": "2"}, "classes": ["low", "top"]}, "low", True),
        ({"hard": {"requests.nvidia.com/gpu": 0}}, "low", True),
        ({"hard": {"pods": 0}, "classes": ["middle"]}, "low", True),
    ],
)
def test_a_job_overtakes_by_its_class_only_if_the_quota_covers_it(quota, of_pods, is_first):
    world = limited(**quota)
    world.gang("older", pods=2, cpu=1, namespace="other", priority_class="middle")
    submit(world, "job", of_pods)

    world.play(3)

    assert (world.placed("job"), world.placed("older")) == ((2, 0) if is_first else (0, 2))
    assert len(world.events("PriorityOverQuota")) == (not is_first)


def test_jobs_share_the_quota_over_a_restart_and_get_their_class_when_it_is_free():
    world = limited({"pods": 2})
    for name in "abc":
        submit(world, name)

    def priorities():
        world.play(2)
        return [world.job(name).priority for name in "bc"]

    assert priorities() == [1, 1]
    world.restart()
    assert priorities() == [1, 1]
    world.finish("a-0")
    world.finish("a-1")
    assert priorities() == [100, 1]
    world.take("ResourceQuota", "classes")
    assert priorities() == [100, 100]


@pytest.mark.parametrize(("pods", "priority"), [(0, 0), (1, 100)])
def test_a_forbidden_class_does_not_count_before_the_pods_exist(pods, priority):
    world = limited({"pods": pods}, {"pods": str(pods)})
    submit(world, "job", pods=0, min_member=1)

    world.play(2)

    assert world.job("job").priority == priority
    world.take("PodGroup", "job")
    world.play()


def test_a_running_job_gains_nothing_by_changing_to_a_forbidden_class():
    world = limited({"pods": 0})
    world.gang("job", cpu=1, priority_class="low")
    world.play(2)

    world.get("PodGroup", "job")["spec"]["priorityClassName"] = "top"
    world.show(world.get("PodGroup", "job"))
    world.play()

    assert (world.job("job").priority, world.placed("job")) == (1, 1)
