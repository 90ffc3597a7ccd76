"""The rule for which namespaces may use a queue. The scheduler enforces it, and commands predict what it strands."""

from collections.abc import Container, Sequence
from typing import TYPE_CHECKING

from vcsched.kube.keys import QUEUE_NAME, TEAM
from vcsched.model.queue import ROOT

if TYPE_CHECKING:
    from vcsched.kube.objects import ObjectMeta, Queue

Lists = dict[str, frozenset[str]]
"""The `allowedNamespaces` lists that apply to a queue, by the name of the queue or ancestor that states each."""


def is_team(namespace: ObjectMeta, granted: Container[str]) -> bool:
    """Return whether a Namespace belongs to a team. `granted` has the names of `--team-namespaces`."""
    return TEAM in namespace.labels or namespace.name in granted


def queue_of_team(namespace: ObjectMeta, granted: Container[str]) -> str:
    """Return the queue that a team's Namespace names, or "" if it names none or belongs to no team."""
    return namespace.annotations.get(QUEUE_NAME, "") if is_team(namespace, granted) else ""


def is_restricted(queue: Queue) -> bool:
    """Return whether a Queue's own `allowedNamespaces` exclude any namespace."""
    return bool(queue.spec.allowed_namespaces) and "*" not in queue.spec.allowed_namespaces


def lists_of(lineage: Sequence[Queue]) -> Lists:
    """Return the lists that apply to a queue, given the queue and then its ancestors.

    The root queue's list is not inherited. An administrator may have written that list only for NamespaceQueues, and
    inheriting it would shut other namespaces out of every queue.
    """
    return {
        each.metadata.name: frozenset(each.spec.allowed_namespaces)
        for each in lineage
        if each.spec.allowed_namespaces and (each is lineage[0] or each.metadata.name != ROOT)
    }


def exclusion(namespace: str, queue: str, lists: Lists, own: str) -> str:
    """Return why a namespace may not use a queue with these `lists`, or "" if it may.

    `own` is the namespace's queue if the namespace belongs to a team, or else "". A team may use no other queue that
    has no list.
    """
    closed = next((name for name, allowed in lists.items() if allowed.isdisjoint((namespace, "*"))), "")
    if not closed and (lists or own in ("", queue)):
        return ""
    instead = f"queue {own}" if own not in ("", queue) else "another queue"
    return (
        f"namespace {namespace} may not use queue {queue}; "
        f"use {instead}, or add the namespace to spec.allowedNamespaces of Queue {closed or queue}"
    )
