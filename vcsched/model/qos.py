"""The quality of service class of a pod, by the rule of Kubernetes, from its requests and limits."""

from enum import IntEnum

from vcsched.kube.keys import CPU, MEMORY
from vcsched.kube.objects import Pod
from vcsched.model.amounts.resources import Amounts, amounts


class Qos(IntEnum):
    """The quality of service classes, in the order in which their pods are evicted."""

    BEST_EFFORT = 0
    BURSTABLE = 1
    GUARANTEED = 2


def qos(pod: Pod) -> Qos:
    """Return a pod's quality of service class. Raises `QuantityError`.

    A pod is guaranteed if every container has cpu and memory limits equal to its requests, and best effort if no
    container has requests or limits. Pod-level resources, if present, count in place of the containers'.
    """
    asked = guaranteed = False
    spec = pod.spec
    of_containers = [container.resources for container in (*spec.init_containers, *spec.containers)]
    for index, resources in enumerate(of_containers if spec.resources is None else [spec.resources]):
        requests, limits = _both(amounts(resources.requests)), _both(amounts(resources.limits))
        asked = asked or bool(requests or limits)
        whole = len(limits) == 2 and {**limits, **requests} == limits
        guaranteed = whole and (guaranteed or index == 0)
    if not asked:
        return Qos.BEST_EFFORT
    return Qos.GUARANTEED if guaranteed else Qos.BURSTABLE


def _both(listed: Amounts) -> Amounts:
    """Return the cpu and memory entries that are not 0."""
    return {name: listed[name] for name in (CPU, MEMORY) if listed.get(name)}
