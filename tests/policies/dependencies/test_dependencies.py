"""Jobs that wait for other jobs."""

import json
from pathlib import Path

import pytest

from tests.support.workloads.dependent_jobs import ended, pods_of, runs, submit
from tests.support.workloads.operators import everything, indexed, job_set, made, pod, samples, template
from vcsched.answers.recorder import Recorder
from vcsched.answers.trials.when import when
from vcsched.cache.gangs.lingering import OVERDUE_S
from vcsched.cli.replay.course import Course
from vcsched.cli.replay.sources import read
from vcsched.controllers.job.lifecycle import BY_POLICY
from vcsched.kube.keys import AFTER, AFTER_PROGRESS, GROUP_MIN_MEMBER, GROUP_NAME, REPLACED_JOB
from vcsched.kube.link import PodStatus
from vcsched.kube.write import overlay
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.simulator.storage.registry import stamp_of


@pytest.fixture(autouse=True)
def nodes(world):
    world.nodes(4, cpu=64, memory="256Gi")
    world.queue("team")


def remove(world, job):
    for each in [job, *pods_of(world, job["metadata"]["name"])]:
        world.delete(each)
    del world._owners[job["metadata"]["uid"]]


def why(world, name):
    return world.why(world.gang_of(f"{name}-0").name)


def restart(world):
    pods = {each["metadata"]["uid"]: each for each in world.made.values()}
    for write in world.of_type(PodStatus):
        overlay.pod_status(pods.get(write.uid, {}), write, stamp_of(world.now))
    world.restart()


@pytest.mark.slow
@pytest.mark.parametrize("kind", samples())
def test_every_kind_of_workload_starts_only_after_its_dependency(world, kind):
    first, workload = submit(world, "first"), samples()[kind][0]
    workload["metadata"].setdefault("annotations", {})[AFTER] = "first"

    assert world.create(*everything(workload)) == 2
    assert world.reason() == "it waits for first to succeed"
    assert world.create(ended(first)) == len(world.made)


@pytest.mark.parametrize("more", [{}, {GROUP_MIN_MEMBER: "2"}])
def test_a_template_carries_it_and_the_workload_overrides_that(world, more):
    job = submit(world, "next", given=template() | {"metadata": {"annotations": {AFTER: "typo", **more}}})
    assert not runs(world, "next")

    job["metadata"]["annotations"][AFTER] = ""

    assert world.create(job) == 2


def test_an_edit_of_a_vcjob_releases_it(world):
    vcjob = made("batch.volcano.sh/v1alpha1", "Job", "next", {}, annotations={AFTER: "typo"})
    spec = {"minMember": 1}
    world.create(
        vcjob, made("scheduling.volcano.sh/v1beta1", "PodGroup", "g", spec, vcjob, annotations={AFTER: "typo"})
    )
    assert world.job("g").phase == "Pending"

    vcjob["metadata"]["annotations"][AFTER] = ""
    world.create(vcjob)

    assert world.job("g").phase == "Inqueue"


@pytest.mark.slow
def test_a_vcjob_that_is_suspended_or_restarts_has_not_ended(world):
    world.create(vcjob := made("batch.volcano.sh/v1alpha1", "Job", "first", {}))
    submit(world, "next", "any:vcjob/first")

    for phase in ("Aborted", "Restarting", "Failed"):
        world.upsert([vcjob | {"status": {"state": {"phase": phase}}}])
        assert runs(world, "next") == (phase == "Failed")


def test_a_waiting_podgroup_takes_no_part_and_ages_from_its_release(world):
    first = submit(world, "first")
    world.gang("next", pods=4, cpu=60, queue="team", group_annotations={AFTER: "first"})
    world.session()
    world.now += 3600
    world.session(2)
    state = world.cache.cluster_state

    assert world.statuses()["default/next"].status.phase == "Pending"
    assert not state.queue_table.requested[:, state.queues["team"].row].any()
    assert world.marks()["default/next-0"].conditions[0].reason == "Dependency"
    world.create(ended(first))
    assert (world.bound("next"), world.job("next").created) == (4, world.now)


def test_the_reason_follows_a_dependency_that_is_suspended_fails_and_is_cancelled(world):
    submit(world, "other")
    first = submit(world, "first")
    submit(world, "next", "other,first")

    world.create(first | {"spec": first["spec"] | {"suspend": True}})
    assert why(world, "next") == "it waits for first to succeed (first is suspended), and for 1 more job"
    world.create(first)
    assert "suspended" not in why(world, "next")
    world.create(ended(first, "Failed"))
    assert "has failed; cancel that and submit it again" in why(world, "next")
    remove(world, first)
    world.session()
    assert "has failed; submit that again" in why(world, "next")


def test_a_suspension_is_named_all_along_a_chain_until_it_ends(world):
    submit(world, "other")
    first = submit(world, "a")
    submit(world, "b", "a")
    submit(world, "c", "b")

    world.create(first | {"spec": first["spec"] | {"suspend": True}})
    submit(world, "d", "other,any:c")

    assert why(world, "c") == "it waits for b to succeed (b depends on a, which is suspended)"
    assert why(world, "d") == "it waits for c to end (c depends on a, which is suspended), and for 1 more job"
    world.create(first)
    assert "suspended" not in why(world, "c") + why(world, "d")


def test_the_reported_reason_follows_a_suspension_within_seconds(world):
    first = submit(world, "a")
    submit(world, "b", "a")
    submit(world, "c", "b")

    for is_suspended in True, False:
        world.create(first | {"spec": first["spec"] | {"suspend": is_suspended}})
        world.now += 10
        world.create()

        assert ("suspended" in world.gang_of("c-0").verdict.sentence) == is_suspended


@pytest.mark.parametrize("fate", ["has failed", "was deleted"])
def test_a_bad_end_is_named_and_releases_only_those_that_take_any_end(world, fate):
    first = submit(world, "first")
    submit(world, "next", "first")
    submit(world, "tidy", "any:job/first")
    assert not runs(world, "tidy")

    world.upsert([ended(first, "Failed")] if fate == "has failed" else [])
    remove(world, first)
    world.session()
    world.now += 10

    assert runs(world, "tidy")
    assert f"first, which {fate}" in why(world, "next") == world.events("Dependency")[-1].message
    world.create(ended(submit(world, "first")))
    assert runs(world, "next")


@pytest.mark.parametrize(
    ("after", "said"),
    [
        ("typo", "typo, which does not exist"),
        ("jobset/other", "jobset/other, which does not exist"),
        ("next", "circular: next after next"),
        ("other", "circular: other after next after other"),
        ("a b\n", r"'a b\n' names no job"),
        ("a,", "'' names no job"),
        pytest.param("a," * 300, "the limit is 200", id="long"),
    ],
)
def test_a_wait_that_cannot_end_is_named(world, after, said):
    submit(world, "other", "next")
    submit(world, "next", after)

    assert [each for each in world.events("Dependency") if said in each.message and each.type == "Warning"]
    assert said in when(world.cache, world.scheduler, {"key": "default/next"}).why.sentence
    assert not runs(world, "next")


def test_a_dependency_that_is_replaced_has_not_ended(world):
    first = submit(world, "first")
    submit(world, "next", "any:first")
    remove(world, first)
    world.session()
    submit(world, "first")
    world.now += 60

    assert not runs(world, "next")


def test_a_name_of_two_jobs_needs_a_kind(world):
    world.create(ended(submit(world, "first")), job_set("first", ("a", 1, 1)))
    submit(world, "next", "first")

    assert "may be job/first or jobset/first" in why(world, "next")


def test_a_dependency_that_loses_its_pods_has_not_ended(world):
    submit(world, "first")
    submit(world, "next", "any:first")
    for each in pods_of(world, "first"):
        world.create(each | {"status": {"phase": "Failed"}})
    for each in pods_of(world, "first"):
        world.delete(each)

    assert not runs(world, "next")


def test_a_podgroup_and_a_pod_end_with_their_pods_although_these_are_removed_at_once(world):
    world.gang("group", cpu=1)
    world.create(alone := pod("alone", template()))
    submit(world, "next", "group,pod/alone")

    for each in (world.get("Pod", "group-0", "default"), alone):
        assert not runs(world, "next")
        world.upsert([each | {"status": {"phase": "Succeeded"}}])
        world.delete(each)

    assert runs(world, "next")


def test_a_success_outlasts_its_job_and_a_restart(world):
    first, second = submit(world, "first"), submit(world, "second")
    submit(world, "next", "first,second")
    world.upsert([ended(first)])
    remove(world, first)
    assert not runs(world, "next")

    restart(world)
    world.create(ended(second))

    assert runs(world, "next")


def test_a_job_that_has_started_is_not_held_again(world):
    job = submit(world, "next")
    job["metadata"]["annotations"][AFTER] = "typo"
    world.create(job)
    for each in pods_of(world, "next"):
        world.delete(each)

    assert world.create(*everything(job)) == 2


@pytest.mark.parametrize(("changes", "bound"), [({}, 1), ({"uid": "copied"}, 0), ({"met": 7}, 0)])
def test_only_a_jobs_own_readable_record_counts(world, changes, bound):
    world.gang("next", cpu=1, group_annotations={AFTER: "gone"})
    meta = world.get("PodGroup", "next", "default")["metadata"]
    record = {"formatVersion": 1, "uid": meta["uid"], "seen": ["gone"], "met": ["gone"], "released": 1.5}
    meta["annotations"][AFTER_PROGRESS] = json.dumps(record | changes)
    world.session()

    assert world.bound("next") == bound


def test_a_deadline_that_runs_meanwhile_is_named(world):
    submit(world, "first")
    submit(world, "next", "first", activeDeadlineSeconds=60)

    assert "activeDeadlineSeconds count meanwhile" in why(world, "next")


@pytest.mark.slow
def test_a_failure_is_named_down_a_chain_until_it_is_repaired(world):
    first = submit(world, "a")
    for name, after in (("b", "a"), ("c", "b"), ("d", "any:c")):
        submit(world, name, after)

    world.create(ended(first, "Failed"))
    assert why(world, "d").startswith("it waits for c, which cannot start: b waits for a, which has failed")
    assert "change b's annotation" in why(world, "c")

    remove(world, first)
    submit(world, "a")
    assert why(world, "d") == "it waits for c to end"


@pytest.mark.parametrize("flaw", ["", "larger", "renamed", "late", "invented", "taken"])
def test_only_a_true_replacement_has_the_place_of_a_job(world, flaw):
    full = submit(world, "full", given=template(64), parallelism=4, completions=4)
    old = submit(world, "mine", given=template(60))
    world.now += 5
    submit(world, "later", given=template(60), parallelism=3, completions=3)
    remove(world, old)
    world.now += 100 if flaw == "late" else 5
    claim = {"metadata": {"annotations": {REPLACED_JOB: "x" if flaw == "invented" else old["metadata"]["uid"]}}}
    if flaw == "taken":
        remove(world, submit(world, "mine", given=template(60) | claim))
    name = "other" if flaw == "renamed" else "mine"
    submit(world, name, given=template(61 if flaw == "larger" else 60) | claim)

    restart(world)
    remove(world, full)

    assert (runs(world, name), runs(world, "later")) == (not flaw, bool(flaw))


@pytest.mark.slow
def test_when_follows_a_chain(world):
    for name, after in (("a", None), ("b", "a"), ("c", "b")):
        submit(world, name, after, template(activeDeadlineSeconds=600))

    assert when(world.cache, world.scheduler, {"key": "default/c"}).seconds == 1200


def test_a_replay_keeps_the_order_and_forgets_what_ended_before_the_recording(world, tmp_path):
    world.create(ended(earlier := submit(world, "earlier")))
    submit(world, "first", "earlier", template(activeDeadlineSeconds=600))
    remove(world, earlier)
    submit(world, "next", "job/first,earlier")
    path = Path(Recorder(str(tmp_path)).begin(world.cache, world.scheduler, {"seconds": "60"}))

    course = Course(read(path, None), world.scheduler.configuration)
    list(course.run())

    assert sorted(course.started_s.values()) == [0, 600]


def test_nothing_is_kept_while_unused_or_written_while_idle(world):
    submit(world, "first")
    assert not world.cache.part(Dependencies).outcomes.names
    submit(world, "next", "first")
    written = len(world.writes)

    world.session(3)

    assert len(world.writes) == written


def test_a_vcjob_that_its_own_policy_aborted_has_failed(world):
    world.create(vcjob := made("batch.volcano.sh/v1alpha1", "Job", "side", {}))
    submit(world, "tidy", "any:side")
    submit(world, "next", "side")

    for phase in ("Aborting", "Aborted"):
        world.upsert([vcjob | {"status": {"state": {"phase": phase}, "controlledResources": {BY_POLICY: "true"}}}])
        assert runs(world, "tidy") == (phase == "Aborted")
    assert "side, which has failed; cancel that and submit it again" in why(world, "next")


@pytest.mark.parametrize("lingers", [False, True])
@pytest.mark.parametrize("fate", ["failed", "deleted", "deleted JobSet", "deleted with its PodGroup"])
def test_any_end_waits_for_terminating_pods_until_they_linger(world, fate, lingers):
    slow = job_set("slow", ("a", 1, 2)) if "JobSet" in fate else made("batch/v1", "Job", "slow", indexed(2))
    objects = list(everything(slow))
    if "PodGroup" in fate:
        name = f"podgroup-{slow['metadata']['uid']}"
        for each in objects[1:]:
            each["metadata"].setdefault("annotations", {}).update({GROUP_NAME: name, GROUP_MIN_MEMBER: "2"})
        objects.append(made("scheduling.volcano.sh/v1beta1", "PodGroup", name, {"minMember": 2}, slow))
    assert world.create(*objects) == 2
    submit(world, "next", "any:slow")
    for each in pods_of(world, "slow"):
        each["metadata"]["deletionTimestamp"] = stamp_of(world.now + 600)
        world.upsert([each])
    if fate == "failed":
        world.create(ended(slow, "Failed"))
    else:
        for each in [each for each in objects if each["kind"] != "Pod"]:
            world.delete(each)
            world._owners.pop(each["metadata"]["uid"], None)
    for _ in range(3):
        world.now += 200
        assert not runs(world, "next")

    if lingers:
        world.now += OVERDUE_S
    else:
        for each in pods_of(world, "slow"):
            world.delete(each)
    world.session()

    assert runs(world, "next")
