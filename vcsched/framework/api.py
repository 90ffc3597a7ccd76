"""Everything that a custom plugin needs, to be imported from one place.

    from vcsched.framework.api import Fit, Node, Plugin, Session, Task

`Plugin` is the base class, and `open` and `close` get a `Session`. `framework.points` lists the extension points,
`framework.plugin` describes the arguments of the functions. `examples/plugins/` has three examples.
"""

from vcsched.columns.change_log import Cursor
from vcsched.columns.journal import ALLOCATE, EVICT, PIPELINE, Ledger, Op, Refused
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.conf.arguments import Arguments
from vcsched.framework.combining import ABSTAIN, PERMIT, REJECT
from vcsched.framework.plugin import Plugin, compare
from vcsched.framework.points import EvictionContext
from vcsched.framework.rule_points import VictimPolicyTraits
from vcsched.framework.session import Session
from vcsched.kube.objects import Pod
from vcsched.model.form import Form, Shape
from vcsched.model.job import Job
from vcsched.model.node import Node
from vcsched.model.queue import Queue
from vcsched.model.status import ERROR, UNRESOLVABLE, UNSCHEDULABLE, Fit
from vcsched.model.subjob import SubJob
from vcsched.model.task import Request, Task
from vcsched.model.waiting.blocked import STANDS, RetryCondition, RetryHint
from vcsched.model.waiting.notes import Invalid, Why
from vcsched.queues.demand import Needs
from vcsched.search.nodes import Nodes
from vcsched.search.openings import Openings
from vcsched.search.rules import Ask, Verdict, shared_by

__all__ = [
    "ABSTAIN",
    "ALLOCATE",
    "ALL_NODES",
    "ERROR",
    "EVICT",
    "PERMIT",
    "PIPELINE",
    "REJECT",
    "STANDS",
    "UNRESOLVABLE",
    "UNSCHEDULABLE",
    "Arguments",
    "Ask",
    "Cursor",
    "EvictionContext",
    "Fit",
    "Form",
    "Invalid",
    "Job",
    "Ledger",
    "Needs",
    "Node",
    "NodeSet",
    "Nodes",
    "Op",
    "Openings",
    "Plugin",
    "Pod",
    "Queue",
    "Refused",
    "Request",
    "RetryCondition",
    "RetryHint",
    "Session",
    "Shape",
    "SubJob",
    "Task",
    "Verdict",
    "VictimPolicyTraits",
    "Why",
    "compare",
    "shared_by",
]
