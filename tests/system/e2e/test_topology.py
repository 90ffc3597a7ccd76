"""Topology and gangpreempt on the real API server, under our role and with our CRDs."""

import pytest

from tests.support.e2e.accounts import StartDaemon
from tests.support.e2e.cluster import Cluster
from tests.support.racks import AWARE, CONF, gang

pytestmark = pytest.mark.controlplane

PLUGINS = f"{AWARE}\n  - name: group-topology-affinity"
CONFIGURATION = CONF.format(actions="enqueue, allocate, gangpreempt", first="", more=PLUGINS, shares="capacity")


def test_gangs_keep_to_hypernodes_and_one_evicts_a_whole_gang_in_its_rack(
    cluster: Cluster, daemon: StartDaemon
) -> None:
    def nodes_of(name: str) -> set[str]:
        return {pod["spec"].get("nodeName", "") for pod in cluster.pods(name)}

    cluster.priority_class("urgent", 100)
    cluster.nodes(4, cpu=2, labels={"rack": ["a", "a", "b", "b"]})
    cluster.hypernode("a", 1, pattern="^n-[01]$", tier_name="rack")
    cluster.hypernode("b", 1, match_labels={"rack": "b"}, tier_name="rack")
    for name in ("one", "two"):
        term = {"podGroupSelector": {"matchLabels": {"app": "chat"}}, "topologyTierName": "rack"}
        group = gang(cluster, name, 2, "rack", cpu=1, group_labels={"app": "chat"}).group
        group["spec"]["topologyAffinity"] = {"podGroupAntiAffinity": {"required": [term]}}
    cluster.submit()
    daemon(configuration=CONFIGURATION)
    cluster.wait(lambda: cluster.bound() == 4)
    racks = {name: {int(node[-1]) // 2 for node in nodes_of(name)} for name in ("one", "two")}
    assert sorted(map(sorted, racks.values())) == [[0], [1]]

    gang(cluster, "large", 2, 1, cpu=2, priority_class="urgent")
    gang(cluster, "too-large", 3, 1, cpu=2, priority_class="urgent", min_resources=None)
    cluster.submit()
    cluster.wait(lambda: cluster.bound("large") == 2)
    assert nodes_of("large") in ({"n-0", "n-1"}, {"n-2", "n-3"})
    assert sorted([cluster.bound("one"), cluster.bound("two")]) == [0, 2]
    cluster.wait(lambda: "needs 3 nodes with 2 free cpu in one rack" in cluster.why("too-large"))
