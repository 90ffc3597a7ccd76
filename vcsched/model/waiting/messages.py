"""The wording of the reasons why jobs wait.

Each message has a code and a sentence. If the sentence has facts that go stale, the message also has a brief form
without them. Calling a message with a keyword argument for each placeholder returns a `Why`. Common placeholders are:

- `who`: "this gang", "this pod" or "one more pod".
- `where`: "" or a phrase such as " on the 4 nodes that it can use".
- `until`: "" or a clause such as ", until about 02:05 UTC".
"""

from typing import Final

from vcsched.model.waiting import codes
from vcsched.model.waiting.notes import Message

# ---------------------------------------------------------------- objects

GROUP_MISSING: Final = Message(
    codes.NO_GROUP, "PodGroup {group} does not exist; create it, or remove {annotation} from the pods"
)
GROUP_IN_OTHER_SHARD: Final = Message(
    codes.NO_GROUP,
    "PodGroup {group} is not in shard {shard}, which has its pods; create it, or give it and its pods the same first "
    "owner",
)
QUEUE_MISSING: Final = Message(
    codes.NO_QUEUE, "queue {queue} does not exist; create it, or submit the job to another queue"
)
QUEUE_NOT_OPEN: Final = Message(codes.CLOSED, "queue {queue} is {state}; open it")
QUEUE_NOT_READY: Final = Message(codes.CLOSED, "queue {queue} is not ready: {fault}")
NAMESPACE_ENDS: Final = Message(codes.NO_NAMESPACE, "namespace {namespace} is being deleted, and the pods with it")
JOB_FAULT: Final = Message(
    codes.ERROR, "the scheduler failed on this job ({error}), starts no new pod of it, and tries again each minute"
)
SESSIONS_FAIL: Final = Message(codes.ERROR, "the scheduler is not working: its sessions keep failing with {error}")
NOT_WATCHED: Final = Message(codes.ERROR, "the scheduler starts no job while it cannot watch {kinds}")

ALL_GATED: Final = Message(codes.GATED, "all its pending pods carry scheduling gates; remove the gates to go on")
SOME_GATED: Final = Message(
    codes.GATED,
    "{gated} of {pods} pods carry scheduling gates, and the gang needs {minimum} without; remove the gates to go on",
    "other pods of its gang carry scheduling gates; remove the gates to go on",
)
AT_QUEUE_GATE: Final = Message(codes.GATED, "its pods keep the queue allocation gate until queue {queue} can hold them")

_REPLACED: Final = "it queues again when they have been replaced"
PODS_DELETED: Final = Message(
    codes.INCOMPLETE,
    "it has {pods} of the {minimum} pods that it needs, with {leaving} terminating; " + _REPLACED,
    "some of its pods are terminating; " + _REPLACED,
)
EVICTED: Final = Message(
    codes.INCOMPLETE, "it was evicted{whom}, and queues again when its controller has replaced its pods"
)
PODS_FAILED: Final = Message(
    codes.INCOMPLETE,
    "{pods} of {minimum} pods of the gang exist, and {failed} failed; it goes on only with replacements",
    "pods of its gang have failed; it goes on only with replacements",
)
PODS_MISSING: Final = Message(
    codes.INCOMPLETE,
    "{pods} of {minimum} pods of {part} exist; {advice}",
    "fewer than {minimum} pods of {part} exist; {advice}",
)
PODS_OVER_QUOTA: Final[Message] = Message(
    codes.INCOMPLETE,
    "{pods} of {minimum} pods of the gang exist; {obstacle}",
    "fewer than {minimum} pods of the gang exist; {obstacle}",
)
AWAITS_OPERATOR: Final = Message(
    codes.LATER_STAGE, "its operator has yet to create {pods}; resources are held until {time}"
)

# ---------------------------------------------------------------- nodes, even when they are empty

WITHOUT_VERDICT: Final[dict[Message, str]] = {}
"""For each message that ends with "it can never start as it is", the wording without that ending.

That wording is used if an autoscaler may still add nodes that suit the job.
"""


def _never(misfit: str) -> Message:
    """Return a message that ends with the verdict that the job can never start."""
    message = Message(codes.UNFIT, misfit + ": it can never start as it is")
    WITHOUT_VERDICT[message] = misfit
    return message


NO_NODE: Final = Message(codes.UNFIT, "there is no node")
NOT_OFFERED: Final = Message(codes.UNFIT, "no node offers {resources}; add one that does")
NO_MATCH: Final = Message(codes.UNFIT, "no node matches its {rule}")
NO_NODE_GROUP: Final = Message(codes.UNFIT, "no node that could run it is in a node group of queue {queue}")
TAINTED: Final = Message(codes.UNFIT, "the nodes that could run it have the taint {taint}, which it does not tolerate")
OUT_OF_SERVICE: Final = Message(codes.UNFIT, "the nodes that could run it are cordoned or not ready")
NODES_LEAVING: Final = Message(codes.UNFIT, "the nodes that could run it are marked for removal")
NEEDS_CLOSED_NODES: Final = Message(
    codes.UNAVAILABLE,
    "it needs nodes that are unavailable to it",
    "it needs nodes that are set aside or due for maintenance",
)
TOO_LARGE: Final = _never("pod {pod} asks {resource} {needs}; the largest node{usable} has {most}")
TOO_LARGE_TOGETHER: Final = _never("pod {pod} asks {needs}; no node{usable} has all of it")
TOO_LARGE_BESIDE_DAEMONS: Final = Message(
    codes.UNFIT,
    "pod {pod} asks {resource} {needs}; DaemonSet pods leave at most {most} on a node that it can use: ask for less",
)
LATER_PODS_UNFIT: Final = _never("{obstacle}")
_TOO_FEW: Final = "the nodes that it can use are too few even when empty{others}: {advice}"
TOO_FEW_NODES: Final = Message(
    codes.UNFIT,
    "only {fitting} of {pods} pods fit the nodes that it can use, even when empty{others}: {advice}",
    _TOO_FEW,
)
CLUSTER_TOO_SMALL: Final = Message(
    codes.UNFIT, "all nodes{usable} together have {resource} {total}{others}; {who} needs {needs}: {advice}", _TOO_FEW
)

# ---------------------------------------------------------------- free resources

_SHORT: Final = "the nodes that it can use lack free {units}"
NONE_FREE: Final = Message(codes.NO_ROOM, "no {unit} is free{where}{users}; {who} needs {needs}", _SHORT)
TOO_FEW_FREE: Final = Message(
    codes.NO_ROOM, "{free} of {total} {units} free{where}{users}; {who} needs {needs}", _SHORT
)
SCATTERED: Final = Message(
    codes.NO_ROOM, "{free} of {total} {units} free{where}, but at most {most} on one node; {each} needs {needs}", _SHORT
)
PARTLY_SCATTERED: Final = Message(
    codes.NO_ROOM,
    "{free} of {total} {units} free{where}, but only {fitting} of {pods} pods fit: each needs {needs} on one node",
    _SHORT,
)
NOT_TOGETHER: Final = Message(
    codes.NO_ROOM, "the nodes with free {others} lack free {units}; {each} needs {resource} {needs}", _SHORT
)
_REFUSED: Final = "{fitting} of {pods} pods fit on {nodes}"
_REFUSED_BRIEF: Final = "it does not fit: {reason}"
REFUSED_OR_FULL: Final = Message(codes.NO_ROOM, _REFUSED, _REFUSED_BRIEF)
REFUSED: Final = Message(codes.UNFIT, _REFUSED, _REFUSED_BRIEF)

NO_DOMAIN: Final = Message(
    codes.TOPOLOGY,
    "{part}needs {needs} in one {level}; the best, {domain}, {verb} {fitting}{uncounted}{flaw}",
    "{part}needs one {level}, and none has enough free resources{flaw}",
)
DOMAINS_REFUSE: Final = Message(
    codes.TOPOLOGY,
    "{part}does not fit in one {level}; the best is {domain}{nodes}{uncounted}{flaw}",
    "{part}does not fit in one {level}{flaw}",
)
_OWN_DOMAIN: Final = "{part}does not fit in {domain}, where its other pods run"
OWN_DOMAIN_REFUSES: Final = Message(codes.TOPOLOGY, _OWN_DOMAIN + "{nodes}{uncounted}{flaw}", _OWN_DOMAIN + "{flaw}")
_NEEDS_OWN: Final = "{part}needs {needs} in {domain}, where its other pods run; it {verb} {fitting}"
OWN_DOMAIN_FULL: Final = Message(codes.TOPOLOGY, _NEEDS_OWN + "{uncounted}{flaw}", _OWN_DOMAIN + "{flaw}")
_START_AGAIN: Final = "too small even when empty: it needs more nodes in service, or the whole job must move{flaw}"
OWN_DOMAIN_TOO_SMALL: Final = Message(
    codes.TOPOLOGY, f"{_NEEDS_OWN} and is {_START_AGAIN}", f"{_OWN_DOMAIN}; that is {_START_AGAIN}"
)
SPLIT_DOMAINS: Final = Message(
    codes.TOPOLOGY, "{part}has pods that are not all in one {level}; the whole job must move{flaw}"
)
NO_DOMAIN_LABEL: Final = Message(codes.TOPOLOGY, "{part}no node has the label {label}{flaw}")
EMPTY_DOMAINS: Final = Message(codes.TOPOLOGY, "{part}needs one {level}, and none has a node{flaw}")

# ---------------------------------------------------------------- limits and shares

_OVER: Final = "queue {queue} may use {usage}; {who} needs {needs}"
_OVER_BRIEF: Final = "queue {queue} has a capability of {limits}, which {who} would exceed{alone}"
OVER_CAPABILITY: Final = Message(codes.LIMIT, _OVER + ", which would exceed that limit{alone}", _OVER_BRIEF)
RAISE_CAPABILITY: Final = Message(codes.LIMIT, _OVER + ": raise its capability by {missing}", _OVER_BRIEF)
OVER_USER_GPUS: Final = Message(
    codes.LIMIT,
    "{user} may use {usage} in queue {queue}; {who} needs {needs}, which would exceed that cap{alone}",
    "{user} has a cap of {limits} in queue {queue}, which {who} would exceed{alone}",
)
_USER_JOBS: Final = "{user} may run {limit} at once in queue {queue}"
OVER_USER_JOBS: Final = Message(codes.LIMIT, _USER_JOBS + ", and runs {running}", _USER_JOBS)
OVER_ANY_CAPABILITY: Final = (OVER_CAPABILITY, OVER_USER_GPUS, OVER_USER_JOBS)
CAP_KEPT: Final = Message(
    codes.LIMIT, "the rest of the cap of {user} in queue {queue} is kept for {first}, which goes first"
)
HELD_FOR_ADMITTED: Final = Message(
    codes.LIMIT, "the rest of what queue {queue} may use is held for jobs that were admitted before"
)
CLASS_NOT_ALLOWED: Final = Message(
    codes.LIMIT, "queue {queue} limits class {deviceClass} and has no {resource}: add it to its capability"
)
_AT_LIMIT: Final = "queue {queue} may use {resource} {limit}"
OVER_DEVICE_LIMIT: Final = Message(
    codes.LIMIT, _AT_LIMIT + ", and would use {total}", _AT_LIMIT + ", and would use more"
)
OVER_WITH_SHARED: Final = Message(
    codes.LIMIT,
    _AT_LIMIT + " and uses {used}; {shared} more are held for devices that it shares with other queues",
    _AT_LIMIT + ", a part of which is held for devices that it shares with other queues",
)
_ASKS_NO_NODE: Final = "it asks an autoscaler for no node, because "
NO_NEW_NODES: Final = Message(codes.LIMIT, _ASKS_NO_NODE + _AT_LIMIT + ", which the pods before it would fill")
HELD_FOR_PURCHASES: Final = Message(
    codes.LIMIT, "the rest of what queue {queue} may use is held for jobs before it, which wait for new nodes"
)
_PROTECTED: Final = "with {protection} it may run only within queue {queue}'s own share of {resource}"
OVER_PROTECTED_SHARE: Final = Message(
    codes.LIMIT,
    _PROTECTED + ", which is {share}; protected pods use {used}, and it needs {needs}: remove the protection to borrow",
    _PROTECTED + ": remove the protection to borrow",
)
OVER_PROTECTED_TYPES: Final = Message(
    codes.LIMIT,
    _PROTECTED + ", which leaves {left}; it needs {pods} x {needs}: remove the protection to borrow",
    _PROTECTED + ": remove the protection to borrow",
)
QUOTA_FULL: Final = Message(
    codes.QUOTA,
    "ResourceQuota {quota} of namespace {namespace} has too little left: {usage} (waiting pods count too){holder}",
    "ResourceQuota {quota} of namespace {namespace} has too little left: {resources}{holder}",
)
SHARE_USED: Final = Message(codes.SHARE, "queue {queue} has used its share")
OVER_SHARE: Final = Message(
    codes.SHARE,
    "queue {queue} has its share: {resource} {used} of {share} used; {who} needs {needs}, and the rest is for other "
    "queues",
    SHARE_USED.sentence,
)
NO_WEIGHT: Final = Message(codes.SHARE, "queue {queue} has weight 0 and so no share of the cluster: give it a weight")
_GUARANTEED: Final = "queue {queue} may use no more {units}, as the rest is guaranteed to other queues"
REST_GUARANTEED: Final = Message(
    codes.SHARE,
    "queue {queue} may use {usage}, as the rest is guaranteed to {owners}; {who} needs {needs}",
    _GUARANTEED,
)
ALL_GUARANTEED: Final = Message(
    codes.SHARE,
    "queue {queue} may use no {unit}, as all of it is guaranteed to {owners}; {who} needs {needs}",
    _GUARANTEED,
)
OVER_FAIR_SHARE: Final = Message(
    codes.PLUGIN,
    "namespace {namespace} holds {resource} {used} in queue {queue}, and its fair share is {share}",
    "namespace {namespace} holds its fair share of {resource} in queue {queue}",
)

# ---------------------------------------------------------------- held for other jobs

_HELD: Final = "idle resources are held for {holder}, {purpose}"
NODE_HELD: Final = Message(codes.HELD, "idle resources of node {node} are held for {holder}, {purpose}{until}", _HELD)
DOMAIN_HELD: Final = Message(
    codes.HELD, NODE_HELD.sentence, "in the domain that it would fit, " + _HELD, asks_no_nodes=True
)
CLUSTER_HELD: Final = Message(codes.HELD, _HELD + "{until}", _HELD)
_QUEUE_HELD: Final = "the rest of queue {queue}'s limit is held for {holder}, {purpose}"
QUEUE_HELD: Final = Message(codes.HELD, _QUEUE_HELD + "{until}{size}", _QUEUE_HELD, asks_no_nodes=True)
NO_NODES_BESIDE: Final = Message(codes.LIMIT, _ASKS_NO_NODE + _QUEUE_HELD + "{until}", _ASKS_NO_NODE + _QUEUE_HELD)

# ---------------------------------------------------------------- on the way to its nodes

A_GUESS: Final = " (a guess)"  # follows a time that rests on pods of unknown run time
_RESERVED: Final = "nodes are reserved for it, and it starts when they are free"
RESERVED: Final = Message(codes.RESERVED, "{nodes} reserved for it and expected to be free at {time}", _RESERVED)
RESERVED_OVERDUE: Final = Message(codes.RESERVED, _RESERVED)
_DEADLINE: Final = "; this attempt ends at {time} at the latest"
_REQUESTED: Final = "it waits for nodes{where}, which it has requested from the autoscaler"
NODES_REQUESTED: Final = Message(codes.NEW_NODES, _REQUESTED + _DEADLINE, _REQUESTED)
WOULD_ASK: Final = Message(codes.NEW_NODES, "it would ask the autoscaler for nodes")
GETS_SPARE_NODES: Final = Message(codes.NEW_NODES, "it can probably use those that are on their way for another job")
_ORDERED: Final = "it waits for nodes{where}, which the autoscaler is adding"
NODES_ORDERED: Final = Message(codes.NEW_NODES, _ORDERED + "{progress}" + _DEADLINE, _ORDERED)
POOL_TOO_SMALL: Final = Message(
    codes.NO_ROOM, "its node pool has too few nodes for {pods}{most}", "its node pool has too few nodes"
)
NOMINATED: Final = Message(
    codes.WAITS,
    "{nominated} of {pods} pods are nominated; waiting for {leaving} to terminate and make room for them",
    "its pods are nominated; waiting for other pods to terminate",
)
BIND_FAILED: Final = Message(
    codes.BIND, "pod {pod} could not be bound to node {node}: {error}", "a pod of it could not be bound: {error}"
)
PRE_BIND_FAILED: Final = Message(
    codes.BIND, "pod {pod} got no {subject} on node {node}: {error}", "a pod of it got no {subject}: {error}"
)
NOT_ANNOUNCED: Final = Message(
    codes.BIND,
    "the bind of pod {pod} could not be announced on its node: {error}",
    "a bind could not be announced on its node: {error}",
)
GANG_RELEASED: Final = Message(codes.BIND, "the gang could not be completed and has released its nodes")

# ---------------------------------------------------------------- scopes, which precede the causes

IN_SHARD: Final = Message("", "in shard {shard}, whose nodes are the only ones that this job can use")
WITH_LATER_PODS: Final = Message("", "with {pods} that its operator creates later")

# ---------------------------------------------------------------- notes, which follow them

CLAIMS: Final = Message("", "{claims}{nodes}", "{claims}")
EXCLUDED: Final = Message("", "other nodes are ruled out: {reasons}")
NODES_DOWN: Final = Message("", "{nodes} {verb} cordoned or not ready", "")
NODES_SET_ASIDE: Final = Message("", "{nodes} set aside: {fault}", "")
IN_MAINTENANCE: Final = Message("", "{nodes} in maintenance {times}", "a maintenance is in progress")
_DUE: Final = "{nodes} due for maintenance {times}"
_DUE_BRIEF: Final = "it is not known to end before a planned maintenance"
MAINTENANCE_TOO_SOON: Final = Message("", _DUE + ", and closed to this job, which might not end in time", _DUE_BRIEF)
MAINTENANCE_NO_END: Final = Message(
    "",
    _DUE + ", and closed to this job while its run time is unknown: "
    "set `submit --time` or the pods' activeDeadlineSeconds",
    _DUE_BRIEF,
)
MAINTENANCE_NO_SESSIONS: Final = Message(
    "", _DUE + ", which is too near for a new notebook", "a planned maintenance is too near for a notebook"
)
BORROWED: Final = Message(
    "", "queue {queue} is below its share of {units}, which others have borrowed: {borrowers}", ""
)
WOULD_BORROW: Final = Message(
    "",
    "it cannot reclaim {units} from other queues, because queue {queue} would then use {total} (now {used}), more "
    "than its current share of {share}",
    "",
)
TYPE_CAPABILITY: Final = Message(
    "", "queue {queue} has a capability of {limit} {units} and uses {used}; {who} needs {needs}", ""
)
TYPE_GUARANTEED: Final = Message(
    "", "queue {queue} is guaranteed {guarantee} {units} and uses {used}, so the rest is kept free for it", ""
)
BORROWER_PROTECTED: Final = Message("", "pods of queue {queue} are protected from reclaim by {protection}", "")
OWNER_PROTECTED: Final = Message(
    "", "nodes that it needs have pods of queue {queue}, which are within its share and protected by {protection}", ""
)
_NOT_GROWN: Final = "the node pool did not grow enough"
NOT_GROWN: Final = Message("", _NOT_GROWN + ": {cause}", _NOT_GROWN)
STILL_ASKS: Final = Message("", _NOT_GROWN + ": {cause}; it keeps asking", _NOT_GROWN + ", and it keeps asking")
ASKS_LATER: Final = Message(
    "", _NOT_GROWN + ": {cause}; it plans to ask again at {time}, or when the pool may have room", _NOT_GROWN
)
NEEDS_OTHER_NODES: Final = Message("", "it also needs new nodes, because at present {misfit}", "")
SPARE_NODES: Final = Message(
    "", "it evicts nobody yet, because nodes that it could use may still come for another job", ""
)
PARTLY_REFUSED: Final = Message("", "they may be too few: {refusal}", "")
TYPES_BARRED: Final = Message("", "a queue's capability limits it on {types}, so it asks for other GPU types", "")
RECLAIM_OFF: Final = Message("", "reclaim is off, so it waits for their pods to end", "")
NO_VICTIMS: Final = Message("", "their pods are evicted only if that makes enough room for this job", "")
EVICTIONS_PAUSED: Final = Message("", "an administrator has paused evictions, so it waits for pods to end", "")
PAUSED: Final = Message("", "{cause}, so it is tried again in {wait}", "")
OVERTAKEN: Final = Message(
    "", "{cause}, so it evicts nothing for another {wait}", "{cause}, so it pauses its evictions"
)
_CRASHED: Final = "one of its pods failed after a reclaim, so it reclaims no more until one succeeds"
CRASHED: Final = Message("", _CRASHED + ", or until {time}", _CRASHED)
_WOULD_LOSE: Final = "evicting pods of other queues would lose {work}"
_PATIENT: Final = "evicting pods of other queues would lose work, so it waits for jobs to end"
PATIENT: Final = Message("", _WOULD_LOSE + ", so it first waits for jobs to end, at the latest until {time}", _PATIENT)
BEYOND_OWN_SHARE: Final = Message(
    "",
    _WOULD_LOSE + ", so it waits for jobs to end: it needs more than queue {queue} owns when all queues are busy",
    _PATIENT,
)
_TOO_YOUNG: Final = "a pod that it could evict has a minimum run time"
TOO_YOUNG: Final = Message("", _TOO_YOUNG + " until {time} at the latest", _TOO_YOUNG)
PROTECTED: Final = Message("", "it cannot evict {victim}: {protection}", "")
SEARCH_WAITS: Final = Message("", "its search for victims waits behind those of other jobs", "")
