"""Retry conditions: what must change before a refused job can get another answer (docs/design.md#blocked-jobs).

A condition is a number that must reach a threshold, such as the resources left in a queue, or how many more pods of a
shape fit the nodes. While none of a job's conditions is met, trying the job again would give the same refusal, so
sessions skip it.
"""

import math
from collections.abc import Callable, Hashable
from dataclasses import dataclass
from typing import TYPE_CHECKING

from mypy_extensions import mypyc_attr

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request

RETRY_S = 10.0
"""The seconds after which a blocked job is retried anyway if it may have failed by bad luck.

That is so if another choice among equal nodes, or another order of its pods, might have succeeded.
"""

Measure = Callable[[], float]


@mypyc_attr(weakrefs=True)
class RetryCondition:
    """A condition that is met when `measure()` reaches `needed`.

    Without `needed`, the condition is met when the measure exceeds its value at the last refusal. `request` is set if
    the condition waits until some node has enough free resources for that request.
    """

    __slots__ = ("__weakref__", "_grows", "measure", "needed", "request")

    def __init__(self, measure: Measure, needed: float | None = None) -> None:
        self.measure = measure
        self._grows = needed is None
        self.request: Request | None = None
        self.needed = 0.0 if needed is None else needed

    def refused(self) -> None:
        """Record that a job was refused just now.

        A condition that was created without `needed` is next met when `measure()` exceeds its present value.
        """
        if self._grows:
            self.needed = math.nextafter(self.measure(), math.inf)  # shares of queues have fractions


@dataclass(slots=True)
class RetryHint:
    """A plugin's description of its refusal, from which a `RetryCondition` is made.

    - `measure()`: returns the available amount. It is called in later sessions too.
    - `needed`: the amount that one more pod or job needs.
    - `name`: identifies the measure. Jobs share one condition per name, so equal names must measure the same thing.
    - `alike`: an optional key, for filters that read the pod's job. It must cover everything that the filter's answer
      depends on now. The reason that is computed for one job is reused for jobs with an equal key, even if their hints
      have different names.
    """

    measure: Measure
    needed: float
    name: Hashable
    alike: Hashable = None


STANDS = RetryHint(lambda: 0.0, 1.0, "stands")
"""The hint of a refusal that holds until the job, a queue or the configuration changes."""


@dataclass(slots=True)
class Blocked:
    """Records that a job is blocked: `action` refused the job in `queue`, and skips it until one of `conditions` is
    met.
    """

    action: str
    queue: Queue
    conditions: tuple[RetryCondition, ...]
    may_be_bad_luck: bool  # other tie-breaking among equal nodes might have succeeded
    filed_under: tuple[RetryCondition, ...] = ()  # the conditions that have it in their lines: its own or a size class

    def stands(self) -> bool:
        """Return whether the refusal still holds, which is while no condition is met."""
        for condition in self.conditions:  # noqa: SIM110 (asked for many jobs: a loop costs half of all())
            if condition.measure() >= condition.needed:
                return False
        return True
