"""`vcsched cancel`: delete jobs of any kind, with their pods."""

from __future__ import annotations

from typing import Any

import click

from vcsched.cli.cluster import Cluster
from vcsched.cli.workloads import WORKLOADS, Found, change_all


@click.command(epilog="Example: vcsched cancel job/train   or: vcsched cancel -l sweep=17")
@WORKLOADS
def cancel(**given: Any) -> None:
    """Delete jobs of any kind, with their pods and their logs. Ends with status 1 if one is not found."""
    change_all(_delete, "cancelled", **given)


def _delete(cluster: Cluster, found: Found, query: dict[str, str]) -> None:
    if found.replica is not None:
        _remove_replica(cluster, found, query)
        return
    # Without a policy, the API server leaves the pods of a Job running. With a body, it ignores the query.
    options = {"propagationPolicy": "Background", "preconditions": {"uid": found.obj["metadata"]["uid"]}}
    cluster.request("DELETE", found.path, options | ({"dryRun": ["All"]} if query else {}), query)


def _remove_replica(cluster: Cluster, found: Found, query: dict[str, str]) -> None:
    """Scale a LeaderWorkerSet down by its last replica. Its operator would create any other again."""
    whole, last = found._replace(replica=None), found.obj["spec"]["replicas"] - 1
    if found.replica != last:
        raise click.ClickException(f"only the last replica can go; cancel {whole}-{last}, or {whole} for all of them")
    unchanged = {"resourceVersion": found.obj["metadata"]["resourceVersion"]}
    cluster.request("PATCH", found.path, {"metadata": unchanged, "spec": {"replicas": last}}, query)
