"""Tells a job that waits within its queue's share which queues have borrowed that share."""

from __future__ import annotations

from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.framework.queues.borrowing import reclaims
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.amounts.resources import human, rank
from vcsched.model.waiting.notes import Why

if TYPE_CHECKING:
    from vcsched.framework.reporting.shortages import Needs
    from vcsched.framework.session import Session
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue

NAMED: Final = 2


def with_borrowers(ssn: Session, job: Job, needs: Needs, why: Why, names: dict[int, str]) -> Why:
    """Add the queues that exceed their shares most to a reason about a full cluster, if the job would not borrow.
    `names` caches the names of queues by row, for one session."""
    queue, holdings = job.queue, ssn.cache.holdings
    short = [name for name, asked in needs.amounts.items() if asked > holdings.free(name) and name in ssn.space.index]
    if queue is None or ssn.shares is None or not short:
        return why
    name = max(short, key=rank)
    column, least = ssn.space.index[name], tolerance(name)
    shares, held = ssn.shares()[column], ssn.queue_table.charged[column]
    if held[queue.row] + needs.amounts[name] - shares[queue.row] >= least:
        return why
    borrowed = held[: len(shares)] - shares
    rows = np.flatnonzero(borrowed >= least)
    if not len(rows):
        return why
    if not names:
        names.update({other.row: _title(other) for other in ssn.queues.values()})
    most = rows[np.argsort(-borrowed[rows], kind="stable")[:NAMED]].tolist()
    named = [f"{human(name, float(borrowed[row]))} by queue {names[row]}" for row in most]
    more = f", more by {len(rows) - NAMED:,} other(s)" if len(rows) > NAMED else ""
    text = f"queue {queue.name} is below its share, which others have borrowed: {', '.join(named)}{more}"
    if not reclaims(ssn):
        text += "; reclaim is off, so it waits for their pods to end"
    return Why(why.stage, f"{why.sentence}; {text}", why.cause, why.text, remark=f"; {text}")


def _title(queue: Queue) -> str:
    return queue.name if queue.reclaimable else f"{queue.name} (not reclaimable)"
