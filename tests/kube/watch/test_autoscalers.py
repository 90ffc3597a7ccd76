"""What is read of NodePools, of the Cluster Autoscaler's status and of events."""

import json

import pytest

from vcsched.kube.link import NodePool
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


@pytest.mark.parametrize(("mode", "watches"), [("false", 0), ("auto", 2), ("true", 5)])
def test_events_are_not_watched_without_an_autoscaler(mode, watches):
    assert len(Watched(mode).watches) == watches


@pytest.mark.parametrize("spec", [{"replicas": 3}, {"limits": "unreadable"}])
def test_a_static_or_unreadable_pool_is_no_autoscaler(spec):
    (watched := Watched()).show(0, spec=spec)

    assert watched.sent == []


STATUSES = {
    "1.36": """time: {second}
clusterWide:
  scaleUp:
    status: {activity}
nodeGroups:
- health:
    cloudProviderTarget: 3
    maxSize: {most}
    minSize: 1
    nodeCounts:
      registered:
        ready: 2
        unready:
          resourceUnready: 1
  name: gpu
  scaleUp:
    status: {activity}
""",
    "1.30": """time: {second}
nodeGroups:
- name: gpu
  health:
    nodeCounts:
      registered:
        ready: 2
    minSize: 1
    maxSize: {most}
  scaleUp:
    status: {activity}
""",
    "1.29": """Cluster-autoscaler status at {second}:
NodeGroups:
  Name:        gpu
  Health:      Healthy (ready=2 unready=0 cloudProviderTarget=3 (minSize=1, maxSize={most}))
  ScaleUp:     {activity} (ready=2 cloudProviderTarget=3)
""",
}


@pytest.mark.parametrize("version", STATUSES)
def test_a_heartbeat_of_the_status_is_no_news_but_growth_and_a_new_maximum_are(version):
    watched = Watched()

    for second, (most, activity) in enumerate([(1, "NoActivity"), (1, "Backoff"), (8, "Backoff"), (8, "InProgress")]):
        watched.show(1, data={"status": STATUSES[version].format(second=second, most=most, activity=activity)})

    assert [(each.pools, each.groups, each.growing) for each in watched.sent] == [
        ((NodePool(version="1"),), {}, ()),
        ((NodePool(version="8"),), {"gpu": 2}, ()),
        ((NodePool(version="8"),), {"gpu": 2}, ("gpu",)),
    ]


@pytest.mark.parametrize(("quantity", "nodes"), [("3", 3), ("2k", 2000), ("many", 0)])
def test_a_pool_tells_how_many_nodes_it_has_or_has_ordered(quantity, nodes):
    (watched := Watched()).show(0, status={"resources": {"nodes": quantity}})

    assert watched.sent[0].claims == {"x": nodes}


@pytest.mark.parametrize(
    ("reason", "message", "pools"),
    [
        (
            "TriggeredScaleUp",
            "pod triggered scale-up: [{a 0->2 (max: 8)} {zones/b-grp 1->2 (max: 8)}]",
            ("a", "zones/b-grp"),
        ),
        ("Nominated", "Pod should schedule on: nodeclaim/gpu-spot-x7k2p", ("gpu-spot",)),
    ],
)
def test_an_order_names_its_pools(reason, message, pools):
    (watched := Watched("true")).event(reason, message)

    assert watched.sent[0].pools == pools


@pytest.mark.parametrize(("target", "purchases"), [("nodeclaim/a", 1), ("nodeclaim/a, node/b", 0), ("node/b", 0)])
def test_a_nomination_to_an_existing_node_is_no_purchase(target, purchases):
    (watched := Watched("true")).event("Nominated", f"Pod should schedule on: {target}")

    assert [answer.is_purchase for answer in watched.sent] == [True] * purchases


def test_a_refusal_leads_with_the_pool_that_matches():
    others = [f"incompatible requirements, pool {number}" for number in range(9)]

    (watched := Watched("true")).event("FailedScheduling", f"Failed to schedule pod, {'; '.join(others)}; gpu is full")

    assert watched.sent[0].text == f"gpu is full; {others[0]}; {others[1]}; …"
