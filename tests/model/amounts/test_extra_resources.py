"""The cpu and memory that kube-scheduler books for a pod's DRA devices."""

import pytest

from tests.support.harness import SessionWorld


@pytest.mark.parametrize(("pod_level", "free"), [({}, 4), ({"cpu": "6"}, 2)])
def test_the_extra_resources_of_a_pod_are_not_given_away(pod_level, free):
    world = SessionWorld()
    world.node("n", cpu=8)
    pod = world.pod("other", node="n", cpu=1)
    pod["spec"] |= {"schedulerName": "default-scheduler", "resources": {"requests": pod_level}}
    world.session()
    extra = [{"containerName": "main", "requests": {"cpu": "1"}}, {"requests": {"cpu": "3"}}]
    pod["status"]["extraNodeAllocatableResources"] = extra
    world.upsert([pod])
    world.gang("job", pods=8, min_member=1, cpu=1)

    world.session()

    assert world.bound("job") == free
