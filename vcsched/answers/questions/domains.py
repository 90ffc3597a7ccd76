"""Finds and names the topology domains that answers mention, such as a job's rack. It needs no open session."""

from typing import TYPE_CHECKING

from vcsched.cache.topology.domains import HYPERNODES, TreeKey
from vcsched.topology.by_label import LabelLayouts
from vcsched.topology.topology import PLUGIN, asks_for_topology, has_network_topology

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.topology.tree import Domain, DomainTree
    from vcsched.scheduler import Scheduler

SHOWN = 3


def levels_of(scheduler: Scheduler) -> TreeKey:
    """Return the node labels that scheduler.conf lists as topology levels, the widest level first."""
    return next((tuple(getattr(each, "levels", ())) for _, each in scheduler.plugins if each.name == PLUGIN), ())


def network_of(scheduler: Scheduler) -> DomainTree | None:
    """Return the cluster's topology tree, or None if there is none.

    The tree is built from the HyperNodes, or else from the node labels that are configured as levels.
    """
    domains = scheduler.cache.cluster_state.domains
    if domains.hypernodes:
        return domains.tree(HYPERNODES)
    return domains.tree(levels) if (levels := levels_of(scheduler)) else None


def name_of(tree: DomainTree, domain: Domain) -> str:
    """Return what answers call a domain, such as "rack r14"."""
    return f"{tree.tier_name(domain.tier) or 'HyperNode'} {domain.label}"


def domain_of(scheduler: Scheduler, job: Job) -> str:
    """Return the name of the smallest domain that contains all placed pods of a job.

    If only the whole cluster contains them all, list the domains of the job's sub-groups or segments instead. Return ""
    if there is no domain to name.
    """
    rows = [task.node.row for task in job.tasks.values() if task.node is not None]
    if not rows:
        return ""
    tree, parts = network_of(scheduler), [sub.tasks.values() for sub in job.subjobs.values() if sub.topology]
    members = [list(tasks) for tasks in parts]
    if not has_network_topology(job) and asks_for_topology(job):
        layout = LabelLayouts(scheduler.cache.cluster_state, levels_of(scheduler)).annotated(job)
        for part in layout.gang.walk() if layout is not None else ():
            if part.constraint is not None:
                tree = tree if members else part.constraint.tree
                members.append(part.tasks)
    if tree is None:
        return ""
    if (home := tree.containing(rows)) is not None and home is not tree.root:
        return name_of(tree, home)
    homes = (tree.containing(task.node.row for task in tasks if task.node is not None) for tasks in members)
    names = sorted({name_of(tree, each) for each in homes if each is not None and each is not tree.root})
    return ", ".join(names[:SHOWN]) + (f" and {len(names) - SHOWN:,} more" if len(names) > SHOWN else "")
