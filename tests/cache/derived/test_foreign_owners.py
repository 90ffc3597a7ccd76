"""An owner reference may hold any uid. An owner in another namespace counts as absent."""

import pytest

from tests.support.workloads.dependent_jobs import ended, runs, submit
from tests.support.workloads.operators import indexed, made, pod, template
from vcsched.cache.gangs.job_states import state_of
from vcsched.cache.gangs.pod_owners import stated
from vcsched.cache.writes.evictions import EvictionRecords
from vcsched.kube.keys import AFTER, GROUP_NAME, KEEP_BROKEN_GANG, REPLACED_JOB
from vcsched.simulator.storage.registry import stamp_of

OTHER = "other"


@pytest.fixture(autouse=True)
def nodes(world):
    world.nodes(4, cpu=64, memory="256Gi")


def claiming(owner, name="copy", annotations=None, namespace=OTHER, **spec):
    """A PodGroup and its pod, by default in another namespace, which both name `owner` as their controller."""
    minimum = {"minMember": 1, "minResources": {"cpu": "1"}}
    group = made("scheduling.volcano.sh/v1beta1", "PodGroup", name, minimum, owner, namespace=namespace)
    given = template(**spec) | {"metadata": {"annotations": {GROUP_NAME: name} | (annotations or {})}}
    member = pod(name, given, owner)
    member["metadata"]["namespace"] = namespace
    return group, member


def test_a_running_pod_of_another_namespace_neither_releases_a_waiting_job_nor_learns_its_dependency(world):
    prepare, train = submit(world, "prepare"), submit(world, "train", "prepare")
    world.create(*claiming(train, annotations={AFTER: "x"}, nodeName="n-0"))

    train["metadata"]["labels"] = {"any": "change"}
    world.create(train)

    assert not runs(world, "train")
    assert not [each for each in world.writes if getattr(each, "namespace", "") == OTHER and "prepare" in repr(each)]
    world.create(ended(prepare))
    assert runs(world, "train")


def test_a_job_takes_neither_state_nor_annotations_from_an_owner_in_another_namespace(world):
    owner = made("batch/v1", "Job", "held", indexed(2) | {"suspend": True}, annotations={KEEP_BROKEN_GANG: "true"})
    world.create(owner)

    world.create(*claiming(owner))

    job, task = world.job("copy", OTHER), world.task("copy", OTHER)
    assert state_of(world.cache.cluster_state, job) == "Running"
    assert job.min_resources == {"cpu": 1000}
    assert stated(world.cache.cluster_state, task, KEEP_BROKEN_GANG, if_invalid=True) is None


@pytest.mark.parametrize(("namespace", "seconds"), [("default", None), (OTHER, 600)])
def test_the_estimate_of_a_vcjob_holds_only_in_its_namespace(world, namespace, seconds):
    vcjob = made("batch.volcano.sh/v1alpha1", "Job", "short", {"runningEstimate": "10m"}, namespace=namespace)

    world.create(vcjob, *claiming(vcjob))

    assert world.cache.cluster_state.lengths.declared_s(world.task("copy", OTHER)) == seconds


def test_a_job_of_another_namespace_cannot_spoil_the_place_that_a_replacement_takes(world):
    def waiting(owner, namespace="default", **annotations):
        objects = claiming(owner, "mine", annotations, namespace, cpu=1000)
        objects[0]["metadata"]["creationTimestamp"] = stamp_of(world.now)
        world.create(*objects)
        return objects

    old, submitted = made("example.com/v1", "Run", "mine", {}), world.now
    for namespace in ("default", OTHER):
        for each in waiting(old, namespace):
            world.delete(each)
        world.now += 5

    waiting(made("example.com/v1", "Run", "mine", {}), **{REPLACED_JOB: old["metadata"]["uid"]})

    assert world.job("mine").queued_since == submitted


def test_the_pause_after_a_reclaim_does_not_protect_a_job_of_another_namespace(world):
    winner = submit(world, "winner")
    world.create(*claiming(winner))
    ledger = EvictionRecords()

    ledger.won(world.gang_of("winner-0"), None, "loser", world.now)

    assert ledger.reclaim_pause(world.gang_of("winner-0"), "loser") is not None
    assert ledger.reclaim_pause(world.job("copy", OTHER), "loser") is None
