"""The status of a PodGroup: phase, counts, and conditions that say how it stands now.

Of the conditions `Scheduled` and `Unschedulable` one is True, and it is the newest; the other turns False, so that
`kubectl wait` and controllers that read the newest one see the present (spec 09 §2). Conditions of other writers are
sent as the watch shows them now, since a write in flight may be older than they are.
"""

from __future__ import annotations

from collections.abc import Iterable
from datetime import UTC, datetime
from functools import lru_cache
from typing import TYPE_CHECKING, Any

from vcsched.cache.writes.status_writer import news_sent, news_shown, plain_sent, plain_shown
from vcsched.framework.notices import joined
from vcsched.kube.keys import REASON_SCHEDULED, REASON_UNSCHEDULABLE
from vcsched.kube.write.overlay import merged_conditions
from vcsched.model.status import FAILED, PENDING, RUNNING, SUCCEEDED
from vcsched.model.waiting import texts

if TYPE_CHECKING:
    from vcsched.framework.session import Session
    from vcsched.kube.objects.scheduling import PodGroupCondition
    from vcsched.model.job import Job
    from vcsched.model.waiting.notes import Why

_OTHER = {REASON_SCHEDULED: REASON_UNSCHEDULABLE, REASON_UNSCHEDULABLE: REASON_SCHEDULED}


def write_status(ssn: Session, job: Job, phase: str, found: Iterable[dict[str, Any]], why: Why, *, told: bool) -> bool:
    """Compare the status with that in the API, or with the last write in flight, and write it if it differs. `found`
    are the conditions of this session; why a job waits is among them only where it is to be `told`."""
    assert job.obj is not None
    shown, counts = job.obj.status, job.counts
    now = phase, counts[RUNNING], counts[SUCCEEDED], counts[FAILED]
    changed = now != (plain_shown(shown) if job.status_sent is None else plain_sent(job.status_sent))
    news = [each for each in found if each["type"] != REASON_UNSCHEDULABLE]
    if told:
        news.append(_unschedulable(ssn, job, found, why))
    said = dict(job.conditions_sent)
    for condition in news:
        if _standing(job, condition["type"]) == news_sent(condition):
            continue
        if condition["type"] == REASON_SCHEDULED:
            job.verdict = None  # also where pods beyond the minimum still wait
        for fresh in (*_turned(job, condition), condition):
            said.pop(fresh["type"], None)
            said[fresh["type"]] = {**fresh, "transitionID": ssn.uid, "lastTransitionTime": _stamp(int(ssn.now))}
        changed = True
    if not changed:
        return False
    status: dict[str, Any] = {"phase": phase, "running": now[1], "succeeded": now[2], "failed": now[3]}
    status["conditions"] = merged_conditions([_plain(each) for each in shown.conditions], list(said.values()))
    ssn.cache.status_writer.job_status(job, status, said)
    return True


def _unschedulable(ssn: Session, job: Job, found: Iterable[dict[str, Any]], why: Why) -> dict[str, Any]:
    """What gang says in the reference's words, with our sentence. It says nothing of a group without pods or queue."""
    said = next((each for each in found if each["type"] == REASON_UNSCHEDULABLE), None)
    whole = ssn.compat.whole_texts
    text = said["message"] if said is not None and whole else texts.gang_message(job.counts[PENDING], job, whole=whole)
    reason = said["reason"] if said is not None else why.reason
    if job.invalid is not None:
        reason = job.invalid.reason
    return {"type": REASON_UNSCHEDULABLE, "status": "True", "reason": reason, "message": joined(text, why.sentence)}


def _turned(job: Job, condition: dict[str, Any]) -> list[dict[str, Any]]:
    """The condition that says the opposite, if it was True until now."""
    other = _OTHER.get(condition["type"])
    if other is None or condition["status"] != "True" or _standing(job, other)[:1] != ("True",):
        return []
    return [{"type": other, "status": "False", "reason": condition["type"], "message": ""}]


def _standing(job: Job, kind: str) -> tuple[str, ...]:
    """What the condition of this type says, or will say when the write on its way has arrived."""
    assert job.obj is not None
    sent = job.conditions_sent.get(kind)
    return news_shown(job.obj.status.conditions, kind) if sent is None else news_sent(sent)


@lru_cache(maxsize=1024)
def _stamp(when_s: int) -> str:
    """A time as Kubernetes writes it."""
    return _written(datetime.fromtimestamp(when_s, UTC))


@lru_cache(maxsize=1024)
def _written(when: datetime) -> str:
    if when.tzinfo is not None:  # any time; equal times in different zones give one text
        when = when.astimezone(UTC)
    return when.strftime("%Y-%m-%dT%H:%M:%SZ")


def _plain(condition: PodGroupCondition) -> dict[str, Any]:
    """An unchanged condition as plain values, to be sent again."""
    when = condition.last_transition_time
    plain = {
        "type": condition.type,
        "status": condition.status,
        "transitionID": condition.transition_id,
        "reason": condition.reason,
        "message": condition.message,
    }
    if when is not None:
        plain["lastTransitionTime"] = _written(when)
    return plain
