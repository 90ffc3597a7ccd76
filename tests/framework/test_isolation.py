"""What a plugin, a queue or the API server does wrong stays with it: sessions end clean, gangs whole."""

from typing import Any

import pytest

from tests.support.custom_plugins import with_plugin
from tests.support.harness import SessionWorld
from vcsched.conf.loader import BUILT_IN
from vcsched.framework.plugin import Plugin
from vcsched.framework.session import Session
from vcsched.kube.link import Bind, Event, PodGroupStatus, PodStatus, Wrote
from vcsched.kube.write.bodies import podgroup_status
from vcsched.model.job import Job
from vcsched.model.status import ALLOCATED, PIPELINED
from vcsched.model.task import Task
from vcsched.model.waiting.notes import Invalid
from vcsched.reporting.notices import INCOMPLETE_S, NEW_REASON_DELAY_S


class Moody(Plugin):
    """Fails where a test wants it to."""

    name = "moody"
    fails_at = ""
    mood: Any = "content"

    def open(self, ssn: Session) -> None:
        ssn.job_valid.add(self, self.judge)
        ssn.binding.add(self, self.annotate)

    def judge(self, job: Job) -> Invalid | None:
        if self.fails_at == f"judge {job.name}":
            raise RuntimeError("cannot judge")
        return None

    def annotate(self, task: Task) -> dict[str, str]:
        if self.fails_at == f"bind {task.name}":
            raise SystemExit(3)
        return {"moody": self.mood}


def with_moody(world: SessionWorld) -> Moody:
    plugin = with_plugin(world, Moody)[1]
    assert isinstance(plugin, Moody)
    return plugin


def test_a_plugin_that_cannot_judge_one_job_leaves_nothing_tentative_behind(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.gang("bad", pods=1, cpu=9, min_resources=None)
    world.gang("good", pods=1, cpu=1)
    moody = with_moody(world)
    moody.fails_at = "judge bad"

    world.session(2)

    assert not any(t.status in (ALLOCATED, PIPELINED) for t in world.cache.cluster_state.tasks.values())
    moody.fails_at = ""
    world.session()
    assert world.bound("good") == 1


def test_a_gang_is_bound_whole_though_a_plugin_cannot_add_to_one_of_its_binds(world: SessionWorld) -> None:
    world.nodes(1, cpu=3)
    world.gang("g", pods=3, cpu=1)
    with_moody(world).fails_at = "bind g-1"

    world.session()

    assert world.bound("g") == 3
    annotated = {m.name for m in world.of_type(Bind) if m.annotations}
    assert annotated == {"g-0", "g-2"}


def test_what_a_plugin_says_is_one_line_of_text_whatever_it_gives(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    world.gang("g", pods=1, cpu=1)
    with_moody(world).mood = 7

    world.session()
    ssn = world.open()
    job = ssn.jobs["default/g"]
    ssn.event(job, "Warning", "Moody", ValueError("not\ntoday"))
    ssn.set_condition(job, "Moody", "True", "Moody", "nor\ntomorrow")
    conditions = ssn.conditions.of(job)
    ssn.close()

    assert [m.annotations["moody"] for m in world.of_type(Bind)] == ["7"]
    assert "not\\u000atoday" in [m.message for m in world.cache.link.take() if isinstance(m, Event)]
    assert "nor\\u000atomorrow" in [condition.message for condition in conditions]


def seconds_of_tries(world: SessionWorld, clock_off_s: float = 0.0) -> list[int]:
    """When a pod is tried to be bound while every bind fails; the clock is set again after the third try."""
    world.nodes(1, cpu=1)
    world.gang("g", pods=1, cpu=1)
    tries = []
    for second in range(8):
        before = len(world.of_type(Bind))
        world.session()
        for message in world.of_type(Bind)[before:]:
            tries.append(second)
            world.cache.link.put(Wrote(message.no, False, 500, "out of order"))
        world.cache.drain()
        world.now += 1
        if second == 4:
            world.clock_off_s = clock_off_s
    return tries


def test_failed_binds_are_tried_again_at_once_and_then_with_pauses(world: SessionWorld) -> None:
    assert seconds_of_tries(world) == [0, 1, 3, 7]
    assert "could not be bound to node n-0: out of order" in world.why("g")


@pytest.mark.parametrize("days", [-2, 2])
def test_a_clock_that_is_set_anew_changes_no_pause(world: SessionWorld, days: int) -> None:
    assert seconds_of_tries(world, days * 86_400.0) == [0, 1, 3, 7]


def test_a_queue_made_and_deleted_between_two_sessions_leaves_the_limits_of_others_in_force() -> None:
    conf = BUILT_IN.replace("- name: proportion", "- name: capacity\n    enableHierarchy: true")
    world = SessionWorld(conf)
    world.queue("root")
    world.queue("small", capability={"cpu": 1})
    world.nodes(2, cpu=4)
    world.session()
    short_lived = world.queue("short-lived")
    world.sync()
    world.delete(short_lived)
    for number in range(4):
        world.gang(f"g{number}", pods=1, cpu=1, queue="small", min_resources=None)

    world.session(3)

    assert len(world.binds()) == 1


def test_a_gang_held_by_the_gates_of_some_of_its_pods_says_how_many(world: SessionWorld) -> None:
    world.nodes(1, cpu=3)
    gang = world.gang("g", pods=3, cpu=1)
    gang.pods[0]["spec"]["schedulingGates"] = [{"name": "wait"}]

    world.session(2)

    assert world.bound("g") == 0
    assert "1 of 3 pods carry scheduling gates" in world.why("g")


def test_pods_hear_of_a_missing_podgroup_also_when_their_queue_was_missing_before(world: SessionWorld) -> None:
    world.nodes(1, cpu=1)
    gang = world.gang("g", pods=1, cpu=1, queue="nowhere")
    world.session()
    assert "queue nowhere does not exist" in world.marks()["default/g-0"].conditions[0].message
    world.delete(gang.group)

    world.session()
    world.now += NEW_REASON_DELAY_S
    world.session()

    assert "PodGroup default/g does not exist" in world.marks()["default/g-0"].conditions[0].message


def test_keys_that_strangers_chose_are_written_out_in_conditions_and_events(world: SessionWorld) -> None:
    world.nodes(1, cpu=4)
    gang = world.gang("g", pods=3, cpu=1)
    gang.group["spec"]["minTaskMember"] = {"worker\x1b[2J\nforged": 3}

    world.session()
    world.now += INCOMPLETE_S
    world.session()

    said = [c["message"] for m in world.of_type(PodGroupStatus) for c in podgroup_status(m)["conditions"]]
    said += [c.message for m in world.of_type(PodStatus) for c in m.conditions]
    said += [m.message for m in world.of_type(Event)]
    assert any("worker\\u001b[2J\\u000aforged" in text for text in said)
    assert not any("\x1b" in text or "\n" in text for text in said)
    assert len(world.of_type(PodGroupStatus)) == 2  # the phase at once, the reason when it had held


def test_a_plugin_that_did_not_open_hears_of_the_jobs_it_missed(world: SessionWorld) -> None:
    heard: list[list[str]] = []

    class Late(Plugin):
        name = "late"

        def open(self, ssn: Session) -> None:
            heard.append(list(ssn.touched))
            if len(heard) == 1:
                raise RuntimeError("not yet")

    world.nodes(1, cpu=1)
    world.running("old", on="n-0", pods=1, cpu=1)
    with_plugin(world, Late)
    world.session(3)

    assert heard == [["default/old"], ["default/old"], []]


def test_an_error_after_the_actions_skips_no_other_plugin(world: SessionWorld) -> None:
    called = []

    class Second(Plugin):
        name = "second"

        def open(self, ssn: Session) -> None:
            ssn.after_actions.add(self, called.append)

    class First(Plugin):
        name = "first"

        def open(self, ssn: Session) -> None:
            ssn.after_actions.add(self, lambda _: 1 / 0)

    with_plugin(world, Second)
    with_plugin(world, First)

    world.session()

    assert len(called) == 1
