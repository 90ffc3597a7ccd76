"""Workloads with which real operators have shown a fault. `test_cases.py` runs them, and `capture.py` records them."""

from tests.support.e2e.api import Obj
from tests.system.operators import manifests as m
from tests.system.operators.manifests import replicated_job, template

WORKERS_FIRST = {"launcherCreationPolicy": "WaitForWorkersReady"}


def exclusive_job_set(jobs: int, size: int, cpu: int) -> Obj:
    """Return a JobSet of which each Job needs a rack to itself."""
    job_set = m.job_set_of("a", replicated_job("worker", size, template(cpu), replicas=jobs))
    return m.with_metadata(job_set, annotations={"alpha.jobset.sigs.k8s.io/exclusive-topology": "rack"})


def in_subgroups(size: int, startup: str = "LeaderReady", policy: str = "LeaderWorker") -> Obj:
    """Return a LeaderWorkerSet of which each two pods of 4 CPUs need a rack to themselves."""
    served = m.leader_worker_set("a", size, template(4), startupPolicy=startup)
    served["spec"]["leaderWorkerTemplate"]["subGroupPolicy"] = {"subGroupSize": 2, "subGroupPolicyType": policy}
    return m.with_metadata(served, annotations={"leaderworkerset.sigs.k8s.io/subgroup-exclusive-topology": "rack"})


def in_order_job_set(name: str) -> Obj:
    """Return a JobSet that needs all four nodes: a driver, and three workers once it is ready."""
    jobs = replicated_job("driver", 1, template(6)), replicated_job("worker", 3, template())
    return m.job_set_of(name, *jobs, startupPolicy={"startupPolicyOrder": "InOrder"})


KUEUE_STATEFUL_SET = m.with_metadata(m.stateful_set("a", 3, template(1)), labels=m.KUEUE_LABEL)

JOBSET_IN_ONE_RACK = exclusive_job_set(jobs=1, size=4, cpu=4)
JOBSET_LARGER_THAN_RACKS = exclusive_job_set(jobs=2, size=3, cpu=8)
JOBSET_IN_BOTH_RACKS = exclusive_job_set(jobs=2, size=2, cpu=8)
JOBSET_IN_SEQUENCE = m.job_set_of(
    "a",
    replicated_job("init", 1, template()),
    replicated_job("worker", 4, template(), dependsOn=[{"name": "init", "status": "Complete"}]),
)
JOBSET_WITH_SHORT_JOB = m.job_set("a", 3, template(4, restartPolicy="Never"))

LWS_IN_ONE_RACK = m.with_metadata(
    m.leader_worker_set("a", 4, template(4)), annotations={"leaderworkerset.sigs.k8s.io/exclusive-topology": "rack"}
)
LWS_OF_THREE_REPLICAS = m.leader_worker_set("a", 3, template(), replicas=3, startupPolicy="LeaderReady")

MPI_WITH_TOO_MANY_WORKERS = m.mpi_job("a", 5, template(), launcher=template(1), **WORKERS_FIRST)
MPI_ON_ALL_NODES = m.mpi_job("a", 4, template(), **WORKERS_FIRST)
MPI_WITH_MINIMUM = m.mpi_job(
    "a", 4, template(), launcher=template(1), runPolicy={"schedulingPolicy": {"minAvailable": 3}}, **WORKERS_FIRST
)

ELASTIC_PYTORCH = m.kubeflow_job(
    "a", 6, template(), elasticPolicy={"rdzvBackend": "c10d", "minReplicas": 2, "maxReplicas": 6}
)
PADDLE_OF_TEAM = m.with_metadata(m.kubeflow_job("a", 5, template(), "PaddleJob"), annotations={m.QUEUE: "team"})

RAY_WITH_REDIS = m.ray_cluster("a", 3, template(1), gcsFaultToleranceOptions={"redisAddress": "redis.invalid:6379"})
RAY_AUTOSCALING = m.ray_cluster("a", 4, template(7), {"minReplicas": 1}, enableInTreeAutoscaling=True)
RAY_MULTI_HOST = m.ray_cluster("a", 3, template(7), {"minReplicas": 1, "numOfHosts": 2}, enableInTreeAutoscaling=True)
RAY_JOB_OF_TEAM = m.with_metadata(
    m.ray_job("a", 3, template(1), submitterPodTemplate=template(1, restartPolicy="Never")),
    labels={"volcano.sh/queue-name": "team"},
)
