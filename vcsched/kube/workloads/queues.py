"""The queue that a job asks for, unless a Volcano PodGroup states it (docs/concepts/workloads.md#owners)."""

from collections.abc import Iterable, Sequence

from vcsched.kube.keys import QUEUE_NAME
from vcsched.kube.objects import Workload
from vcsched.kube.workloads.kinds import BY_NAME, GROUPS
from vcsched.kube.workloads.outline import FieldError


def queue_of(of_pods: Iterable[str | None], chain: Sequence[Workload], default: str) -> str:
    """Return the first queue that is named: by a group of another API, by the pods, by the owners upwards, or by
    `default`, which is the namespace's. `chain` has the group and the owners, nearest first.

    Raises `FieldError` if the pods decide and name different queues.
    """
    inherited = [each.metadata.annotations.get(QUEUE_NAME, "") for each in chain]
    if chain and inherited[0] and BY_NAME[chain[0].source].family == GROUPS:
        return inherited[0]
    named = sorted(set(filter(None, of_pods)))
    if len(named) > 1:
        raise FieldError(f"its pods name the queues {named[0]} and {named[1]} in {QUEUE_NAME}; name one")
    return next(filter(None, named + inherited), default)
