"""Fetches the history's answers page by page, and warns about times that the history has not recorded."""

from typing import Any

from vcsched.client.access.asking import ask
from vcsched.client.notes import say
from vcsched.client.text.times import moment

PAGE = 2_000
_NAMED_GAPS = 3


def paged(path: str, query: dict[str, str], limit: int = 0) -> Any:
    """Fetch all pages of a history query, and return them as one answer. Stop after `limit` jobs, unless that is 0."""

    def page(after: str, read: int) -> Any:
        return ask(path, query | {"after": after, "limit": str(min(PAGE, limit - read) if limit else PAGE)})

    answer = page("", 0)
    while answer["next"] and (not limit or len(answer["jobs"]) < limit):
        more = page(answer["next"], len(answer["jobs"]))
        answer["jobs"] += more["jobs"]
        answer["next"] = more["next"]
    return answer


def gap_notes(answer: dict[str, Any], since: str = "") -> list[str]:
    """Return sentences about the parts of a period that were not recorded."""
    began, gaps = answer["recordedSince"], answer["gaps"]
    is_earlier = since and float(since) < began
    notes = [f"the history begins at {moment(began)}, so earlier jobs and runs may be missing"] if is_earlier else []
    for gap in gaps[-_NAMED_GAPS:]:
        until = "now" if gap["until"] is None else moment(gap["until"])
        notes.append(f"records may be missing from {moment(gap['since'])} to {until}: {gap['cause']}")
    return notes + ([f"these are the last of {len(gaps):,} gaps"] if len(gaps) > _NAMED_GAPS else [])


def first_submission(jobs: list[dict[str, Any]]) -> str:
    """Return the unix time of the earliest submission among `jobs` as text, for `warn_of_gaps`, or "" for no jobs.

    A second is added, because the API server rounds times down. A job could otherwise seem older than the history.
    """
    return str(min(job["submitted"] for job in jobs) + 1) if jobs else ""


def warn_of_gaps(answer: dict[str, Any], since: str = "") -> None:
    """Print the `gap_notes` on stderr."""
    for note in gap_notes(answer, since):
        say(f"Warning: {note}")
