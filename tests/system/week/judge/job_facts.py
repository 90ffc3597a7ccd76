"""Checks of the facts about a job's own pods, its ResourceQuota and the job that it waits for.

`facts.py` says what a check gets and returns.
"""

from math import inf

from tests.system.week.judge.manifests import annotations_of, condition_of, quantities
from tests.system.week.judge.phrases import Plausible, has_name, name_for, says
from tests.system.week.objects import AFTER, VCJOB


def _incomplete(now, job, facts):
    pods = len(job.pending) + len(job.placed) + job.succeeded
    return {"claim": job.lacks_pods, "pods": pods, "minimum": job.minimum}


def _reference(job):
    """Return the name of a job for kubectl, such as "job/train"."""
    return f"{'vcjob' if job.owner['apiVersion'] == VCJOB else 'job'}/{job.name}"


def _pods_missing(now, job, facts):
    advice = says(facts["advice"], _reference(job)) if job.owner else None
    return _incomplete(now, job, facts) | {"part": "the gang", "advice": advice}


def _pods_deleted(now, job, facts):
    return _incomplete(now, job, facts) | {"leaving": len(job.leaving)}


def _no_pods(now, job, facts):
    text = facts["text"]
    is_named = says(text, _reference(job), job.namespace) if has_name(text, "describe") else None
    return {"claim": not (job.pending or job.placed), "text": is_named}


def _evicted(now, job, facts):
    others = [other for other in now.jobs.values() if other is not job]
    is_possible = not facts["whom"] or any(says(facts["whom"], name_for(job, other)) for other in others)
    return _incomplete(now, job, facts) | {"whom": Plausible(is_possible)}


# -- quotas


def _exceeded(now, job, pods):
    """Yield the name, entry, use, limit and request of each quota that further pods of a job would exceed."""
    for quota in now.api.list("v1", "ResourceQuota").values():
        used = quantities(quota.get("status", {}).get("used"))
        for entry, hard in quantities(quota["spec"]["hard"]).items():
            asked = pods * job.asks(entry.removeprefix("requests."))
            if quota["metadata"]["namespace"] == job.namespace and used.get(entry, 0) + asked > hard:
                yield quota["metadata"]["name"], entry, used.get(entry, 0), hard, asked


def _names_a_full_quota(now, job, text):
    lacking = job.minimum - len(job.pending) - len(job.placed)
    if has_name(text, "held for other jobs"):  # how much is held is known only to the controller
        others = [each for each in now.jobs.values() if each is not job and each.namespace == job.namespace]
        is_named = any(says(text, f"ResourceQuota {name}", entry) for name, entry, *_ in _exceeded(now, job, inf))
        return Plausible(is_named and any(each.lacks_pods for each in others))
    return any(
        says(text, f"ResourceQuota {name}", entry) or says(text, f"ResourceQuota {name}", entry, hard)
        for name, entry, _, hard, _ in _exceeded(now, job, lacking)
    )


def _pods_over_quota(now, job, facts):
    return _incomplete(now, job, facts) | {"obstacle": _names_a_full_quota(now, job, facts["obstacle"])}


def _quota_full(now, job, facts):
    if facts["holder"]:  # how much is held is known only to the scheduler
        others = [each for each in now.jobs.values() if each is not job and each.namespace == job.namespace]
        held = [each for each in others if says(facts["holder"], name_for(job, each)) and each.lacks_pods]
        full = [each for each in _exceeded(now, job, inf) if each[0] == facts["quota"]]
        return {
            "quota": bool(full),
            "namespace": job.namespace,
            "usage": Plausible(any(entry in facts["usage"] for _, entry, *_ in full)),
            "resources": Plausible(any(entry in facts["resources"] for _, entry, *_ in full)),
            "holder": Plausible(bool(held)),
        }
    full = [each[1:] for each in _exceeded(now, job, job.missing) if each[0] == facts["quota"]]
    return {
        "quota": bool(full),
        "namespace": job.namespace,
        "usage": says(facts["usage"], *(datum for each in full for datum in each)),
        "resources": ", ".join(each[0] for each in full),
        "holder": "",
    }


# -- dependencies


def _waits_for(now, job, facts):
    name = annotations_of(job.owner or job.group).get(AFTER, "")
    other = now.jobs.get(f"{job.namespace}/{name}")
    return {
        "claim": bool(other) and not condition_of(other.owner, "Complete"),
        "job": name,
        "end": "succeed",
        "others": None if facts["others"] else "",
    }


CHECKS = {
    "PODS_MISSING": _pods_missing,
    "PODS_DELETED": _pods_deleted,
    "PODS_OVER_QUOTA": _pods_over_quota,
    "EVICTED": _evicted,
    "RELEASED": _incomplete,
    "QUOTA_FULL": _quota_full,
    "WAITS": _waits_for,
    "no pods": _no_pods,
    "quota": lambda now, job, facts: {"text": _names_a_full_quota(now, job, facts["text"])},
}
