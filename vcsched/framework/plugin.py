"""The base class of plugins, and the arguments of their functions. This is a public interface.

A plugin is a class with a `name`, made once per configuration load from its arguments. `open(ssn)` runs at
the start of every session and registers functions at extension points (`ssn.job_order.add(self, f)`);
`close(ssn)` ends it. A plugin imports `vcsched.framework` and `vcsched.model`, never another plugin.

A filter or score can be written in two ways. A scalar function takes a task and a node, and is easy to write. A vector
function takes an `Ask` and `Nodes`, and answers for many nodes at once. Its `reads` argument declares what it depends
on, which decides how long its answers are cached:

    reads="node"        the node object: labels, taints, images, allocatable
    reads="room"        also that node's free resources and pods; is called with arrays and with floats, so it uses
                        `nodes.maths` and never `if` (see `columns.maths`)
    reads="pods"        pods anywhere in the cluster; cached while `version(ask)` stays the same
    reads="storage"     (filters) free volumes, for pods whose claims have none; cached like "pods"
    reads="job"         (filters) the free resources of one node, and the job; for arrays and floats, cached like
                        "pods", and it fails nodes as Unschedulable only
    reads="candidates"  (scores) the set of nodes that are being compared; never cached
    reads="any"         anything else; never cached, always correct (the default)

For the cache to be correct and effective, follow these rules:

- Except with `reads="job"`, a cached answer may depend on the pod's shape and on the node, but not on the job.
- If a function reads more of the pod than the fields of a `Form`, return that data from `Plugin.shape_key`. Otherwise
  pods that differ in it share an answer. If it reads the pod's queue, return that data from `Plugin.queue_key`.
- Register methods of the plugin or functions of the module. Answers are kept across sessions only while the same
  functions are registered, and a lambda or a partial is a new function each time.
- If a function reads the node object and only one part of the form, such as the tolerations, it can declare this with
  `shared_by`. It is then called once for all forms that agree in that part.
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

    The namespace "" stands for all namespaces together. Older usage counts less in the average: its weight halves every
    `half_life_s` seconds.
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
    """What each queue deserved in the last session, by resource column and queue row.

    Set by a plugin that computes shares.
    """
    sharing: Settings | None = None
    """Which shared devices the cluster state tracks. Set by the plugin that assigns cards to pods."""
    stage_hold_s: float = 0.0
    """For how many seconds resources are held for the later stages of a gang. Set by the `gang` plugin."""

    def __init__(self, args: Arguments) -> None:
        self.args = args

    def prefetch_state(self, config_maps: ConfigMaps, state: dict[str, Any], steady: float) -> None:
        """Start loading the state that the plugin has stored in a ConfigMap.

        This is called before the first session of a daemon or of a new configuration, but not in trials and replays.
        `state` is the dictionary that sessions offer as `ssn.plugin_state`, and `steady` is the current steady time.
        """

    def open(self, ssn: Session) -> None:
        """Register the plugin's functions at the start of a session. Plugins are opened in the configured order.

        This runs for every session, so do not loop over all jobs here. `ssn.touched` has those that have changed.
        """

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
        """Return a sentence that `vcsched explain` adds about a pod that fits no node, or "".

        The sentence should give names and numbers. This is called between sessions, and only when a user asks.
        """
        return ""

    def protection(self, job: Job, victim: Task, now: float) -> str:
        """Return why this plugin keeps `job` from evicting the pod `victim` at the unix time `now`, or "".

        `vcsched explain` calls this between sessions. The text must not name objects outside the job's namespace.
        """
        return ""


__all__ = [
    "ABSTAIN", "ALLOCATE", "ERROR", "EVICT", "PERMIT", "PIPELINE", "REJECT", "UNRESOLVABLE", "UNSCHEDULABLE",
    "Ask", "ConfigMaps", "Fit", "Form", "Ledger", "Node", "Nodes", "OneNode", "OneVerdict", "Op",
    "PastUse", "Plugin", "Reads",
    "Refused", "Shape", "Verdict", "compare", "shared_by",
]  # fmt: skip
