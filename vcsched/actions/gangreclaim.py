"""gangreclaim: a starving gang evicts surplus pods and whole gangs of queues that exceed their share (spec 04 §9).

It is `reclaim` with the argument `wholeGangs`: `eviction.whole_gangs` chooses the victims for all its pods together.
"""

from typing import TYPE_CHECKING, ClassVar

from vcsched.actions.eviction.whole_gangs.reference import ReferenceGangSearch
from vcsched.actions.reclaim import Reclaim

if TYPE_CHECKING:
    from vcsched.framework.session import Session


class GangReclaim:
    """The gangreclaim action."""

    name: ClassVar = "gangreclaim"

    def __init__(self) -> None:
        self._reclaim = Reclaim()

    def execute(self, ssn: Session) -> None:
        if ssn.compat.gang_victim_scope == "all":
            ReferenceGangSearch(ssn, self.name).run()
        else:
            self._reclaim.run(ssn, self.name, whole_gangs=True)
