"""Answers `explain node`: a node's free resources, the jobs on it, and whether it takes pods."""

from collections import Counter
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.names import shown
from vcsched.answers.questions.outside import outside
from vcsched.answers.questions.schema import AboutNode, Free, Holder, SharedCard
from vcsched.model.amounts import resources
from vcsched.model.amounts.gpu_types import is_typed
from vcsched.model.job_names import called
from vcsched.model.maintenance import maintenance_flaw
from vcsched.model.outages import closure_of
from vcsched.policies.node_health.lost_devices import losses_of
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.resources.shared_gpus.ledger import SharedDevices
from vcsched.resources.shared_gpus.reporting import cards_of

if TYPE_CHECKING:
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.node import Node
    from vcsched.scheduler import Scheduler

SHOWN = 10
"""The most jobs that are listed for a node. Those with the most pods come first."""


def node(cache: SchedulerCache, _: Scheduler, args: Mapping[str, Any]) -> AboutNode | None:
    """Explain the node named `args["key"]`, or return None if there is none."""
    found = cache.cluster_state.nodes_by_name.get(args["key"])
    if found is None:
        return None
    table, spec = cache.cluster_state.nodes, found.obj.spec
    total, free = table.amounts_of("alloc", found.row), table.amounts_of("idle", found.row)
    jobs = Counter(called(task.job) if task.job is not None else task.key for task in found.tasks.values())
    hidden = args.get("hidden", ())
    holders = [hold.job for hold in cache.withheld.table().holds if found.row in hold.rows]
    kept = [
        "a pod of another scheduler" if job is None else shown(called(job), hidden) for job in dict.fromkeys(holders)
    ]
    return AboutNode(
        node=found.name,
        cordoned=spec.unschedulable,
        taints=[f"{taint.key}={taint.value}:{taint.effect}".replace("=:", ":") for taint in spec.taints],
        refuses_binds=found.name in cache.binder.refusing.passed_over("", cache.steady()),
        kept_for=kept,
        resources=[
            Free(name, resources.human(name, free.get(name, 0.0)), resources.human(name, amount))
            for name, amount in total.items()
        ],
        pods=len(found.tasks),
        jobs=[Holder(shown(key, hidden), count) for key, count in jobs.most_common(SHOWN)],
        cards=[
            SharedCard(
                kind, name, card.model, card.is_healthy, use.containers, card.memory, use.memory, card.cores, use.cores
            )
            for kind, name, card, use in cards_of(cache.part(SharedDevices), found)
        ],
        card_problems=cache.part(SharedDevices).flaws(found),
        outage=closure_of(found),
        maintenance=found.health.maintenance.words() if found.health.maintenance is not None else "",
        health=health_of(cache, found),
        outside=[row for name in total if not is_typed(name) for row in outside(cache, name, hidden, [found])],
    )


def health_of(cache: SchedulerCache, found: Node) -> list[str]:
    """Return a sentence for each problem of a node: a fault, lost devices, or an invalid maintenance annotation."""
    state = cache.cluster_state
    notes = [state.part(NodeHealth).fault_of(found, cache.steady()), *losses_of(state, found)]
    notes.append(maintenance_flaw(found.obj.metadata.annotations))
    return [note for note in notes if note]
