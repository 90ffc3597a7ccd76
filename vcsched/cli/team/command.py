"""`vcsched team`: add, list and remove teams."""

import re
from collections.abc import Iterator
from typing import Any

import click

from vcsched.cli.common.command import Group
from vcsched.cli.common.options import CLUSTER, OUTPUT, asks, together
from vcsched.cli.common.output import show
from vcsched.cli.queue import checks, stranding
from vcsched.cli.queue.teams import NAMESPACE, OWN_NAME, ROLE_BINDING, Team, queue_of_namespace, teams_of
from vcsched.cli.team import objects
from vcsched.cli.team.objects import QUEUE, QUOTA, Wanted
from vcsched.cli.team.pull_secrets import pull_secrets
from vcsched.cli.team.release import release_of
from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster, connected
from vcsched.client.errors import Error, InvalidError
from vcsched.client.explain.words import listed
from vcsched.client.names import checked_name
from vcsched.client.notes import say
from vcsched.client.submit import defaults
from vcsched.client.text.tables import table
from vcsched.kube import keys
from vcsched.kube.merge_patch import merge_patch
from vcsched.kube.objects import KINDS, Pod
from vcsched.kube.workloads.outline import Obj, at, items
from vcsched.model.queue_lists import exclusion

_LABEL = re.compile(r"[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?")
_NAMED_MEMBERS = 3


def _name(_: click.Context, __: click.Parameter, name: str) -> str:
    if not _LABEL.fullmatch(name):
        raise click.BadParameter(f"{name!r} cannot name a namespace; write up to 63 lower-case letters, digits and -")
    return name


def _members(_: click.Context, __: click.Parameter, names: tuple[str, ...]) -> tuple[str, ...]:
    if any(not name or name != name.strip() for name in names):
        raise click.BadParameter("a name is empty, or has spaces around it")
    if listed_name := next((name for name in names if "," in name and "=" not in name), None):  # LDAP's names have both
        raise click.BadParameter(f"{listed_name!r} is a list; repeat the option for each name")
    return names


_WHO = together(
    click.argument("name", callback=_name),
    click.option("--group", "groups", multiple=True, callback=_members, help="A group of members; may be repeated."),
    click.option("--user", "users", multiple=True, callback=_members, help="A single member; may be repeated."),
    click.option("--dry-run", is_flag=True, help="Change nothing."),
)


@click.group(cls=Group)
def team() -> None:
    """Add, list and remove teams, each with its namespace, queue and members."""


@team.command(epilog="Example: vcsched team add vision --group vision-team --weight 2")
@_WHO
@click.option("--weight", type=click.IntRange(1, 65535), help="The team's share, relative to others; at first 1.")
@click.option("--queue", "queue_name", default="", help="The team's queue; by default its namespace's, or NAME.")
@click.option("--parent", default="", help="The parent of its queue.")
@click.option(
    "--pod-security",
    type=click.Choice(["restricted", "baseline", "privileged"]),
    help="The Pod Security level of its namespace; at first baseline.",
)
@click.option(
    "--defaults",
    "defaults_file",
    type=click.Path(dir_okay=False, allow_dash=True),
    help=f"A file like {defaults.FILE} with the team's defaults for `submit`; an empty one removes them.",
)
@click.option(
    "--share-pull-secret",
    is_flag=True,
    help="Copy the Secret for pulling vcsched's image, which scripts need, into the namespace. Members can read it.",
)
@click.option("--force", is_flag=True, help="Go on although jobs can no longer start.")
@asks
def add(name: str, dry_run: bool, force: bool, share_pull_secret: bool, output: str, **given: Any) -> None:
    """Create a team's namespace and queue or adopt them, and let its members run jobs there.

    All pods of the namespace then go through that queue. Repeat the command to add members or change the weight.
    With --dry-run -o yaml, it prints the objects for GitOps.
    """
    with connected() as cluster:
        wanted = _objects_of(cluster, name, **given)
        wanted += pull_secrets(cluster, name, is_shared=share_pull_secret)
        namespace, queue = wanted[:2]
        queue_name = queue.obj["metadata"]["name"]
        access = stranding.present_access(cluster)
        changed = merge_patch(queue.existing or {}, queue.obj)
        after = access.changed(changed, {name: queue_name})
        if excluded := exclusion(name, queue_name, after.lists().get(queue_name, {}), queue_name):
            raise click.ClickException(excluded)  # by the list of an ancestor
        if namespace.existing is not None or queue.existing is not None:
            stranding.check(access, after, force=force)
        if queue.existing is not None and given["parent"]:
            stranding.check_limits(changed, force=force)
        # The Queue is the most likely to be refused, and the namespace's pods need it at once.
        results = [_write(cluster, each, dry_run=dry_run) for each in (queue, namespace, *wanted[2:])]
    answer = {"apiVersion": "v1", "kind": "List", "items": [each.obj for each in wanted]}
    show(answer, output, lambda *_: results)
    _advise()


def _objects_of(
    cluster: Cluster,
    name: str,
    groups: tuple[str, ...],
    users: tuple[str, ...],
    weight: int | None,
    queue_name: str,
    parent: str,
    pod_security: str | None,
    defaults_file: str | None,
) -> list[Wanted]:
    """Return a team's Namespace, its Queue and its other objects. Raises `ClickException` if there can be no team."""
    stated = None if defaults_file is None else defaults.read(defaults_file)
    defaults.parsed(stated or "", defaults_file or "")
    release = release_of(cluster)
    if name in release.exempt:
        raise InvalidError(
            f"the pods of namespace {name} are never routed, so it cannot be a team; choose another name"
        )
    namespace = cluster.find(NAMESPACE.path(name=name))
    queue_name = checked_name(queue_name or queue_of_namespace(namespace) or name, "queue name")
    if queue_name == "root":
        raise InvalidError("the queue root takes no jobs; name another with --queue")
    if parent and cluster.find(QUEUE.path(name=checked_name(parent, "queue name"))) is None:
        raise click.ClickException(f"there is no queue {parent}; create it with `vcsched queue create {parent}`")
    if namespace is not None and not (pod_security or objects.pod_security_of(namespace)):
        _check_is_empty(cluster, name)
    binding = cluster.find(ROLE_BINDING.path(name, OWN_NAME))
    return [
        objects.namespace(name, queue_name, pod_security, stated, namespace),
        objects.queue(queue_name, name, weight, parent, cluster.find(QUEUE.path(name=queue_name))),
        objects.quota(name, cluster.find(QUOTA.path(name, OWN_NAME))),
        objects.binding(name, release.member_role, objects.subjects(groups, users), binding),
    ]


def _check_is_empty(cluster: Cluster, name: str) -> None:
    """Refuse to choose a Pod Security level for a namespace with pods, whose replacements it might refuse."""
    if items(cluster.request("GET", KINDS[Pod].path(name), query={"limit": "1"}), "items"):
        trial = f"kubectl label --dry-run=server namespace {name} {keys.POD_SECURITY_LEVEL}={objects.POD_SECURITY}"
        raise click.ClickException(
            f"namespace {name} has pods and no Pod Security level; give --pod-security {objects.POD_SECURITY}, "
            f"after `{trial}` has shown which pods that would refuse"
        )


def _write(cluster: Cluster, wanted: Wanted, *, dry_run: bool) -> str:
    """Create or update an object, and return a line that says which, as `kubectl apply` prints it."""
    resource, obj, existing = wanted
    namespace, name = obj["metadata"].get("namespace", ""), obj["metadata"]["name"]
    if existing is None:
        result, request = "created", ("POST", resource.path(namespace), obj)
    elif all(value in ([], None) or value == existing.get(key) for key, value in merge_patch(existing, obj).items()):
        return f"{resource.kind.lower()}/{name} unchanged"
    else:  # a list is replaced whole, so a concurrent edit must fail this one
        version = {"metadata": {"resourceVersion": existing["metadata"]["resourceVersion"]}}
        result, request = "changed", ("PATCH", resource.path(namespace, name), merge_patch(obj, version))
    if not dry_run:
        cluster.request(*request)
    return f"{resource.kind.lower()}/{name} {result}{' (dry run)' * dry_run}"


def _advise() -> None:
    """Say what the scheduler's configuration lacks for teams."""
    try:
        missing = ask("/queues", {"resource": "cpu"}).get("missingForSharing", [])
    except Error as error:
        checks.warn([f"the scheduler has not said whether reclaim is on: {error.message}"])
        return
    if missing:
        advice = "set the chart value custom.scheduler_reclaim_enable=true, or change your own scheduler.conf"
        say(f"Warning: the scheduler lacks safeguards for teams; {advice}:")
    for sentence in missing:
        say(f"  - {sentence}")


@team.command("list")
@CLUSTER
@OUTPUT
def list_teams(output: str) -> None:
    """List the teams with their queues, weights and members. `vcsched queues` shows what they use."""
    with connected() as cluster:
        queues = {each["metadata"]["name"]: each for each in items(cluster.request("GET", QUEUE.path()), "items")}
        rows = [_row(name, each, queues.get(each.queue)) for name, each in teams_of(cluster).items()]
    show({"teams": rows}, output, _lines)


def _row(name: str, found: Team, queue: Obj | None) -> Obj:
    members = [{"kind": one["kind"], "name": one["name"]} for each in found.bindings for one in items(each, "subjects")]
    return {
        "name": name,
        "queue": found.queue,
        "weight": at(queue, "spec.weight"),
        "podSecurity": objects.pod_security_of(found.namespace),
        "members": members,
        "hasGrant": found.has_grant,
    }


def _lines(answer: Obj, is_wide: bool) -> Iterator[str]:
    def cells(row: Obj) -> list[object]:
        members = [*dict.fromkeys(f"{each['kind'].lower()} {each['name']}" for each in row["members"])]
        shown = listed(members, len(members) if is_wide else _NAMED_MEMBERS)
        return [each or "-" for each in (row["name"], row["queue"], row["weight"], row["podSecurity"], shown)]

    if answer["teams"]:
        yield from table(("TEAM", "QUEUE", "WEIGHT", "POD-SECURITY", "MEMBERS"), map(cells, answer["teams"]))
    else:
        yield "There are no teams; `vcsched team add NAME --group GROUP` adds one."


@team.command(epilog="Example: vcsched team remove vision --user ada@example.com")
@_WHO
@CLUSTER
def remove(name: str, groups: tuple[str, ...], users: tuple[str, ...], dry_run: bool) -> None:
    """Remove a team, or with --group or --user only those members.

    The namespace and the queue stay, with all jobs and data.
    """
    query, end = ({"dryRun": "All"}, " (dry run)") if dry_run else ({}, "")
    with connected() as cluster:
        if (found := teams_of(cluster).get(name)) is None:
            raise click.ClickException(f"there is no team {name}; `vcsched team list` lists those that exist")
        if leaving := objects.subjects(groups, users):
            _remove_members(cluster, found, leaving, query)
            click.echo(f"team/{name} changed{end}")
            return
        if found.has_grant:
            raise click.ClickException(f"team {name} is in the chart value user_access.grants; remove it there first")
        for resource in ROLE_BINDING, QUOTA:  # the members lose their rights before the safeguards go
            if cluster.find(path := resource.path(name, OWN_NAME)) is not None:
                cluster.request("DELETE", path, query=query)
        cluster.request("PATCH", NAMESPACE.path(name=name), {"metadata": {"labels": {keys.TEAM: None}}}, query)
    click.echo(f"team/{name} removed{end}; its namespace, its queue and their jobs stay")


def _remove_members(cluster: Cluster, found: Team, leaving: list[Obj], query: dict[str, str]) -> None:
    name = found.namespace["metadata"]["name"]
    binding = cluster.find(path := ROLE_BINDING.path(name, OWN_NAME))
    present = items(binding, "subjects")
    if absent := next((each for each in leaving if each not in present), None):
        who = f"{absent['kind'].lower()} {absent['name']!r}"
        step = "edit the chart value user_access.grants" if found.has_grant else "see `vcsched team list -o wide`"
        raise click.ClickException(f"`team add` has not added {who} to team {name}; {step}")
    patch = {"metadata": {"resourceVersion": binding["metadata"]["resourceVersion"]}}
    cluster.request("PATCH", path, patch | {"subjects": [each for each in present if each not in leaving]}, query)
