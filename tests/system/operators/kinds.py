"""One description for each kind of workload. Every test of `test_kinds.py` runs for each kind that it applies to."""

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial

from tests.support.e2e.api import Obj
from tests.system.operators import manifests as m


@dataclass(frozen=True, slots=True)
class Kind:
    """A kind of workload in one mode of its operator. All its pods are one gang, and each fills a node."""

    build: Callable[[str, int, Obj], Obj]
    runtime: Callable[[str, Obj], Obj] | None = None  # builds an object that the workload refers to
    volcano_mode: str = ""  # the operator that runs in its Volcano mode
    first_stage: int = 0  # how many of 3 pods are created before any is ready; 0 without stages
    scales: bool = True  # whether the operator lets the size of a running workload change
    suspends: bool = True
    plans: bool = True  # whether `plan` can try it

    def manifests(self, name: str, size: int, queue: str = "", priority_class: str = "") -> list[Obj]:
        """Return the objects to apply; the workload is the last."""
        pod = m.template(priorityClassName=priority_class) if priority_class else m.template()
        workload = self.build(name, size, pod)
        if self.volcano_mode == "kuberay":  # it fills its PodGroup from these labels
            labels = {"volcano.sh/queue-name": queue, "ray.io/priority-class-name": priority_class}
            workload = m.with_metadata(workload, labels={key: value for key, value in labels.items() if value})
        elif queue:
            workload = m.with_metadata(workload, annotations={m.QUEUE: queue})
        return [self.runtime(name, pod), workload] if self.runtime else [workload]


_RAY_JOB = partial(m.ray_job, submissionMode="HTTPMode", shutdownAfterJobFinishes=True)
_LEADER_READY = partial(m.leader_worker_set, startupPolicy="LeaderReady")
_WORKERS_FIRST = partial(m.mpi_job, launcherCreationPolicy="WaitForWorkersReady")
KINDS = {
    "jobset": Kind(m.job_set),
    "jobset-in-order": Kind(partial(m.job_set, startupPolicy={"startupPolicyOrder": "InOrder"}), first_stage=1),
    "lws": Kind(m.leader_worker_set, suspends=False),
    "lws-leader-ready": Kind(_LEADER_READY, first_stage=1, suspends=False),
    "lws-volcano": Kind(_LEADER_READY, volcano_mode="lws", first_stage=1, suspends=False),
    "raycluster": Kind(m.ray_cluster),
    "raycluster-volcano": Kind(m.ray_cluster, volcano_mode="kuberay"),
    "rayjob": Kind(_RAY_JOB, scales=False),
    "rayjob-volcano": Kind(_RAY_JOB, volcano_mode="kuberay", scales=False),
    "pytorchjob": Kind(partial(m.kubeflow_job, leader="Master")),
    "trainjob": Kind(m.train_job, runtime=m.training_runtime, scales=False, plans=False),
    "mpijob": Kind(m.mpi_job),
    "mpijob-workers-first": Kind(_WORKERS_FIRST, first_stage=2),
    "mpijob-volcano": Kind(_WORKERS_FIRST, volcano_mode="mpi-operator", first_stage=2),
    "kueue": Kind(m.kueue_job_set, scales=False),
}

VARIANTS = {
    "tfjob": Kind(partial(m.kubeflow_job, kind="TFJob", leader="Chief")),
    "xgboostjob": Kind(partial(m.kubeflow_job, kind="XGBoostJob", leader="Master")),
    "jaxjob": Kind(partial(m.kubeflow_job, kind="JAXJob")),
    "paddlejob": Kind(partial(m.kubeflow_job, kind="PaddleJob")),
}
"""Kinds that share their controller with PyTorchJob. They are only started and planned."""
