"""A setting that is changed on a running job takes effect, or gets the event `SettingIgnored`."""

import copy

import pytest

from tests.support.e2e.daemon import CONFIGURATION
from tests.support.workloads.operators import everything, indexed, job_set, made, template
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys
from vcsched.kube.link import Event
from vcsched.policies.edits.policy import EXPIRY_S, SETTLE_S

EDITS = {
    "queue": (keys.QUEUE_NAME, "other"),
    "minimum": (keys.GROUP_MIN_MEMBER, "1"),
    "estimate": (keys.RUNNING_ESTIMATE, "300m"),
    "min-runtime": (keys.MIN_RUNTIME, "60m"),
    "preemptable": (keys.PREEMPTABLE, "False"),
    "cooldown": (keys.COOLDOWN_TIME, "5m"),
    "force": (keys.SAFE_TO_FORCE_DELETE, "false"),
    "keep": (keys.KEEP_BROKEN_GANG, "true"),
    "work": (keys.WORK_KIND, "service"),
    "user": (keys.USER, "ada"),
    "sla": (keys.SLA_WAITING_TIME, "1h"),
}
ALL = " ".join(EDITS)
EDITS |= {"after": (keys.AFTER, "prepare"), "topology": (keys.TOPOLOGY_REQUIRED, "rack")}  # never for started pods
AS_SUBMITTED = {keys.GROUP_MIN_MEMBER: "2", keys.QUEUE_NAME: "mine", keys.SAFE_TO_FORCE_DELETE: "true"}


def start(kind):
    """Return a world in which a job of two pods runs, and the job's objects by their place."""
    world = WorkloadWorld(CONFIGURATION)
    world.node("n", cpu=8, labels={"rack": "a"})
    world.queue("mine")
    world.queue("other")
    given = template() | {"metadata": {"annotations": AS_SUBMITTED if kind == "submitted" else {}}}
    if kind == "jobset":
        objects = everything(job_set("train", ("workers", 1, 2)))
    else:
        objects = everything(made("batch/v1", "Job", "train", indexed(2, given)))
    pods = [each for each in objects if each["kind"] == "Pod"]
    owner = objects[0] if kind != "vcjob" else made("batch.volcano.sh/v1alpha1", "Job", "train", {})
    name = f"podgroup-{pods[0]['metadata']['ownerReferences'][0]['uid']}" if kind != "vcjob" else "train-group"
    spec = {"minMember": 2, "queue": "mine" if kind in ("submitted", "vcjob") else "default"}
    group = made(keys.SCHEDULING_API, "PodGroup", name, spec, objects[1] if kind == "jobset" else owner)
    for each in pods:
        each["metadata"]["annotations"][keys.GROUP_NAME] = name
        if kind == "vcjob":
            each["metadata"]["ownerReferences"] = group["metadata"]["ownerReferences"]
    assert world.create(*([owner, *pods] if kind == "vcjob" else objects), group) == 2
    return world, {"workload": [owner], "group": [group], "pods": pods}


def annotate(world, objects, key, text, part="annotations"):
    for obj in objects:
        stated = obj["metadata"].get(part, {}) | {key: text}
        obj["metadata"][part] = {name: value for name, value in stated.items() if value is not None}
    world.upsert(copy.deepcopy(objects))


def events(world):
    """Let edits become due, and return the events about them."""
    world.session()
    world.now += SETTLE_S
    world.session()
    return [each for each in world.of_type(Event) if each.reason == keys.REASON_SETTING_IGNORED]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("kind", "place", "ignored"),
    [
        ("submitted", "workload", "queue minimum estimate min-runtime preemptable cooldown force work sla"),
        ("submitted", "group", "queue minimum preemptable cooldown force work"),
        ("submitted", "pods", "queue minimum sla"),
        ("job", "workload", "minimum preemptable cooldown work"),
        ("job", "group", ALL),
        ("job", "pods", "minimum sla"),
        ("jobset", "workload", "preemptable cooldown work"),
        ("jobset", "pods", "minimum sla"),
        ("vcjob", "workload", ALL),
        ("vcjob", "group", "queue minimum preemptable cooldown work"),
        ("vcjob", "pods", "queue minimum sla"),
    ],
)
def test_exactly_the_edits_that_do_not_take_effect_get_an_event(kind, place, ignored):
    """No controller runs here, so nothing is copied from a workload to its PodGroup."""
    found = {}
    for name, (key, text) in EDITS.items():
        world, objects = start(kind)
        annotate(world, objects[place], key, text)
        if said := events(world):
            found[name] = sorted(each.about.uid for each in said)

    uids = sorted(each["metadata"]["uid"] for each in objects[place])
    assert list(found) == [*ignored.split(), "after", "topology"]
    assert found["topology"] == uids


def test_the_event_about_a_queue_says_how_to_move_the_job_and_that_moves_it():
    world, objects = start("submitted")
    (group,) = objects["group"]

    annotate(world, objects["workload"], keys.QUEUE_NAME, "other")

    (event,) = events(world)
    assert (event.about.kind, event.about.name, world.gang_of().queue_name) == ("Job", "train", "mine")
    assert event.message.startswith(f'{keys.QUEUE_NAME} is now "other", but "mine" applies.')
    assert event.message.endswith(f"This job has PodGroup {group['metadata']['name']}.")
    group["spec"]["queue"] = "other"
    world.upsert([group])
    assert (events(world), world.gang_of().queue_name) == ([event], "other")


def test_a_new_user_on_running_pods_frees_the_cap_of_the_old_one():
    world, objects = start("submitted")
    world.queue("capped", annotations={keys.MAX_JOBS_PER_USER: "1"})
    objects["group"][0]["spec"]["queue"] = "capped"
    annotate(world, objects["pods"] + objects["group"], keys.USER, "ada")
    given = template() | {"metadata": {"annotations": {keys.USER: "ada", keys.QUEUE_NAME: "capped"}}}
    assert world.create(*everything(made("batch/v1", "Job", "next", indexed(1, given)))) == 2

    annotate(world, objects["pods"], keys.USER, "bob")

    assert (world.create(), events(world)) == (3, [])


def test_an_edit_that_a_controller_passes_on_in_time_gets_no_event():
    world, objects = start("vcjob")
    annotate(world, objects["workload"], keys.MIN_RUNTIME, "1h")
    world.session()
    world.now += SETTLE_S / 2

    annotate(world, objects["group"], keys.MIN_RUNTIME, "1h")

    assert events(world) == []


def test_only_the_last_of_two_quick_edits_is_answered():
    world, objects = start("submitted")
    annotate(world, objects["workload"], keys.QUEUE_NAME, "other")
    world.session()

    annotate(world, objects["workload"], keys.QUEUE_NAME, "mine")

    assert events(world) == []


def test_a_removed_setting_gets_an_event_only_while_it_still_applies():
    world, objects = start("vcjob")
    for place in "group", "pods":
        annotate(world, objects[place], keys.MIN_RUNTIME, "1h")

    annotate(world, objects["group"], keys.MIN_RUNTIME, None)
    (event,) = events(world)
    annotate(world, objects["pods"], keys.MIN_RUNTIME, None)

    assert event.message.startswith(f'{keys.MIN_RUNTIME} was removed, but "1h" applies.')
    assert events(world) == [event]


def test_a_label_and_the_spec_of_a_podgroup_that_is_not_read_get_events():
    world, objects = start("job")
    objects["group"][0]["spec"]["queue"] = "other"

    annotate(world, objects["group"], keys.PREEMPTABLE, "false", part="labels")

    assert [each.message.split()[0] for each in events(world)] == [keys.PREEMPTABLE, "spec.queue"]


def test_an_invalid_value_gets_only_the_event_about_that():
    world, objects = start("job")

    annotate(world, objects["pods"][:1], keys.MIN_RUNTIME, "soon")

    assert events(world) == []
    assert [each.reason for each in world.of_type(Event) if "soon" in each.message] == [keys.REASON_INVALID]


def test_a_restart_sends_no_event():
    world, objects = start("submitted")
    for key, text in EDITS.values():
        for obj in *objects["workload"], *objects["group"]:
            obj["metadata"].setdefault("annotations", {})[key] = text

    world.restart()
    world.upsert([each for place in objects.values() for each in place])  # as from a second list

    assert events(world) == []


def test_a_standby_that_takes_over_does_not_answer_old_edits_again():
    world, objects = start("submitted")
    annotate(world, objects["workload"], keys.QUEUE_NAME, "other")

    world.now += EXPIRY_S + 1

    assert events(world) == []
