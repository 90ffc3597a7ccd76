"""A job keeps its clock when its generated PodGroup arrives after its binds."""

from tests.support.mixed_gpus import Mixed
from vcsched.kube import keys


def test_a_late_podgroup_does_not_make_the_limit_a_new_one():
    world = Mixed(h100=1).teams("a", annotations={keys.DEFAULT_TIME_LIMIT: "20m"})
    pod = world.pod("one", cpu=1, annotations={keys.QUEUE_NAME: "a"})
    world.session()
    (task,) = world.cache.cluster_state.tasks.values()
    assert task.node is not None

    group = world.gang(task.job.name, queue="a", pods=0, min_member=1).group
    owner = {"apiVersion": "v1", "kind": "Pod", "name": "one", "uid": pod["metadata"]["uid"], "controller": True}
    group["metadata"]["ownerReferences"] = [owner]
    world.play(3)

    (task,) = world.cache.cluster_state.tasks.values()
    assert task.job.uid == group["metadata"]["uid"]
    assert task.limit_s <= 1200
