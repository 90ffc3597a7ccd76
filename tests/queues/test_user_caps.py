"""A Queue caps the GPUs and the running jobs of each user, and a job that waits for its cap harms no other."""

import gc

import pytest

from tests.queues.lab import GPUS, JOBS, WITH_EACH_PLUGIN, Lab
from tests.queues.reserving_conf import RESERVING
from tests.support.answers import estimates, plans
from tests.support.mixed_gpus import GPU, H100
from tests.support.podless_jobs import add_without_pods
from tests.system.week.clock import HOUR
from vcsched.answers.trials.never import never
from vcsched.kube import keys
from vcsched.model.waiting import codes, messages
from vcsched.queues.user_caps import UserCap

ample_time = estimates.ample_time
EITHER_CAP = pytest.mark.parametrize("caps", [{GPUS: "16"}, {JOBS: "2"}], ids=["gpus", "jobs"])


def lab(caps, plugin="proportion", **types):
    world = Lab(plugin, conf=RESERVING, **types or {"h100": 5})
    world.queue("a", annotations=caps, deserved={GPU: 16})
    world.queue("b", deserved={GPU: 16})
    return world


def at_cap(caps, plugin="proportion", **types):
    """Ann runs two jobs of 8 GPUs, the first of which ends after 1,000 seconds."""
    world = lab(caps, plugin, **types)
    world.submit("a-ann-short", spec={"activeDeadlineSeconds": 1000})
    world.submit("a-ann-long", spec={"activeDeadlineSeconds": 90_000})
    return world


@WITH_EACH_PLUGIN
@EITHER_CAP
@pytest.mark.parametrize("minimum", ["auto", None], ids=["at admission", "at placement"])
def test_a_job_beyond_the_cap_waits_until_its_user_frees_enough(plugin, caps, minimum):
    world = at_cap(caps, plugin)
    world.submit("a-ann-third", pods=2, gpus=4, min_resources=minimum)
    world.submit("a-bob-first", pods=2)
    world.submit("b-ann-elsewhere")

    cause = world.cause("a-ann-third")
    assert (cause.stage, cause.facts["user"], cause.facts["queue"]) == (codes.LIMIT, "user ann", "a")
    numbers = {"usage": f"{GPU} 16 (16 taken)", "needs": "8"} if GPUS in caps else {"limit": "2 jobs", "running": 2}
    assert numbers.items() <= cause.facts.items()
    assert world.running("a-ann-third", "a-bob-first", "b-ann-elsewhere") == [0, 2, 1]

    world.finish("a-ann-short-0")
    world.play(2)
    assert world.placed("a-ann-third") == 2


@EITHER_CAP
@pytest.mark.parametrize("minimum", ["auto", None])
def test_jobs_that_arrive_together_start_only_up_to_the_cap(caps, minimum):
    world = lab(caps)

    world.submit("a-ann-", jobs=5, min_resources=minimum)

    assert world.pods_by_type("a-ann") == {"h100": 2}


@WITH_EACH_PLUGIN
@EITHER_CAP
def test_the_cap_of_a_parent_covers_all_queues_below_it_and_a_child_can_only_narrow_it(plugin, caps):
    world = Lab(plugin, h100=5)
    world.queue("dept", annotations=caps)
    world.queue("a", parent="dept", annotations={GPUS: "8"})
    world.queue("b", parent="dept", annotations={GPUS: "99", JOBS: "99"})

    world.submit("a-ann-", jobs=2)
    world.submit("b-ann-", jobs=2, namespace="other")

    assert (world.pods_by_type("a-ann"), world.pods_by_type("b-ann")) == ({"h100": 1}, {"h100": 1})
    waiting = world.scheduler.diagnoser.diagnose(world.job("b-ann-1", "other"))
    assert waiting.causes[0].facts["queue"] == "dept (above b)"


def test_jobs_without_a_user_are_one_user_for_each_namespace_and_a_hub_names_its_users():
    world = lab({GPUS: "8"})
    for namespace in ("one", "two"):
        world.submit(f"a-{namespace}-", jobs=2, namespace=namespace, group_annotations=None)
    for name in ("ann-1", "ann-2", "bob-1"):
        marks = {keys.HUB_USER: name[:3], keys.QUEUE_NAME: "a"}
        world.pod(f"hub-{name}", namespace="one", requests={GPU: 8}, annotations=marks)

    world.wait()

    assert [world.pods_by_type(each)["h100"] for each in ("a-one", "a-two", "hub-ann", "hub-bob")] == [1, 1, 1, 1]


@WITH_EACH_PLUGIN
def test_a_cap_on_a_type_sends_further_pods_to_other_types(plugin):
    world = Lab(plugin, h100=3, t4=1).teams("a", annotations={GPUS: f"{H100}=8"})
    world.submit("a-ann-only", "h100", jobs=2)
    world.submit("a-ann-any", jobs=2)

    assert world.pods_by_type("a-ann") == {"h100": 1, "t4": 1}
    assert world.cause("a-ann-only1").facts["limits"] == f"{H100} 8"
    (note,) = [why for why in world.scheduler.diagnoser.diagnose(world.job("a-ann-any1")).notes if "used" in why.facts]
    assert (note.facts["queue"], note.facts["limit"], note.facts["used"]) == ("a (for user ann)", "8", "8")

    world.submit("a-bob-any")
    assert world.placed("a-bob-any") == 1


def test_a_cap_on_the_only_type_of_a_cluster_holds():
    world = lab({GPUS: f"{H100}=8"})

    world.submit("a-ann-", jobs=2)

    assert world.pods_by_type("a-ann") == {"h100": 1}


def test_gpus_that_are_claimed_through_dra_count():
    world = Lab().teams("a", annotations={GPUS: "2"})
    world.node("dra-0", cpu=8)
    world.device_class(extended_resource=GPU)
    world.devices("dra-0", 8)
    world.claim_template("one", count=1)
    for user in ("ann", "bob"):
        world.add_job(f"a-{user}-array", pods=3, min_member=1, gpus=0, devices={"gpu": "one"})

    world.session()

    assert (world.pods_by_type("a-ann"), world.pods_by_type("a-bob")) == ({"dra": 2}, {"dra": 2})


def test_an_array_is_one_job_and_a_service_is_none_but_its_gpus_count():
    world = lab({JOBS: "1", GPUS: "8"})
    serving = {"annotations": {keys.WORK_KIND: "service"}}
    world.submit("a-ann-server", gpus=2, **serving)
    world.submit("a-ann-array", pods=4, min_member=1, gpus=1)
    world.submit("a-ann-tiny", gpus=0, cpu=None, min_resources=None)
    world.submit("a-ann-replicas", pods=3, min_member=1, gpus=1, **serving)

    assert world.running("a-ann-server", "a-ann-array", "a-ann-tiny", "a-ann-replicas") == [1, 4, 0, 2]
    assert world.cause("a-ann-tiny").message is messages.OVER_USER_JOBS


@EITHER_CAP
def test_a_new_or_lowered_cap_ends_nothing_holds_after_a_restart_and_can_be_removed(caps):
    world = lab(None)
    world.submit("a-ann-", jobs=3)

    world.get("Queue", "a")["metadata"]["annotations"] = caps
    world.show(world.get("Queue", "a"))
    world.submit("a-ann-late")
    assert (world.victims(), world.placed("a-ann-late")) == ([], 0)

    world.restart()
    world.finish("a-ann-0-0")
    world.wait()
    assert (world.victims(), world.placed("a-ann-late")) == ([], 0)

    world.get("Queue", "a")["metadata"]["annotations"] = {}
    world.show(world.get("Queue", "a"))
    world.wait()
    assert world.placed("a-ann-late") == 1


@pytest.mark.parametrize("caps", [{GPUS: "cpu=1"}, {GPUS: "-1"}, {GPUS: f"{H100}|t4=0"}, {JOBS: "0"}, {JOBS: "1.5"}])
def test_an_unreadable_cap_starts_no_job(caps):
    world = lab(caps)

    world.submit("a-ann-", jobs=3)

    assert world.pods_by_type("a-ann") == {}


@pytest.mark.inside
def test_users_without_jobs_cost_no_memory():
    world = lab({GPUS: "8", JOBS: "1"})
    for number in range(5):
        world.submit(f"a-user{number}-", jobs=2, min_resources=None)
    for kind in ("Pod", "PodGroup"):
        for obj in list(world.of(kind)):
            world.delete(obj)
            world.remove(kind, obj["metadata"]["name"])

    world.play(3)

    gc.collect()
    state = world.cache.cluster_state
    assert not [each for each in gc.get_objects() if type(each) is UserCap and each._state is state]


# ------------------------------------------------------------------ admission


@EITHER_CAP
def test_jobs_without_pods_are_admitted_only_up_to_the_cap(caps):
    world = lab(caps, h100=3)
    for name in ("a-ann-0", "a-ann-1", "a-ann-2", "a-ann-3", "a-bob-0"):
        add_without_pods(world, name)

    world.play(3)

    assert [job.name for job in world.cache.cluster_state.jobs.values() if job.pending_phase] == ["a-ann-2", "a-ann-3"]
    assert world.cause("a-ann-2").message is messages.HELD_FOR_ADMITTED


@pytest.mark.parametrize(("cap", "phase"), [("24", "Pending"), ("16", "Inqueue")], ids=["for nodes", "for its cap"])
def test_an_admitted_job_takes_the_margin_of_a_full_cluster_unless_it_waits_for_its_cap(cap, phase):
    world = Lab(evicts="", h100=5).teams(annotations={GPUS: cap})
    for name, pods in ("a-ann-first", 2), ("a-eve-first", 2), ("a-joe-first", 1):
        world.submit(name, pods=pods)
    world.submit("a-ann-more", phase="Inqueue")

    world.submit("b-bob-first")

    assert world.job("b-bob-first").phase == phase


# ------------------------------------------------------------------ evictions


@WITH_EACH_PLUGIN
@EITHER_CAP
@pytest.mark.parametrize("minimum", ["auto", None])
def test_a_job_preempts_only_its_own_user_to_get_below_the_cap(plugin, caps, minimum):
    world = at_cap(caps, plugin)
    world.submit("a-bob-first")

    world.submit("a-ann-urgent", priority_class="high", min_resources=minimum)

    assert world.placed("a-ann-urgent") == 1
    assert [victim.split("-")[1] for victim in world.victims()] == ["ann"]


@WITH_EACH_PLUGIN
@pytest.mark.parametrize("caps", [{GPUS: "8"}, {JOBS: "1"}], ids=["gpus", "jobs"])
def test_a_job_at_its_cap_evicts_and_reserves_nothing_and_a_colleague_still_reclaims(plugin, caps):
    world = lab(caps, plugin, h100=4)
    world.submit("a-ann-first", priority_class="high")
    world.submit("b-eve-", jobs=3)
    world.submit("a-ann-more", jobs=3, priority_class="high", min_resources=None)
    world.now += HOUR
    world.wait()
    assert world.victims() == []
    assert [world.job(f"a-ann-more{number}").reserved for number in range(3)] == [None] * 3

    world.submit("a-bob-first")

    assert (world.placed("a-bob-first"), len(world.victims())) == (1, 1)


@pytest.mark.parametrize("caps", [{GPUS: "8"}, {JOBS: "1"}, {GPUS: f"{H100}=8"}], ids=["gpus", "jobs", "type"])
def test_a_backlog_beyond_the_cap_takes_no_share_from_other_queues(caps):
    world = lab(caps, h100=7)
    world.queue("c")
    world.submit("a-ann-", jobs=5, min_resources=None)
    world.submit("c-eve-", jobs=6)

    world.submit("b-bob-", jobs=6)

    assert [world.pods_by_type(queue)["h100"] for queue in "abc"] == [1, 3, 3]


# ------------------------------------------------------------------ reservations


@pytest.mark.parametrize("caps", [{GPUS: "16"}, {JOBS: "1"}], ids=["gpus", "jobs"])
def test_a_reserved_gang_keeps_its_cap_from_its_own_user_and_from_no_other(caps):
    world = lab(caps, h100=2, t4=2)
    world.submit("b-eve-long", "h100", spec={"activeDeadlineSeconds": 90_000})
    world.submit("a-ann-pair", "h100", pods=2)
    world.now += HOUR
    world.wait()
    assert world.job("a-ann-pair").reserved is not None

    world.submit("a-ann-later", "t4", spec={"activeDeadlineSeconds": 60})
    world.submit("a-bob-later", "t4")
    assert world.running("a-ann-later", "a-bob-later") == [0, 1]

    world.finish("b-eve-long-0")
    world.wait()
    assert world.placed("a-ann-pair") == 2


def test_a_gang_loses_its_reservation_when_it_no_longer_fits_the_cap():
    world = lab(None, h100=2)
    world.submit("b-eve-long", spec={"activeDeadlineSeconds": 90_000})
    world.submit("a-ann-pair", pods=2)
    world.now += HOUR
    world.submit("a-bob-later")
    world.submit("a-bob-last")
    assert world.job("a-ann-pair").reserved is not None

    world.get("Queue", "a")["metadata"]["annotations"] = {GPUS: "8"}
    world.show(world.get("Queue", "a"))
    world.wait()

    assert (world.job("a-ann-pair").reserved, world.pods_by_type("a-bob")) == (None, {"h100": 1})


# ------------------------------------------------------------------ questions


def test_submit_refuses_only_a_gang_that_exceeds_the_cap_alone():
    world = at_cap({GPUS: "16", JOBS: "2"})
    world.submit("a-ann-pair", pods=2)
    world.submit("a-bob-triple", pods=3)

    assert never(world.scheduler, world.job("a-ann-pair")) == ""
    assert never(world.scheduler, world.job("a-bob-triple")).startswith("queue a (for user bob) ")


@pytest.mark.slow
@EITHER_CAP
def test_when_and_plan_respect_the_cap(caps):
    world = at_cap(caps)
    marks = f"{{{keys.QUEUE_NAME}: a, {keys.USER}: %s}}"
    pod = f"{{apiVersion: v1, kind: Pod, metadata: {{name: new, annotations: {marks}}}"
    pod += ", spec: {schedulerName: volcano, containers: [{name: c, resources: {limits: {nvidia.com/gpu: 8}}}]}}"
    planned = {user: plans.ask(world, manifest=pod % user)[0]["starts"] for user in ("ann", "bob")}
    world.submit("a-ann-third")

    assert planned == {"ann": False, "bob": True}
    assert 0 < estimates.ask(world, "a-ann-third")["seconds"] < 1000
