"""One entry of the list of holds in `cache.sums.withheld`."""

from math import inf
from typing import NamedTuple

from vcsched.columns.table import FloatArray
from vcsched.model.job import Job


class Hold(NamedTuple):
    """Idle resources that are withheld for one job.

    - `job`: the holder; None for a pod of another scheduler.
    - `purpose`: the words that follow the job's name in a message.
    - `until`: the expected end of the hold, as a unix time.
    - `rows`: the nodes. A hold without nodes only counts against the admission of other jobs.
    - `amounts` (float64[rows, C]): what is withheld on each node.
    - `priority`: jobs with a higher priority ignore the hold.
    - `is_firm`: if set, a higher priority helps only the jobs in the holder's own queue.
    - `due`: jobs that are known to end by this time ignore the hold.
    - `is_of_capability`: if set, the hold only uses up some of the queue's capability.
    """

    job: Job | None
    purpose: str
    until: float = inf
    rows: tuple[int, ...] = ()
    amounts: FloatArray | None = None
    priority: float = inf
    due: float = -inf
    is_firm: bool = False
    is_of_capability: bool = False
    awaited: str = ""  # what a job with placed pods waits for
