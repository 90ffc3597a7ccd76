"""Shell completion of names from the cluster. A lookup that fails or is slow silently offers nothing."""

import re
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import click

from vcsched.cli.common.options import connection_of
from vcsched.client.access.asking import ask
from vcsched.client.access.connection import is_direct, namespace_or_default, using
from vcsched.client.errors import Error
from vcsched.client.names import checked_name

PATIENCE_S = 5.0

Params = dict[str, Any]


def _completer(names: Callable[[Params, str], list[str]]) -> Callable[[click.Context, click.Parameter, str], list[str]]:
    def complete(ctx: click.Context, _: click.Parameter, begun: str) -> list[str]:
        found: list[str] = []

        def fetch() -> None:
            with suppress(Error), using(connection_of(ctx)):
                found.extend(names(ctx.params, begun))

        thread = threading.Thread(target=fetch, daemon=True)
        thread.start()
        thread.join(PATIENCE_S)
        return sorted({each for each in found if each.startswith(begun) and re.fullmatch(r"[\w./-]+", each)})

    return complete


@_completer
def queues(_: Params, __: str) -> list[str]:
    """Complete the name of a queue."""
    return [each["name"] for each in ask("/queues", {})["queues"]]


@_completer
def gpu_types(_: Params, __: str) -> list[str]:
    """Complete a GPU type."""
    return [each["gpuType"] for each in ask("/nodes", {})["groups"]]


@_completer
def jobs(params: Params, begun: str) -> list[str]:
    """Complete NAME or KIND/NAME of a job. The API server is asked if possible, because it also lists ended jobs."""
    from vcsched.client.access.cluster import connected  # slow to import
    from vcsched.client.workloads.finding import listed_jobs, served_kinds

    namespace = checked_name(namespace_or_default(params["namespace"]), "namespace")
    if is_direct():
        answer = ask("/jobs", {"namespace": namespace})
        names = [f"{each['kind'].lower()}/{each['name']}" for each in answer["jobs"]]
    else:
        with connected() as cluster:
            names = list(map(str, listed_jobs(cluster, served_kinds(cluster), "", namespace, {})))
    return names if "/" in begun else [each.partition("/")[2] for each in names]


def dependencies(ctx: click.Context, option: click.Parameter, begun: str) -> list[str]:
    """Complete the last job of a value of --after."""
    last = begun.rpartition(",")[2].removeprefix("any:")
    return [begun.removesuffix(last) + each for each in jobs(ctx, option, last)]
