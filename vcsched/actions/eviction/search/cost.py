"""The cost of evicting a set of victims. All eviction actions compare their plans by this cost.

The highest priority among the victims counts first, and the lost work second. Each action breaks ties in its own way. A
pod's *work* is its size, times the minutes since its start or last checkpoint. Its size is its dominant share: the
largest fraction that it requests of any of the cluster's resources. A gang that falls below its minimum loses the work
of all its pods.
"""

from math import inf
from typing import TYPE_CHECKING, NamedTuple

import numpy as np

from vcsched.actions.eviction.search.cover import Amounts, cheapest_cover, minus
from vcsched.actions.eviction.victims import gangs
from vcsched.kube.keys import SPARK_ROLE
from vcsched.model.work import MINUTE_S, dominant_share, minute_of, saved_minute, saved_together
from vcsched.model.work_kinds import INTERACTIVE
from vcsched.queues.demand import total_with_pods

if TYPE_CHECKING:
    from collections.abc import Collection, Iterable

    from vcsched.framework.session import Session
    from vcsched.model.node import Node
    from vcsched.model.task import Request, Task


class Loss(NamedTuple):
    """The cost of a set of victims: their highest `victim_priority`, and the work that they lose. Lower is cheaper."""

    priority: float
    work: float


def loss_of(ssn: Session, victims: Collection[Task]) -> Loss:
    """Return the cost of evicting exactly these pods."""
    priority = max([victim_priority(task) for task in victims], default=-inf)
    return Loss(priority, rounded(work_of(ssn, victims)))


def victim_priority(task: Task) -> float:
    """Return the priority of a pod as a victim, which is that of its job.

    A notebook gets half a point more, so that batch work, which can restart, is evicted first.
    """
    if task.job is None:
        return -inf
    return task.job.priority + (0.5 if task.work_kind == INTERACTIVE else 0.0)


def work_of(ssn: Session, victims: Iterable[Task]) -> float:
    """Return the work that evicting these pods destroys: their dominant shares times the minutes since they started or
    last saved a checkpoint.

    Pass the result through `rounded` before comparing it.
    """
    share, since = Pricing(ssn).of(victims)
    return share * minutes_since(ssn, since)


def minutes_since(ssn: Session, minute: float) -> float:
    """Return how many minutes have passed since `minute`, a unix time in minutes; 0 if that is in the future."""
    return max(0.0, ssn.now // MINUTE_S - minute)


def rounded(work: float) -> float:
    """Round an amount of work to single precision, so that the order in which it was summed cannot
    affect comparisons.
    """
    return float(np.float32(work))


class PricedUnit:
    """Victims on one node that can only be evicted together, such as the pods of a gang at its minimum, or a single
    pod.

    - `amounts`: the resources that the eviction frees on this node.
    - `share`, `since`: the two factors of the lost work (see `Pricing.of`). They also cover the pods on other nodes
      that are lost with these.
    """

    def __init__(self, tasks: list[Task], amounts: Amounts, share: float, since: float) -> None:
        self.tasks = tasks
        self.amounts = amounts
        self.share = share
        self.since = since


class Pricing:
    """Computes how much work the eviction of pods would destroy. An instance is valid until a pod is evicted."""

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self._requests: dict[Request, tuple[Amounts, float]] = {}
        self._gangs: dict[str, tuple[float, float]] = {}

    def of(self, victims: Iterable[Task]) -> tuple[float, float]:
        """Return (size, start) of these victims. The work that they lose is the size times the minutes since the start.

        The size is the sum of the dominant shares of the victims that have started. The start is the time of their
        start or last checkpoint, in unix minutes, averaged with the shares as weights. A Spark driver's executors are
        included, because they end with it.
        """
        lost = list(victims)
        lost += [other for task in lost if _is_driver(task) for other in gangs.others(task)]
        shares = minutes = 0.0
        now = minute_of(self._ssn.now)
        for task, when in saved_together(lost).items():
            if when < inf:
                share = self._request(task.request)[1]
                shares, minutes = shares + share, minutes + share * max(0.0, now - minute_of(when))
        return (shares, now - minutes / shares) if shares else (0.0, inf)

    def units(self, victims: Iterable[Task]) -> list[PricedUnit]:
        """Divide the victims on one node into the smallest groups that can be evicted on their own, each with its cost.

        The pods of a gang that cannot spare a pod form one group. Every other pod is a group by itself.
        """
        units: list[PricedUnit] = []
        of_gangs: dict[str, list[Task]] = {}
        for task in victims:
            amounts, share = self._request(task.request)
            if self._ssn.eviction_policy.whole_gangs and gangs.breaks(task):
                of_gangs.setdefault(task.job_key, []).append(task)
            elif _is_driver(task):
                units.append(PricedUnit([task], amounts, *self.of([task])))
            else:
                units.append(PricedUnit([task], amounts, share, saved_minute(task)))
        for key, tasks in of_gangs.items():
            if key not in self._gangs:
                self._gangs[key] = self.of([tasks[0], *gangs.others(tasks[0])])
            units.append(PricedUnit(tasks, total_with_pods(tasks), *self._gangs[key]))
        return units

    def _request(self, request: Request) -> tuple[Amounts, float]:
        known = self._requests.get(request)
        if known is None:
            share = dominant_share(request, self._ssn.total.tolist(), self._ssn.space.index)
            known = self._requests[request] = dict(request.items), share
        return known


def _is_driver(task: Task) -> bool:
    return task.pod.metadata.labels.get(SPARK_ROLE) == "driver" and task.job is not None


def priorities_of(task: Task) -> tuple[float, int]:
    """Return the `victim_priority` of a pod, and its own priority."""
    return victim_priority(task), task.priority


def cheapest_on(ssn: Session, node: Node, request: Request, victims: Iterable[Task]) -> tuple[Loss, list[Task]] | None:
    """Pick a cheap set of `victims` whose eviction lets a request fit a node, and return (their cost, the chosen
    victims).

    Only resource amounts are compared, and no filter runs. Return None if the node already has enough free resources,
    or if evicting all victims would not free enough.
    """
    future = ssn.node_table.cells.future
    short = minus(dict(request.items), {column: future[column][node.row] for column, _ in request.items})
    units = Pricing(ssn).units(victims) if short else []
    for highest in sorted({priorities_of(unit.tasks[0]) for unit in units}):
        allowed = [unit for unit in units if priorities_of(unit.tasks[0]) <= highest]
        offers = [(unit.share * minutes_since(ssn, unit.since), unit.amounts) for unit in allowed]
        if chosen := cheapest_cover(offers, short):
            work = rounded(sum([offers[i][0] for i in chosen]))
            return Loss(highest[0], work), [task for i in chosen for task in allowed[i].tasks]
    return None
