"""Interactive sessions, such as the servers of JupyterHub: they end by being stopped, and a hub names their user."""

from vcsched.history.collect.objects import DetailedPod, Terminated
from vcsched.kube import keys
from vcsched.kube.workloads.references import controller_uid
from vcsched.model.work_kinds import is_session


def user_of(pod: DetailedPod) -> str:
    """Return the user for whom a hub has created a pod, or "".

    The user name in the pod's label is escaped, so only the annotation is used.
    """
    return "" if controller_uid(pod.metadata) else pod.metadata.annotations.get(keys.HUB_USER, "")


def end_if_stopped(pod: DetailedPod) -> Terminated | None:
    """Return the final container state to record for an interactive session whose pod is deleted now.

    If the session's server has crashed, that is the state of the crash. Otherwise it is a clean exit with code 0.
    Return None for any other pod, and for a session that has not started.
    """
    if not is_session(pod.metadata.labels) or pod.status.phase != "Running":
        return None
    for status in pod.status.container_statuses:
        if status.name == pod.spec.containers[0].name:
            last = status.last_state.terminated if status.state.waiting.reason else None
            return status.state.terminated or last or Terminated()
    return Terminated()
