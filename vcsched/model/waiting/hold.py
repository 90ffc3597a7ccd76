"""`Hold`, the record of idle resources that are kept for one job. `cache.sums.withheld` has the list of all holds."""

from math import inf
from typing import NamedTuple

from vcsched.columns.table import FloatArray
from vcsched.model.job import Job


class Hold(NamedTuple):
    """Idle resources that are withheld for one job.

    - `job`: the job for which the resources are kept; None if they are kept for a pod of another scheduler.
    - `purpose`: the words that follow the job's name in a message.
    - `until`: the expected end of the hold, as a unix time.
    - `rows`: the rows of the nodes. A hold without nodes keeps no pod off a node, and counts only when other jobs are
      admitted.
    - `amounts` (float64[nodes, resource columns]): what is withheld on each node.
    - `priority`: jobs with a higher priority ignore the hold.
    - `is_firm`: if set, jobs of other queues than that of `job` must respect the hold even if their priority is higher.
    - `due`: jobs that are known to end by this time ignore the hold.
    - `is_of_capability`: if set, the hold keeps a part of the queue's capability for the job, and no resources on
      nodes.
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
