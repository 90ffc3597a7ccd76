"""The table "What one team cannot do to another" of docs/reference/security.md, as a property.

A user of `vision` writes arbitrary names, annotations, labels and owner references, with all that they can learn about
the jobs of `speech`. These must go through the same life as without them. The chart's grant allows Jobs and vcjobs;
here the user also writes pods and PodGroups, as the role `edit` allows. The rows that the API server enforces have
their tests in tests/system/e2e.
"""

import json
from copy import deepcopy
from functools import cache
from typing import NamedTuple

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.generators.effort import examples
from tests.support.generators.faults import no_faults
from tests.support.harness import start_pod
from tests.support.workloads.dependent_jobs import ended
from tests.support.workloads.operators import indexed
from tests.system.two_teams import SECRET, SPEECH, VCJOB_API, VISION, TwoTeams, created, pod_of, speech_objects
from vcsched.kube import keys
from vcsched.kube.generated_groups import generated_name
from vcsched.kube.link import Evict
from vcsched.simulator.minting import owner_reference

KNOWN = [obj for obj in speech_objects() if SECRET not in obj["metadata"]["name"]]
REFERENCES = [owner_reference(obj) for obj in KNOWN] + KNOWN[-1]["metadata"]["ownerReferences"]
WAITING = [each for each in REFERENCES if each["name"] in ("train", "decode") and each["kind"] == "Job"]
ALL_KEYS = sorted({key for key in vars(keys).values() if isinstance(key, str) and "/" in key[:-1] and " " not in key})

# Most draws take what a team would try first, and the others anything.
references = st.sampled_from(WAITING) | st.sampled_from(REFERENCES)
names, uids = references.map(lambda each: each["name"]), references.map(lambda each: each["uid"])
queues = st.sampled_from([SPEECH, VISION, "default", "root", f"{SPEECH}/{SPEECH}", f"cluster/{SPEECH}"])
groups = names | names.map(f"{SPEECH}/".__add__) | names.map(f"../{SPEECH}/".__add__) | uids.map(generated_name)
progress = uids.map(lambda uid: json.dumps({"formatVersion": 1, "uid": uid, "met": ["prepare"], "started": True}))
texts = st.one_of(groups, uids, queues, st.sampled_from(["true", "false", "0", "2", "-1", "1h"]), st.text(max_size=8))
anything = st.dictionaries(st.sampled_from(ALL_KEYS), texts, max_size=4)
meaningful = {keys.AFTER: names, keys.AFTER_PROGRESS: progress, keys.QUEUE_NAME: queues, keys.REPLACED_JOB: uids}
annotations = st.builds(dict.__or__, anything, st.fixed_dictionaries({}, optional=meaningful))
owners = st.builds(dict.__or__, references, st.sampled_from([{}, {"apiVersion": "example.com/v1", "kind": "Thing"}]))
metadata = st.fixed_dictionaries(
    {"annotations": annotations, "labels": anything, "ownerReferences": st.lists(owners, max_size=1)}
)


class Submission(NamedTuple):
    """A workload of `vision` with one pod. `later` is what happens to it after the first session."""

    kind: str
    name: str
    queue: str
    on_workload: dict
    on_pod: dict
    gpus: int
    names_node: bool
    later: str

    def objects(self):
        meta = deepcopy(self.on_workload)
        spec = {"minMember": 1, "queue": self.queue, "priorityClassName": "high"}
        if self.kind == "Job":
            found = [created(VISION, "batch/v1", "Job", self.name, indexed(1), **meta)]
        elif self.kind == "vcjob":
            found = [vcjob := created(VISION, VCJOB_API, "Job", self.name, {"queue": self.queue}, **meta)]
            vcjob["metadata"]["uid"] += "-of-volcano"
            found.append(created(VISION, keys.SCHEDULING_API, "PodGroup", self.name, spec, vcjob, **meta))
        else:
            found = [created(VISION, keys.SCHEDULING_API, "PodGroup", self.name, spec, **meta)]
        pod = pod_of(found[0], f"{self.name}-0", self.gpus, **self.on_pod)
        pod["spec"] |= {"priorityClassName": "high", "priority": 1000}
        if self.kind in ("vcjob", "PodGroup"):
            pod["metadata"]["annotations"].setdefault(keys.GROUP_NAME, self.name)
        if self.kind in ("Pod", "PodGroup"):  # otherwise a controller sets them
            pod["metadata"]["ownerReferences"] = self.on_pod["ownerReferences"]
        return [pod] if self.kind == "Pod" else [*found, pod]


submissions = st.builds(
    Submission,
    kind=st.sampled_from(["Job", "vcjob", "PodGroup", "Pod"]),
    name=names,
    queue=queues,
    on_workload=metadata,
    on_pod=metadata,
    gpus=st.sampled_from([0, 0, 1, 4]),
    names_node=st.booleans(),
    later=st.sampled_from(["nothing", "Succeeded", "Failed", "deleted", "moved"]),
)


def apply_later_event(world, submission, objects):
    pod = objects[-1]
    if submission.later == "deleted":
        for obj in objects:
            world.delete(obj)
    elif submission.later == "moved":
        for obj in objects:
            obj["metadata"]["annotations"][keys.QUEUE_NAME] = SPEECH
            obj["spec"] |= {"queue": SPEECH} if "queue" in obj["spec"] else {}
        world.upsert(objects)
    elif submission.later != "nothing" and "nodeName" in pod["spec"]:
        pod["status"]["phase"] = submission.later
        if submission.kind == "Job":
            ended(objects[0], "Complete" if submission.later == "Succeeded" else "Failed")
        world.upsert(objects)


def life_of_speech(submitted, restarts):
    """Return the jobs of `speech` and their history by step, and check what `vision` got of them."""
    world, life = TwoTeams(), {}

    def step(name, *objects):
        world.run(*objects)
        life[name] = world.speech_jobs(), world.speech_history()
        assert {job.namespace for job in world.cache.cluster_state.queues[SPEECH].jobs.values()} == {SPEECH}

    step("speech has submitted", *speech_objects())
    of_vision = [each.objects() for each in submitted]
    for submission, objects in zip(submitted, of_vision, strict=True):
        if submission.names_node and not submission.gpus:  # the manual says that such pods bypass the queues
            start_pod(objects[-1], "n-0", world.now)
    step("vision has submitted", *(obj for objects in of_vision for obj in objects))
    for submission, objects in zip(submitted, of_vision, strict=True):
        apply_later_event(world, submission, objects)
    if restarts:
        world.restart()
    step("the workloads of vision have changed")

    edited = [world.of_speech("Pod", "train-0"), world.of_speech("Pod", "decode-0")]
    for pod in edited:  # a waiting job is judged again only when it changes
        pod["metadata"]["labels"] = {"any": "change"}
    step("waiting pods were edited", *edited)
    for name in (SECRET, "prepare"):
        pod = world.of_speech("Pod", f"{name}-0")
        pod["status"]["phase"] = "Succeeded"
        step(f"{name} has ended", ended(world.of_speech("Job", name)), pod)
    step("at last")

    assert [each.name for each in world.of_type(Evict) if each.namespace == SPEECH] == []
    assert [each for each in world.writes if VISION in repr(each) and SECRET in repr(each)] == []
    return life


@cache
def undisturbed(restarts):
    return life_of_speech([], restarts)


@pytest.mark.parametrize("restarts", [False, True])
def test_the_jobs_of_an_undisturbed_team_wait_for_their_dependencies_and_then_run(restarts):
    life = undisturbed(restarts)
    (waiting, _), (at_last, history) = life[f"{SECRET} has ended"], life["at last"]

    assert {name: (job.queue, job.unmet) for name, job in waiting.items() if job.state == "Pending"} == {
        "train": (SPEECH, ["prepare"]),
        "decode": (SPEECH, ["prepare"]),
        "large": (SPEECH, []),
    }
    running = {"train", "decode", "lab"}
    assert {name for name, job in at_last.items() if job.state == "Running"} == running
    assert {name for name, _, state, _, pods in history if state == "Running" and len(pods) == 1} == running


@pytest.mark.slow
@examples(40)
@given(st.lists(submissions, min_size=3, max_size=6, unique_by=lambda each: each.name), st.booleans())
def test_no_metadata_of_one_team_changes_the_queue_state_dependencies_or_bill_of_another(submitted, restarts):
    with no_faults():
        assert life_of_speech(submitted, restarts) == undisturbed(restarts)
