"""The base class of plugins, and the arguments of their functions. This is a public interface.

A plugin is a class with a `name`, made once per configuration load from its arguments. `open(ssn)` runs at
the start of every session and registers functions at extension points (`ssn.job_order.add(self, f)`);
`close(ssn)` ends it. A plugin imports `vcsched.framework` and `vcsched.model`, never another plugin.

Filters and scores come in two forms. The scalar one takes a task and a node, and is easy to write. The vector one
takes an `Ask` and `Nodes`, and answers for all rows at once; what it reads decides how long the answer is cached:

    reads="node"        the node object: labels, taints, images, allocatable
    reads="room"        also that node's free resources and pods; is called with arrays and with floats, so it uses
                        `nodes.maths` and never `if` (see `columns.maths`)
    reads="pods"        pods anywhere in the cluster; cached while `version(ask)` stays the same
    reads="storage"     (filters) free volumes, for pods whose claims have none; cached like "pods"
    reads="job"         (filters) the free resources of one node, and the job; for arrays and floats, cached like
                        "pods", and it fails nodes as Unschedulable only
    reads="candidates"  (scores) the set of nodes that are being compared; never cached
    reads="any"         anything else; never cached, always correct (the default)

Other cached answers may depend on the shape and the node, never on the queue or job. If a function reads more of the
pod than the built-in fields, `shape_key` must return that data; otherwise pods that differ in it share an answer.
`queue_key` likewise returns what it reads of the queue. Answers are cached across sessions while the same functions are
registered, so register methods of the plugin or functions of the module: a lambda or a partial is a new function each
time. A function that reads the node object and only one part of the form can declare this with `shared_by`; it is then
called once for all forms with that part.
"""

from collections.abc import Hashable
from typing import TYPE_CHECKING, Any, ClassVar, NamedTuple

from mypy_extensions import mypyc_attr

from vcsched.cache.writes.config_maps import ConfigMaps
from vcsched.columns.journal import ALLOCATE, EVICT, PIPELINE, Ledger, Op, Refused
from vcsched.framework.combining import ABSTAIN, PERMIT, REJECT
from vcsched.model.form import Form, Shape
from vcsched.model.node import Node
from vcsched.model.status import ERROR, UNRESOLVABLE, UNSCHEDULABLE, Fit
from vcsched.search.nodes import Nodes, OneNode
from vcsched.search.rules import Ask, OneVerdict, Reads, Verdict, shared_by

if TYPE_CHECKING:
    from vcsched.columns.table import FloatArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Pod
    from vcsched.kube.objects.base import Object
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.rules.sharing.config import Settings
    from vcsched.model.task import Task


class PastUse(NamedTuple):
    """The average amount of a resource that a namespace has held in a queue.

    The namespace "" stands for all namespaces together. Usage from `half_life_s` seconds ago has half the weight.
    """

    namespace: str
    resource: str
    average: float
    half_life_s: float


def compare(a: Any, b: Any) -> int:
    """Return -1, 0 or 1 for an order function that puts the smaller value first: `compare(due(a), due(b))`."""
    return int(a > b) - int(a < b)


@mypyc_attr(allow_interpreted_subclasses=True)
class Plugin:
    """Base class of all plugins."""

    name: ClassVar[str] = ""
    kinds: ClassVar[tuple[type[Object], ...]] = ()
    """API kinds that only this plugin reads. They are watched once the plugin is in the configuration."""
    deserved: FloatArray | None = None
    """What queues deserved in the last session, as float64[C, queue rows]. Set by a plugin that computes shares."""
    sharing: Settings | None = None
    """Which shared devices the cluster state tracks. Set by the plugin that assigns cards to pods."""
    stage_hold_s: float = 0.0
    """How long resources are held for the later stages of a gang. Set by the plugin that starts gangs whole."""

    def __init__(self, args: Arguments) -> None:
        self.args = args

    def prefetch_state(self, config_maps: ConfigMaps, state: dict[str, Any], steady: float) -> None:
        """Start loading the plugin's stored state, before the first session of a daemon or of a new configuration.
        `state` is `ssn.plugin_state`. This method is not called in trials and replays."""

    def open(self, ssn: Session) -> None:
        """Register functions for a session. Plugins are opened in the configured order. Do not loop over all jobs."""

    def close(self, ssn: Session) -> None:
        """End the session: set conditions and metrics. Plugins are closed in reverse order."""

    def shape_key(self, pod: Pod) -> Hashable:
        """Return the extra pod data that this plugin's filters or scores read.

        Requests, selectors, affinity, tolerations, spread, ports and images need not be included. Two pods with
        different keys never share a cached answer.
        """
        return None

    def queue_key(self, queue: Queue) -> Hashable:
        """Return the data that this plugin's filters or scores read from a pod's queue.

        Two pods whose queues have different keys never share a cached answer. This method is called for every
        placement, so it should only look up a value that `open` has prepared.
        """
        return None

    def past_use(self, queue: Queue) -> list[PastUse]:
        """Return the past use of a queue that `vcsched queues` and `explain` show. It is called between sessions."""
        return []

    def explain(self, task: Task) -> str:
        """Return a sentence with names and numbers that `vcsched explain` adds about a pod that fits no node, or "". It
        is called between sessions, and only when a user asks."""
        return ""

    def protection(self, job: Job, victim: Task, now: float) -> str:
        """Return why this plugin keeps a job from evicting a pod at the unix time `now`, or "". `vcsched explain` calls
        it between sessions. The text must not name objects of another namespace."""
        return ""


__all__ = [
    "ABSTAIN", "ALLOCATE", "ERROR", "EVICT", "PERMIT", "PIPELINE", "REJECT", "UNRESOLVABLE", "UNSCHEDULABLE",
    "Ask", "ConfigMaps", "Fit", "Form", "Ledger", "Node", "Nodes", "OneNode", "OneVerdict", "Op",
    "PastUse", "Plugin", "Reads",
    "Refused", "Shape", "Verdict", "compare", "shared_by",
]  # fmt: skip
