"""One entry of the list of holds in `cache.sums.withheld`."""

from math import inf
from typing import NamedTuple

from vcsched.columns.table import FloatArray
from vcsched.model.job import Job


class Hold(NamedTuple):
    """Resources that are withheld for `job`, which is None for a pod of another scheduler.

    `purpose` follows the job's name in a sentence, and `until` is the expected end as a unix time. `amounts`
    (float64[rows, C]) are withheld on the nodes in `rows`; a hold without nodes counts against admission. Jobs with a
    priority above `priority` ignore the hold, and so do jobs that are known to end by `due`. With `is_firm`, only jobs
    of the holder's own queue can pass it by priority. With `is_of_capability`, the hold withholds only a part of the
    queue's capability.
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
