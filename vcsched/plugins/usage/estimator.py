"""The load that a pod is expected to add to its node before measurements show it (spec 06 §6.5)."""

from collections.abc import Callable
from typing import TYPE_CHECKING

from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.amounts import resources
from vcsched.model.amounts.algebra import is_empty
from vcsched.model.amounts.quantity import MOST, QuantityError, milli, whole
from vcsched.model.amounts.requests import is_restartable

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.kube.objects import Container, PodSpec
    from vcsched.model.task import Task


class Estimator:
    """Estimates the load of a new pod from its requests and limits, using the arguments of the section `estimator`."""

    def __init__(self, args: Arguments) -> None:
        about = "Part of its request that a new pod is expected to use."
        self._request_ratio = args.float("request_ratio", 0.7, about=about, least=0, most=1)
        about = "Part of the span from its request to its limit that it is expected to use."
        self._burst_ratio = args.float("burst_ratio", 0.0, about=about, least=0, most=1)
        about = "Load of a node from which estimates are multiplied by risk_factor."
        self._risk_threshold = args.float("risk_threshold", 0.6, about=about, least=0, most=1)
        self._risk_factor = args.float("risk_factor", 1.2, about="Factor of estimates on such a node.", least=1)
        self._best_effort = (
            _amount(args, "be_cpu", "250m", milli, 1, "Estimate for a pod without requests; an integer is millicores."),
            _amount(args, "be_mem", "200Mi", whole, 1 << 20, "The same for memory; an integer is MiB."),
        )

    def of(self, task: Task, load: float) -> tuple[float, float]:
        """Return the (millicores, bytes) that a new pod is expected to use, on a node whose `load` is from 0 to 1."""
        risk = self._risk_factor if load >= self._risk_threshold else 1.0
        if is_empty(task.form.as_asked().request.by_name):  # also with claims, which say nothing about load
            return self._best_effort[0] * risk, self._best_effort[1] * risk
        return self._of_resource(task, CPU, risk), self._of_resource(task, MEMORY, risk)

    def _of_resource(self, task: Task, name: str, risk: float) -> float:
        request = task.request.get(name)
        estimate = request * self._request_ratio
        if not self._burst_ratio and estimate * risk <= request:
            return estimate * risk  # the limit does not matter
        limit = max(request, _limit(task.pod.spec, name))
        return min((estimate + (limit - request) * self._burst_ratio) * risk, limit)


def _amount(args: Arguments, key: str, default: str, read: Callable[[str], int], unit: int, about: str) -> float:
    args.declare(key, "quantity", default, about)
    value = args.get(key, default)
    try:
        amount = value * unit if type(value) is int else read(value) if isinstance(value, str) else -1
    except QuantityError:
        amount = -1
    return float(amount if 0 <= amount <= MOST else read(args.unusable(key, value, "a quantity of 0 or more", default)))


def _limit(spec: PodSpec, name: str) -> float:
    """Return a pod's effective limit of the resource `name`.

    That is the sum over its containers and sidecars, or the peak while its init containers run if that is higher.
    """
    sidecars = peak = 0.0
    for container in spec.init_containers:
        peak = max(peak, sidecars + _own_limit(container, name))
        if is_restartable(container):
            sidecars += _own_limit(container, name)
    return max(peak, sidecars + sum(_own_limit(container, name) for container in spec.containers))


def _own_limit(container: Container, name: str) -> float:
    try:
        return resources.amounts(container.resources.limits).get(name, 0.0)
    except QuantityError:
        return 0.0
