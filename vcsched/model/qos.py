"""The quality of service class of a pod, by the rule of Kubernetes, from its requests and limits."""

from enum import IntEnum

from vcsched.kube.keys import CPU, MEMORY
from vcsched.kube.objects import Pod
from vcsched.model.amounts.resources import Amounts, amounts


class Qos(IntEnum):
    """In the order in which pods are evicted: those without guarantees first."""

    BEST_EFFORT = 0
    BURSTABLE = 1
    GUARANTEED = 2


def qos(pod: Pod) -> Qos:
    """Guaranteed: every container has limits of cpu and memory and asks for just that; best effort: none asks
    for anything. Pod-level resources, if present, count in place of the containers'. Raises `QuantityError`."""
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
    """Cpu and memory, if there is any."""
    return {name: listed[name] for name in (CPU, MEMORY) if listed.get(name)}
