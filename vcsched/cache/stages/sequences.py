"""Stages of a JobSet that wait for others to complete. Their placeholders take only what they need beyond the earlier
pods, so that a sequence counts by its largest stage."""

from __future__ import annotations

from collections import defaultdict
from itertools import islice, zip_longest
from math import ceil
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.objects.pod import Container, Resources
from vcsched.model.amounts.requests import pod_request
from vcsched.model.amounts.resources import Amounts, quantities

if TYPE_CHECKING:
    from vcsched.kube.objects import Pod
    from vcsched.kube.objects.base import Quantities
    from vcsched.kube.objects.workload import Role

Taken = dict[str, list[float]]
"""By resource, the amounts that some pods take, the largest first."""


class Peak(NamedTuple):
    """What is taken or held for a role together with the stages before it."""

    role: Role
    node_selector: dict[str, str]
    taken: Taken


def peak(role: Role, pods: list[Pod], earlier: Taken) -> Peak:
    """Return the `Peak` of a role with these equal pods, which reuse `earlier`."""
    request = pod_request(pods[0])
    taken = {
        name: list(map(max, zip_longest([request.get(name, 0.0)] * len(pods), earlier.get(name, ()), fillvalue=0.0)))
        for name in {*request, *earlier}
    }
    return Peak(role, pods[0].spec.node_selector, taken)


def freed_for(pod: Pod, peaks: list[Peak]) -> Taken:
    """Return what earlier roles leave to a pod when they end. Those that select other nodes leave nothing."""
    own = pod.spec.node_selector
    shared = [each for each in peaks if all(own.get(key, value) == value for key, value in each.node_selector.items())]
    included = {name for each in shared for name in each.role.after}
    freed: Taken = defaultdict(list)
    for each in [each for each in shared if each.role.name not in included]:
        for name, amounts in each.taken.items():
            freed[name] = sorted(freed[name] + amounts, reverse=True)
    return freed


def beyond(pod: Pod, count: int, earlier: Taken) -> list[tuple[tuple[str, float], ...] | None]:
    """Return `Slot.beyond` for `count` such pods.

    Each earlier pod lowers the request of one later pod. A larger one cancels the requests of as many as cover it,
    since a remainder might fit on no node although each stage does.
    """
    if not earlier:
        return [None] * count
    request = pod_request(pod)
    own = [dict(request) for _ in range(count)]
    for name, asked in request.items():
        later = iter(own)
        for used in earlier.get(name, ()) if asked else ():
            for amounts in islice(later, ceil(used / asked)):
                amounts[name] = max(0.0, asked - used)
    return [tuple(amounts.items()) for amounts in own]


def reduced(pod: Pod, amounts: Amounts) -> Pod:
    """Return a placeholder that takes only these amounts, and nothing that a pod of an earlier stage may hold too."""
    asked: Quantities = {
        **quantities({name: amount for name, amount in amounts.items() if amount and name != keys.PODS})
    }
    affinity = pod.spec.affinity
    spec = replace(
        pod.spec,
        containers=(Container(resources=Resources(requests=asked, limits=asked)),),
        init_containers=(),
        resources=None,
        overhead={},
        volumes=(),
        resource_claims=(),
        affinity=affinity and replace(affinity, pod_affinity=None, pod_anti_affinity=None),
    )
    return replace(pod, spec=spec, metadata=replace(pod.metadata, labels=_identifying(pod.metadata.labels)))


def _identifying(labels: dict[str, str]) -> dict[str, str]:
    """Return only the labels that give role and rank, so that no earlier pod's anti-affinity repels the pod."""
    return {key: labels[key] for key in (keys.JOBSET_ROLE, keys.JOBSET_JOB_INDEX, keys.COMPLETION_INDEX)}
