"""The nodegroup plugin: a filter and a score that match a node's group with the pod's queue (spec 06 §5).

`queue_key` makes a queue's node group affinity part of the shapes of its pods. So the filter and the score can be
cached until a node changes. The limits by group need a second filter that depends on where other pods run. That filter
runs only for the queues that have limits.
"""

import logging
from collections.abc import Hashable
from functools import partial
from typing import TYPE_CHECKING, Any, override

import numpy as np

from vcsched.framework.plugin import UNRESOLVABLE, UNSCHEDULABLE, Ask, Nodes, Plugin, Verdict
from vcsched.kube.keys import NODE_GROUP, NODE_GROUP_LIMITS
from vcsched.kube.objects import NodeGroupAffinity
from vcsched.model.amounts import resources
from vcsched.model.amounts.algebra import tolerance
from vcsched.model.rules.node_groups import Limits, Rule, affinity_of, limits_of
from vcsched.plugins.nodegroup.group_usage import GroupUsage

if TYPE_CHECKING:
    from vcsched.columns.table import IntArray
    from vcsched.conf.arguments import Arguments
    from vcsched.framework.session import Session
    from vcsched.model.queue import Queue
    from vcsched.model.task import Task

log = logging.getLogger(__name__)

_UNSET = Rule(NodeGroupAffinity(), NodeGroupAffinity())


class NodeGroup(Plugin):
    name = "nodegroup"

    def __init__(self, args: Arguments) -> None:
        super().__init__(args)
        self._is_strict = args.bool(
            "strict",
            True,
            about="Nodes without a group label take no pods. If false, queues without affinity use them.",
        )
        self._in_order = args.bool(
            "enablePreferredOrder", False, about="Earlier groups of a queue's preferred list score higher."
        )
        self._rules: dict[str, Rule] = {}  # by queue
        self._limits: dict[str, Limits] = {}  # by queue
        self._usage = GroupUsage(())
        self._group_ids: IntArray = np.zeros(0, dtype=np.int64)  # by row; -1 where there is no node
        self._groups: set[str | None] = set()
        self._queues_version = self._nodes_version = -1
        self._faults: dict[str, str] = {}  # why the limits cannot be read, by queue
        self._warned: set[str] = set()

    @override
    def open(self, ssn: Session) -> None:
        if self._read_queues(ssn) | self._read_nodes(ssn):
            self._usage = GroupUsage(frozenset(self._limits))
            self._warn()
        ssn.predicate.add(self, vector=self.refuse, reads="node")
        ssn.predicate.add(self, vector=self.refuse_full, reads="pods", applies=self.has_limits, version=self.version)
        ssn.node_order.add(self, vector=self.score, reads="node")
        if self._limits:
            self._usage.begin(ssn)
            ssn.ledgers.add(self, self._usage)
            ssn.limited_by_node.add(self, lambda task: bool(self.full(ssn.search.ask(task))))
        self._full_code = UNSCHEDULABLE if ssn.eviction_policy.preempt_spares else UNRESOLVABLE

    @override
    def queue_key(self, queue: Queue) -> Hashable:
        return self._rules.get(queue.name)

    # ------------------------------------------------------------------ filters and score

    def refuse(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Refuse the nodes outside the groups of the pod's queue."""
        rule, label = self._rule(ask), nodes.label(NODE_GROUP)
        has_group = label.where(lambda group: group is not None)
        if rule.is_invalid:
            verdict.fail(np.ones_like(has_group), "node group resource limit annotation invalid", UNRESOLVABLE)
        if self._is_strict or rule.groups:
            verdict.fail(~has_group, "node group label not found", UNRESOLVABLE)
        if not rule.groups:
            verdict.fail(has_group, "node group affinity not specified", UNRESOLVABLE)
        refused = label.where(lambda group: group is not None and not rule.allows(group))
        verdict.fail(refused, "node does not satisfy the node group affinity", UNRESOLVABLE)

    def has_limits(self, ask: Ask) -> bool:
        return bool(self._rule(ask).limited)

    def full(self, ask: Ask) -> list[str]:
        """Return the node groups in which the pod would take its queue over the queue's limit for that group."""
        queue = self._rule(ask).limited
        return [group for group in self._limits.get(queue, ()) if self._excess(queue, group, ask.task)]

    def version(self, ask: Ask) -> object:
        return self._nodes_version, self.full(ask)

    def refuse_full(self, ask: Ask, nodes: Nodes, verdict: Verdict) -> None:
        """Filter out the nodes of the groups in which the pod would take its queue over a limit."""
        rule = self._rule(ask)
        full = [group for group in self.full(ask) if rule.allows(group)]
        refused = nodes.label(NODE_GROUP).where(lambda group: group in full)
        verdict.fail(refused, "node group resource limit exceeded", self._full_code)

    def score(self, ask: Ask, nodes: Nodes) -> Any:
        return nodes.label(NODE_GROUP).map(partial(self._rule(ask).score, in_order=self._in_order))

    @override
    def explain(self, task: Task) -> str:
        """Return a sentence on why node groups keep a pod waiting, or "".

        It names a limit that is unreadable or that the pod would exceed, a group without nodes, or the queue's lack of
        any group.
        """
        queue = task.job.queue_name if task.job is not None else ""
        if queue in self._faults:
            return self._faults[queue]
        for group, limits in self._limits.get(queue, {}).items():
            if name := self._excess(queue, group, task):
                used, most = (resources.human(name, n) for n in (self._usage.used(queue, group, name), limits[name]))
                return f"queue {queue} may use {name} {most} in node group {group} and uses {used}"
        rule = self._rules.get(queue, _UNSET)
        if not rule.groups and (self._is_strict or None not in self._groups):
            return f"queue {queue} names no node group; set its spec.affinity.nodeGroupAffinity"
        missing = sorted({*rule.wanted.required, *rule.wanted.preferred} - self._groups)
        return _no_such_group(queue, missing[0]) if missing else ""

    def _rule(self, ask: Ask) -> Rule:
        return self._rules.get(ask.queue.name, _UNSET) if ask.queue is not None else _UNSET

    def _excess(self, queue: str, group: str, task: Task) -> str:
        """Return the first resource whose limit in a group the task would exceed, or ""."""
        for name, most in self._limits[queue][group].items():
            if self._usage.used(queue, group, name) + task.request.get(name) - most >= tolerance(name):
                return name
        return ""

    # ------------------------------------------------------------------ queues and nodes

    def _read_queues(self, ssn: Session) -> bool:
        """Read the queues' node group rules again if any queue may have changed, and return whether they were read."""
        if self._queues_version == ssn.cluster.global_version:
            return False
        self._queues_version = ssn.cluster.global_version
        ancestors = ssn.queues if ssn.configuration.is_hierarchical(self.name) else {}
        known = {(rule.wanted, rule.avoided, rule.limited, rule.is_invalid): rule for rule in self._rules.values()}
        self._limits, self._rules, self._faults = {}, {}, {}
        for name, queue in ssn.queues.items():
            with ssn.isolate(queue):
                if limits := self._limits_of(queue):
                    self._limits[name] = limits
                parts = (*affinity_of(queue, ancestors), name if limits else "", name in self._faults)
                self._rules[name] = known.setdefault(parts, Rule(*parts))
        return True

    def _limits_of(self, queue: Queue) -> Limits:
        """Return a queue's limits by node group. If they cannot be read, record why in `_faults`."""
        try:
            return limits_of(queue)
        except ValueError as error:
            self._faults[queue.name] = (
                f"queue {queue.name} gets no node: annotation {NODE_GROUP_LIMITS}: {error}; "
                'write it like {"group": {"cpu": "8"}}'
            )
            return {}

    def _read_nodes(self, ssn: Session) -> bool:
        """Return whether a node has come, gone or changed its group since the last call."""
        if self._nodes_version == ssn.cluster.node_log.position:
            return False
        self._nodes_version, n = ssn.cluster.node_log.position, ssn.node_table.n
        label = ssn.cluster.label(NODE_GROUP)
        ids = np.where(ssn.node_table.alive[:n], label.ids[:n], -1).astype(np.int64)
        if np.array_equal(ids, self._group_ids):
            return False
        self._group_ids, self._groups = ids, {label.values[each] for each in np.unique(ids[ids >= 0])}
        return True

    def _warn(self) -> None:
        """Log each problem of the queues' node groups once while it lasts.

        A missing group that several queues inherit is reported only for the first of them.
        """
        missing: dict[str, str] = {}
        for queue, rule in sorted(self._rules.items()):
            for group in rule.groups.union(self._limits.get(queue, ())) - self._groups:
                missing.setdefault(group, _no_such_group(queue, group))
        faults = {*self._faults.values(), *missing.values()}
        for sentence in sorted(faults - self._warned):
            log.warning("plugin nodegroup: %s", sentence)
        self._warned = faults


def _no_such_group(queue: str, group: str) -> str:
    way_out = f"label nodes with {NODE_GROUP}={group}, or correct the name"
    return f"queue {queue} names the node group {group}, which has no nodes; {way_out}"
