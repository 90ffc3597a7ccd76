"""rescheduling: names victims for the shuffle action once per interval (spec 05 §16).

The plugin needs the measured load of nodes. A node without a fresh measurement counts as neither busy nor idle. Only
preemptable pods are named, and a plugin that protects pods can still veto their eviction.
"""

from collections.abc import Sequence
from typing import TYPE_CHECKING, override

from vcsched.framework.plugin import Plugin
from vcsched.model.gotext import parse_duration
from vcsched.plugins.rescheduling import params
from vcsched.plugins.rescheduling.utilization import Utilization

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.task import Task

_INTERVAL = "interval"
_DEFAULT_S = 300.0


class Rescheduling(Plugin):
    name = "rescheduling"

    _ssn: Session

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        text = args.str(_INTERVAL, "5m", about="Pause between two rounds of rescheduling.")
        interval = parse_duration(text)
        if interval is None:
            interval = args.unusable(_INTERVAL, text, "a duration such as 5m", _DEFAULT_S)
        self._interval = interval
        args.declare("metricsPeriod", "any", None, "Accepted without effect: loads are averages over 10 minutes.")
        args.declare("strategies", "list", params.LOW_NODE_UTILIZATION, params.ABOUT)
        args.get("metricsPeriod")  # loads are always means over one fixed period
        self._params = params.read(args.get("strategies"), args.unusable)
        self._last: float | None = None  # steady time of the last round

    @override
    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        if self._last is None:
            self._last = ssn.steady
        if self._params is not None:
            ssn.victim_tasks.add(self, self.victims)

    def victims(self, tasks: Sequence[Task]) -> list[Task]:
        """Return the running tasks to evict from busy nodes, or [] until the interval has passed."""
        assert self._last is not None
        assert self._params is not None
        if self._ssn.steady - self._last < self._interval:
            return []
        self._last = self._ssn.steady
        return Utilization(self._ssn, self._params).victims(tasks)
