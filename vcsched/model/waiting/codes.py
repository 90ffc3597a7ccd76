"""The codes that classify why a job is pending, such as "no room", each with advice for the user.

The manual's troubleshooting table is generated from `CODES`.
"""

from typing import Final, NamedTuple

from vcsched.kube.keys import REASON_SCHEDULER_ERROR


class Code(NamedTuple):
    """The advice for users whose job is pending with some code, and whether an autoscaler should add nodes for the
    job.
    """

    advice: str
    nodes_help: bool


CODES: Final[dict[str, Code]] = {}


def _code(name: str, advice: str, *, nodes_help: bool = False) -> str:
    CODES[name] = Code(advice, nodes_help)
    return name


INVALID: Final[str] = _code("invalid", "Correct the field that is named.")
NO_GROUP: Final[str] = _code("no PodGroup", "Create the PodGroup that the pods name.")
NO_QUEUE: Final[str] = _code("no queue", "Create the queue, or use another one.")
NO_NAMESPACE: Final[str] = _code("no namespace", "The namespace is being deleted. Submit the job to another one.")
DENIED: Final[str] = _code(
    "queue denied", "Use another queue, or add the namespace to the Queue's `allowedNamespaces`."
)
CLOSED: Final[str] = _code("queue closed", "Open it with `vcsched queue open`.")
QUEUE_FAULT: Final[str] = _code("queue fault", "Use a leaf queue, or correct the hierarchy as the reason says.")
GATED: Final[str] = _code(
    "gated", "Remove the pods' scheduling gates. vcsched removes the queue allocation gate itself."
)
DEPENDENCY: Final[str] = _code(
    "dependency", "Wait for the job that is named, cancel it and submit it again, or change `vcsched.io/after`."
)
NO_PODS: Final[str] = _code("no pods", "`kubectl describe` of the job shows why the API server refuses its pods.")
POD_FAILED: Final[str] = _code(
    "pod failed",
    "Read the log of the pod that is named. A Job with a retry left replaces it after a pause, a vcjob only by a "
    "policy, and nothing replaces a pod without a controller.",
)
INCOMPLETE: Final[str] = _code(
    "gang incomplete", "Fewer pods exist than the minimum. Check the events of their controller."
)
UNMET: Final[str] = _code("unmet need", "Create or correct what the pod refers to, such as a claim.")
UNFIT: Final[str] = _code(
    "does not fit", "Check the pods' requests, selectors, tolerations, affinity and volumes.", nodes_help=True
)
UNAVAILABLE: Final[str] = _code(
    "nodes unavailable",
    "Nodes are set aside or due for maintenance. Wait, or state a run time that ends before the maintenance.",
    nodes_help=True,
)
QUOTA: Final[str] = _code(
    "quota",
    "Wait for jobs of the namespace to end, or raise its ResourceQuota. Without the plugin `resourcequota`, "
    "such a job may have `no pods` or `gang incomplete`.",
)
LIMIT: Final[str] = _code(
    "queue limit", "Wait for jobs of the queue to end, or raise its `capability` or its cap on users."
)
NO_ROOM: Final[str] = _code("no room", "Wait for jobs to end, add nodes, or enable preemption.", nodes_help=True)
NEW_NODES: Final[str] = _code(
    "waiting for nodes", "Wait. The job has asked an autoscaler, and starts when its nodes are ready.", nodes_help=True
)
RESERVED: Final[str] = _code("reserved", "Wait. Nodes are being drained for this job.", nodes_help=True)
HELD: Final[str] = _code(
    "held",
    "Idle resources are held for another job. Wait; a job with a short stated run time can pass a reservation.",
    nodes_help=True,
)
SHARE: Final[str] = _code("queue share", "Wait, or change the weights and guarantees of the queues.")
TOPOLOGY: Final[str] = _code(
    "topology", "Wait until one domain has enough free resources, or make the topology preferred."
)
WAITS: Final[str] = _code("waits", "Wait. The job starts when the pods on its nodes have terminated.", nodes_help=True)
VOLUMES: Final[str] = _code("volumes", "The job has its nodes. Check the provisioner or driver that it waits for.")
LATER_STAGE: Final[str] = _code("later stage", "Its operator creates more pods when the first are ready. Check those.")
BIND: Final[str] = _code("bind", "Remove the cause of the failed bind, which the reason quotes.")
PLUGIN: Final[str] = _code("plugin", "A plugin or extender refuses the job or has failed. See the reason and the log.")
ERROR: Final[str] = _code(
    "scheduler error",
    "The scheduler tries again by itself. If that does not help, an administrator finds the cause in its log.",
)

OF_RESOURCES: Final = (LIMIT, SHARE, QUOTA, NO_ROOM, TOPOLOGY, HELD)
"""The codes of refusals that depend on which resources are in use.

A recorded refusal with such a code soon goes stale. So a diagnosis does not repeat it, but judges the job again from
the current state.
"""


def nodes_help(code: str) -> bool:
    """Return whether more nodes could start a job with this code. Return False for a code of a custom plugin."""
    return code in CODES and CODES[code].nodes_help


def as_reason(code: str) -> str:
    """Return a code as the reason of a Kubernetes condition, such as `QueueLimit`."""
    return REASON_SCHEDULER_ERROR if code == BIND else "".join([word[0].upper() + word[1:] for word in code.split()])
