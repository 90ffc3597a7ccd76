"""The judge finds each kind of broken limit, and none at the limit itself. Each test plants the binds."""

import pytest

from tests.system.week.clock import HOUR, MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.judge import limits, snapshot
from tests.system.week.judge.findings import Findings
from tests.system.week.judge.limits import Limits
from tests.system.week.planted import PlantedCluster


def watch(cluster):
    """Return a function that gives the limits which were broken since this call."""
    findings = Findings()
    judge = Limits(cluster, findings)

    def broken():
        judge.check()
        assert findings.sums["checked"]
        return findings.sums["limits"]

    return broken


@pytest.mark.parametrize(("resource", "left"), [("gpus", 4), ("cpu", 94), ("memory_gi", 1021)])
@pytest.mark.parametrize("excess", [0, 1])
def test_only_the_bind_that_overfills_a_node_is_found(resource, left, excess):
    broken = watch(cluster := PlantedCluster())

    cluster.submit("a", "h0", gpus=4)
    cluster.submit("a", "h0", **{"tolerates_all": True, resource: left + excess})

    assert broken() == ({snapshot.SIZE: 1} if excess else {})


def test_a_terminating_pod_still_occupies_its_node_but_not_its_queue():
    broken = watch(cluster := PlantedCluster(a={"capability": {"": 8}}))
    cluster.evict(cluster.submit("a", "h0", gpus=8).pods[0])

    cluster.submit("a", "h0", gpus=8)

    assert broken() == {snapshot.SIZE: 1}


@pytest.mark.parametrize(
    ("node", "options", "kind"),
    [
        ("h0", {"model": "h100"}, None),
        ("a0", {"model": "h100"}, snapshot.SELECTOR),
        ("a0", {"models": ("l4", "a100")}, None),
        ("h0", {"models": ("l4", "a100")}, snapshot.SELECTOR),
        ("h0", {"tolerates": False}, snapshot.TAINT),
        ("h2", {}, snapshot.TAINT),
        ("h2", {"tolerates_all": True}, None),
    ],
)
def test_a_bind_against_a_selector_a_taint_or_a_cordon_is_found(node, options, kind):
    broken = watch(cluster := PlantedCluster())
    cluster.nodes.drain("h2")

    cluster.submit("a", node, gpus=1, **options)

    assert broken() == ({kind: 1} if kind else {})


@pytest.mark.parametrize(
    ("start_in_s", "estimate_s", "is_right"),
    [
        (HOUR, 59 * MINUTE, True),
        (HOUR, 59 * MINUTE + 1, False),
        (HOUR, 0, False),
        (-MINUTE, 1, False),
        (-HOUR, 0, True),
    ],
)
def test_a_bind_that_runs_into_a_maintenance_of_an_hour_is_found(start_in_s, estimate_s, is_right):
    broken = watch(cluster := PlantedCluster())
    cluster.nodes.announce_maintenance("h0", start_in_s, HOUR)

    cluster.submit("a", "h0", gpus=1, estimate_s=estimate_s)

    assert broken() == ({} if is_right else {snapshot.MAINTENANCE: 1})


@pytest.mark.parametrize("queue", ["a", "research"])
@pytest.mark.parametrize(
    ("capability", "is_right"), [({"": 6}, True), ({"": 5}, False), ({"h100": 4}, True), ({"h100": 3}, False)]
)
def test_a_bind_beyond_the_capability_of_a_queue_or_its_parent_is_found(queue, capability, is_right):
    broken = watch(cluster := PlantedCluster(**{queue: {"capability": capability}}))

    cluster.submit("c", "h1", gpus=8)
    cluster.submit("a", "a0", gpus=2)
    cluster.submit("a" if queue == "a" else "b", "h0", gpus=4)

    assert broken() == ({} if is_right else {snapshot.CAPABILITY: 1})


@pytest.mark.parametrize("owner", ["b", "c", "product"])
@pytest.mark.parametrize(("model", "free"), [("h100", 8), ("", 16)])
@pytest.mark.parametrize("excess", [0, 1])
def test_a_bind_that_takes_the_unused_guarantee_of_another_queue_is_found(owner, model, free, excess):
    broken = watch(cluster := PlantedCluster(**{owner: {"guarantee": {model: free}}}))
    cluster.submit("b" if owner == "b" else "c", "h2", gpus=2)

    cluster.submit("a", "h0", "h1", gpus=8)
    if excess:
        cluster.submit("a", "h2", gpus=1)

    assert broken() == ({snapshot.GUARANTEE: 1} if excess else {})


@pytest.mark.parametrize(("gpus", "is_right"), [(4, True), (5, False)])
def test_a_guarantee_is_also_kept_within_the_capability_of_the_parent(gpus, is_right):
    broken = watch(cluster := PlantedCluster(research={"capability": {"": 8}}, b={"guarantee": {"": 4}}))

    cluster.submit("a", "h0", gpus=gpus)

    assert broken() == ({} if is_right else {snapshot.GUARANTEE: 1})


@pytest.mark.parametrize(("gpus", "is_right"), [(4, True), (5, False)])
def test_guarantees_shrink_alike_when_too_few_nodes_are_in_service(gpus, is_right):
    broken = watch(cluster := PlantedCluster(a={"guarantee": {"h100": 12}}, b={"guarantee": {"h100": 12}}))
    cluster.nodes.drain("h1")
    cluster.nodes.fail("h2")

    cluster.submit("a", "h0", gpus=gpus)

    assert broken() == ({} if is_right else {snapshot.GUARANTEE: 1})


@pytest.mark.parametrize(("hard", "is_right"), [(8, True), (7, False)])
def test_a_bind_beyond_a_resource_quota_is_found(hard, is_right):
    broken = watch(cluster := PlantedCluster())
    cluster.api.create(manifests.quota("a", hard))

    cluster.submit("b", "h1", gpus=8)
    cluster.submit("a", "h0", "h0", gpus=4)

    assert broken() == ({} if is_right else {snapshot.QUOTA: 1})


@pytest.mark.parametrize("annotated", [False, True])
@pytest.mark.parametrize(("size", "is_right"), [(2, True), (3, False)])
def test_the_binds_of_a_part_of_a_gang_are_found(annotated, size, is_right):
    broken = watch(cluster := PlantedCluster())

    cluster.submit("a", "h0", "h1", size=size, gpus=8, annotated=annotated)

    assert broken() == ({} if is_right else {limits.MINIMUM: 2})


@pytest.mark.parametrize(("second", "is_right"), [("h1", True), ("h2", False)])
def test_a_gang_across_racks_that_asks_for_one_is_found(second, is_right):
    broken = watch(cluster := PlantedCluster())

    cluster.submit("a", "h0", second, gpus=8, one_rack=True)

    assert broken() == ({} if is_right else {limits.DOMAIN: 2})


@pytest.mark.parametrize("evicted", [1, 2, 3])
def test_each_eviction_beyond_a_disruption_budget_is_found(evicted):
    cluster = PlantedCluster()
    server, other = cluster.submit("a", "c0", "c0", "c0"), cluster.submit("a", "c0")
    budget = manifests.disruption_budget("server", "a", {"job-name": server.name}, minAvailable=2)
    cluster.api.set_status(cluster.api.create(budget), desiredHealthy=2)
    broken = watch(cluster)

    for pod in *server.pods[:evicted], *other.pods:
        cluster.evict(pod)

    assert broken() == ({limits.BUDGET: evicted - 1} if evicted > 1 else {})


def test_the_binds_and_evictions_of_the_real_scheduler_are_seen(cluster_of):
    cluster, findings = cluster_of("impatient", h100=2), Findings()
    judge = Limits(cluster, findings)
    cluster.on_session = lambda *_: judge.check()
    for number in range(2):
        cluster.submit(f"borrower-{number}", "a", gpus=8)
    cluster.run(MINUTE)

    assert cluster.starts(cluster.submit("owner", "b", gpus=8), HOUR)

    assert findings.sums == {"checked": {limits.BINDS: 3, limits.EVICTIONS: 1}}
