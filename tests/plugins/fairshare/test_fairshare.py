"""fairshare: the cases F1 to F8 of spec 11, shares between queues, and the stored history."""

import json
from datetime import UTC, datetime

import msgspec
import numpy as np
import pytest

from tests.support.plugins.configuring import conf, warnings_in
from tests.support.plugins.fairshare_worlds import (
    GPU,
    GPU_HOUR,
    HOUR,
    OWN,
    answer_read,
    fair,
    plugin_of,
    text,
    use,
    used,
)
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.questions.queues import queues
from vcsched.cli import queues as queues_command
from vcsched.client.explain import words
from vcsched.conf.reader import parse
from vcsched.kube.keys import FAIRSHARE_WEIGHT
from vcsched.kube.link import WriteConfigMap
from vcsched.plugins.fairshare.ledger import UsageLedger
from vcsched.plugins.fairshare.shares import max_min, with_history

VOLCANO = '{"lastCycle": "2027-01-15T04:00:00.123456789Z", "queues": {"default": {"a": 36000000}}}'


def winner(world, **options_of_a):
    world.gang("job", requests={GPU: 1}, namespace="a", **options_of_a)
    world.gang("job", requests={GPU: 1}, namespace="b")
    world.session()
    (key,) = world.binds()
    return key.partition("/")[0]


def test_f1_use_halves_with_each_half_life():
    ledger = UsageLedger(4 * HOUR, 0)
    ledger.add(("q", "a", GPU), 10, 0, 0)
    assert [ledger.used(("q", "a", GPU), hours * HOUR) for hours in (4, 8, 24)] == pytest.approx([5, 2.5, 0.15625])


def test_use_is_the_exact_integral_whatever_the_sessions():
    world = fair(gpus=8)
    use(world, "a", hours=4, gpus=8)
    assert used(world) * GPU_HOUR == pytest.approx(83_099_234, abs=1)


def test_f2_the_namespace_that_used_less_goes_first():
    world = fair()
    use(world, "a", hours=1)
    assert winner(world) == "b"


def test_f3_priority_comes_before_history():
    world = fair()
    world.priority_class("high", 100)
    use(world, "a", hours=1)
    assert winner(world, priority_class="high") == "a"


def test_f4_with_equal_use_the_namespace_that_holds_less_goes_first():
    world = fair(gpus=4)
    for namespace, gpus in (("a", 2), ("b", 1)):
        world.running("runs", on="n", requests={GPU: gpus}, namespace=namespace)
    assert winner(world) == "b"


def test_f5_there_is_no_opinion_about_jobs_of_two_queues_or_of_a_queue_that_is_not_covered():
    world = fair(targetQueues="default, other")
    use(world, "a", hours=1)
    for queue in ("other", "uncovered"):
        world.queue(queue)
    use(world, "a", hours=1, queue="uncovered")
    for queue in ("default", "other", "uncovered"):
        for namespace in "ab":
            world.gang(queue, cpu=100, queue=queue, namespace=namespace)
    world.session()
    pairs = [("default", "default"), ("default", "other"), ("uncovered", "uncovered")]
    assert [plugin_of(world).less_used_first(world.job(x, "a"), world.job(y, "b")) for x, y in pairs] == [1, 0, 0]


@pytest.mark.parametrize("pods", [1, 0])
def test_f6_the_gate_admits_only_the_namespace_below_its_share(pods):
    world = fair(resourceKey="cpu", enableEnqueueGate="TRUE")
    world.running("runs", on="n", cpu=4, namespace="a")
    for namespace in "ab":
        world.gang("job", pods=pods, min_member=1, cpu=1, min_resources={"cpu": 1}, namespace=namespace)
    world.session()
    assert [world.job("job", namespace).pending_phase for namespace in "ab"] == [True, False]
    assert world.why("job", "a") == "namespace a holds cpu 4 in queue default, and its fair share is 3"


@pytest.mark.parametrize("data", [{"state.json": VOLCANO}, {"vcsched.json": OWN}], ids=["Volcano's", "version 1"])
def test_f7_after_a_restart_use_has_decayed_and_the_order_is_kept(data):
    world = fair(persistState="true")
    for namespace in "ab":
        world.gang("job", requests={GPU: 1}, namespace=namespace)
    world.session()
    assert world.binds() == {}
    answer_read(world, data)
    world.session()
    assert (list(world.binds()), used(world)) == (["b/job-0"], pytest.approx(5, abs=0.001))


@pytest.mark.limit(parent=False)
def test_f8_the_total_is_the_capability_of_the_queue():
    world = fair(**{"resourceKey.small": "cpu"})
    world.nodes(1, cpu=100)
    world.queue("small", capability={"cpu": 4})
    world.gang("job", pods=9, cpu=1, queue="small", gates=["hold"])
    world.session()
    assert (
        'volcano_namespace_share{namespace_name="default",queue="small",resource="cpu"} 4000.0'
        in world.scheduler.metrics.exposition().decode()
    )


@pytest.mark.parametrize(
    ("needs", "total", "shares"),
    [
        ((10, 10), 8, (4, 4)),
        ((2, 10, 10), 12, (2, 5, 5)),
        ((1, 3, 20), 12, (1, 3, 8)),
        ((5, 0), 8, (5,)),
        ((1,), 0, ()),
    ],
)
def test_shares_are_max_min(needs, total, shares):
    assert max_min(total, dict(enumerate(needs)), {}) == dict(enumerate(shares))


@pytest.mark.parametrize(("weight", "first"), [("3", "a"), ("1.5", "b"), ("0", "b"), ("much", "b")])
def test_use_counts_divided_by_the_weight_of_the_namespace(weight, first, caplog):
    world = fair()
    world.namespace("a", annotations={FAIRSHARE_WEIGHT: weight})
    use(world, "b", hours=0.1)
    use(world, "a", hours=0.2)
    assert (winner(world), len(warnings_in(caplog))) == (first, weight == "much")


def test_several_resources_count_with_their_weights():
    world = fair(resourceWeights={"cpu": 1, GPU: 2})
    use(world, "a", hours=0.1, gpus=0, cpu=3)
    use(world, "b", hours=0.1)
    assert winner(world) == "b"


def test_history_outlasts_a_reload():
    world = fair()
    use(world, "a", hours=1)
    world.scheduler.configure(parse(text(halfLifeMinutes="60")))
    assert winner(world) == "b"


# ------------------------------------------------------------------ storage


def test_what_is_written_is_read_again_and_running_pods_are_charged_for_the_gap():
    world = fair(persistState=True)
    (pod,) = world.running("runs", on="n", requests={GPU: 1}, namespace="a").pods
    pod["status"]["startTime"] = datetime.fromtimestamp(world.now, UTC).isoformat()
    world.session()
    answer_read(world, None)
    world.now += 2 * HOUR
    world.session()
    data = world.of_type(WriteConfigMap)[-1].data
    assert json.loads(data["state.json"])["queues"] == {"default": {"a": pytest.approx(used(world) * GPU_HOUR)}}
    world.now += 2 * HOUR
    world.restart()
    world.session()
    answer_read(world, data)
    world.session()
    assert used(world) * GPU_HOUR == pytest.approx(83_099_234 / 8, abs=1)


def test_nothing_is_written_before_the_history_was_read_nor_while_only_time_passes(caplog):
    world = fair(persistState=True)
    world.session()
    for _ in range(2):
        answer_read(world, None, ok=False, status=403, reason="forbidden")
        world.now += 31
        world.session()
    assert (world.of_type(WriteConfigMap), len(warnings_in(caplog))) == ([], 1)
    answer_read(world, {"vcsched.json": OWN})
    for _ in range(3):
        world.session()
        world.reply()
        world.now += 31
    assert len(world.of_type(WriteConfigMap)) == 1


@pytest.mark.parametrize(
    ("data", "hours", "keys"),
    [
        ({"state.json": "<html>"}, 0, 2),
        ({"state.json": VOLCANO, "vcsched.json": "{"}, 5, 2),
        ({"state.json": VOLCANO, "vcsched.json": '{"version": 2}'}, 5, 1),
    ],
)
def test_a_state_that_cannot_be_read_gives_one_warning_and_a_newer_format_is_left_alone(data, hours, keys, caplog):
    world = fair(persistState=True)
    world.session()
    answer_read(world, data)
    world.session()
    assert used(world) == pytest.approx(hours, abs=0.001)
    assert (len(warnings_in(caplog)), len(world.of_type(WriteConfigMap)[-1].data)) == (1, keys)


# ------------------------------------------------------------------ between queues


@pytest.mark.parametrize(
    ("fractions", "k", "shares"),
    [((0, 0), 1, [8, 8]), ((1, 0), 1, [0, 16]), ((0.75, 0.25), 1, [4, 12]), ((0.75, 0.25), 0.5, [6, 10])],
)
def test_weights_follow_history_as_in_kai(fractions, k, shares):
    weights = with_history(np.ones(2), np.array(fractions), k)
    assert (16 * weights / weights.sum()).tolist() == pytest.approx(shares, abs=0.001)


def after_a_long_run(*plugins, **arguments):
    world = fair(*plugins, gpus=8, queueHistoryWeight=1, **arguments)
    for name in ("busy", "rested"):
        world.queue(name)
    use(world, "a", hours=40, gpus=8, queue="busy")
    return world


@pytest.mark.parametrize("plugin", ["proportion", "capacity"])
def test_a_queue_that_has_used_the_cluster_gets_only_what_the_other_leaves(plugin):
    world = after_a_long_run(plugin)
    for name, pods in (("busy", 8), ("rested", 6)):
        world.gang(name, pods=pods, min_member=1, requests={GPU: 1}, queue=name)
    world.now += 61
    world.session()
    assert (world.bound("busy"), world.bound("rested")) == (2, 6)


def test_history_reclaims_only_pods_that_have_had_their_minimum_runtime():
    world = after_a_long_run("proportion", actions="enqueue, allocate, reclaim", minRuntime="10m")
    young = world.running("young", on="n", pods=8, min_member=0, requests={GPU: 1}, queue="busy")
    for pod in young.pods:
        pod["status"]["startTime"] = datetime.fromtimestamp(world.now, UTC).isoformat()
    for number in range(7):
        world.gang(f"new-{number}", requests={GPU: 1}, queue="rested")
    world.session(2)
    assert len(world.evicted()) == 4  # what equal weights give the other queue
    world.now += 601
    world.session(2)
    assert len(world.evicted()) == 7


def test_queues_and_explain_show_the_history_without_hidden_namespaces():
    world = fair(gpus=8)
    use(world, "secret", hours=4, gpus=8)
    use(world, "a", hours=4, gpus=4)
    world.gang("job", cpu=100, namespace="a")
    world.session()
    table = list(queues_command.lines(msgspec.to_builtins(queues(world.cache, world.scheduler, {}))))
    assert (table[1].split()[-1], table[2].split()[-1]) == ("AVERAGE", "4")
    answer = msgspec.to_builtins(podgroup(world.cache, world.scheduler, {"key": "a/job", "hidden": {"secret"}}))
    lines = [" ".join(line.split()) for line in words.queue("default", answer["queueUsage"])]
    assert lines[-2:] == [f"past {GPU} 4 on average (half-life 4h)", "namespace a: 2"]


@pytest.mark.parametrize(
    "arguments",
    [
        {"halfLifeMinutes": "0"},
        {"flushIntervalSeconds": 1.5},
        {"resourceKey": "gpus"},
        {"resourceWeights": {"cpu": -1}},
    ],
)
def test_a_bad_argument_gives_one_warning_and_the_default(arguments, caplog):
    world = fair(**arguments)
    use(world, "a", hours=1)
    assert (winner(world), len(warnings_in(caplog))) == ("b", 1)


def test_the_configuration_check_says_that_it_belongs_before_drf():
    (finding,) = parse(conf(["drf", "fairshare"])).findings
    assert finding.message == "plugin fairshare has little effect after drf; list it before"


def test_the_history_is_asked_for_before_the_first_session():
    world = fair(persistState=True)
    world.scheduler.cache.drain()
    world.writes += world.cache.link.take()
    answer_read(world, {"vcsched.json": OWN})
    assert winner(world) == "b"


def test_a_fraction_of_a_device_is_shown_as_a_decimal_number():
    world = fair(gpus=8)
    use(world, "a", hours=4, gpus=1)

    assert [each.average for each in queues(world.cache, world.scheduler, {}).queues if each.average] == ["0.5"]
