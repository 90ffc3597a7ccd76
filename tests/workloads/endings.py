"""The status that each operator writes for each ending. That under `Running` looks like an end, and is none."""

from vcsched.simulator.fragments import Obj

AT = "2020-01-01T00:00:00Z"


def conditions(reason: str = "", **statuses: object) -> Obj:
    each = {"reason": reason, "lastTransitionTime": AT}
    return {"conditions": [{"type": name, "status": str(status), **each} for name, status in statuses.items()]}


def _ray(deployment: str, job: str, **more: str) -> Obj:
    return {"jobDeploymentStatus": deployment, "jobStatus": job, "message": "last available logs: secret", **more}


def _spark(state: str, **more: str) -> Obj:
    return {"applicationState": {"state": state, **more}, "terminationTime": AT}


def _argo(phase: str, **more: str) -> Obj:
    nodes = {f"step-{number}": {"phase": "Succeeded"} for number in range(100)}
    return {"phase": phase, "finishedAt": AT, "nodes": nodes, **conditions(PodRunning=False, Completed=True), **more}


def _tekton(cancelled: str) -> list[tuple[str, Obj]]:
    return [
        ("Completed", conditions("Succeeded", Succeeded=True)),
        ("Failed", conditions("Failed", Succeeded=False)),
        ("Cancelled", conditions(cancelled, Succeeded=False)),
        ("Running", conditions("Running", Succeeded="Unknown")),
    ]


_KUBEFLOW = [
    ("Completed", conditions(Created=True, Running=False, Succeeded=True)),
    ("Failed", conditions(Created=True, Running=False, Failed=True)),
    ("Running", conditions(Created=True, Restarting=True)),
]
_VCJOB = {"Completed": "Completed", "Failed": "Failed", "Cancelled": "Terminated", "Running": "Restarting"}

ENDINGS: dict[str, list[tuple[str, Obj]]] = {
    "Job": [
        ("Completed", conditions("CompletionsReached", SuccessCriteriaMet=True, Complete=True)),
        ("Failed", conditions("BackoffLimitExceeded", FailureTarget=True, Failed=True)),
        ("Running", {"failed": 1} | conditions("JobResumed", Suspended=False)),
    ],
    "JobSet": [
        ("Completed", {"terminalState": "Completed"} | conditions("AllJobsCompleted", Completed=True)),
        ("Failed", {"terminalState": "Failed"} | conditions("FailedJobs", Failed=True)),
        ("Running", {"restarts": 1} | conditions(StartupPolicyCompleted=True)),
    ],
    "TrainJob": [("Completed", conditions(Complete=True)), ("Failed", conditions(Failed=True))],
    **dict.fromkeys(("PyTorchJob", "TFJob", "XGBoostJob", "JAXJob", "PaddleJob", "MPIJob"), _KUBEFLOW),
    "RayCluster": [("Running", {"state": "ready"} | conditions(ReplicaFailure=True))],
    "RayJob": [
        ("Completed", _ray("Complete", "SUCCEEDED", endTime=AT)),
        ("Failed", _ray("Failed", "FAILED", reason="AppFailed", endTime=AT)),
        ("Failed", _ray("Failed", "RUNNING", reason="DeadlineExceeded", endTime=AT)),
        ("Failed", _ray("ValidationFailed", "")),
        ("Cancelled", _ray("Complete", "STOPPED", endTime=AT)),
        ("Running", _ray("Running", "FAILED")),
        ("Running", _ray("Retrying", "FAILED")),
    ],
    "SparkApplication": [
        ("Completed", _spark("COMPLETED")),
        ("Failed", _spark("FAILED", errorMessage="driver pod not found")),
        *(("Running", _spark(state)) for state in ("FAILING", "SUCCEEDING", "SUBMISSION_FAILED")),
    ],
    "Workflow": [
        ("Completed", _argo("Succeeded")),
        ("Failed", _argo("Failed")),
        ("Failed", _argo("Error")),
        ("Cancelled", _argo("Failed", message="Stopped with strategy 'Terminate'")),
        ("Running", {"phase": "Running"} | conditions(Completed=False)),
    ],
    "TaskRun": _tekton("TaskRunCancelled"),
    "PipelineRun": _tekton("Cancelled"),
    "vcjob": [(state, {"state": {"phase": phase, "lastTransitionTime": AT}}) for state, phase in _VCJOB.items()],
}
