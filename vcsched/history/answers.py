"""The answers of the history, with their routes and query parameters.

The scheduler serves the routes beside `/jobs`, and on the page's port below `/api`. It refuses as it does for `/jobs`,
and answers 400 for a bad parameter, 501 if it has no `--history-url`, and 503 if the history or its database is down.

Times are Unix seconds. `since` and `until` bound a period, by default from the oldest record to now. The *filters* are
`namespace`, `queue`, `user` and `selector` (on labels). An empty parameter counts as absent. Only the jobs of
namespaces that the caller may see are listed or summed.
"""

from typing import Any

import msgspec

from vcsched.formats import ANSWER

PENDING, RUNNING, SUSPENDED = "Pending", "Running", "Suspended"
COMPLETED, FAILED, CANCELLED = "Completed", "Failed", "Cancelled"
UNKNOWN = "Unknown"
"""The state of a job that disappeared during a gap."""
ENDED = (COMPLETED, FAILED, CANCELLED, UNKNOWN)
STATES = (PENDING, RUNNING, SUSPENDED, *ENDED)


class Part(msgspec.Struct, rename="camel", kw_only=True):
    """The base class of all parts of the history's answers. Its JSON fields are in camel case."""


class Gap(Part, kw_only=True):
    """A period in which jobs may have come and gone unrecorded. `until` is None while it lasts. `cause` is a clause,
    such as "the history was not running"."""

    since: float
    until: float | None
    cause: str


class Answer(Part, tag_field="formatVersion", tag=ANSWER, kw_only=True):
    """The base class of the history's answers, which says how complete the records are.

    `gaps` are the gaps that overlap the period. Records before `recorded_since` are incomplete. With
    `temporary_storage`, all records are lost when the history's pod is replaced.
    """

    gaps: list[Gap]
    recorded_since: float
    temporary_storage: bool = False


class Measured(Part, kw_only=True):
    """The measured GPU load of a job or a group of jobs. The fields are absent if there are no readings.

    `measured_gpu_hours` are the GPU-hours that have readings, and `gpu_utilization` is their mean in percent.
    `idle_gpu_hours` are those in which a whole job was idle.
    """

    measured_gpu_hours: float | msgspec.UnsetType = msgspec.UNSET
    gpu_utilization: float | msgspec.UnsetType = msgspec.UNSET
    idle_gpu_hours: float | msgspec.UnsetType = msgspec.UNSET


class GpuLoad(Measured, kw_only=True):
    """The load of a job since its start. `idle_warning` is the warning that is in force, or ""."""

    namespace: str
    kind: str
    name: str
    idle_warning: str = ""


class GpuLoads(Answer, kw_only=True):
    """`/history/gpus`: the jobs that have readings and have not ended. Parameters: the filters and `name`.

    A scheduler without `--history-url` answers with an empty list, and waits only two seconds for the history.
    """

    jobs: list[GpuLoad]


class Job(Measured, kw_only=True):
    """One job, with `kind` and `name` as `vcsched jobs` prints them.

    `reason` is why it waits or how it ended, in a word or two (OOMKilled, DeadlineExceeded, Error), and `message` the
    same as a sentence. `pods`, `gpus` and `cpus` are its size; the hours cover its whole life. `user` may be "".
    """

    uid: str
    namespace: str
    kind: str
    name: str
    queue: str
    user: str
    priority: int
    state: str
    reason: str
    message: str
    exit_code: int | None
    submitted: float
    started: float | None
    ended: float | None
    pods: int
    gpus: float
    cpus: float
    gpu_hours: float
    cpu_hours: float
    evictions: int


class JobPage(Answer, kw_only=True):
    """One page of `/history/jobs`: the jobs that existed and had not ended at some time of the period.

    Those that have not ended come first, then the others by their end, latest first. Parameters: the period, the
    filters, `state` (some of `STATES`, with commas), `search` (a part of the name), `limit` (default 200, at most
    2,000) and `after` (the `next` of the page before, which is "" on the last page).
    """

    jobs: list[Job]
    next: str


class Run(Part, kw_only=True):
    """One pod's time on a node. `reason` is "" while it runs, and then Completed, Evicted, Deleted, Unknown or the
    kubelet's, such as OOMKilled. `task` is its number in an array."""

    pod: str
    task: int | None = None
    role: str
    node: str
    started: float
    ended: float | None
    gpus: float
    cpus: float
    reason: str
    exit_code: int | None


class Entry(Part, kw_only=True):
    """One entry in a job's timeline.

    `what` is submitted, waiting, started, failure, evicted, disrupted, idle, suspended or ended. `message` is the full
    description, to be printed after `what`.

    An eviction has its cause in `reason`. Its `beneficiary` is the "namespace/name" of the job that it made room for,
    "another job" if the caller may not see that, or "" if there was none.

    A failure, and an end that a failure caused, lists the pods that failed first in `failed_pods` and describes them in
    `failure_text`. The message of such an end is `before_failure` followed by `failure_text`.
    """

    at: float
    what: str
    reason: str = ""
    message: str = ""
    beneficiary: str = ""
    failed_pods: tuple[str, ...] = ()
    failure_text: str = ""
    before_failure: str = ""


class Timeline(Answer, kw_only=True):
    """The answer to `/history/job?namespace=…&name=…`: the timeline of the latest job of that name, or 404.

    `kind` (in any case) narrows the choice, and `uid` can replace `name`. `runs` has the first 1,000 of `run_count`.

    `outcome` is set if the job belongs to a workflow or to an owner of an unknown kind, and sums up all jobs of that
    owner. It is a job that has not ended, or else the first that has not completed. If all have completed, it is `job`,
    but in the state Failed if any of their pods has failed.
    """

    job: Job
    labels: dict[str, str]
    entries: list[Entry]
    runs: list[Run]
    run_count: int
    outcome: Job | None = None


class Bucket(Part, kw_only=True):
    since: float
    gpu_hours: float
    cpu_hours: float


class UsageRow(Measured, kw_only=True):
    """The sums of one group. `keys` has its value for each grouping, and `key` has them joined by ", ". A value is ""
    for jobs without a user or the label, and for pods without GPUs.

    Hours are clipped to the period, and lost hours are the part of them that evictions discarded. `jobs` counts as
    `JobPage` does. The waits, from submission to first start, are those of the `started` jobs that first started in
    the period. Hours lost to hardware are a part of the lost ones: those of pods on a failed node or device, and of the
    pods of their gang that ended with them.
    """

    key: str
    keys: list[str] = []
    jobs: int = 0
    gpu_hours: float = 0.0
    cpu_hours: float = 0.0
    lost_gpu_hours: float = 0.0
    lost_cpu_hours: float = 0.0
    hardware_lost_gpu_hours: float = 0.0
    hardware_lost_cpu_hours: float = 0.0
    evictions: int = 0
    started: int = 0
    mean_wait_seconds: float = 0.0
    max_wait_seconds: float = 0.0
    buckets: list[Bucket] = []


class Usage(Answer, kw_only=True):
    """`/history/usage`: sums by group, most GPU-hours first, running jobs included.

    Parameters: the period, the filters, `by`, `gpuType`, `step` and `csv`. `by` is queue (the default), namespace,
    user, gpu-type or label:KEY, or up to five of them with commas between. With `step`, every row has a bucket for each
    `step` seconds from `since`, at most 400. With `gpuType`, only the pods count that had GPUs of that type. A job
    counts for each type on which it ran in the period. With `csv=true`, the field `csv` has the output of `-o csv`.
    `complete` says that the period has ended, has no gap, and does not begin before `recorded_since`.
    """

    by: str
    gpu_type: str = ""
    since: float
    until: float
    complete: bool = False
    rows: list[UsageRow]
    csv: str | msgspec.UnsetType = msgspec.UNSET


class Role(Part, kw_only=True):
    """The pods of a job that have the same role and requests. `requests` has the quantities of one pod."""

    name: str
    pods: int
    requests: dict[str, str]
    node_selector: dict[str, str] = {}


class ExportedJob(Part, kw_only=True):
    """A job as `replay` needs it.

    `run_seconds` counts from its start, or from its restart after its last eviction. It is None if it never started.
    """

    uid: str
    namespace: str
    name: str
    queue: str
    state: str
    priority: int
    submitted: float
    min_member: int
    roles: list[Role]
    run_seconds: float | None
    limit_seconds: float | None
    user: str = ""
    kind: str = ""


class Export(Answer, kw_only=True):
    """`/history/export`: what `replay` needs. Parameters, order and paging are those of `JobPage`.

    The first page has the cluster's present Nodes and Queues, for `msgspec.convert` to those of `kube.objects`. Jobs
    have no tolerations, so nodes have no taints, and the tainted nodes of the control plane are left out.
    """

    jobs: list[ExportedJob]
    next: str
    nodes: list[dict[str, Any]]
    queues: list[dict[str, Any]]
