"""Users and outcomes of the pods that launchers create."""

import pytest

from tests.support.history.databases import SQLITE_ONLY
from tests.support.history.world import HistoryWorld
from tests.support.workloads.operators import QUEUE, made, operate, pod, samples, template
from vcsched.kube import keys
from vcsched.simulator.storage.registry import stamp_of

pytestmark = SQLITE_ONLY

OOM = {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}


@pytest.fixture
def world(engine):
    world = HistoryWorld(engine)
    world.nodes(1, cpu=4)
    return world


def server(owner=None, label=keys.HUB_USER, **annotations):
    meta = {"annotations": {keys.HUB_USER: "Ada@example.com"} | annotations}
    return pod("jupyter", template() | {"metadata": meta}, owner, {label: "ada"})


def stop(world, obj):
    """Delete a pod whose container is killed at the end of its grace period."""
    obj["metadata"] |= {"deletionTimestamp": stamp_of(world.now), "deletionGracePeriodSeconds": 1}
    world.upsert([obj])
    world.restart_history()
    world.exit(obj, 137)
    world.delete(obj)


@pytest.mark.parametrize(
    ("label", "status", "ending"),
    [
        (keys.HUB_USER, {}, ("Completed", 0)),
        (keys.NOTEBOOK_NAME, {}, ("Completed", 0)),
        ("app", {}, ("Cancelled", None)),
        (keys.HUB_USER, {"phase": "Pending"}, ("Cancelled", None)),
        (keys.HUB_USER, {"containerStatuses": [{"name": "main", "state": OOM}]}, ("Failed", 137)),
        (keys.HUB_USER, {"conditions": [{"type": keys.DISRUPTION_TARGET, "status": "True"}]}, ("Failed", None)),
    ],
)
def test_a_session_that_is_stopped_while_it_serves_has_completed(world, label, status, ending):
    world.create(obj := server(label=label))
    world.set_status(obj, **status)

    stop(world, obj)

    assert (world.only_job().state, world.only_job().exit_code) == ending


@pytest.mark.parametrize(
    ("obj", "user"),
    [
        (server(), "Ada@example.com"),
        (server(**{keys.USER: "bob"}), "bob"),
        (server(made("batch/v1", "Job", "job", {})), ""),
    ],
)
def test_a_hub_names_the_user_of_a_pod_without_another_name_or_a_controller(world, obj, user):
    world.upsert([obj])

    assert world.only_job().user == user


@pytest.mark.parametrize("kind", samples())
def test_a_workload_is_billed_to_the_author_in_its_metadata(world, kind):
    workload, _ = samples()[kind]
    workload["metadata"]["annotations"][keys.USER] = "ada"
    world.queue("team")

    world.create(workload, *next(iter(operate(workload))))

    assert world.only_job().user == "ada"


def test_each_step_of_a_workflow_is_booked_to_its_own_queue(world):
    flow = made("flyte.lyft.com/v1alpha1", "FlyteWorkflow", "flow", {})
    for queue, code in ("prepare", 0), ("train", 1):
        world.queue(queue)
        world.create(step := pod(queue, template() | {"metadata": {"annotations": {QUEUE: queue}}}, flow))
        world.exit(step, code)

    assert sorted((job.kind, job.name, job.queue, job.state) for job in world.ask("jobs").jobs) == [
        ("FlyteWorkflow", "flow", "prepare", "Unknown"),
        ("FlyteWorkflow", "flow", "train", "Failed"),
    ]
