"""Computes the placeholders for JobSet stages that start only after earlier stages have completed.

Such a stage can reuse the resources of the earlier pods, so its placeholders request only what it needs on top of them.
For example, if a stage with 8 GPUs follows one with 2, its placeholders request 6. A sequence of stages thus counts as
much as its largest stage.
"""

import heapq
from collections import defaultdict
from itertools import accumulate
from math import ceil, inf
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from vcsched.kube import keys
from vcsched.kube.objects.pod import Container, Resources
from vcsched.model.amounts.requests import pod_request
from vcsched.model.amounts.resources import Amounts, quantities
from vcsched.model.rules.node_affinity import node_rule
from vcsched.model.rules.taints import untolerated

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.cache.cluster_state import ClusterState
    from vcsched.kube.objects import Pod
    from vcsched.kube.objects.base import Quantities
    from vcsched.kube.objects.workload import Role
    from vcsched.model.job import Job
    from vcsched.model.node import Node

Taken = dict[str, list[float]]
"""The amounts that a group of pods takes, by resource, with one entry for each pod."""
Beyond = tuple[tuple[str, float], ...]
"""The (resource, amount) pairs that a placeholder needs on top of what earlier stages will free."""

_CLAIMS = "claims/"  # begins a resource name that stands for the device claims of one pod


class Peak(NamedTuple):
    """The most resources that a role, or the stages that it follows, use at one time. A later stage can reuse them.

    - `pod`: one of the role's pods.
    - `nodes`: the nodes on which the role's pods are placed.
    - `taken`: the resources, with one amount per pod.
    """

    role: Role
    pod: Pod
    nodes: list[Node]
    taken: Taken


def taken_by(pods: list[Pod], placeholders: list[Beyond], earlier: Taken) -> Taken:
    """Return a copy of `earlier` with the requests of `pods` and `placeholders` added.

    The result maps each resource to a list with one amount per pod.
    """
    taken: Taken = defaultdict(list, {name: list(amounts) for name, amounts in earlier.items()})
    for amounts in [*map(_asked_by, pods), *map(dict, placeholders)]:
        for name, amount in amounts.items():
            taken[name] += [amount] if amount else []
    return taken


def _asked_by(pod: Pod) -> Amounts:
    names = sorted(
        each.resource_claim_template_name or each.resource_claim_name or "" for each in pod.spec.resource_claims
    )
    return pod_request(pod) | ({_CLAIMS + ",".join(names): 1.0} if names else {})


def limits_of(state: ClusterState, job: Job | None) -> Amounts:
    """Return, by resource, the lowest capability among the queue limits that apply to a job."""
    over = [] if job is None or job.queue is None else state.limits.over(job)
    lowest = [min(column) for column in zip(*[each.most for each in over], strict=True)]
    return {name: limit for name, limit in zip(state.space.names, lowest, strict=False) if limit < inf}


def freed_for(state: ClusterState, pod: Pod, count: int, peaks: list[Peak], limits: Amounts) -> Taken:
    """Return the resources of earlier roles that `count` copies of `pod` can reuse. `peaks` describes those roles.

    Normally only the roles count that run on nodes which `pod` can use too. The exception is a resource of which both
    stages together would need more than the queue's `limits` allow. For that resource all roles count, because their
    end frees room in the queue, wherever they ran.
    """
    usable, request = _capacity_for(state, pod), pod_request(pod)
    nodes = state.nodes_by_name.values()
    shared = [each for each in peaks if any(map(usable, each.nodes or filter(_capacity_for(state, each.pod), nodes)))]
    return _together(shared) | {
        name: amounts
        for name, amounts in _together(peaks).items()
        if sum(amounts) + count * request.get(name, 0.0) > limits.get(name, inf)
    }


def shortage(state: ClusterState, role: Role, pod: Pod, count: int) -> str:
    """Return a message if `count` copies of `pod` would not fit even on empty nodes, and otherwise ""."""
    fitting = 0
    for fitting in accumulate(map(_capacity_for(state, pod), state.nodes_by_name.values())):
        if fitting >= count:
            return ""
    return f"even the empty nodes fit {fitting:,} of the {count:,} pods of its later stage {role.name}"


def _capacity_for(state: ClusterState, pod: Pod) -> Callable[[Node], int]:
    """Return a function that counts how many copies of `pod` fit on a given node when that node is empty."""
    rule, request, alloc = node_rule(pod.spec), pod_request(pod), state.nodes.alloc
    # What no node reports may be a fraction of a shared device.
    asked = [(at, request[name]) for at, name in enumerate(state.space.names) if request.get(name) and alloc[at].any()]

    def capacity(node: Node) -> int:
        if not rule.matches(node.labels, node.name) or untolerated(node.obj.spec.taints, pod.spec.tolerations):
            return 0
        return int(min([alloc.item(at, node.row) // amount for at, amount in asked], default=0.0))

    return capacity


def _together(peaks: list[Peak]) -> Taken:
    included = {name for each in peaks for name in each.role.after}
    freed: Taken = defaultdict(list)
    for each in [each for each in peaks if each.role.name not in included]:
        for name, amounts in each.taken.items():
            freed[name] += amounts
    return freed


def beyond(pod: Pod, count: int, earlier: Taken) -> list[Beyond]:
    """Return what each of `count` copies of `pod` needs in addition to the resources that `earlier` stages free."""
    request = _asked_by(pod)
    new = [name for name in request if "/" in name and name not in earlier]
    old = [name for name in earlier if "/" in name and name not in request]
    if old and any(name.startswith(_CLAIMS) for name in old + new):  # they may be the same devices
        request |= dict.fromkeys(new, 0.0)
    by_resource = [_remainders(asked, count, earlier.get(name, [])) for name, asked in request.items()]
    return [tuple(zip(request, amounts, strict=True)) for amounts in zip(*by_resource, strict=True)]


def _remainders(asked: float, count: int, earlier: list[float]) -> list[float]:
    """Return how much of one resource each of `count` later pods needs on top of what earlier pods free.

    The list is in ascending order. Each later pod needs `asked`. `earlier` has one amount for each earlier pod, and
    these are divided among the later pods. For example, with `asked` 4, `count` 2 and `earlier` [3], the result is
    [1, 4].
    """
    dealt = [0.0] * count
    for used in sorted(earlier, reverse=True) if asked else ():
        # An amount above `asked` covers several pods, and their number is rounded up. Otherwise a remainder might fit
        # on no node, although each stage fits. A pod's freed amount plus its remainder must fit wherever the pod would.
        for _ in range(min(count, ceil(used / asked))):
            heapq.heapreplace(dealt, dealt[0] + used)
    left, remainders = count * asked - sum(earlier), []
    for amount in sorted(dealt):
        remainders.append(max(0.0, min(asked - amount, left)))
        left -= remainders[-1]
    return remainders[::-1]


def reduced(pod: Pod, amounts: Amounts) -> Pod:
    """Return a copy of `pod` that requests only `amounts`, for use as a placeholder.

    The copy has no volumes, ports or pod affinity, because these could conflict with the pods of an earlier stage.
    """
    names = [name for name, amount in amounts.items() if amount and name != keys.PODS]
    asked: Quantities = {**quantities({name: amounts[name] for name in names if not name.startswith(_CLAIMS)})}
    affinity = pod.spec.affinity
    spec = replace(
        pod.spec,
        containers=(Container(resources=Resources(requests=asked, limits=asked)),),
        init_containers=(),
        resources=None,
        overhead={},
        volumes=(),
        resource_claims=pod.spec.resource_claims if any(name.startswith(_CLAIMS) for name in names) else (),
        affinity=affinity and replace(affinity, pod_affinity=None, pod_anti_affinity=None),
    )
    return replace(pod, spec=spec, metadata=replace(pod.metadata, labels=_identifying(pod.metadata.labels)))


def _identifying(labels: dict[str, str]) -> dict[str, str]:
    """Return only the labels that give a placeholder's role and rank.

    Its other labels could match the anti-affinity of an earlier stage's pod, although the two never run at the same
    time.
    """
    return {key: labels[key] for key in (keys.JOBSET_ROLE, keys.JOBSET_JOB_INDEX, keys.COMPLETION_INDEX)}
