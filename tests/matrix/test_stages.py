"""Columns for a gang whose pods come in stages: the big gang is a JobSet that has only its first pod at first."""

import copy

import pytest

from tests.matrix import constraints, rows
from tests.matrix.cluster import Cluster
from tests.matrix.columns import column
from tests.matrix.objects import name_of
from tests.matrix.rows import ROWS
from tests.matrix.situations import PREEMPT_ACTIONS, SHARE_PLUGINS, assert_big_gang_runs, fill, finish, full_cluster
from tests.support.workloads.operators import indexed, made
from tests.support.workloads.world import WorkloadWorld
from vcsched.kube import keys
from vcsched.simulator.minting import owner_reference

pytestmark = pytest.mark.slow

# Sub-groups need a written PodGroup.
DERIVED_ROWS = [name for name, row in ROWS.items() if not isinstance(row.constraint, constraints.OneSubGroup)]


class StagedCluster(Cluster, WorkloadWorld):
    def submit(self, row, **options):
        """Add the big gang as a JobSet with a Job for each pod, and keep back all that belongs to its later pods."""
        self.sync()
        gang = row.add_big_gang(self, **options)
        spec = gang.group["spec"]
        given = gang.group["metadata"].get("annotations", {}) | {keys.QUEUE_NAME: spec.get("queue", "")}
        in_order = {"startupPolicy": {"startupPolicyOrder": "InOrder"}, "replicatedJobs": []}
        owner = made("jobset.x-k8s.io/v1alpha2", "JobSet", "big", in_order, annotations=given)
        for pod in gang.pods:
            meta = pod["metadata"]
            del meta["annotations"][keys.GROUP_NAME]
            if "networkTopology" in spec:
                meta["annotations"][keys.TOPOLOGY_HIGHEST_TIER] = "1"
            job = {"name": name_of(pod), "template": {"spec": indexed(1, copy.deepcopy(pod))}}
            owner["spec"]["replicatedJobs"].append(job)
            meta["ownerReferences"] = [owner_reference(owner)]
            meta["labels"] = meta.get("labels", {}) | {keys.JOBSET_ROLE: name_of(pod), keys.JOBSET_NAME: "big"}
        later = {name_of(pod) for pod in gang.pods[1:]}
        claims = [
            claim
            for claim in self.of("ResourceClaim")
            if any(each["name"] in later for each in claim["metadata"].get("ownerReferences", ()))
        ]
        self._later = [*gang.pods[1:], *claims]
        for obj in (gang.group, *self._later):
            self.remove(obj["kind"], name_of(obj), "default")
            del self._by_kind[obj["kind"]]["default", name_of(obj)]
        self.upsert([owner])

    def next_stage(self):
        assert len(self.nodes_of("big")) == 1, self.why("big")
        for obj in self._later:
            self.add(obj)
            self.step(times=2)  # a claim comes some time after its pod
        self.step(times=4)

    def pods_of(self, gang):
        labelled = [pod for pod in self.of("Pod") if pod["metadata"].get("labels", {}).get(keys.JOBSET_NAME) == gang]
        return labelled or super().pods_of(gang)

    def job(self, name, namespace="default"):
        return self.task(name_of(self.pods_of(name)[0])).job


@pytest.fixture(autouse=True)
def _derived_gangs(monkeypatch):
    monkeypatch.setattr(rows, "Cluster", StagedCluster)


@column("stages", rows=DERIVED_ROWS, scheduler=("stays", "restarts"))
def test_the_first_stage_starts_when_all_fit_and_the_next_finds_its_node_free(row, scheduler):
    cluster = full_cluster(row)
    finish(cluster, "s4", "s5")
    cluster.submit(row)
    cluster.step(times=3)
    assert not cluster.nodes_of("big")

    finish(cluster, "s6", "s7")
    cluster.step(times=2)
    row.add_small_job(cluster, "newcomer")
    if scheduler == "restarts":
        cluster.restart()
    cluster.step(30, times=3)
    cluster.next_stage()

    assert_big_gang_runs(row, cluster)


@column("stages-preempt", rows=DERIVED_ROWS, action=PREEMPT_ACTIONS)
def test_a_staged_gang_preempts_once_for_all_its_stages(row, action):
    cluster = full_cluster(row, evicts=action)
    cluster.submit(row, priority_class="high")
    cluster.settle()
    cluster.next_stage()

    assert_big_gang_runs(row, cluster, evicted_jobs=4)


@column("stages-reclaim", rows=("gpu", "dra-template", "rack+vgpu"), shares=SHARE_PLUGINS)
def test_a_staged_gang_reclaims_once_for_all_its_stages(row, shares):
    cluster = row.cluster(nodes=(), evicts="gangreclaim", shares=shares)
    for name in ("borrower", "owner"):
        row.add_queue(cluster, name, deserved={"cpu": 100, **row.need.quota(4)})
    fill(row, cluster, lambda _: {"queue": "borrower"})
    cluster.submit(row, queue="owner")
    cluster.settle()
    cluster.next_stage()

    assert_big_gang_runs(row, cluster, evicted_jobs=4)


@column("stages-reserve", rows=("gpu", "dra-template", "rack+vgpu"))
def test_a_staged_gang_starts_although_small_jobs_keep_arriving(row):
    cluster = full_cluster(row, options_of=lambda number: {"run_seconds": 600 + 300 * number})
    cluster.submit(row)
    for number in range(60):
        if cluster.nodes_of("big"):
            break
        row.add_small_job(cluster, f"new{number}", run_seconds=2400)
        cluster.step(60, times=2)
    cluster.next_stage()

    assert_big_gang_runs(row, cluster)
