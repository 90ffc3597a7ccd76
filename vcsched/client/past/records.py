"""Lists the jobs in the history, with the scheduler's current state for the unfinished ones."""

import time
from contextlib import suppress
from typing import Any

from vcsched.client.access.asking import ask
from vcsched.client.errors import Error, NotReadyError
from vcsched.client.past.questions import paged
from vcsched.model.job_state import ACTIVE, ENDED, RUNNING

_ROUNDING_S = 2.0
_UNRECORDED: dict[str, Any] = {"uid": "", "exitCode": None, "started": None, "ended": None}
_UNRECORDED |= dict.fromkeys(("gpus", "cpus", "gpuHours", "cpuHours", "evictions"), 0)


def recorded_jobs(query: dict[str, str], limit: int) -> Any:
    """Return the history's answer to a query, with the scheduler's state of the jobs that have not ended."""
    states = ",".join({"Ended": ENDED, RUNNING: ACTIVE}.get(query["state"], (query["state"],)))
    try:
        answer = paged("/history/jobs", query | {"state": states}, limit)
    except NotReadyError as error:
        raise NotReadyError(f"{error.message}; plain `vcsched jobs` works without it") from None
    jobs = answer["jobs"]
    if query["state"] not in ("Ended", *ENDED):
        with suppress(Error):  # the queue may have been deleted, or no scheduler leads
            unrecorded = _update(jobs, ask("/jobs", query)["jobs"])
            has_all_open = not answer["next"] or jobs[-1]["ended"] is not None
            if has_all_open and not (query["user"] or query["until"]):  # the scheduler cannot apply these filters
                jobs[:0] = unrecorded
    return answer


def _update(records: list[dict[str, Any]], live: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Copy the current queue, state and reason of the scheduler's `live` jobs into the history's `records`.

    Return new records for the live jobs that the history does not have yet. Jobs are matched by name. If the record of
    that name ended before the live job was created, it belongs to an earlier job, and does not match.
    """
    latest = {(each["namespace"], each["kind"], each["name"]): each for each in reversed(records)}
    unrecorded = []
    for job in live:
        record = latest.get((job["namespace"], job["kind"], job["name"]))
        why, created = job.get("trouble") or job["why"] or {}, time.time() - (job["ageSeconds"] or 0)
        message = "; ".join(filter(None, (job.get("progress"), why.get("sentence"))))
        present = {"state": job["state"], "reason": why.get("stage", ""), "message": message}
        if record is not None and record["ended"] is None:
            record |= present | {"queue": job["queue"] or record["queue"]}
        elif record is None or (job["state"] not in ENDED and created > record["ended"] - _ROUNDING_S):
            same = {key: job[key] for key in ("namespace", "kind", "name", "queue", "priority", "pods")}
            unrecorded.append(_UNRECORDED | same | present | {"submitted": created, "user": job.get("user", "")})
    return unrecorded
