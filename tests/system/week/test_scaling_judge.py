"""The judge of the week with an autoscaler finds what a scheduler leaves behind that has stopped working."""

from contextlib import closing

import pytest

from tests.system.week import report
from tests.system.week.clock import MINUTE
from tests.system.week.cluster import manifests
from tests.system.week.cluster.scheduler import Replica
from tests.system.week.figures import scaling_figures
from tests.system.week.judge import scaling
from tests.system.week.objects import Job
from tests.system.week.scaling.cloud import Pool
from tests.system.week.scaling.cluster import NAMESPACE, ScalingCluster


@pytest.fixture
def cluster(monkeypatch):
    """A pool of up to three nodes. A job runs on the only one, and the scheduler no longer decides anything."""
    with closing(ScalingCluster("shipped", "karpenter", [Pool("gpu", 3)])) as cluster:
        cluster.add_team("a")
        cluster.nodes.add("system", zone="a")
        assert cluster.starts(cluster.submit("runs", "a", gpus=8), 3 * MINUTE)
        monkeypatch.setattr(Replica, "session", lambda replica: replica.catch_up() or [])
        yield cluster


@pytest.mark.slow
@pytest.mark.parametrize(("size", "sold_out", "count"), [(2, [], 1), (3, [], 0), (2, ["a"], 0)])
def test_a_wait_and_an_eviction_count_if_the_pool_could_hold_the_job(cluster, size, sold_out, count):
    findings, gang = scaling.ScalingJudge(cluster).findings, cluster.submit("gang", "a", size=size, gpus=8)
    cluster.cloud.sold_out.update(sold_out)

    cluster.on_session(cluster.jobs["runs"].pods, gang.pods)
    cluster.run(30 * MINUTE)

    assert findings.hours["could hold"] == [0.5] * count
    assert findings.sums["scaling"][scaling.NEEDLESS] == count
    assert not findings.sums["scaling"][scaling.BESIDE_RESERVED]


def test_a_leftover_request_pod_and_its_empty_node_are_counted(cluster):
    judge, spec = scaling.ScalingJudge(cluster), manifests.pod_template(Job("", "", gpus=8))["spec"]
    meta, spec["schedulerName"] = {"name": "request", "namespace": NAMESPACE}, "nobody"
    pod = cluster._api.create(manifests.api_object("v1", "Pod", meta, spec=spec))
    cluster._api.set_status(pod, {"PodScheduled": "False"}, "Unschedulable")

    cluster.run(95 + 30 * MINUTE)
    judge.finish()

    table = " ".join(report.table({"shipped": judge.findings}, scaling_figures).split())
    assert "leftover request pods 1 " in table
    assert "of those, on empty nodes 4 " in table
    assert "longest time that a node was empty, min 30 " in table


def test_a_reason_that_omits_a_wrong_selector_is_counted_from_its_second_sample(cluster):
    findings = scaling.ScalingJudge(cluster).findings
    cluster.submit("job", "a", gpus=8, model="H100")

    cluster.run(15 * MINUTE)

    assert findings.sums["explain faults"] == {"does not name the cause: selector": 2}
