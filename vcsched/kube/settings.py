"""Settings and statistics of the I/O side, as plain values that are passed between processes.

This module imports nothing else, so that the daemon's own process, which does not access the API server, need not
load the HTTP and kubeconfig libraries.
"""

import logging
import socket
import uuid
from dataclasses import dataclass, field

LOST = 0
"""The number of what the I/O process says unasked: the lease is lost. Calls count from 1."""

PING = -1
"""The number of the I/O process's question whether the main process is alive; it is answered by the call "pong"."""


@dataclass(frozen=True)
class Pace:
    """The times of a reflector, in seconds.

    `silence_s`: API servers send a bookmark a minute, so a longer silence is a dead connection.
    `absent_s` lies between looks for a kind that never was there, at most `missed_s` between those for one that was.
    `gone_s`: how long a once served kind must be missing before its objects are given up; an API server that starts
    up answers 404 for custom resources for a moment.
    `throttled_s`: how long a page or a watch is repeated while the server answers 429, before the list starts over.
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
class Patience:
    """How long the writer tries, in seconds: a whole write, and the pauses between tries.

    `events_s`: at the end Events are sent for so long at most and then forgotten, as the next leader waits for our
    lease.
    """

    deadline_s: float = 60.0
    pause_s: float = 0.1
    pause_most_s: float = 5.0
    events_s: float = 2.0


def new_identity() -> str:
    """ "<hostname>_<random uuid>"."""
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
    """One of several schedulers that divide nodes and jobs by a hash: the pod `<base>-<ordinal>`, one of `count`."""

    base: str
    ordinal: int
    count: int


@dataclass(frozen=True)
class IOSettings:
    """What the I/O side is made of; see `io.IO` and `config.Login`."""

    kubeconfig: str
    master: str
    own_names: tuple[str, ...]
    qps: float = 2000.0
    burst: int = 2000
    lease: LeaseSettings | None = None
    member: Member | None = None  # needs a lease
    pace: Pace | None = None
    patience: Patience | None = None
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
