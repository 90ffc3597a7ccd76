"""Checks the cluster state: everything that is kept is recomputed from the objects and compared.

Run after every session in every test, between sessions; it costs as much as building the cluster state. With
`inside_session` it may also be run while statements are open. See docs/design.md#invariants.
"""

from typing import TYPE_CHECKING

from tests.support.verify.devices import verify_devices
from tests.support.verify.differences import Inconsistent
from tests.support.verify.jobs import verify_jobs
from tests.support.verify.nodes import verify_nodes
from tests.support.verify.queues import verify_queues
from tests.support.verify.storage import verify_storage
from tests.support.verify.tasks import verify_tasks

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache


def verify(cache: SchedulerCache, *, inside_session: bool = False) -> None:
    """Raise `Inconsistent` unless every column, count, index set, tally and pod counter equals its
    recomputation from the objects."""
    cluster_state = cache.cluster_state
    verify_tasks(cache, inside_session=inside_session)
    verify_nodes(cluster_state, inside_session=inside_session)
    verify_jobs(cluster_state, inside_session=inside_session)
    verify_queues(cluster_state)
    verify_devices(cache.cluster_state, inside_session=inside_session)
    verify_storage(cluster_state, inside_session=inside_session)
    try:
        cluster_state.counters.verify()
    except AssertionError as difference:
        raise Inconsistent(f"pod counters: {difference}") from None


__all__ = ["Inconsistent", "verify"]
