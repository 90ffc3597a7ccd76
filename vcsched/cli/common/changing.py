"""The arguments and the output of the commands that change jobs, such as `cancel` and `suspend`."""

from typing import Any

import click

from vcsched.cli.common import suggestions
from vcsched.cli.common.options import ALL_NAMESPACES, CLUSTER, NAMESPACE, OUTPUT, SELECTOR, together
from vcsched.cli.common.output import show
from vcsched.client.access.cluster import connected
from vcsched.client.access.connection import default_namespace
from vcsched.client.errors import Error, UsageError
from vcsched.client.names import checked_name
from vcsched.client.workloads.finding import Change, find_one, listed_jobs, named, served_kinds
from vcsched.kube.http.errors import ApiError
from vcsched.kube.printable import printable

WORKLOADS = together(
    click.argument(
        "words", nargs=-1, shell_complete=suggestions.jobs, metavar="[KIND/NAME... | KIND NAME... | NAME...]"
    ),
    NAMESPACE,
    ALL_NAMESPACES,
    SELECTOR,
    click.option("--dry-run", is_flag=True, help="Print what would change, and change nothing."),
    CLUSTER,
    OUTPUT,
)
"""The arguments of the commands that change jobs."""


def change_all(change: Change, done: str, /, **given: Any) -> None:
    """Apply `change` to each workload that a command's arguments (`given`) name, and print the outcome.

    `done` is the word to print after each name, such as "suspended". If one workload fails, the others are still
    changed, and the command then exits with status 1.
    """
    kind, names = named(given["words"], given["selector"])
    selector, everywhere = given["selector"], given["all_namespaces"]
    if bool(names) == bool(selector) or (names and everywhere):
        raise click.UsageError("give either names, such as job/train, or a selector with -l; -A needs a selector")
    namespace = "" if everywhere else checked_name(given["namespace"] or default_namespace(), "namespace")
    changed, failures = [], []
    with connected() as cluster:
        versions = served_kinds(cluster)
        found = list(listed_jobs(cluster, versions, kind, namespace, {"labelSelector": selector})) if selector else []
        if selector and not found:
            failures.append(f"no job matches {selector}")
        for own_kind, name in names:
            try:
                found.append(find_one(cluster, versions, own_kind, namespace, name))
            except UsageError:
                raise
            except Error as error:
                failures.append(error.message)
        for each in found:
            try:
                change(cluster, each, {"dryRun": "All"} if given["dry_run"] else {})
                changed.append({"namespace": each.obj["metadata"]["namespace"], "name": str(each)})
            except (ApiError, Error) as error:
                failures.append(f"{each}: {error.message}")
    said = f"{done} (dry run)" if given["dry_run"] else done
    if changed:
        where = " in namespace {namespace}" if everywhere else ""
        show(changed, given["output"], lambda *_: [f"{each['name']} {said}{where.format(**each)}" for each in changed])
    for failure in failures:
        click.echo(f"Error: {printable(failure)}", err=True)
    if failures:
        raise SystemExit(1)
