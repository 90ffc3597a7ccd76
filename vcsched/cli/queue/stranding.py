"""Finds the jobs that a change of a queue or team would keep from starting pods, before the change is made."""

import json
from contextlib import suppress
from typing import NamedTuple

import click
import msgspec

from vcsched.cli.queue.checks import warn
from vcsched.cli.queue.teams import teams_of
from vcsched.client.access.asking import ask
from vcsched.client.access.cluster import Cluster
from vcsched.client.errors import Error
from vcsched.client.explain.words import listed
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Queue
from vcsched.kube.objects.kinds import decode
from vcsched.kube.printable import printable
from vcsched.kube.workloads.outline import Obj, items
from vcsched.model.queue import Queue as QueueModel
from vcsched.model.queue import with_named_parents
from vcsched.model.queue_lists import Lists, exclusion, lists_of

_NAMED_JOBS = 10


class Access(NamedTuple):
    """What decides who may use a queue: the Queues by name, and the queue of each team by its namespace."""

    queues: dict[str, Obj]
    teams: dict[str, str]

    def changed(self, queue: Obj, teams: dict[str, str]) -> Access:
        """Return a copy with this version of a Queue, and these teams."""
        return Access(self.queues | {queue["metadata"]["name"]: queue}, self.teams | teams)

    def lists(self) -> dict[str, Lists]:
        """Return the `allowedNamespaces` lists that apply to each queue that can be read."""
        queues = {}
        for name, each in self.queues.items():
            with suppress(msgspec.DecodeError):
                queues[name] = QueueModel(decode(Queue, msgspec.json.encode(each)), -1)
        return {name: lists_of([each.obj for each in with_named_parents(one, queues)]) for name, one in queues.items()}


def present_access(cluster: Cluster) -> Access:
    """Read the Queues and teams, as far as the caller may list them."""
    found = Access({}, {})
    with suppress(ApiError):
        queues = items(cluster.request("GET", KINDS[Queue].path()), "items")
        found.queues.update({each["metadata"]["name"]: each for each in queues})
        found.teams.update({name: each.queue for name, each in teams_of(cluster).items()})
    return found


def check(before: Access, after: Access, *, force: bool) -> None:
    """Name the jobs that may use their queue `before` a change, but not `after` it.

    Raises `ClickException` if there are any, unless `force` is set.
    """
    old, new = before.lists(), after.lists()
    questions = [{"queue": name} for name in old if old[name] != new.get(name)]
    questions += [{"namespace": name} for name, queue in after.teams.items() if queue != before.teams.get(name)]
    try:
        rows = {row["podGroup"]: row for query in questions for row in ask("/jobs", query)["jobs"]}
    except Error as error:
        warn([f"the scheduler has not checked whether jobs lose their queue: {error.message}"])
        return

    def may_use(row: Obj, access: Access, lists: dict[str, Lists]) -> bool:
        namespace, queue = row["namespace"], row["queue"]
        return queue in lists and not exclusion(namespace, queue, lists[queue], access.teams.get(namespace, ""))

    lost = [row for row in rows.values() if may_use(row, before, old) and not may_use(row, after, new)]
    names = sorted(f"{row['namespace']}/{row['name']} in queue {row['queue']}" for row in lost)
    _refuse("could start no further pod", names, force=force)


def check_limits(queue: Obj, *, force: bool) -> None:
    """Name the waiting jobs that this version of a Queue would make too large for a capability or a user's cap.

    Raises `ClickException` if there are any, unless `force` is set.
    """
    try:
        answer = ask("/plan", {"what": "limits"}, json.dumps(queue))
    except Error as error:
        warn([f"the scheduler has not checked whether waiting jobs still fit the limits: {error.message}"])
        return
    _refuse("would be too large for their limits", answer["jobs"], force=force)
    warn(answer["warnings"])


def _refuse(outcome: str, names: list[str], *, force: bool) -> None:
    text = f"these jobs {outcome}: {listed(names, _NAMED_JOBS)}"
    if names and not force:
        step = "let them end first, or give --force and then move those that have not started with `vcsched update -q`"
        raise click.ClickException(printable(f"{text}; {step}"))
    warn([text] if names else [])
