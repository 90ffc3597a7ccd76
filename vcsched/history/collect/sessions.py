"""Special cases for interactive pods, such as JupyterHub's notebook servers.

Such a pod normally ends by being deleted, which does not count as a cancellation. A hub creates the pod on behalf of a
user, whom it names in an annotation.
"""

from vcsched.history.collect.objects import DetailedPod, Terminated
from vcsched.kube import keys
from vcsched.kube.workloads.references import controller_uid
from vcsched.model.work_kinds import is_session


def user_of(pod: DetailedPod) -> str:
    """Return the user for whom JupyterHub has created a pod, or "".

    The name comes from the hub's annotation. The hub's label has the name too, but only in escaped form.
    """
    return "" if controller_uid(pod.metadata) else pod.metadata.annotations.get(keys.HUB_USER, "")


def end_if_stopped(pod: DetailedPod) -> Terminated | None:
    """Return the container state to record if an interactive pod, such as a notebook server, is deleted now.

    If the pod's first container has crashed, return the state of that crash. Otherwise return a clean exit with code 0.
    Return None if the pod is not interactive or is not running.
    """
    if not is_session(pod.metadata.labels) or pod.status.phase != "Running":
        return None
    for status in pod.status.container_statuses:
        if status.name == pod.spec.containers[0].name:
            last = status.last_state.terminated if status.state.waiting.reason else None
            return status.state.terminated or last or Terminated()
    return Terminated()
