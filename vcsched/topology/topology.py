"""`ssn.topology`: the trees of network domains, and each job's layout, which says which of its pods must share a
domain.
"""

from collections.abc import Iterable
from typing import TYPE_CHECKING, Final

import numpy as np

from vcsched.cache.gangs.unread_annotations import unread_topology
from vcsched.cache.topology.domains import HYPERNODES, TreeKey
from vcsched.columns.node_set import ALL_NODES, NodeSet
from vcsched.model.status import ALLOCATED, HOLDING, PIPELINED
from vcsched.model.topology.requests import ANNOTATIONS
from vcsched.topology.by_label import LabelLayouts
from vcsched.topology.layout import Constraint, GangLayout, GangPart

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.kube.objects import NetworkTopology
    from vcsched.model.job import Job
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import DomainTree

PLUGIN: Final = "network-topology-aware"


def has_network_topology(job: Job) -> bool:
    """Return whether the PodGroup or one of its sub-groups has a `networkTopology`."""
    return job.topology is not None or (bool(job.policies) and any(sub.topology for sub in job.subjobs.values()))


def asks_for_topology(job: Job) -> bool:
    """Return whether a job has a `networkTopology` or a topology annotation."""
    objects = [task.pod.metadata for task in job.tasks.values()] + ([job.obj.metadata] if job.obj is not None else [])
    return has_network_topology(job) or any(not ANNOTATIONS.isdisjoint(meta.annotations) for meta in objects)


class Topology:
    """The network topology as one session sees it: the tree of domains, and the topology constraints of each job.

    A job's constraints (its `GangLayout`) are built on first use, and cached until the session ends.
    """

    def __init__(self, ssn: Session) -> None:
        self._ssn = ssn
        self.levels: TreeKey = ()
        """The node labels that describe the network's levels, the widest first.

        A plugin sets them when the session opens.
        """
        self._layouts: dict[Job, GangLayout | None] = {}
        self._located: set[Job] = set()

    @property
    def key(self) -> TreeKey:
        """The key under which `tree` is cached: `HYPERNODES` if the cluster has HyperNodes, and otherwise `levels`."""
        return HYPERNODES if self._ssn.cluster_state.domains.hypernodes else self.levels

    @property
    def tree(self) -> DomainTree:
        """The tree of domains to which a job's `networkTopology` refers. It is built from the HyperNodes or, if the
        cluster has none, from the node labels in `levels`.
        """
        return self._ssn.cluster_state.domains.tree(self.key)

    @property
    def has_domains(self) -> bool:
        """Whether there are HyperNodes or configured levels. Unlike `tree`, this builds nothing."""
        return bool(self.levels or self._ssn.cluster_state.domains.hypernodes)

    @property
    def uses_volcano_search(self) -> bool:
        """Whether jobs with a `networkTopology` are placed by Volcano's search, instead of vcsched's own domain search.

        Volcano's search tries every domain in the lists ("gradients") that a plugin returns for the job. It is used
        with the switch `volcanoTopology`, and when a custom plugin provides those lists.
        """
        listing = self._ssn.gradient_for_job.registered
        return self._ssn.compat.volcano_topology or (bool(listing) and listing[0].plugin != PLUGIN)

    def is_searched_as_in_volcano(self, job: Job) -> bool:
        """Return whether a job is placed by Volcano's search through the HyperNodes, and not by the gang placer."""
        if (
            not (job.policies or job.topology is not None)
            or not self.uses_volcano_search
            or self.layout(job) is not None
        ):
            return False
        if job.policies:
            return self._ssn.compat.volcano_topology or has_network_topology(job)
        return self.tier_limit(job, job.topology) is not None

    # ------------------------------------------------------------------ layouts

    def layout(self, job: Job) -> GangLayout | None:
        """Return the topology constraints that vcsched's own domain search enforces for a job.

        Return None if the job has no effective constraint, or if Volcano's search places it (see
        `uses_volcano_search`).
        """
        layout = self.request(job)
        if layout is None or not layout.constrains or (self.uses_volcano_search and has_network_topology(job)):
            return None
        return layout

    def request(self, job: Job) -> GangLayout | None:
        """Return the topology layout that a job asks for, even if it is invalid or has no effect; None if it asks for
        none.
        """
        if job in self._layouts:
            return self._layouts[job]
        layout = self._layouts[job] = self._build(job)
        if layout is not None and job.other_revisions:
            layout.gang.beside = [task for other in job.other_revisions for task in other.tasks.values()]
            if not layout.gang.holds():  # the update has added or changed the topology
                layout.gang.beside = []
        return layout

    def forget(self, job: Job) -> None:
        """Invalidate the layout of a job whose pods a dry run has changed."""
        self._layouts.pop(job, None)

    def _build(self, job: Job) -> GangLayout | None:
        if self._ssn.compat.unresolved_topology == "pend" and (unread := unread_topology(job)):
            flaw = f"vcsched does not read {unread}, which may require a topology; correct or remove it"
            return GangLayout(self.plain(job).gang, flaw=flaw)
        if has_network_topology(job):
            return self._of_group(job)
        is_annotated = job.obj is not None and not ANNOTATIONS.isdisjoint(job.obj.metadata.annotations)
        is_annotated = is_annotated or (job.stages is not None and job.stages.is_exclusive)
        has_affinity = job.min_available > 1 and not self._ssn.compat.first_choice_stands
        for task in job.tasks.values():
            is_annotated = is_annotated or not ANNOTATIONS.isdisjoint(task.pod.metadata.annotations)
            has_affinity = has_affinity and task.form.spec.affinity is not None
        if not (is_annotated or has_affinity):
            return None
        layouts = LabelLayouts(self._ssn.cluster_state, self.levels)
        layout = layouts.annotated(job) if is_annotated else layouts.implied(job)
        if layout is not None and job.policies:
            layout.gang.parts = self.plain(job).gang.parts
        return layout

    def plain(self, job: Job) -> GangLayout:
        """Return a layout that only divides a job into its sub-groups, and has no topology constraints."""
        gang = GangPart("", list(job.tasks.values()), None)
        for sub in list(job.subjobs.values()) if job.policies else []:
            title = f"sub-group {sub.key.removeprefix(job.key + '/')}" if sub.policy else "the pods of no sub-group"
            gang.parts.append(GangPart(title, list(sub.tasks.values()), None))
            gang.parts[-1].sub = sub
        return GangLayout(gang)

    def _of_group(self, job: Job) -> GangLayout:
        gang = self.plain(job).gang
        unresolved = ""
        for part in gang.walk():
            asked = job.topology if part.sub is None else part.sub.topology if part.sub.policy else None
            limit = self.tier_limit(job, asked) if self._ssn.gradient_for_job else None
            if limit is not None:
                part.constraint = self._constraint(job, asked, limit)
                if part.constraint.allowed.any():  # otherwise the job waits for a domain, and says so
                    unresolved = unresolved or self._why_without_effect(asked)
            elif asked is not None and asked.mode != "soft":
                unresolved = unresolved or self._why_unresolved(asked)
        if self._ssn.compat.volcano_topology and not self._ssn.cluster_state.domains.is_proper():
            return GangLayout(gang, flaw=self.tree.flaws[0])
        if self._ssn.compat.unresolved_topology == "pend":
            return GangLayout(gang, flaw=unresolved)
        return GangLayout(gang, ignored=unresolved)

    def _constraint(self, job: Job, asked: NetworkTopology | None, limit: int) -> Constraint:
        """Return the `Constraint` for the `networkTopology` in `asked`, whose highest allowed tier is `limit`.

        A sub-group in soft mode inherits the `highestTierName` of its job.
        """
        hard = job.topology if asked is not None and asked.mode == "soft" else asked
        is_by_name = hard is not None and hard.mode != "soft" and hard.highest_tier_allowed is None
        name = hard.highest_tier_name if hard is not None and is_by_name else ""
        if name not in self.tree.tier_names or self._ssn.compat.volcano_topology:
            return Constraint(self.key, self.tree, limit)
        highest = int(self.tree.tier_of[self.tree.within_named(name)].max(initial=limit))
        return Constraint(self.key, self.tree, highest, tier_name=name)

    def _why_without_effect(self, asked: NetworkTopology | None) -> str:
        if asked is None or asked.mode == "soft" or not self.tree.is_flat or self._ssn.compat.volcano_topology:
            return ""
        return f"a hard networkTopology needs HyperNodes, or nodes with the labels in {PLUGIN}'s levels; there are none"

    def tier_limit(self, job: Job, asked: NetworkTopology | None) -> int | None:
        """Return the highest tier that `asked` allows, or None if it names no known tier.

        `asked` is the `networkTopology` of the job or of one of its sub-groups. In soft mode, the result is the job's
        hard limit if the job has one, and otherwise the root's tier (spec 07 §4.4).
        """
        if asked is None:
            return None
        if asked.mode == "soft":
            own = job.topology
            outer = None if own is None or own.mode == "soft" else self._named_tier(own)
            return self.tree.root.tier if outer is None else outer
        if not asked.mode and self._ssn.compat.volcano_topology:
            return None
        return self._named_tier(asked)

    def _named_tier(self, asked: NetworkTopology) -> int | None:
        if asked.highest_tier_allowed is not None:
            return asked.highest_tier_allowed
        return self.tree.tier_names.get(asked.highest_tier_name)

    def _why_unresolved(self, asked: NetworkTopology) -> str:
        if not self._ssn.gradient_for_job:
            return f"a hard networkTopology needs the plugin {PLUGIN}; add it to the scheduler's configuration"
        if not asked.highest_tier_name:
            return "a hard networkTopology names no tier; set highestTierAllowed or highestTierName"
        known = ", ".join(sorted(self.tree.tier_names)) or "none"
        return (
            f'networkTopology.highestTierName is "{asked.highest_tier_name}", which no tier has; known names: {known}'
        )

    def nodes_for(self, task: Task) -> NodeSet:
        """Return the nodes that the topology constraints of a task's job allow for that task, given the placed pods."""
        layout = self.layout(task.job) if task.job is not None else None
        if layout is None:
            return ALL_NODES
        for part in reversed(layout.parts_of(task)):
            constraint, home = part.constraint, part.home()
            if constraint is not None and constraint.is_hard and home is not None:
                widest = constraint.widest(home)
                return self._labelled(layout, task, NodeSet(()) if widest is None else widest.nodes)
        return self._labelled(layout, task, ALL_NODES)

    def _labelled(self, layout: GangLayout, task: Task, nodes: NodeSet) -> NodeSet:
        rows = np.arange(self._ssn.node_table.n) if nodes.rows is None else nodes.rows
        count = len(rows)
        for part in layout.parts_of(task):
            if part.constraint is not None and part.constraint.is_hard:
                rows = rows[part.constraint.allowed[part.constraint.tree.leaf[rows]]]
        return nodes if len(rows) == count else NodeSet(rows.tolist())

    # ------------------------------------------------------------------ the domains that jobs hold

    def locate(self, job: Job) -> None:
        """Set `allocated_hypernode` on a job and its sub-jobs to the smallest domain that contains their pods
        (spec 07 §4.5).

        A job without a `networkTopology` is left unchanged. If Volcano's search is in use, only the first call for a
        job in a session has an effect, because that search updates the field itself as it places pods.
        """
        if not has_network_topology(job) or job in self._located:
            return
        tree, name = self.tree, ""
        if self.uses_volcano_search:
            self._located.add(job)
        for sub in job.subjobs.values():
            counts = sub.topology is not None or not self.uses_volcano_search
            home = tree.containing(_rows(sub.tasks.values(), HOLDING)) if counts else None
            sub.allocated_hypernode = home.name if home is not None else ""
            name = tree.common_ancestor(name, sub.allocated_hypernode)
        job.allocated_hypernode = name

    def running_domain(self, sub: SubJob) -> str:
        """Return the name of the smallest domain that contains a sub-job, including its tentative placements.

        That domain covers the sub-job's `allocated_hypernode`, and the nodes of its allocated and pipelined pods.
        """
        tree = self.tree
        placed = tree.containing(_rows(sub.tasks.values(), (ALLOCATED, PIPELINED)))
        return tree.common_ancestor(sub.allocated_hypernode, placed.name if placed is not None else "")


def _rows(tasks: Iterable[Task], statuses: Iterable[int]) -> list[int]:
    wanted = frozenset(statuses)
    return [task.node.row for task in tasks if task.node is not None and task.status in wanted]
