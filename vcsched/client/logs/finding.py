"""Finds the one job that a user names, for its logs or its result."""

from contextlib import suppress

from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import NotFoundError, UsageError
from vcsched.client.logs.by_pods import find_by_pods
from vcsched.client.names import checked_name
from vcsched.client.workloads.finding import Found, find_one, served_kinds
from vcsched.client.workloads.targets import kind_of
from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.kinds import CREATORS, Source


def kind_and_name(words: tuple[str, ...]) -> tuple[str, str]:
    """Parse `KIND/NAME` or `[KIND] NAME` into a job's kind, which may be "", and its name.

    Raises `UsageError`, also for a kind that has no pods of its own, such as a queue.
    """
    kind, _, name = "/".join(words).rpartition("/")
    if "/" in kind:
        raise UsageError("give one name, such as job/train, and its namespace with -n")
    if (kind := kind_of(kind) or kind.lower()) in (*CREATORS, "queue", "node"):
        raise UsageError(f"a {kind} has no pods of its own; name one of its jobs")
    return kind, checked_name(name, "name")


def find_job(
    cluster: Cluster, kind: str, namespace: str, name: str, versions: dict[Source, str] | None = None
) -> Found:
    """Find a job by name: through its own object if possible, and otherwise through its pods.

    Raises `Error` or `ApiError`.
    """
    try:
        return find_one(cluster, versions := versions or served_kinds(cluster), kind, namespace, name)
    except NotFoundError:
        found, missing = None if kind else find_by_pods(cluster, "", namespace, name), "no"
        if found is not None and found.source.name == "podgroup":  # only the object tells which pods are its own
            with suppress(NotFoundError):
                return find_job(cluster, found.source.name, namespace, name, versions)
    except ApiError as error:
        if error.status != 403:
            raise
        found, missing = find_by_pods(cluster, kind, namespace, name), "no pod of"
    if found is None:
        word = f"{kind}/{name}" if kind else name
        raise NotFoundError(
            f"there is {missing} {kind or 'job'} {name} in namespace {namespace}; logs are deleted with their pods, "
            f"but `vcsched explain {word} -n {namespace}` says how a deleted job ended, and the output that `submit` "
            "has kept stays on its volume"
        )
    return found
