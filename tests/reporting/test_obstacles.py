"""One obstacle takes the place of another: event, conditions and explain say one sentence, about the present one."""

import copy
from collections.abc import Callable
from itertools import permutations
from typing import Any

import pytest

from tests.support.stories.story import Story
from vcsched.conf.loader import BUILT_IN
from vcsched.kube.link import Event
from vcsched.reporting.notices import INCOMPLETE_S, NEW_REASON_DELAY_S
from vcsched.simulator.world import World

Obj = dict[str, Any]

CONF = BUILT_IN.replace("- name: overcommit", "- name: overcommit\n  - name: resourcequota")
CONF += "\ncompatibility: {quotaAsWritten: true}\n"  # so that a quota can stop a gang whose pods exist


class Waiting:
    """A gang of two in queue `q`, and what may stand in its way; each obstacle is put up with True, and taken away."""

    def __init__(self) -> None:
        self.story = Story(CONF)
        self._make = World()
        self.nodes = self._make.nodes(2, cpu=4)
        self.queue = self._make.queue("q")
        gang = self._make.gang("waits", pods=2, cpu=1, queue="q")
        self.group, self.pods = gang.group, gang.pods
        self.hogs = self._make.running("hog", on=["n-0", "n-1"], cpu=4)
        for obj in (*self.nodes, self.queue, self.group, *self.pods):
            self.story.put(copy.deepcopy(obj))

    def closed(self, on: bool) -> None:
        self._put({**self.queue, "status": {"state": "Closed" if on else "Open"}})

    def at_its_limit(self, on: bool) -> None:
        self._put({**self.queue, "spec": {**self.queue["spec"], **({"capability": {"cpu": "1"}} if on else {})}})

    def gone(self, on: bool) -> None:
        self._there(self.queue, not on)

    def full(self, on: bool) -> None:
        for obj in (self.hogs.group, *self.hogs.pods):
            self._there(obj, on)

    def quota(self, on: bool) -> None:
        """It is asked at admission only, as when the controller starts the job again."""
        quota = self._make.quota("team", {"cpu": 1})
        self._there({**quota, "status": {"hard": {"cpu": "1"}, "used": {}}}, on)
        group = copy.deepcopy(self.story.objects["PodGroup", "default/waits"])
        group["status"] = {**group.get("status", {}), "phase": "Pending"}
        self.story.happens(group)

    def unfit(self, on: bool) -> None:
        taints = [{"key": "gpu", "value": "only", "effect": "NoSchedule"}] if on else []
        for node in self.nodes:
            self._put({**node, "spec": {**node["spec"], "taints": taints}})

    def missing(self, on: bool) -> None:
        self._there(self.pods[1], not on)

    def _there(self, obj: Obj, there: bool) -> None:
        if there:
            self._put(obj)
        else:
            self.story.remove(obj)

    def _put(self, obj: Obj) -> None:
        self.story.happens(copy.deepcopy(obj))

    def wait(self, seconds: float) -> None:
        """Nothing else happens; what is written is answered and seen."""
        for _ in range(4):
            self.story.tell(("session",))
            self.story.settle()
            self.story.world.now += seconds / 3


OBSTACLES: dict[str, tuple[Callable[[Waiting, bool], None], str]] = {
    "queue closed": (Waiting.closed, "queue q is Closed"),
    "queue at its limit": (Waiting.at_its_limit, "queue q may use cpu 1; this gang needs 2"),
    "queue gone": (Waiting.gone, "queue q does not exist"),
    "cluster full": (Waiting.full, "no CPU is free: hog uses 8 of 8; this gang needs 2"),
    "quota": (
        Waiting.quota,
        "ResourceQuota team of namespace default has too little left: cpu 0 of 1 used, 2 asked "
        "(waiting pods count too)",
    ),
    "no node fits": (Waiting.unfit, "have the taint gpu=only, which it does not tolerate"),
    "pods missing": (Waiting.missing, "1 of 2 pods of the gang exist"),
}


@pytest.mark.slow
@pytest.mark.parametrize(("before", "after"), list(permutations(OBSTACLES, 2)))
def test_everybody_is_told_the_present_obstacle(before: str, after: str) -> None:
    waiting = Waiting()
    for name, last in ((before, ""), (after, before)):
        put_up, sentence = OBSTACLES[name]
        if last:
            OBSTACLES[last][0](waiting, False)
        put_up(waiting, True)
        waiting.wait(INCOMPLETE_S if name == "pods missing" else NEW_REASON_DELAY_S)
        assert sentence in all_agree(waiting.story)


def all_agree(story: Story) -> str:
    """The one sentence that explain, conditions and last events say about the gang. Pods have its brief form."""
    found = story.world.scheduler.diagnoser.diagnose(story.world.job("waits"))
    sentence = found.sentence
    conditions = story.objects["PodGroup", "default/waits"]["status"]["conditions"]
    assert [c["type"] for c in conditions if c["status"] == "True"] == ["Unschedulable"]
    said = {conditions[-1]["message"]}
    for pod in [obj for obj in story.of("Pod") if obj["metadata"]["name"].startswith("waits")]:
        (condition,) = pod["status"]["conditions"]
        assert condition["message"].partition(" — ")[2] == found.brief
        said.add(last_event(story, pod["metadata"]["name"]))
    said.add(last_event(story, "waits"))
    assert {text.partition(" — ")[2] for text in said} == {sentence}
    return sentence


def last_event(story: Story, name: str) -> str:
    return [write.message for write in story.writes if isinstance(write, Event) and write.about.name == name][-1]
