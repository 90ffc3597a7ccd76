"""Beside a PodGroup controller, a new pod reaches the scheduler only with its PodGroup."""

from typing import Any

import msgspec
import pytest

from tests.kube.stage import pod, until
from vcsched.kube.keys import AUTO_RESUME, GROUP_NAME, OWN_FAILURE, POD_SCHEDULED
from vcsched.kube.link import Deleted, Upsert
from vcsched.kube.objects import Pod, PodGroup
from vcsched.kube.watch import ungrouped
from vcsched.kube.watch.ungrouped import UngroupedPods


def upsert(name: str, group: str = "", **spec: Any) -> Upsert:
    raw = pod(name, **spec)
    raw["metadata"] |= {
        "annotations": {GROUP_NAME: group} if group else {},
        "ownerReferences": [{"uid": "job", "controller": True}],
    }
    return Upsert(msgspec.convert(raw, Pod))


def passed(*messages: Any) -> list[Any]:
    told: list[Any] = []
    pods = UngroupedPods(told.append)
    for message in messages:
        pods.put(message)
    return told


async def test_without_a_controller_nothing_waits() -> None:
    messages = [upsert("a", "podgroup-of-my-own"), upsert("b")]
    assert passed(*messages) == messages


async def test_once_a_controller_has_grouped_a_pod_new_ones_wait_for_it() -> None:
    earlier, bound, grouped = upsert("a", "podgroup-job"), upsert("b", nodeName="n"), upsert("c", "podgroup-job")
    assert passed(earlier, upsert("c"), bound, grouped) == [earlier, bound, grouped]


@pytest.mark.parametrize(("condition", "waits"), [(OWN_FAILURE, True), (POD_SCHEDULED, False)])
async def test_only_the_condition_of_a_scheduler_ends_the_wait(condition, waits):
    marked = Upsert(msgspec.convert(pod("b") | {"status": {"conditions": [{"type": condition}]}}, Pod))

    assert (marked not in passed(upsert("a", "podgroup-job"), upsert("b"), marked)) == waits


async def test_pods_go_on_when_the_controller_is_gone(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(ungrouped, "WAIT_S", 0.02)
    told: list[Any] = []
    pods = UngroupedPods(told.append)
    pods.has_controller = True
    deleted = Deleted(Pod, "ns/b", "uid-b")
    for message in (upsert("a"), upsert("b"), deleted, upsert("a", priority=1)):
        pods.put(message)
    assert told == [deleted]

    await until(lambda: len(told) > 1)
    pods.put(upsert("c"))

    assert told == [deleted, upsert("a", priority=1), upsert("c")]


def generated(kind: str = "Job", labels: dict[str, str] | None = None) -> Upsert:
    owner = {"kind": kind, "uid": "job", "controller": True}
    meta = {"namespace": "ns", "name": "podgroup-job", "labels": labels or {}, "ownerReferences": [owner]}
    return Upsert(msgspec.convert({"metadata": meta}, PodGroup))


@pytest.mark.parametrize(
    ("group", "joins"),
    [(generated(), True), (generated("ReplicaSet"), False), (generated(labels={AUTO_RESUME: "true"}), False)],
)
async def test_pods_follow_their_podgroup_unless_the_controller_has_yet_to_update_it(group, joins):
    told: list[Any] = []
    pods = UngroupedPods(told.append)
    pods.has_controller = True

    pods.put(upsert("a"))
    pods.put_group(group)
    pods.put(upsert("b"))

    assert told == [group] + [upsert("a", "podgroup-job"), upsert("b", "podgroup-job")] * joins


async def test_a_pod_is_plain_again_when_the_controller_and_its_podgroup_are_gone(monkeypatch):
    monkeypatch.setattr(ungrouped, "WAIT_S", 0.02)
    told: list[Any] = []
    pods = UngroupedPods(told.append)
    pods.has_controller = True
    pods.put_group(generated())
    pods.put(upsert("a"))

    pods.put_group(Deleted(PodGroup, "ns/podgroup-job", ""))

    await until(lambda: told[-1] == upsert("a"))
