"""reservation: reserves nodes and queue share for gangs that have waited too long, and tries small jobs first.

Where small jobs take every gap, a large gang never finds its nodes free at the same time. So a gang of several nodes
that has waited longer than `after` reserves the nodes that will be free soonest. It moves on to better nodes as they
appear. Other pods may still use the reserved nodes if they are known to end in time, fit beside the gang, have a higher
priority, or are evictable guests. Reservations are not stored: after a restart or reload they are planned before the
first action runs.

This module connects the other modules to the session:

    order      small jobs first, with ageing
    selection  which jobs get a reservation, and when
    rank       which of two jobs goes first, with `borrower_windows`
    budget     how many nodes may be reserved
    planner    a job's nodes and start time, with `plan`, `domains` and `queue_time`
    upkeep     making, moving and ending reservations, with `stalls`
    rules      the filter and the queue limit that enforce them, with `table`, `kept`, `placements` and `exclusion`
    lending    guests on reserved nodes
"""

from typing import TYPE_CHECKING, override

from vcsched.conf.duration import short_duration
from vcsched.framework.plugin import Plugin
from vcsched.kube.objects import VolcanoJob
from vcsched.plugins.reservation.lending import Guests
from vcsched.plugins.reservation.order import SizeOrder
from vcsched.plugins.reservation.planner import Planner
from vcsched.plugins.reservation.rank import Ranking
from vcsched.plugins.reservation.rules import Rules
from vcsched.plugins.reservation.selection import Selection
from vcsched.plugins.reservation.service import SessionReservations
from vcsched.plugins.reservation.stalls import Stalls
from vcsched.plugins.reservation.table import ReservationTable
from vcsched.plugins.reservation.upkeep import Upkeep

if TYPE_CHECKING:
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.task import Task

STARVING = 144
"""The default of `starving-after` as a multiple of `after`: one day for ten minutes."""
_CENTURY_S = 100 * 365 * 86400.0  # bounds that default, since no duration exceeds 292 years


class Reservation(Plugin):
    """Reserves nodes for gangs that have waited too long.

    Its main arguments are:

    - `after`: how long a gang of several nodes waits before it gets a reservation.
    - `starving-after`: how long a job waits before it gets one whatever its size. Some jobs get one sooner (see
      `selection`).
    - `learn`: treat the run times of similar pods that have ended as known run times.
    - `lend`: let evictable guests run on reserved nodes.
    """

    name = "reservation"
    kinds = (VolcanoJob,)

    _unplanned: list[Job]  # gangs that `prepare` reserves for

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        after_s = args.duration_s(
            "after", "10m", about="How long a gang, or a job within its queue's share, waits before it reserves nodes."
        )
        starving_s = args.duration_s(
            "starving-after",
            short_duration(min(STARVING * after_s, _CENTURY_S)),
            about="How long any job waits before it reserves, and the longest that smaller jobs overtake it. "
            "The default is 144 times `after`.",
        )
        stalled_s = args.duration_s(
            "stalled-after",
            "24h",
            about="How long a reservation waits for pods of unknown run time if none of them ends.",
        )
        learns = args.bool("learn", False, about="Estimate run times from similar pods that have ended.")
        self._order = SizeOrder(starving_s)
        self._guests = Guests(
            args.bool("lend", False, about="Let single evictable pods run on reserved nodes until the gang can start.")
        )
        self._table = ReservationTable()
        self._ranking = Ranking(starving_s)
        stalls = Stalls(stalled_s)
        self._planner = Planner(self._table, self._ranking, self._guests, stalls, learns)
        self._upkeep = Upkeep(self._table, self._ranking, self._planner, self._guests, stalls)
        self._selection = Selection(self._table, self._ranking, self._planner, self._upkeep, after_s)
        self._rules = Rules(self._table, self._ranking, self._planner, self._upkeep, self._guests, learns)
        self._is_new = True  # no session since the restart or reload has been able to place every kind of pod

    @override
    def open(self, ssn: Session) -> None:
        """End the reservations that are no longer needed, and register the filter and the queue limit if any remain."""
        rules, order, turns = self._rules, self._order, self._ranking.turns
        if self._is_new:
            turns.take_over(ssn.plugin_state.get(self.name, turns))
            ssn.plugin_state[self.name] = turns
        self._ranking.begin(ssn)
        self._planner.begin(ssn)
        self._guests.begin(ssn)
        self._selection.begin(ssn)
        rules.begin(ssn)
        lost = self._upkeep.begin(ssn)
        self._unplanned = self._selection.find_unplanned() if self._is_new else lost
        self._is_new = self._is_new and ssn.cluster.is_loading
        order.begin(ssn)
        ssn.job_order.add(self, order.compare, key=order.key, lasts=True, breaks_ties=True)
        if self._selection.admits or self._unplanned:
            ssn.job_enqueueable.add(self, self._selection.vote, unblocks=True, overrules_shortage=True)
        reserves = bool(self._table.all or self._unplanned)
        if self._guests.are_allowed or (reserves and ssn.configuration.reclaims):
            ssn.binding.add(self, self._annotations)
        if not reserves:
            return
        ssn.reserved_nodes.add(self, self.prepare)
        ssn.reservations = SessionReservations(rules, self._upkeep)
        ssn.pre_predicate.add(self, rules.examine)
        ssn.predicate.add(self, vector=rules.filter, reads="job", version=rules.version, hint=rules.nodes_hint)
        ssn.allocatable.add(
            self, rules.leaves_share, why=rules.why_not, hint=rules.share_hint, alike=rules.standing, under=rules.under
        )
        if self._guests.are_allowed:
            ssn.node_order.add(self, vector=rules.score, reads="job", version=rules.score_version)
        if (regained := ssn.cluster.lengths.next_credit_at()) is not None:
            ssn.wake_at(regained)

    def _annotations(self, task: Task) -> dict[str, str] | None:
        """Return the annotations to add when a pod is bound, or None.

        A guest on a reserved node is marked as such. A pod whose job has a turn gets a minimum run time.
        """
        as_guest = self._rules.mark_guest(task) if self._guests.are_allowed else None
        return as_guest or self._ranking.turns.annotations(task)

    def prepare(self) -> None:
        """Bring the reservations up to date before the first action.

        Reservations that were lost to a restart, a reload or the loss of a node are made again.
        """
        self._upkeep.review()
        if self._unplanned:
            self._selection.restore(self._unplanned)
            self._unplanned = []

    @override
    def close(self, ssn: Session) -> None:
        """Renew the reservations whose expected time has passed, and reserve for jobs that have waited too long."""
        self._selection.suspend(self._upkeep.finish())
        self._selection.look()
        ssn.report_holds(self._table.holds)
