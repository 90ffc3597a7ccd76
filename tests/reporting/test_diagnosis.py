"""A reason names the cause whose removal starts the job, counts only the nodes that it can use, and stays true."""

import re
from pathlib import Path
from string import Formatter

import pytest

import vcsched
from tests.reporting.gpu_cluster import H100, cluster
from tests.support.actions.situations import SHIPPED
from tests.support.plugins.reserving import START
from vcsched.framework.api import Needs
from vcsched.kube.keys import NVIDIA_GPU as GPU
from vcsched.kube.keys import RUNNING_ESTIMATE, TASK_SPEC, TOPOLOGY_REQUIRED
from vcsched.model.amounts.resources import human
from vcsched.model.waiting import codes, messages
from vcsched.model.waiting.notes import Message
from vcsched.reporting import review
from vcsched.reporting.notices import NEW_REASON_DELAY_S
from vcsched.reporting.review import BATCH

RESERVING = SHIPPED.replace("preempt, reclaim, ", "") + "  - {name: reservation, arguments: {after: 1m}}\n"


def submit(world, name="job", gpus=4, **options):
    world.gang(name, cpu=4, requests={GPU: gpus}, node_selector=H100, **options)
    world.play(2)


def on_pod(world, name="job-0"):
    (condition,) = world.marks()[f"default/{name}"].conditions
    return condition.reason, condition.message.partition(" — ")[2]


def wait(world, steps=3):
    for _ in range(steps):
        world.now += NEW_REASON_DELAY_S
        world.play()


WHERE = "free on the 2 nodes that it can use"


@pytest.mark.parametrize(
    ("used", "pods", "sentence"),
    [
        ([(8, 16), (8, 16)], 1, f"no GPU is {WHERE}; this pod needs 4"),
        ([(8, 1), (5, 1)], 2, f"3 of 16 GPUs {WHERE}; this gang needs 8"),
        ([(5, 16), (6, 16)], 1, f"5 of 16 GPUs {WHERE}, but at most 3 on one node; this pod needs 4"),
        ([(5, 1), (2, 1)], 2, f"9 of 16 GPUs {WHERE}, but only 1 of 2 pods fit: each needs 4 on one node"),
        ([(0, 15), (8, 1)], 1, "the nodes with free GPUs lack free CPUs; this pod needs cpu 4"),
        ([(0, 15), (0, 15)], 1, f"2 of 32 CPUs {WHERE}; this pod needs 4"),
    ],
)
def test_the_decisive_resource_is_counted_on_the_nodes_that_the_job_can_use(used, pods, sentence):
    world = cluster(*used)

    submit(world, pods=pods)

    assert world.why("job") == sentence
    assert on_pod(world)[0] == "Unschedulable"
    assert not re.search(r"\d", world.marks()["default/job-0"].conditions[0].message)
    world.finish("old0-0")
    world.play(2)
    assert world.placed("job") == pods


@pytest.mark.parametrize(
    ("spec", "pods", "sentence"),
    [
        ({"unschedulable": True}, 1, "the nodes that could run it are cordoned or not ready"),
        ({"taints": ["team=a:NoSchedule"]}, 1, "the nodes that could run it have the taint team=a, which it does not"),
        ({"unschedulable": True}, 2, f"together have {GPU} 8 (others are cordoned); this gang needs 16: return nodes"),
    ],
)
def test_what_excludes_the_nodes_is_named_although_they_are_also_full(spec, pods, sentence):
    world = cluster(*[(8, 16)] * (pods - 1))
    world.node("out", cpu=16, resources={GPU: 8}, labels=H100, **spec)
    world.running("there", on="out", cpu=16, requests={GPU: 8})

    submit(world, gpus=8, pods=pods)

    assert sentence in world.why("job")


def test_the_needs_of_a_gang_are_those_of_its_roles_and_not_of_its_oldest_pods():
    world = cluster((8, 1))
    group = world.gang("job", pods=3, min_member=2, cpu=1, annotations={TASK_SPEC: "worker"}, min_resources=None).group
    world.pod("job-chief", gang="job", requests={GPU: 4}, node_selector=H100, annotations={TASK_SPEC: "chief"})
    group["spec"]["minTaskMember"] = {"worker": 1, "chief": 1}

    world.play(2)

    assert world.why("job").startswith("0 of 8 GPUs free on the only node that it can use")
    world.finish("old0-0")
    world.play(2)
    assert world.placed("job") == 4


def test_free_and_used_amounts_add_up_beside_a_hold():
    world = cluster((0, 6), (0, 6), (0, 6))
    world.storage_class("standard")
    world.claim("data")
    world.answer = lambda: None  # the provisioner does not answer
    submit(world, "volume", claims=["data"])

    world.gang("job", pods=50, cpu=1)
    world.play(2)

    assert re.match(r"46 of 64 CPUs free: \d jobs use 18 of 64", world.why("job"))


def test_a_hold_is_not_named_to_a_job_that_would_not_fit_without_it():
    world = cluster((0, 1), (8, 1))
    world.storage_class("standard")
    world.claim("data")
    world.answer = lambda: None  # the provisioner does not answer
    submit(world, "volume", gpus=8, claims=["data"])

    submit(world, "large", gpus=8, pods=2, min_resources=None)
    submit(world, "small", gpus=8, min_resources=None)

    assert world.why("large") == f"8 of 16 GPUs {WHERE}; this gang needs 16"
    held = "idle resources of node h0 are held for default/volume, which waits for volumes"
    assert re.fullmatch(rf"{held}, until about \d\d:\d\d UTC", world.why("small"))
    assert world.scheduler.diagnoser.diagnose(world.job("small")).code == "held"


@pytest.mark.limit
@pytest.mark.parametrize("obstacle", ["", "full nodes", "a job ahead", "racks", "a guarantee", "an admitted job"])
def test_a_higher_capability_is_advised_only_where_it_starts_the_job(obstacle):
    world = cluster((4, 1), (8 if obstacle == "full nodes" else 4, 1))
    queue = world.queue("q", capability={GPU: 2})
    world.get("Queue", "default", "")["spec"]["reclaimable"] = False
    world.show(world.get("Queue", "default", ""))
    if obstacle == "a guarantee":
        world.queue("owner", guarantee={GPU: 12})
    if obstacle == "an admitted job":
        world.gang("podless", pods=0, min_member=2, min_resources={GPU: 16})
        world.play(2)
    if obstacle == "a job ahead":
        submit(world, "ahead", queue="q")
    submit(world, pods=2, queue="q", annotations={TOPOLOGY_REQUIRED: "rack"} if obstacle == "racks" else {})
    is_advised = f"raise its capability by {GPU} 6" in world.why("job")
    assert on_pod(world)[0] == "QueueLimit"

    queue["spec"]["capability"] = {GPU: "8"}
    world.show(queue)
    world.play(3)

    assert is_advised == (world.placed("job") == 2) == (not obstacle)


@pytest.mark.limit
def test_a_job_above_its_capability_is_told_again_once_another_takes_a_part_of_it():
    world = cluster((0, 1))
    world.queue("q", capability={GPU: 4})
    submit(world, gpus=5, queue="q")

    submit(world, "fits", gpus=3, queue="q")
    wait(world)

    assert "4 (3 taken)" in world.get("PodGroup", "job")["status"]["conditions"][-1]["message"]


@pytest.mark.limit
def test_advice_that_no_longer_works_leaves_the_podgroup_and_costs_no_write_of_a_pod():
    world = cluster((0, 1))
    world.queue("q", capability={GPU: 2})
    submit(world, queue="q")
    told = world.marks()["default/job-0"]
    assert "raise" in world.get("PodGroup", "job")["status"]["conditions"][-1]["message"]

    world.priority_class("high", 10)
    submit(world, "urgent", queue="q", priority_class="high")
    wait(world)

    assert world.get("PodGroup", "job")["status"]["conditions"][-1]["message"].endswith("that limit on its own")
    assert world.marks()["default/job-0"] is told


@pytest.mark.limit
@pytest.mark.slow
@pytest.mark.parametrize("seconds", [60, 10**9])
def test_a_reservation_is_not_named_to_a_job_that_would_end_before_it(seconds):
    world = cluster((4, 1), (4, 1), conf=RESERVING)
    submit(world, "large", gpus=8, pods=2, min_resources=None)
    wait(world)
    queue = world.queue("q", capability={GPU: 2})
    submit(world, queue="q", annotations={RUNNING_ESTIMATE: f"{seconds}s"})
    is_named = "held for default/large" in world.why("job")

    queue["spec"]["capability"] = {GPU: "8"}
    world.show(queue)
    world.play(3)

    assert is_named == (not world.placed("job")) == (seconds > 60)


@pytest.mark.limit
def test_a_blocked_job_hears_of_a_reservation_that_begins_in_an_unchanged_cluster():
    world = cluster((4, 1), (4, 1), conf=RESERVING)
    world.queue("q", capability={GPU: 2})
    world.now = START
    submit(world, queue="q")
    submit(world, "large", gpus=8, pods=2, min_resources=None)
    wait(world)
    assert "held" not in on_pod(world)[1]

    world.now += 60
    wait(world)

    assert "held for default/large" in on_pod(world)[1]


def test_a_gang_that_is_held_out_of_its_only_rack_asks_for_no_node_in_another():
    world = cluster((0, 1), (4, 1), (4, 1))
    world.storage_class("standard")
    world.claim("data")
    world.answer = lambda: None  # the provisioner does not answer
    submit(world, "volume", gpus=8, claims=["data"])

    submit(world, pods=2, annotations={TOPOLOGY_REQUIRED: "rack"}, min_resources=None)

    assert world.why("job").startswith("idle resources of node h0 are held for default/volume")
    assert on_pod(world)[0] == "Held"


def test_a_gang_that_runs_in_one_rack_is_not_told_of_a_hold_in_another():
    world = cluster((0, 1), (4, 1))
    world.storage_class("standard")
    world.claim("data")
    world.answer = lambda: None  # the provisioner does not answer
    submit(world, "volume", gpus=8, claims=["data"])
    options = {"requests": {GPU: 4}, "node_selector": H100, "annotations": {TOPOLOGY_REQUIRED: "rack"}}
    world.running("job", on="h1", **options)
    world.pod("job-1", gang="job", **options)

    world.play(2)

    assert "r1, where its other pods run" in world.why("job")


def test_a_pod_that_never_fits_beside_daemons_is_told_how_much_does():
    world = cluster((0, 1), (0, 1))
    daemon_set = {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "logs", "uid": "logs"}}
    for node, cpu in (("h0", 3), ("h1", 2)):
        world.pod(f"logs-{node}", node=node, cpu=cpu, owner=daemon_set)
    world.gang("job", cpu=16, node_selector=H100)
    world.gang("less", cpu=14, node_selector=H100)
    world.play(2)

    assert "asks cpu 16; DaemonSet pods leave at most 14 on a node" in world.why("job")
    assert "DaemonSet" not in world.why("less")
    world.finish("old1-0")
    world.play(2)
    assert (world.placed("job"), world.placed("less")) == (0, 1)


def test_the_podgroup_of_a_failed_gang_gets_no_reason_to_wait():
    world = cluster((0, 1))
    submit(world, pods=2)

    for name in ("job-0", "job-1"):
        pod = world.get("Pod", name)
        pod["status"]["phase"] = "Failed"
        world.show(pod)
    wait(world, 15)

    conditions = world.get("PodGroup", "job")["status"]["conditions"]
    assert [each["type"] for each in conditions if each["status"] == "True"] == ["Scheduled"]


def cordoned_with_backlog(jobs):
    world, names = cluster((8, 1)), [f"job{number}" for number in range(jobs)]
    for name in names:
        world.gang(name, requests={GPU: 8}, node_selector=H100, min_resources=None)
    wait(world)

    node = world.get("Node", "h0")
    node["spec"]["unschedulable"] = True
    world.show(node)
    return world, names


@pytest.mark.slow
def test_a_large_backlog_hears_of_a_cordon_at_one_batch_a_session():
    world, names = cordoned_with_backlog(3 * BATCH)

    end = world.now + 2 * NEW_REASON_DELAY_S + 4
    while world.now < end:
        world.now += 1
        world.session()

    marks = world.marks()
    assert all("cordoned" in marks[f"default/{name}-0"].conditions[0].message for name in names)


def keep_busy(world, seconds):
    """Run a session a second, while pods start on a node that the waiting jobs cannot use."""
    for _ in range(int(seconds)):
        world.running(f"noise{world.now:.0f}", on="a100", cpu="1m")
        world.now += 1
        world.session()


def limited_backlog(team, others):
    """Jobs that lack H100s: some of a queue with a capability of 8 GPUs, among those of another queue."""
    world, names = cluster((8, 1)), []
    world.queue("team", capability={GPU: 8})
    for number, queue in enumerate(["default"] * (others // 2) + ["team"] * team + ["default"] * (others // 2)):
        world.gang(f"job{number}", queue=queue, cpu=1, requests={GPU: 2}, node_selector=H100, min_resources=None)
        names += [f"default/job{number}"] if queue == "team" else []
    wait(world)
    return world, names


def told_of(words, world, names):
    marks = world.marks()
    return sum(words in marks[f"{name}-0"].conditions[0].message for name in names)


@pytest.mark.slow
@pytest.mark.parametrize(("team", "others"), [(3, 360), (360, 0)])
def test_a_new_code_reaches_a_large_backlog_within_seconds_when_only_pods_change(team, others):
    world, names = limited_backlog(team, others)
    assert told_of("capability", world, names) == 0

    world.running("fills-the-queue", on="a100", queue="team", requests={GPU: 8})
    keep_busy(world, 2 * NEW_REASON_DELAY_S + 4)

    assert told_of("capability", world, names) == team


@pytest.mark.slow
def test_a_new_code_does_not_wait_for_the_review_that_an_unrelated_node_has_caused():
    world, names = limited_backlog(30, 6 * BATCH)

    world.node("unrelated", cpu=1, taints=[{"key": "other", "effect": "NoSchedule"}])
    keep_busy(world, 1)
    world.running("fills-the-queue", on="a100", queue="team", requests={GPU: 8})
    keep_busy(world, 2 * NEW_REASON_DELAY_S + 4)

    assert told_of("capability", world, names) == 30


@pytest.mark.slow
@pytest.mark.inside
def test_without_credit_a_backlog_is_told_at_the_steady_rate_until_all_know(monkeypatch):
    monkeypatch.setattr(review, "BURST", 10)
    world, names = limited_backlog(200, 0)

    world.running("fills-the-queue", on="a100", queue="team", requests={GPU: 8})
    keep_busy(world, 15)

    assert 0 < told_of("capability", world, names) <= 10 + 2 * review.JOBS_PER_S * 15
    wait(world, 20)
    assert told_of("capability", world, names) == 200


@pytest.mark.slow
def test_a_backlog_hears_of_a_change_within_its_code_slowly_at_first_and_whole_once_it_has_lasted():
    world, names = limited_backlog(500, 0)

    world.finish("old0-0")
    world.running("takes-the-cpus", on="h0", cpu=16)
    wait(world, 4)

    assert 0 < told_of("lack free CPUs", world, names) <= review.JOBS_PER_S * 4 * NEW_REASON_DELAY_S
    wait(world, 9)
    keep_busy(world, 2 * NEW_REASON_DELAY_S)
    assert told_of("lack free CPUs", world, names) == 500


def test_a_shortage_counts_the_nodes_that_are_down_if_the_job_could_use_them():
    world = cluster((8, 1))
    down = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}
    world.node("dead", cpu=16, resources={GPU: 8}, labels=H100, taints=[down])
    world.node("other-type", cpu=16, resources={GPU: 8}, taints=[down])
    world.node("dedicated", cpu=16, resources={GPU: 8}, labels=H100, taints=[down, down | {"key": "serving"}])

    submit(world)

    assert world.why("job") == (
        "no GPU is free on the only node that it can use; this pod needs 4; 1 more node is cordoned or not ready"
    )
    world.delete(world.get("Node", "dead"))
    world.play()
    assert world.why("job").endswith("this pod needs 4")


@pytest.mark.limit(parent=False)
def test_a_plugin_that_asks_for_the_limit_of_a_job_is_told_of_its_capability():
    world = cluster((0, 1))
    world.queue("team", capability={GPU: 2})
    submit(world, queue="team")

    ssn = world.scheduler.open_session()
    job = ssn.jobs["default/job"]

    assert ssn.limited(job, Needs("it", {GPU: 4000.0})).stage == job.refusal.stage == codes.LIMIT
    assert ssn.limited(job, Needs("it", {GPU: 2000.0})) is None


def test_a_pod_asks_for_nodes_within_seconds_once_the_last_node_has_gone():
    world = cluster((4, 1), (4, 1))
    submit(world, pods=2, annotations={TOPOLOGY_REQUIRED: "rack"})
    wait(world)
    assert on_pod(world) == ("Topology", "needs one rack, and none has enough free resources")

    for node in ("h0", "h1", "a100"):
        world.delete(world.get("Node", node))
    wait(world)

    assert on_pod(world) == ("Unschedulable", "there is no node")


def test_the_numbers_of_a_blocked_gang_are_current_and_cost_no_write():
    world = cluster((8, 1), (8, 1))
    submit(world, gpus=2, pods=4, annotations={TOPOLOGY_REQUIRED: "rack"}, min_resources=None)
    wait(world)
    told = world.marks()["default/job-0"]

    world.finish("old1-0")
    world.running("half", on="h1", cpu=1, requests={GPU: 4})
    wait(world)

    assert world.why("job").endswith("the best, r1, fits 2")
    assert world.marks()["default/job-0"] is told


@pytest.mark.slow
def test_all_of_a_backlog_hears_of_a_change_in_batches_and_then_nothing_is_written():
    world, names = cordoned_with_backlog(BATCH + 10)

    wait(world, 5)

    assert {on_pod(world, f"{name}-0")[1] for name in names} == {
        "the nodes that could run it are cordoned or not ready"
    }
    writes = len(world.writes)
    wait(world, 10)
    assert world.writes[writes:] == []


def test_no_brief_form_has_a_fact_that_changes_while_the_job_waits():
    briefs = [each.brief for each in vars(messages).values() if isinstance(each, Message)]
    briefs.remove(messages.AWAITS_OPERATOR.brief)  # its time is fixed

    facts = {name for brief in briefs for _, name, _, _ in Formatter().parse(brief)}

    assert facts.isdisjoint({"free", "total", "used", "usage", "users", "fitting", "leaving", "time", "until", "wait"})


def test_the_page_has_a_title_for_each_code():
    words = (Path(vcsched.__file__).parent / "daemon/http/page/files/js/words.js").read_text()

    assert set(codes.CODES) <= set(re.findall(r'^  "?([\w ]+)"?: "', words, re.MULTILINE))


def test_a_part_of_a_gpu_is_written_as_a_decimal():
    assert [human(GPU, amount) for amount in (5500, 8000, 2667, 0)] == ["5.5", "8", "2.67", "0"]
    assert human("cpu", 500) == "500m"
