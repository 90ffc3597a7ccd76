"""Statuses come out right in whatever order writes, answers, the watch and other writers come."""

import copy
from typing import Any

import pytest

from tests.support.harness import SessionWorld
from tests.support.stories.story import Story
from vcsched.conf.loader import BUILT_IN
from vcsched.conf.reader import parse
from vcsched.kube.link import PodGroupStatus, QueueStatus
from vcsched.reporting.queue_statuses import REST_S


def go_on(story: Story, sessions: int = 3) -> None:
    for _ in range(sessions):
        story.tell(("session",))
        story.settle()
        story.world.now += REST_S


def with_a_gang() -> Story:
    """A gang of two pods has been bound, and all of it is seen."""
    story = Story()
    story.tell_all([("node", 0, 0), ("group", 0, 0), ("pod", 0, 0, 0), ("pod", 0, 1, 0)])
    go_on(story)
    return story


def overwrite(story: Story, kind: str, name: str, **status: Any) -> None:
    """Somebody else writes a status, and it is seen."""
    obj = copy.deepcopy(story.objects[kind, name])
    obj["status"].update(status)
    story.happens(obj)


def allocated(story: Story) -> dict[str, str]:
    found: dict[str, str] = story.objects["Queue", "default"]["status"]["allocated"]
    return found


def test_nothing_is_written_of_queues_that_hold_nothing_and_never_did() -> None:
    world = SessionWorld()
    world.queue("idle")
    world.nodes(1, cpu=4)
    world.session(2)
    assert world.of_type(QueueStatus) == []


@pytest.mark.parametrize(("conf", "writes"), [("", 2), ("compatibility: {queueStatusEachSession: true}", 5)])
def test_where_jobs_come_in_each_session_the_queue_says_so_every_few_seconds(conf: str, writes: int) -> None:
    world = SessionWorld(parse(BUILT_IN + conf))
    world.nodes(1, cpu=8)
    for number in range(5):
        world.gang(f"g{number}", pods=1, cpu=1)
        world.session()
        world.now += 1.0
    world.session()
    world.now += REST_S
    world.session()
    written = [message.allocated["cpu"] for message in world.of_type(QueueStatus)]
    assert (len(written), written[0], written[-1]) == (writes, "1", "5")


def test_a_queue_that_rests_while_another_configuration_comes_says_what_it_holds() -> None:
    world = SessionWorld()
    world.nodes(1, cpu=8)
    for name in ("first", "second"):
        world.gang(name, pods=1, cpu=1)
        world.session()
    world.scheduler.configure(parse(BUILT_IN + "compatibility: {queueStatusEachSession: true}"))
    world.session()
    assert [message.allocated["cpu"] for message in world.of_type(QueueStatus)] == ["1", "2"]


def test_a_queue_that_holds_what_it_did_before_the_last_write_has_arrived_says_so() -> None:
    story = with_a_gang()
    before = allocated(story)
    story.tell_all([("group", 1, 0), ("pod", 1, 0, 0), ("pod", 1, 1, 0), ("session",)])
    for pod in [pod for pod in story.of("Pod") if pod["metadata"]["name"].startswith("g1")]:
        story.remove(pod)
    story.tell(("session",))
    story.tell(("answers", 1))  # the watch is faster
    go_on(story)
    assert allocated(story) == before


def test_a_queue_status_that_somebody_overwrites_before_the_answer_comes_is_put_right() -> None:
    story = with_a_gang()
    right = allocated(story)
    overwrite(story, "Queue", "default", allocated={"cpu": "70"})
    story.tell_all([("session",), ("processed", 0), ("shown",)])
    assert allocated(story) == right
    overwrite(story, "Queue", "default", allocated={"cpu": "71"})
    go_on(story)
    assert allocated(story) == right


def test_a_condition_that_is_lost_before_the_answer_to_another_write_comes_is_said_again() -> None:
    story = with_a_gang()
    story.tell_all([("kubelet",), ("session",)])  # how many run is on its way
    assert story.world.of_type(PodGroupStatus)[-1].said == ()
    story.tell_all([("processed", 0), ("shown",)])
    overwrite(story, "PodGroup", "default/g0", conditions=[])
    story.settle()
    go_on(story)
    conditions = story.objects["PodGroup", "default/g0"]["status"]["conditions"]
    assert [each["type"] for each in conditions] == ["Scheduled"]
