"""While evictions are paused, nothing ends a pod and jobs still start. Afterwards, what was due happens."""

import pytest

from tests.support.actions.playing import LiveWorld
from tests.support.actions.situations import SHIPPED
from tests.support.node_health.stranded_pods import SAFE, deleted_after, running, set_ready
from tests.support.plugins.broken_gangs import SURVIVORS, in_the_way
from vcsched.answers.questions.board import overview
from vcsched.answers.questions.explain import explain
from vcsched.answers.questions.waiting import waiting
from vcsched.cli.explain import waiting as waiting_lines
from vcsched.framework.statement import Statement
from vcsched.kube import keys
from vcsched.model.eviction_pause import pause_of
from vcsched.model.status import PENDING, RUNNING
from vcsched.model.waiting import messages

FOR_GANGS = SHIPPED.replace("preempt, reclaim", "gangpreempt, gangreclaim")
AS_VOLCANO = SHIPPED + "compatibility: {profile: reference}\n"


def set_pause(world, note):
    roots = [each for each in world.objects() if (each["kind"], each["metadata"]["name"]) == ("Queue", "root")]
    root = roots[0] if roots else world.queue("root")
    root["metadata"]["annotations"] = {} if note is None else {keys.EVICTIONS_PAUSED: note}
    world.upsert([root])


def full_cluster(conf, queue):
    """Return two full nodes, a job that may evict there, and one CPU that is free."""
    world = LiveWorld(conf)
    world.queue("other", weight=10)
    world.priority_class("high", 100)
    world.nodes(2, cpu=2)
    world.node("spare", cpu=1)
    for number in range(2):
        world.running(f"low{number}", on=f"n-{number}", cpu=2)
    world.sync()
    set_pause(world, "storage is down")
    world.gang("urgent", cpu=2, priority_class="high", queue=queue, min_resources=None)
    return world


@pytest.mark.parametrize("queue", ["default", "other"], ids=["preempt", "reclaim"])
@pytest.mark.parametrize("conf", [SHIPPED, FOR_GANGS, AS_VOLCANO], ids=["pods", "gangs", "reference"])
def test_no_action_evicts_during_a_pause_and_each_does_once_it_ends(conf, queue):
    world = full_cluster(conf, queue)
    world.gang("small", cpu=1, queue="other", min_resources=None)

    world.play(3)
    world.restart()
    world.play(3)
    assert (world.victims(), world.placed("small"), world.nominated("urgent-0")) == ([], 1, "")

    set_pause(world, None)
    world.play(4)
    assert world.placed("urgent") == 1


def test_the_statement_of_an_action_that_ignores_the_pause_is_undone():
    world = full_cluster(SHIPPED, "default")
    statement, victim, urgent = Statement(world.open()), world.task("low0-0"), world.task("urgent-0")
    statement.evict(victim, "custom")
    statement.pipeline(urgent, victim.node, after_eviction=True)

    statement.commit()

    assert (victim.status, urgent.status, world.cache.evictor.sent) == (RUNNING, PENDING, 0)


def test_a_pod_on_a_dead_node_is_force_deleted_only_after_the_pause():
    world = running(annotations=SAFE)
    set_pause(world, "true")
    set_ready(world, "Unknown", "n-1")

    assert deleted_after(world, 3600) == []
    set_pause(world, "false")
    assert deleted_after(world, 20) == ["train-1"]


def test_a_broken_gang_is_released_only_after_the_pause():
    world = in_the_way()
    world.sync()
    set_pause(world, "true")
    for _ in range(3):
        world.now += 300
        world.session()
    assert not world.evicted()

    set_pause(world, None)
    world.now += 20
    world.session()
    assert world.evicted() == SURVIVORS


@pytest.mark.parametrize("queue", ["default", "other"], ids=["preempt", "reclaim"])
def test_the_reason_of_a_waiting_job_mentions_the_pause(queue):
    world = full_cluster(SHIPPED, queue)
    world.play(2)

    said = explain(world.cache, world.scheduler, {"kind": "podgroup", "key": "default/urgent"}).why.sentence

    assert messages.EVICTIONS_PAUSED.sentence in said
    assert messages.NO_VICTIMS.sentence not in said


def test_explain_and_the_page_show_the_pause_with_its_note():
    world = full_cluster(SHIPPED, "default")
    world.play(2)
    asked, pause = (world.cache, world.scheduler), pause_of({keys.EVICTIONS_PAUSED: "storage is down"})

    assert "storage is down" in pause
    assert explain(*asked, {"kind": "podgroup", "key": "default/urgent"}).warnings == [pause]
    assert explain(*asked, {"kind": "queue", "key": "default"}).warnings == [pause]
    assert waiting(*asked, {}).evictions_paused == overview(*asked, {})["evictionsPaused"] == pause
    assert pause in waiting_lines.lines({"count": 0, "evictionsPaused": pause})[-1]
