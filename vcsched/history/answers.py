"""The answers of the history, with their routes and query parameters.

The scheduler serves these routes on the same port as `/jobs`, and below `/api` on the web page's port. Access is
checked as for `/jobs`. Further errors are 400 for a bad parameter, 501 if the history is off, and 503 if the history
or its database is down.

Times are Unix seconds. `since` and `until` bound a period, by default from the oldest record to now. The *filters* are
`namespace`, `queue`, `user` and `selector` (on labels). An empty parameter counts as absent. Only the jobs of
namespaces that the caller may see are listed or summed. A caller who sees only some namespaces sees no job of a deleted
namespace that had the same name.
"""

from typing import Any

import msgspec

from vcsched.formats import ANSWER
from vcsched.model.job_state import ACTIVE, SUSPENDED
from vcsched.model.job_state import COMPLETED as COMPLETED
from vcsched.model.job_state import ENDED as ENDED
from vcsched.model.job_state import FAILED as FAILED
from vcsched.model.job_state import PENDING as PENDING
from vcsched.model.job_state import UNKNOWN as UNKNOWN

STATES = (PENDING, *ACTIVE, SUSPENDED, *ENDED)
"""A job is Unknown here if it disappeared while the history was not watching the cluster."""

OUTSIDE_QUEUES = "<outside queues>"
"""In `Usage`, the queue of the pods that other schedulers have placed."""


class Part(msgspec.Struct, rename="camel", kw_only=True):
    """The base class of all parts of the history's answers. Its JSON fields are in camel case."""


class Gap(Part, kw_only=True):
    """A period in which the history may have missed jobs.

    - `until`: None while the gap lasts.
    - `cause`: a clause, such as "the history was not running".
    """

    since: float
    until: float | None
    cause: str


class Answer(Part, tag_field="formatVersion", tag=ANSWER, kw_only=True):
    """The base class of the history's answers. Its fields say how complete the records are.

    - `gaps`: the times within the requested period in which the history may have missed jobs.
    - `recorded_since`: records before this time are incomplete.
    - `temporary_storage`: all records are lost when the history's pod is replaced.
    """

    gaps: list[Gap]
    recorded_since: float
    temporary_storage: bool = False


class Measured(Part, kw_only=True):
    """The measured GPU load of a job or a group of jobs. The fields are absent if there are no measurements.

    - `measured_gpu_hours`: the GPU-hours for which there are measurements.
    - `gpu_utilization`: the mean utilisation in those hours, in percent.
    - `idle_gpu_hours`: the GPU-hours in which a whole job was idle.
    """

    measured_gpu_hours: float | msgspec.UnsetType = msgspec.UNSET
    gpu_utilization: float | msgspec.UnsetType = msgspec.UNSET
    idle_gpu_hours: float | msgspec.UnsetType = msgspec.UNSET


class GpuLoad(Measured, kw_only=True):
    """The GPU load of a job since its start. `idle_warning` is the job's current warning about idle GPUs, or ""."""

    namespace: str
    kind: str
    name: str
    idle_warning: str = ""


class GpuLoads(Answer, kw_only=True):
    """The answer to `/history/gpus`: the unfinished jobs whose GPU load has been measured.

    The parameters are the filters and `name`. The scheduler waits only two seconds for the history. Without
    `--history-url`, it answers with an empty list.
    """

    jobs: list[GpuLoad]


class Job(Measured, kw_only=True):
    """One job in the history.

    - `kind`, `name`: as `vcsched jobs` prints them.
    - `reason`: why the job waits or how it ended, in a word or two, such as OOMKilled, DeadlineExceeded or Error.
    - `message`: the same as a sentence.
    - `pods`, `gpus`, `cpus`: the job's size.
    - `user`: may be "".

    The fields that count hours cover the job's whole life.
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
    """One page of `/history/jobs`: the jobs that were unfinished at some time in the period.

    Jobs that have not ended come first. The others follow by end time, latest first. The parameters are the period, the
    filters, and:

    - `state`: some of `STATES`, separated by commas.
    - `search`: a substring of the name.
    - `limit`: the page size; 200 by default, at most 2,000.
    - `after`: the field `next` of the previous page. `next` is "" on the last page.
    """

    jobs: list[Job]
    next: str


class Run(Part, kw_only=True):
    """One pod's time on a node.

    - `reason`: "" while the pod runs. Afterwards it is Completed, Evicted, Deleted, Requeued, Unknown, or a reason
      from the kubelet such as OOMKilled.
    - `task`: the pod's task number in an array.
    """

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

    - `what`: submitted, waiting, started, failure, evicted, disrupted, requeued, idle, suspended or ended.
    - `message`: the full description, to be printed after `what`.
    - `reason`: for an eviction, the cause.
    - `beneficiary`: for an eviction, the "namespace/name" of the job that got the resources. It is "another job" if the
      caller may not see that job, and "" if there was no such job.
    - `failed_pods`: for a failure, or an end that a failure caused, the pods that failed first.
    - `failure_text`: a description of those pods' failure.
    - `before_failure`: for an end that a failure caused, the start of `message`. The rest is `failure_text`.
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

    The parameter `kind`, in upper or lower case, narrows the choice. The parameter `uid` can replace `name`. `runs` has
    the first 1,000 runs of the job's pods, and `run_count` counts all.

    A workflow, or an owner of an unknown kind, can have several jobs. If `job` has such an owner, `outcome` gives the
    owner's overall result, in the form of one of its jobs:

    - a job that has not ended, if there is one;
    - or else the first job that has not completed;
    - or else `job` itself, with the state Failed if a pod of any of the jobs has failed.
    """

    job: Job
    labels: dict[str, str]
    entries: list[Entry]
    runs: list[Run]
    run_count: int
    outcome: Job | None = None


class LastLines(Part, kw_only=True):
    """The end of the log of one pod of `submit` that has not succeeded. `uid` is the pod's."""

    uid: str
    pod: str
    task: int | None = None
    last_lines: str


class Output(Part, kw_only=True):
    """The answer to `/history/output`, which takes the parameters of `/history/job`. The caller must be allowed to read
    the logs of the namespace. `keptOutput` says where the job has kept its output on a volume."""

    uid: str
    kind: str
    kept_output: str
    runs: list[LastLines]


class Bucket(Part, kw_only=True):
    since: float
    gpu_hours: float
    cpu_hours: float


class UsageRow(Measured, kw_only=True):
    """The usage of one group of jobs, such as a queue's.

    - `keys`: the group's value for each grouping. A value is "" for jobs without a user or without the label, and for
      pods without GPUs.
    - `key`: the same values, joined by ", ".
    - `jobs`: the number of jobs, counted as in `JobPage`.
    - `gpu_hours`, `cpu_hours`: the hours that fall within the period.
    - `resource_hours`: the same for each accelerator, in the units that pods request, such as MIG instances or TPU
      chips. The GPUs that a release before 0.6.0 has recorded are under `unknown`.
    - `lost_…_hours`: how many of those hours were discarded by evictions.
    - `hardware_lost_…_hours`: how many of the lost hours are due to a failed node or device. This includes the other
      pods of the gang that ended at the same time.
    - `started`: the number of jobs that first started in the period.
    - `mean_wait_seconds`, `max_wait_seconds`: the time from submission to first start, for the `started` jobs.
    """

    key: str
    keys: list[str] = []
    jobs: int = 0
    gpu_hours: float = 0.0
    cpu_hours: float = 0.0
    resource_hours: dict[str, float] = {}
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
    """The answer to `/history/usage`: usage by group, most GPU-hours first. Running jobs are included.

    The parameters are the period, the filters, and:

    - `by`: queue (the default), namespace, user, gpu-type or label:KEY. Up to five can be combined with commas.
    - `step`: gives every row a bucket for each `step` seconds from `since`, at most 400 buckets.
    - `gpuType`: count only the pods that had GPUs of this type.
    - `csv=true`: the field `csv` gets the output of `-o csv`.

    A job counts for each GPU type on which it ran in the period. `complete` says that the period has ended, has no gap,
    and does not begin before `recorded_since`. `resources` lists the keys of the rows' `resource_hours`, and is empty
    if those only repeat the GPU-hours.

    Hours count for the queue and the labels that the job had at the time. The accelerators of other schedulers' pods
    count too, with the queue `<outside queues>`.
    """

    by: str
    gpu_type: str = ""
    since: float
    until: float
    complete: bool = False
    rows: list[UsageRow]
    resources: list[str] = []
    csv: str | msgspec.UnsetType = msgspec.UNSET


class Role(Part, kw_only=True):
    """The pods of a job that have the same role and requests. `requests` has the quantities of one pod."""

    name: str
    pods: int
    requests: dict[str, str]
    node_selector: dict[str, str] = {}


class ExportedJob(Part, kw_only=True):
    """A job as `replay` needs it.

    `run_seconds` counts from the job's start, or from the restart after the job's last eviction. `run_seconds` is None
    if the job never started.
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

    The first page has the cluster's current Nodes and Queues, which `msgspec.convert` can turn into the types of
    `kube.objects`. Exported jobs have no tolerations, so nodes are exported without taints. Tainted control plane nodes
    are left out, and so are the `allowedNamespaces` of Queues.
    """

    jobs: list[ExportedJob]
    next: str
    nodes: list[dict[str, Any]]
    queues: list[dict[str, Any]]
