"""Set-ups and assertions that several columns share.

Four nodes in two racks have two units each. The gang `big` needs two whole nodes, and the small jobs `s0`, `s1`, … need
one unit each.
"""

from collections.abc import Callable
from typing import Any

from tests.matrix.cluster import Cluster
from tests.matrix.rows import NODES, Row
from vcsched.simulator.fragments import Obj

PREEMPT_ACTIONS = ("preempt", "gangpreempt")
SHARE_PLUGINS = ("proportion", "capacity")


class SetUpFailed(Exception):
    """A cell did not reach its situation."""


def require(condition: object, message: str) -> None:
    """Raise `SetUpFailed` unless the condition holds."""
    if not condition:
        raise SetUpFailed(message)


def small_jobs(count: int) -> list[str]:
    """Return the names of the first small jobs."""
    return [f"s{number}" for number in range(count)]


def fill(row: Row, cluster: Cluster, options_of: Callable[[int], dict[str, Any]] = lambda _: {}) -> None:
    """Add the four nodes one by one, so that `s0` and `s1` run on A0, `s2` and `s3` on A1, and so on.

    The jobs have low priority. `options_of` returns further options for the job with a given number.
    """
    for index, node in enumerate(NODES):
        row.add_nodes(cluster, node)
        for number in (2 * index, 2 * index + 1):
            row.add_small_job(cluster, f"s{number}", priority_class="low", **options_of(number))
        cluster.step(times=2)
    for number, job in enumerate(small_jobs(8)):
        node = NODES[number // 2]
        require(set(cluster.nodes_of(job)) == {node}, f"{job} does not run on {node}")


def full_cluster(row: Row, *, evicts: str = "", options_of: Callable[[int], dict[str, Any]] = lambda _: {}) -> Cluster:
    """Return a cluster in which small jobs take all units, as `fill` describes."""
    cluster = row.cluster(nodes=(), evicts=evicts)
    fill(row, cluster, options_of)
    return cluster


def finish(cluster: Cluster, *jobs: str) -> None:
    """Let jobs succeed, and wait until their units are free."""
    for job in jobs:
        cluster.jobs.finish(job)
    cluster.step(times=2)


def draft_big_gang(row: Row, **options: Any) -> list[Obj]:
    """Return the PodGroup, pods and claims of the big gang, without adding them to any cluster under test."""
    scratch = row.cluster(nodes=())
    first = len(scratch)
    row.add_big_gang(scratch, **options)
    return scratch.objects(first)


def state_of(cluster: Cluster, gang: str = "big") -> str:
    """Describe a gang for the message of an assertion."""
    victims = [f"{pod} on {node}" for pod, node in cluster.victims]
    return f"{gang} runs on {cluster.nodes_of(gang)}; reason: {cluster.why(gang)!r}; victims: {victims}"


def assert_big_gang_runs(row: Row, cluster: Cluster, *, evicted_jobs: int = 0) -> None:
    """Assert that the big gang runs where it may, and that exactly so many small jobs were evicted."""
    assert row.is_valid_placement(cluster.nodes_of("big")), state_of(cluster)
    assert len(cluster.victims) == evicted_jobs * row.need.pods_per_member, state_of(cluster)
