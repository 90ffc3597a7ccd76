"""What is read of NodePools, of the Cluster Autoscaler's status and of events."""

import json

import pytest

from vcsched.kube.link import Autoscalers, NodePool
from vcsched.kube.watch.autoscalers import AutoscalerWatches


class Watched:
    """`watches` are those of NodePools, of the status, and then of events."""

    def __init__(self, mode="auto"):
        self.sent, self.watches = [], []
        AutoscalerWatches(None, self.sent.append, mode, self.watches.append).begin()

    def show(self, watch, **fields):
        self.watches[watch].known.upsert(json.dumps({"metadata": {"name": "x", "uid": "1"}, **fields}).encode())

    def event(self, reason, message):
        self.show(2, reason=reason, message=message, lastTimestamp="2027-01-01T00:00:00Z")


@pytest.mark.parametrize(("mode", "watches"), [("false", 0), ("auto", 2), ("true", 4)])
def test_events_are_not_watched_without_an_autoscaler(mode, watches):
    assert len(Watched(mode).watches) == watches


@pytest.mark.parametrize("spec", [{"replicas": 3}, {"limits": "unreadable"}])
def test_a_static_or_unreadable_pool_is_no_autoscaler(spec):
    (watched := Watched()).show(0, spec=spec)

    assert watched.sent == []


@pytest.mark.parametrize("size", ["maxSize: {}", "(minSize=0, maxSize={})"])
def test_a_heartbeat_of_the_status_is_no_news_but_a_new_maximum_is(size):
    watched = Watched()

    for second, most in enumerate([4, 4, 8]):
        watched.show(1, data={"status": f"time: {second}\n{size.format(most)}"})

    assert watched.sent == [Autoscalers(("cluster-autoscaler",), (NodePool(version=most),)) for most in "48"]


@pytest.mark.parametrize(("target", "purchases"), [("nodeclaim/a", 1), ("nodeclaim/a, node/b", 0), ("node/b", 0)])
def test_a_nomination_to_an_existing_node_is_no_purchase(target, purchases):
    (watched := Watched("true")).event("Nominated", f"Pod should schedule on: {target}")

    assert [answer.is_purchase for answer in watched.sent] == [True] * purchases


def test_a_refusal_leads_with_the_pool_that_matches():
    others = [f"incompatible requirements, pool {number}" for number in range(9)]

    (watched := Watched("true")).event("FailedScheduling", f"Failed to schedule pod, {'; '.join(others)}; gpu is full")

    assert watched.sent[0].text == f"gpu is full; {others[0]}; {others[1]}; …"
