"""Builds the claim that the scheduler makes for a pod whose extended resources are backed by a DeviceClass.

Each regular container and each sidecar gets devices of its own. The other init containers end before later containers
start, so they reuse the devices of the later containers. If that is not enough, the claim gets one more request, which
these init containers share. Requests are named as in kube-scheduler.
"""

from typing import TYPE_CHECKING, NamedTuple

from vcsched.model.amounts.quantity import QuantityError, whole
from vcsched.model.amounts.requests import is_restartable

if TYPE_CHECKING:
    from vcsched.kube.objects import Container, PodSpec


class Backed(NamedTuple):
    """The device requests that a pod needs for one extended resource that a DeviceClass backs.

    - `requests`: (request name, number of devices) pairs.
    - `users`: (container name, request name) pairs, which say whose devices each container gets.
    """

    resource: str
    class_name: str
    requests: tuple[tuple[str, int], ...]
    users: tuple[tuple[str, str], ...]


def backed(spec: PodSpec, resource: str, class_name: str) -> Backed:
    """Return the device requests for one extended resource of a pod."""
    containers = [*spec.init_containers, *spec.containers]
    lasting: dict[int, tuple[str, int]] = {}
    brief: list[int] = []
    for index, container in enumerate(containers):
        if count := _count(container, resource):
            if index < len(spec.init_containers) and not is_restartable(container):
                brief.append(index)
            else:
                lasting[index] = _name(index, container, resource), count
    users = [(containers[index].name, name) for index, (name, _) in lasting.items()]
    further, short = ("", 0), []
    for index in brief:
        container, missing = containers[index], _count(containers[index], resource)
        for later, (name, count) in lasting.items():
            if later > index and missing > 0:
                users.append((container.name, name))
                missing -= count
        if missing > 0:
            short.append(container.name)
            if missing > further[1]:
                further = _name(index, container, resource), missing
    users += [(name, further[0]) for name in short]
    return Backed(resource, class_name, (*lasting.values(), *([further] if short else [])), tuple(users))


def _count(container: Container, resource: str) -> int:
    try:
        return max(0, whole(container.resources.requests.get(resource, 0)))
    except QuantityError:
        return 0  # such a pod is held back with this error


def _name(index: int, container: Container, resource: str) -> str:
    return f"container-{index}-request-{sorted(container.resources.requests).index(resource)}"
