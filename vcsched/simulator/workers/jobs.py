"""The simulated controller of `batch/v1` Jobs: it creates pods until `spec.completions` have succeeded.

As in Kubernetes, a finalizer keeps each pod until the pod's end is counted in the Job's status. A pod that somebody
else deletes counts as failed, unless `spec.podFailurePolicy` ignores it. Failed pods are replaced up to
`spec.backoffLimit`.

Differences from the real controller:

- There is no back-off delay.
- `successPolicy` is not simulated.
- Among the limits per index, only `maxFailedIndexes: 0` is simulated.
- A deadline is noticed only when the Job or a pod changes.
"""

from collections.abc import Callable, Iterable
from datetime import datetime
from itertools import groupby

from vcsched.simulator.storage.admission import condition
from vcsched.simulator.storage.registry import NODES, PODS, Registry, key_of
from vcsched.simulator.storage.resources import BY_PLURAL
from vcsched.simulator.storage.store import Obj
from vcsched.simulator.workers.failure_policy import FAIL_INDEX, FAIL_JOB, IGNORE, action_for
from vcsched.simulator.workers.pods import ENDED, from_template, is_live, phase, running

JOBS = BY_PLURAL["batch", "v1", "jobs"]
_INDEX = "batch.kubernetes.io/job-completion-index"
_TRACKING = "batch.kubernetes.io/job-tracking"


def settle(registry: Registry, owner: Obj, owned: Callable[[], list[Obj]]) -> Obj:
    """Reconcile a Job and return its status.

    If some pods have ended, add them to the status and remove their finalizers, which triggers another call. Otherwise
    create and delete pods as needed.
    """
    spec, status = owner["spec"], {"succeeded": 0, "failed": 0, **(owner.get("status") or {})}
    # One call never both counts and creates pods: a refused creation raises, and the new counts would be lost.
    if ended := [pod for pod in owned() if is_tracked(pod) and _has_ended(registry, spec, pod)]:
        _count(spec, status, ended, registry.now())
        for pod in ended:
            _release(registry, pod)
    else:
        _scale(registry, owner, status, owned())
    pods = owned()
    live = list(filter(is_live, pods))
    return status | {"active": len(live), "ready": running(live), "terminating": len(_terminating(pods))}


def is_tracked(pod: Obj) -> bool:
    """Whether the pod still has the finalizer that keeps it until its Job has counted it."""
    return _TRACKING in (pod["metadata"].get("finalizers") or ())


def release_if_orphaned(registry: Registry, pod: Obj) -> None:
    """Remove the Job tracking finalizer from a pod whose Job is gone or is being deleted."""
    meta, jobs = pod["metadata"], registry.store.table(JOBS.table).objects
    for owner in meta.get("ownerReferences") or ():
        job = jobs.get(key_of(meta["namespace"], owner["name"]))
        if job and job.obj["metadata"]["uid"] == owner["uid"] and "deletionTimestamp" not in job.obj["metadata"]:
            return
    _release(registry, pod)


def _release(registry: Registry, pod: Obj) -> None:
    def without_finalizer(old: Obj) -> Obj:
        meta = dict(old["metadata"])
        if others := [each for each in meta.pop("finalizers", None) or () if each != _TRACKING]:
            meta["finalizers"] = others
        return {**old, "metadata": meta}

    registry.update(PODS, pod["metadata"]["namespace"], pod["metadata"]["name"], without_finalizer)


def _waits_for_failure(spec: Obj) -> bool:
    """Return whether a Job counts and replaces a deleted pod only after the pod has stopped.

    Otherwise the Job does so as soon as the pod is terminating.
    """
    return bool(spec.get("podFailurePolicy")) or spec.get("podReplacementPolicy") == "Failed"


def _has_ended(registry: Registry, spec: Obj, pod: Obj) -> bool:
    """Return whether a Job should count a pod as ended.

    A deleted pod without an existing node counts as ended, because Kubernetes' pod garbage collector would mark it as
    failed.
    """
    if phase(pod) in ENDED:
        return True
    has_kubelet = pod["spec"].get("nodeName") in registry.store.table(NODES.table).objects
    return "deletionTimestamp" in pod["metadata"] and not (has_kubelet and _waits_for_failure(spec))


def _terminating(pods: list[Obj]) -> list[Obj]:
    return [pod for pod in pods if "deletionTimestamp" in pod["metadata"] and phase(pod) not in ENDED]


def _count(spec: Obj, status: Obj, ended: list[Obj], now: str) -> None:
    """Add the `ended` pods to a Job's status, and mark the Job as failed if its failure policy or a limit says so."""
    succeeded = [pod for pod in ended if phase(pod) == "Succeeded"]
    actions = [action_for(spec, pod) for pod in ended if phase(pod) != "Succeeded"]
    status["failed"] += len(actions) - actions.count(IGNORE)
    if spec.get("completionMode") != "Indexed":
        status["succeeded"] += len(succeeded)
    elif done := _completed(status) | set(map(_index, succeeded)):
        status |= {"succeeded": len(done), "completedIndexes": _ranges(done)}
    if not status.get("conditions") and (FAIL_JOB in actions or status["failed"] > int(spec.get("backoffLimit", 6))):
        reason = "PodFailurePolicy" if FAIL_JOB in actions else "BackoffLimitExceeded"
        status["conditions"] = [condition("Failed", "True", now, reason=reason)]
    if not status.get("conditions") and FAIL_INDEX in actions and spec.get("maxFailedIndexes") == 0:
        status["conditions"] = [condition("Failed", "True", now, reason="MaxFailedIndexesExceeded")]


def _is_overdue(spec: Obj, status: Obj, now: str) -> bool:
    if spec.get("suspend") or not (spec.get("activeDeadlineSeconds") and status.get("startTime")):
        return False
    age = datetime.fromisoformat(now) - datetime.fromisoformat(status["startTime"])
    return age.total_seconds() >= int(spec["activeDeadlineSeconds"])


def _scale(registry: Registry, owner: Obj, status: Obj, pods: list[Obj]) -> None:
    """Create or delete pods until a Job has as many live pods as it still needs.

    Mark the Job as Complete once enough pods have succeeded, or as Failed once its deadline has passed.
    """
    spec, home, now = owner["spec"], owner["metadata"]["namespace"], registry.now()
    live = list(filter(is_live, pods))
    if not status.get("conditions") and _is_overdue(spec, status, now):
        status["conditions"] = [condition("Failed", "True", now, reason="DeadlineExceeded")]
    if status.get("conditions"):
        for pod in live:
            registry.delete(PODS, home, pod["metadata"]["name"], {})
        return
    at_once, succeeded = int(spec.get("parallelism", 1)), status["succeeded"]
    if "completions" in spec:
        left = int(spec["completions"]) - succeeded
        complete, wanted = left <= 0, max(min(left, at_once), 0)
    else:  # a pod that succeeds says that the work is done
        complete, wanted = bool(succeeded and not live), len(live) if succeeded else at_once
    if spec.get("suspend"):
        wanted = 0
    else:
        status.setdefault("startTime", now)
    for pod in live[wanted:]:
        _release(registry, pod)  # the Job's own deletions are not failures
        registry.delete(PODS, home, pod["metadata"]["name"], {})
    present = [*live, *_terminating(pods)] if _waits_for_failure(spec) else live
    for number in _missing(spec, status, present, wanted - len(present)):
        pod = _pod(owner, number)
        pod["metadata"]["finalizers"] = [*(pod["metadata"].get("finalizers") or ()), _TRACKING]
        registry.create(PODS, home, pod)
    if complete:
        status["conditions"] = [condition("Complete", "True", now, reason="CompletionsReached")]
        status["completionTime"] = now


def _missing(spec: Obj, status: Obj, present: list[Obj], count: int) -> Iterable[int | None]:
    """Return the completion indexes of up to `count` pods to create, or None for each pod if the Job is not indexed."""
    if spec.get("completionMode") != "Indexed":
        return [None] * count
    taken = _completed(status) | set(map(_index, present))
    return [number for number in range(int(spec["completions"])) if number not in taken][: max(count, 0)]


def _index(pod: Obj) -> int:
    return int(pod["metadata"]["annotations"][_INDEX])


def _completed(status: Obj) -> set[int]:
    """Return the indices in `status.completedIndexes`."""
    ranges = (part.split("-") for part in status.get("completedIndexes", "").split(",") if part)
    return {number for ends in ranges for number in range(int(ends[0]), int(ends[-1]) + 1)}


def _ranges(numbers: set[int]) -> str:
    """Return numbers in the form of `status.completedIndexes`, such as "0-2,5"."""
    runs = ([number for _, number in run] for _, run in groupby(enumerate(sorted(numbers)), lambda at: at[1] - at[0]))
    return ",".join(f"{run[0]}-{run[-1]}" if len(run) > 2 else ",".join(map(str, run)) for run in runs)


def _pod(owner: Obj, number: int | None) -> Obj:
    if number is None:
        return from_template(owner)
    pod = from_template(owner, labels={_INDEX: str(number)})
    pod["metadata"]["generateName"] = f"{owner['metadata']['name']}-{number}-"
    pod["metadata"]["annotations"] = {**(pod["metadata"].get("annotations") or {}), _INDEX: str(number)}
    variable = {"name": "JOB_COMPLETION_INDEX", "value": str(number)}
    for container in pod["spec"].get("containers", ()):
        container["env"] = [*(container.get("env") or ()), variable]
    return pod
