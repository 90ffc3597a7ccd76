"""Finds the queue of a job that has no Volcano PodGroup to name one (docs/scheduling/gangs.md)."""

from collections.abc import Iterable, Sequence

from vcsched.kube.keys import QUEUE_NAME
from vcsched.kube.objects import Workload
from vcsched.kube.workloads.kinds import BY_NAME, GROUPS
from vcsched.kube.workloads.outline import FieldError


def queue_of(of_pods: Iterable[str | None], chain: Sequence[Workload], default: str) -> str:
    """Return the queue that a job asks for. The first of these that names a queue decides:

    - the job's pod group of an API other than Volcano's;
    - the pods, whose queue annotations are in `of_pods`;
    - the owners, nearest first;
    - `default`, the namespace's default queue.

    `chain` has the pod group, if any, followed by the owners. Raises `FieldError` if the pods decide and name different
    queues.
    """
    inherited = [each.metadata.annotations.get(QUEUE_NAME, "") for each in chain]
    if chain and inherited[0] and BY_NAME[chain[0].source].family == GROUPS:
        return inherited[0]
    named = sorted(set(filter(None, of_pods)))
    if len(named) > 1:
        raise FieldError(f"its pods name the queues {named[0]} and {named[1]} in {QUEUE_NAME}; name one")
    return next(filter(None, named + inherited), default)
