"""Settings and statistics of the I/O process, as plain values that can be passed between processes.

This module imports nothing from vcsched, so that the daemon can use it without loading the HTTP and kubeconfig
libraries.
"""

import logging
import socket
import uuid
from dataclasses import dataclass, field

LOST = 0
"""The message number with which the I/O process reports, unasked, that the lease is lost. Calls are numbered from 1."""

PING = -1
"""The message number with which the I/O process asks whether the main process is alive. The answer is the call
"pong".
"""


@dataclass(frozen=True)
class Pace:
    """The page size and the timeouts for listing and watching a kind. Times are in seconds.

    - `silence_s`: a watch that is silent for this long counts as dead. API servers send a bookmark every minute.
    - `absent_s`: how often to check whether the cluster now serves a kind that it has never served.
    - `missed_s`: the longest pause between retries for a kind that the cluster has served before.
    - `gone_s`: how long such a kind must be missing before its objects are dropped. The delay is needed because an API
      server that is starting answers 404 for custom resources for a moment.
    - `throttled_s`: how long a page or a watch is retried while the server answers 429. After that, the list starts
      over.
    """

    page: int = 500
    watch_s: float = 480.0
    silence_s: float = 100.0
    list_s: float = 60.0
    absent_s: float = 30.0
    retry_s: float = 0.5
    retry_most_s: float = 30.0
    missed_s: float = 5.0
    gone_s: float = 90.0
    throttled_s: float = 30.0


@dataclass(frozen=True)
class WriteTimeouts:
    """The timeouts of the writer, in seconds: the deadline for a whole write, and the pauses between its tries.

    At shutdown, remaining Events are sent for at most `events_s` and then dropped, because the next leader is waiting
    for the lease.
    """

    deadline_s: float = 60.0
    pause_s: float = 0.1
    pause_most_s: float = 5.0
    events_s: float = 2.0


def new_identity() -> str:
    """Return a new identity for leader election: "<hostname>_<random uuid>"."""
    return f"{socket.gethostname()}_{uuid.uuid4()}"


@dataclass(frozen=True)
class LeaseSettings:
    """The flags `--leader-elect-*`; durations in seconds."""

    namespace: str = "volcano-system"
    name: str = "volcano"
    duration_s: float = 15.0
    renew_deadline_s: float = 10.0
    retry_s: float = 2.0
    identity: str = field(default_factory=new_identity)


@dataclass(frozen=True)
class Member:
    """This replica's place among `count` scheduler replicas that divide nodes and jobs by a hash.

    The replica's pod is named `<base>-<ordinal>`.
    """

    base: str
    ordinal: int
    count: int


@dataclass(frozen=True)
class IOSettings:
    """The settings of the I/O side; see `io.IO` and `http.login.Login`."""

    kubeconfig: str
    master: str
    own_names: tuple[str, ...]
    qps: float = 2000.0
    burst: int = 2000
    lease: LeaseSettings | None = None
    member: Member | None = None  # needs a lease
    pace: Pace | None = None
    patience: WriteTimeouts | None = None
    log_level: int = logging.INFO
    gangs_from: tuple[str, ...] = ()  # "groups", "owners": which kinds of `kube.workloads` are watched
    workload_kinds: str = ""  # further ones, for `kube.workloads.described`
    node_autoscaling: str = "false"  # or "auto" or "true"
    request_scheduler: str = "volcano-node-request"  # the scheduler name of our request pods


@dataclass(frozen=True)
class Stats:
    """Figures for metrics and the readiness endpoint, taken at one moment."""

    unfinished_writes: int
    parallelism: int
    dropped_events: int
    objects: dict[str, int]  # by kind
    leading: bool
    leader: str  # identity of who holds the lease; "" if that is not known
    has_podgroup_controller: bool  # one creates PodGroups for plain pods
