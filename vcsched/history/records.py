"""The records that `collect` produces and `store` writes to the database.

Each record is one whole table row, so writing it twice is harmless.
"""

from typing import Any

import msgspec

from vcsched.history.answers import PENDING, Entry, Gap, Role
from vcsched.kube.keys import REASON_NODE_LOST
from vcsched.kube.workloads.failures import Exit, failed_first
from vcsched.model.job_state import DELETED as DELETED
from vcsched.model.job_state import EVICTED as EVICTED

OPEN = 1e12
"""The end time of a job or pod that has not ended: a time in the far future.

With this value instead of NULL, the single index range `ended >= since` also finds whatever is still running.
"""

LOST_NODE = (REASON_NODE_LOST, "DeletionByPodGC")
"""The values of `RunRecord.cause` that mean that the pod's node was lost.

Such a pod may still be running, unless its record has an exit code.
"""


class RunRecord(msgspec.Struct, kw_only=True):
    """The record of one pod's time on a node, keyed by the pod's uid.

    - `is_tracked`: true until the pod is deleted or shelved.
    - `evicted`: the time of the eviction. It is the same for all pods of one eviction.
    - `lost_since`: an evicted pod loses the work that it did after this time.
    - `devices`: how many of each accelerator resource the pod holds. It is None in a row of format 1 or 2.
    - `last_lines`: the end of the log, if the pod is one of `submit` and has not succeeded.
    """

    uid: str
    job: str
    namespace: str
    pod: str
    task: int | None = None  # its number in an array
    role: str = ""
    node: str
    started: float
    ended: float = OPEN
    gpus: float = 0.0
    gpu_type: str | None = None  # None if nothing stated it, or a release without types wrote the row
    devices: dict[str, float] | None = None
    cpus: float = 0.0
    reason: str = ""
    exit_code: int | None = None
    evicted: float | None = None
    lost_since: float = OPEN
    cause: str = ""
    beneficiary: str = ""
    last_lines: str | None = None
    is_tracked: bool = False


class Reading(msgspec.Struct, kw_only=True):
    """The measured load of one pod's GPUs during a continuous period.

    - `busy_s`: the period's length times the mean utilisation.
    - `idle_s`: the time in which the whole job or array task was idle.

    These fields give the state at `until`:

    - `idle_since`: since when the job has been idle.
    - `warned`: when the job was warned.
    - `notice_s`: how long after the warning the job would be ended.
    """

    run: str
    since: float
    until: float
    busy_s: float
    idle_s: float = 0.0
    idle_since: float | None = None
    warned: float | None = None
    notice_s: float | None = None


class Booking(msgspec.Struct, kw_only=True):
    """The queue and the labels to which a job's hours count from `since` to `until`.

    Only a job whose queue or labels have changed after its start has bookings. They then cover all time, from 0 to
    `OPEN`, and do not overlap.
    """

    job: str
    since: float
    until: float
    queue: str
    labels: dict[str, str]


class Failure(msgspec.Struct, frozen=True):
    """The failure of one pod, as opposed to an eviction or a deletion."""

    pod: str
    started: float
    at: float
    reason: str
    exit_code: int | None
    task: int | None = None

    @property
    def exit(self) -> Exit:
        cause = "its node ran out of memory" if self.reason == EVICTED else ""  # no other eviction is a failure
        return Exit(self.pod, self.at, self.reason, self.exit_code, task=self.task, cause=cause)


class Progress(msgspec.Struct, kw_only=True, omit_defaults=True):
    """What the tracker remembers about a job between events, such as its last failure and eviction.

    It is stored with the job's record, so that tracking can continue after a restart. Once the job's objects are gone,
    only the failures and `steps_of` are kept.
    """

    key: str = ""  # this and the next four: see `Identity`
    owner: str = ""
    is_owner_unknown: bool = False
    steps_of: str = ""
    anchors: list[str] = []
    succeeded: int = 0
    failure: Failure | None = None  # the earliest of the latest attempt
    peers: list[Failure] = []  # others of that attempt
    last_start: float = 0.0
    last_end: float = 0.0
    last_reason: str = ""
    evicted: float = 0.0
    evicted_for: str = ""  # the job that its last eviction was for, if any
    checkpoint: float = 0.0
    exit_code: int | None = None  # see `Summary`
    cancellation: str = ""  # see `Summary`
    driver_reason: str = ""  # why its Spark driver has ended
    stop_reason: str = ""  # DeadlineExceeded or Idle, if a rule of its queue has ended it
    stopped: float = 0.0  # when the last pod was marked for that, or has ended so
    idle_warning: str = ""  # the one that is in force
    is_queue_provisional: bool = False  # it has started, and the scheduler has yet to record its queue on a pod

    def first_failures(self) -> list[Exit]:
        """Return the pod failure that came first since the job last restarted, or several if they are tied."""
        return failed_first(each.exit for each in (self.failure, *self.peers) if each is not None)


class JobRecord(msgspec.Struct, kw_only=True):
    """The record of one job.

    - `is_tracked`: true until the job's objects are deleted or shelved.
    - `is_outside`: it is no job of a queue, but one pod of another scheduler that holds accelerators.
    - `created`: like `submitted`, but always by the API server's clock. It is None in a row of format 1 or 2.
    - `resumed`: the time of the job's first start after its last eviction.
    - `booked_since`: the start of the job's last `Booking`, or 0 if it has none.
    - `kept_output`: the annotation `keys.KEPT_OUTPUT` of its pods.
    - `notes`: the timeline entries that cannot be derived from the records of the job's pods.
    """

    uid: str
    namespace: str
    kind: str
    name: str
    queue: str = ""
    user: str = ""
    priority: int = 0
    state: str = PENDING
    reason: str = ""
    message: str = ""
    exit_code: int | None = None
    submitted: float
    created: float | None = None
    started: float | None = None
    resumed: float | None = None
    ended: float = OPEN
    pods: int = 0
    gpus: float = 0.0
    cpus: float = 0.0
    min_member: int = 1
    limit_seconds: float | None = None
    labels: dict[str, str] = {}
    booked_since: float = 0.0
    roles: list[Role] = []
    notes: list[Entry] = []
    progress: Progress = msgspec.field(default_factory=Progress)
    kept_output: str | None = None
    is_outside: bool = False
    is_tracked: bool = False


def ending_text(*clauses: str) -> str:
    """Join the non-empty clauses of an ended job's message, such as an array's task counts and the cause of the end."""
    return "; ".join(filter(None, clauses))


def read_ending(stored: str) -> tuple[str, str]:
    """Split the stored `message` of an ended job into an array's task counts and the cause of the end."""
    counts, _, cause = stored.partition("; ")
    return (counts, cause) if counts[:1].isdigit() else ("", stored)


class Batch(msgspec.Struct, kw_only=True):
    """The changes of one transaction. A value of None deletes the row.

    - `objects`: Nodes and Queues, by "Kind/name".
    - `namespaces`: the creation time of each namespace.
    - `seen`: the time up to which the cluster was observed.
    """

    jobs: dict[str, JobRecord | None] = {}
    runs: dict[str, RunRecord] = {}
    readings: dict[tuple[str, float], Reading] = {}
    bookings: dict[tuple[str, float], Booking] = {}
    objects: dict[str, dict[str, Any] | None] = {}
    namespaces: dict[str, float] = {}
    gaps: dict[float, Gap] = {}
    seen: float | None = None

    def size(self) -> int:
        """Return the number of rows."""
        tables = self.jobs, self.runs, self.readings, self.bookings, self.objects, self.namespaces, self.gaps
        return sum(len(each) for each in tables)

    def add(self, later: Batch) -> None:
        """Merge a later batch into this one. Where both have the same row, the later version wins."""
        self.jobs |= later.jobs
        self.runs |= later.runs
        self.readings |= later.readings
        self.bookings |= later.bookings
        self.objects |= later.objects
        self.namespaces |= later.namespaces
        self.gaps |= later.gaps
        self.seen = later.seen or self.seen
