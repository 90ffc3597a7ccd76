"""What a pod asks of a node, summed over its containers.

A pod's request is the most that the pod needs at any one time. Init containers run one after another, before the
regular containers. Sidecars (init containers that restart) run from their start until the pod ends. During a resize,
the larger of the spec and the kubelet's report counts. CSI volumes and DRA claims are not included, because they depend
on other objects. Spec 01 §2.2, spec 06 §3.3-3.4.
"""

from collections.abc import Hashable, Iterable, Mapping

from vcsched.kube.keys import CPU, HUGEPAGES_PREFIX, MEMORY, POD_RESIZE_PENDING, PODS, REASON_RESIZE_INFEASIBLE
from vcsched.kube.objects import Container, ContainerStatus, Pod, Quantity
from vcsched.kube.objects.pod import PodStatus
from vcsched.model.amounts.algebra import add, add_into, set_max
from vcsched.model.amounts.quantity import QuantityError
from vcsched.model.amounts.resources import Amounts, amounts, in_order

DEFAULT_CPU = 100.0
DEFAULT_MEMORY = 200.0 * 1024 * 1024
"""The cpu (milli) and memory (bytes) that node scores assume for a container that does not request them."""

_NO_DEFAULTS: Amounts = {}
_SCORER_DEFAULTS: Amounts = {CPU: DEFAULT_CPU, MEMORY: DEFAULT_MEMORY}


def pod_request(pod: Pod) -> Amounts:
    """Return a pod's effective resource requests, including `pods: 1`, in the order of `amounts.resources.rank`.

    Raises `QuantityError` naming the field and the value.
    """
    total = _total(pod, _NO_DEFAULTS)
    total[PODS] = total.get(PODS, 0.0) + 1.0
    return {name: total[name] for name in in_order(total)}


def nonzero_request(pod: Pod) -> tuple[float, float]:
    """Return a pod's cpu (milli) and memory (bytes) as node scores count them, with defaults for missing requests.

    A container without a cpu request counts 100m, and one without a memory request counts 200 MiB. An explicit 0 stays
    0. If the pod has pod-level requests, a default applies only to a resource that the pod does not request at all.
    Raises `QuantityError`.
    """
    defaults = _SCORER_DEFAULTS
    if pod.spec.resources is not None and any(map(_is_pod_level, pod.spec.resources.requests)):
        requested = _total(pod, _NO_DEFAULTS)
        defaults = {name: amount for name, amount in defaults.items() if name not in requested}
    total = _total(pod, defaults)
    return total.get(CPU, 0.0), total.get(MEMORY, 0.0)


def asked_by(pod: Pod) -> Hashable:
    """Return a cache key for the results of `pod_request` and `nonzero_request`. Pods of one template have equal keys.

    Return None if those results also depend on the pod's status. That is so in three cases:

    - The kubelet reports other resources than a container requests.
    - The kubelet reports pod-level resources.
    - The status lists extra resources.
    """
    spec, status = pod.spec, pod.status
    if not (
        _is_as_asked(spec.containers, status.container_statuses)
        and _is_as_asked(spec.init_containers, status.init_container_statuses)
    ):
        return None
    if status.extra_node_allocatable_resources or (spec.resources is not None and status.resources is not None):
        return None
    return (
        tuple([tuple(container.resources.requests.items()) for container in spec.containers]),
        tuple([(is_restartable(c), tuple(c.resources.requests.items())) for c in spec.init_containers])
        if spec.init_containers
        else None,
        tuple(spec.overhead.items()) if spec.overhead else None,
        tuple(spec.resources.requests.items()) if spec.resources is not None else None,
    )


def _is_as_asked(containers: Iterable[Container], statuses: tuple[ContainerStatus, ...]) -> bool:
    if not statuses:
        return True
    reported = {status.name: status for status in statuses if status.resources is not None}
    return not reported or all(
        _holds_what_it_asks(reported[container.name], container)
        for container in containers
        if container.name in reported
    )


def _holds_what_it_asks(state: ContainerStatus, container: Container) -> bool:
    """Return whether the resources that the kubelet reports for a container equal the container's requests."""
    asked = container.resources.requests
    held = state.resources.requests if state.resources is not None else asked
    return held == asked and state.allocated_resources in ({}, asked)


def is_restartable(container: Container) -> bool:
    """Return whether an init container is a sidecar, which keeps running beside the containers."""
    return container.restart_policy == "Always"


def _total(pod: Pod, defaults: Amounts) -> Amounts:
    spec, status = pod.spec, pod.status
    with_spec = not resize_is_infeasible(pod)
    total: Amounts = {}
    reported = _by_name(status.container_statuses)
    for container in spec.containers:
        add_into(total, _running(container, reported, with_spec, defaults))
    if spec.init_containers:
        sidecars: Amounts = {}
        peak: Amounts = {}
        reported = _by_name(status.init_container_statuses)
        for container in spec.init_containers:
            if is_restartable(container):
                own = _running(container, reported, with_spec, defaults)
                add_into(total, own)
                add_into(sidecars, own)
                peak = set_max(peak, sidecars)
            else:
                peak = set_max(peak, add(_asked(container, defaults), sidecars))
        total = set_max(total, peak)
    for extra in status.extra_node_allocatable_resources:
        if not extra.container_name:
            add_into(total, _read(extra.requests, "status.extraNodeAllocatableResources.requests"))
    if spec.resources is not None and spec.resources.requests:
        total.update(_pod_level(spec.resources.requests, status, with_spec))
    if spec.overhead:
        add_into(total, _read(spec.overhead, "spec.overhead"))
    return total


def _running(
    container: Container, reported: Mapping[str, ContainerStatus], with_spec: bool, defaults: Amounts
) -> Amounts:
    """Return the resources of a running container: the larger of its request and what the kubelet reports.

    If `with_spec` is false and the kubelet has reported, only its values count. That is the rule for an infeasible
    resize.
    """
    state = reported.get(container.name)
    if state is None or state.resources is None or _holds_what_it_asks(state, container):
        return _asked(container, defaults)
    where = f"status of container {container.name}: "
    held = set_max(
        _read(state.resources.requests, where + "resources.requests"),
        _read(state.allocated_resources, where + "allocatedResources"),
    )
    if with_spec:
        held = set_max(held, _asked(container, _NO_DEFAULTS))
    return {**defaults, **held}


def _asked(container: Container, defaults: Amounts) -> Amounts:
    requests = container.resources.requests
    asked = _read(requests, f"container {container.name}: resources.requests")
    return {**defaults, **asked} if defaults else asked


def has_pod_level_resources(pod: Pod) -> bool:
    """Return whether `spec.resources` requests or limits a resource that Kubernetes supports at the pod level."""
    resources = pod.spec.resources
    return resources is not None and any(map(_is_pod_level, (*resources.requests, *resources.limits)))


def _is_pod_level(name: str) -> bool:
    return name in (CPU, MEMORY) or name.startswith(HUGEPAGES_PREFIX)


def _pod_level(requests: Mapping[str, Quantity], status: PodStatus, with_spec: bool) -> Amounts:
    """Return a pod's pod-level requests: for each resource, the larger of the spec's value and what the kubelet
    reports.

    If `with_spec` is false and the kubelet has reported, only its values count. That is the rule for an infeasible
    resize.
    """
    asked = _read({name: value for name, value in requests.items() if _is_pod_level(name)}, "spec.resources.requests")
    if status.resources is None:
        return asked
    held = set_max(
        _read(status.resources.requests, "status.resources.requests"),
        _read(status.allocated_resources, "status.allocatedResources"),
    )
    return {name: max(held.get(name, 0.0), amount if with_spec else 0.0) for name, amount in asked.items()}


def resize_is_infeasible(pod: Pod) -> bool:
    """Return whether the kubelet has reported that a pod's resize is infeasible. The requests in the spec then do not
    count.
    """
    for condition in pod.status.conditions:
        if condition.type == POD_RESIZE_PENDING:
            return condition.reason == REASON_RESIZE_INFEASIBLE
    return False


def _by_name(statuses: Iterable[ContainerStatus]) -> dict[str, ContainerStatus]:
    return {status.name: status for status in statuses}


def _read(listed: Mapping[str, Quantity], where: str) -> Amounts:
    try:
        return amounts(listed)
    except QuantityError as error:
        raise QuantityError(f"{where}.{error}") from None
