"""Fetches the `activeDeadlineSeconds` of batch/v1 Jobs for start estimates, if the scheduler does not watch Jobs.

An estimate needs to know when running pods end, and a pod does not show the deadline of its Job. Without
`--gangs-from=owners`, the Jobs are therefore listed for each estimate, outside the session thread. If RBAC forbids
that, their deadlines are unknown.
"""

import asyncio
import time
from collections.abc import Mapping
from contextlib import suppress
from typing import TYPE_CHECKING, Any
from urllib.parse import urlencode

import msgspec

from vcsched.kube.http.errors import ApiError
from vcsched.kube.workloads.outline import at
from vcsched.kube.workloads.owners import deadline_of
from vcsched.kube.workloads.references import scoped_uid

if TYPE_CHECKING:
    from vcsched.answers.questions.failure_policy import Ask, Read
    from vcsched.cache.cache import SchedulerCache
    from vcsched.model.task import Task

_READ_S = 5.0
_PAGE = 500


def with_deadlines(ask: Ask, read: Read) -> Ask:
    """Wrap the function `ask`, which asks the scheduler a question, so that it passes along the deadlines of Jobs.

    Questions about start times or a maintenance get the extra argument `deadlines`. `read(path, timeout_s)` sends a GET
    request to the API server.
    """

    async def asking(question: str, args: Mapping[str, Any], *more: Any, **named: Any) -> Any:
        if question == "maintenance" or asks_for_starts(question, args):
            args = {**args, "deadlines": await asyncio.to_thread(deadlines, read)}
        return await ask(question, args, *more, **named)

    return asking


def asks_for_starts(question: str, args: Mapping[str, Any]) -> bool:
    """Return whether a question is about start times."""
    return question in ("when", "starts") or (question == "listing" and bool(args.get("start")))


def job_deadline(cache: SchedulerCache, task: Task, listed: Mapping[str, float]) -> float | None:
    """Return the unix time at which the Job of a pod reaches its `activeDeadlineSeconds`, or None.

    If the Job is not watched, it is looked up in `listed`, the result of the function `deadlines`.
    """
    for owner in task.pod.metadata.owner_references:
        watched = cache.derived.workloads.owner(task.namespace, owner.uid)
        if deadline := watched.deadline if watched is not None else listed.get(scoped_uid(task.namespace, owner.uid)):
            return deadline
    return None


def deadlines(read: Read) -> dict[str, float]:
    """List the Jobs, and return the deadline of each that has one, as a unix time by `scoped_uid`.

    After an error or a timeout, return the deadlines that were found until then.
    """
    found: dict[str, float] = {}
    until, query = time.monotonic() + _READ_S, {"limit": str(_PAGE)}
    with suppress(ApiError, TimeoutError, msgspec.DecodeError):
        while (left_s := until - time.monotonic()) > 0:
            page = msgspec.json.decode(read(f"/apis/batch/v1/jobs?{urlencode(query)}", left_s), type=dict[str, Any])
            for job in page.get("items") or ():
                if end := deadline_of(job):
                    found[scoped_uid(at(job, "metadata.namespace"), at(job, "metadata.uid"))] = end
            if not (token := at(page, "metadata.continue")):
                break
            query["continue"] = token
    return found
