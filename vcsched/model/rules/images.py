"""Image locality: a node that already has a pod's images starts it sooner.

The size of an image is weighted with the share of nodes that have it, so that the first node with an image does not
attract all pods. Spec 06 §3.8.
"""

from collections.abc import Iterable

from vcsched.kube.objects import PodSpec

_MIB = 1024 * 1024
_LEAST = 23 * _MIB
_MOST_PER_CONTAINER = 1000 * _MIB
_MAX_SCORE = 100


def image_name(name: str) -> str:
    """Return the name of an image as nodes report it: with the tag `latest` if it has neither tag nor digest."""
    return name if name.rfind(":") > name.rfind("/") else name + ":latest"


def wanted_images(spec: PodSpec) -> tuple[str, ...]:
    """Return the images of a pod, one for each container that runs one."""
    return tuple(image_name(container.image) for container in (*spec.init_containers, *spec.containers))


def spread_size(size_bytes: int, nodes_having: int, nodes: int) -> int:
    """Return an image's size in bytes, multiplied by the fraction of the cluster's `nodes` that have the image."""
    return int(size_bytes * (nodes_having / nodes))


def locality_score(spread_sizes: Iterable[int], containers: int) -> int:
    """Return a node's image locality score, from 0 to 100. `spread_sizes` has the `spread_size` of each of the pod's
    images that the node has.

    `containers` counts init containers too and is at least 1.
    """
    most = _MOST_PER_CONTAINER * containers
    present = max(_LEAST, min(most, sum(spread_sizes)))
    return _MAX_SCORE * (present - _LEAST) // (most - _LEAST)
