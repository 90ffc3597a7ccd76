"""Queues that admit only some namespaces."""

from tests.support.plugins.configuring import conf

ACTIONS = "enqueue, allocate, preempt, reclaim, backfill"
IGNORING = conf(["gang"], ["proportion"], compatibility={"ignoresAllowedNamespaces": True})


def allow(world, *namespaces, queue="team"):
    world.get("Queue", queue)["spec"]["allowedNamespaces"] = list(namespaces)
    world.upsert([world.get("Queue", queue)])
    world.session()
