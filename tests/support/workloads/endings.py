"""The status that each operator writes for each ending. That under `Running` looks like an end, and is none.

The statuses are written after the source of each operator, not recorded, and leave out most fields that no reader
uses. The comment above each kind names the version and the code that writes them.
"""

from vcsched.simulator.fragments import Obj

AT = "2020-01-01T00:00:00Z"


def conditions(reason: str = "", **statuses: object) -> Obj:
    each = {"reason": reason, "lastTransitionTime": AT}
    return {"conditions": [{"type": name, "status": str(status), **each} for name, status in statuses.items()]}


def _reasons(**said: tuple[bool, str]) -> Obj:
    """Return conditions that each have their own status and reason."""
    return {"conditions": [conditions(why, **{name: status})["conditions"][0] for name, (status, why) in said.items()]}


def _ray(deployment: str, job: str, **more: str) -> Obj:
    said = {"jobDeploymentStatus": deployment, "message": "last available logs: secret", **more}
    return said | ({"jobStatus": job} if job else {})


def _spark(state: str, ended: str | None = AT, **more: str) -> Obj:
    return {"applicationState": {"state": state, **more}, "terminationTime": ended}


def _argo(phase: str, ended: str | None = AT, **more: str) -> Obj:
    nodes = {f"step-{number}": {"phase": "Succeeded"} for number in range(100)}
    said = [{"type": "PodRunning", "status": "False"}, {"type": "Completed", "status": str(bool(ended))}]
    return {"phase": phase, "finishedAt": ended, "nodes": nodes, "conditions": said, **more}


def _tekton(cancelled: str, timed_out: str) -> list[tuple[str, Obj]]:
    return [
        ("Completed", conditions("Succeeded", Succeeded=True)),
        ("Failed", conditions("Failed", Succeeded=False)),
        ("Failed", conditions(timed_out, Succeeded=False)),
        ("Cancelled", conditions(cancelled, Succeeded=False)),
        ("Running", conditions("Running", Succeeded="Unknown")),
    ]


def _kubeflow(kind: str, *failures: str) -> list[tuple[str, Obj]]:
    created = {"Created": (True, f"{kind}Created")}
    ran = created | {"Running": (False, f"{kind}Running")}
    return [
        ("Completed", _reasons(**ran, Succeeded=(True, f"{kind}Succeeded"))),
        *(("Failed", _reasons(**ran, Failed=(True, reason))) for reason in (f"{kind}Failed", *failures)),
        ("Running", _reasons(**created, Restarting=(True, f"{kind}Restarting"))),
    ]


_VCJOB = {"Completed": "Completed", "Failed": "Failed", "Cancelled": "Terminated", "Running": "Restarting"}

ENDINGS: dict[str, list[tuple[str, Obj]]] = {
    # Kubernetes 1.36.1, pkg/controller/job/job_controller.go
    "Job": [
        ("Completed", conditions("CompletionsReached", SuccessCriteriaMet=True, Complete=True)),
        ("Failed", conditions("BackoffLimitExceeded", FailureTarget=True, Failed=True)),
        ("Running", {"failed": 1} | conditions("JobResumed", Suspended=False)),
    ],
    # JobSet 0.12.0, pkg/controllers and pkg/constants
    "JobSet": [
        ("Completed", {"terminalState": "Completed"} | conditions("AllJobsCompleted", Completed=True)),
        ("Failed", {"terminalState": "Failed"} | conditions("FailedJobs", Failed=True)),
        ("Running", {"restarts": 1} | conditions("InOrderStartupPolicyCompleted", StartupPolicyCompleted=True)),
    ],
    # Trainer 2.3.0, pkg/controller/trainjob_controller.go; pkg/runtime copies the conditions of the JobSet
    "TrainJob": [
        ("Completed", conditions("AllJobsCompleted", Complete=True)),
        *(("Failed", conditions(reason, Failed=True)) for reason in ("FailedJobs", "DeadlineExceeded")),
        ("Running", conditions("Resumed", Suspended=False)),
    ],
    # Training Operator 1.9.4, pkg/controller.v1 and pkg/util/status.go
    **{kind: _kubeflow(kind) for kind in ("PyTorchJob", "TFJob", "XGBoostJob", "JAXJob", "PaddleJob")},
    # MPI Operator 0.8.2, pkg/controller/mpi_job_controller.go; only Training Operator writes Restarting
    "MPIJob": _kubeflow("MPIJob", "BackoffLimitExceeded/Evicted", "MPIJobEvicted"),
    # KubeRay 1.7.0, controllers/ray/raycluster_controller.go and rayjob_controller.go
    "RayCluster": [("Running", {"state": "ready"} | conditions("FailedCreateWorkerPod", ReplicaFailure=True))],
    "RayJob": [
        ("Completed", _ray("Complete", "SUCCEEDED", endTime=AT)),
        ("Failed", _ray("Failed", "FAILED", reason="AppFailed", endTime=AT)),
        ("Failed", _ray("Failed", "RUNNING", reason="DeadlineExceeded", endTime=AT)),
        ("Failed", _ray("ValidationFailed", "", reason="ValidationFailed")),
        ("Failed", _ray("Failed", "", reason="SubmissionFailed", endTime=AT)),
        ("Cancelled", _ray("Complete", "STOPPED", endTime=AT)),
        ("Running", _ray("Running", "FAILED")),
        ("Running", _ray("Retrying", "FAILED", reason="AppFailed")),
    ],
    # Spark Operator 2.5.0, internal/controller/sparkapplication/controller.go
    "SparkApplication": [
        ("Completed", _spark("COMPLETED")),
        ("Failed", _spark("FAILED", errorMessage="driver pod not found")),
        *(("Running", _spark(state)) for state in ("FAILING", "SUCCEEDING")),
        *(("Running", _spark(state, None)) for state in ("SUBMISSION_FAILED", "PENDING_RERUN")),
    ],
    # Argo Workflows 3.7.0, workflow/controller/operator.go; workflow/util/util.go for one that is retried
    "Workflow": [
        ("Completed", _argo("Succeeded")),
        ("Failed", _argo("Failed")),
        ("Failed", _argo("Error")),
        ("Cancelled", _argo("Failed", message="Stopped with strategy 'Terminate'")),
        ("Running", _argo("Running", None)),
    ],
    # Tekton Pipelines 1.0.0, pkg/apis/pipeline/v1 and pkg/reconciler/pipelinerun
    "TaskRun": _tekton("TaskRunCancelled", "TaskRunTimeout"),
    "PipelineRun": [
        *_tekton("Cancelled", "PipelineRunTimeout"),
        ("Completed", conditions("Completed", Succeeded=True)),  # some tasks were skipped
        ("Running", conditions("CancelledRunningFinally", Succeeded="Unknown")),
    ],
    # vcsched/controllers/job
    "vcjob": [(state, {"state": {"phase": phase, "lastTransitionTime": AT}}) for state, phase in _VCJOB.items()],
}
