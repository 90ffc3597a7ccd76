"""Adapts a Job to the Pod Security level, the LimitRanges and the ResourceQuotas of its namespace.

The API server enforces these on pods, so it accepts a Job whose pods it will refuse. A dry run with a pod would show
that, but the user may not be allowed to create pods. This module therefore evaluates the rules itself, as far as the
user may read them. `refusal_of_pods` catches the remaining refusals after the Job is created.
"""

from collections.abc import Iterator
from contextlib import suppress

import msgspec

from vcsched.client.access.cluster import Cluster
from vcsched.client.notes import say
from vcsched.client.polling import poll
from vcsched.client.submit import manifest, runner
from vcsched.client.submit.site import readable
from vcsched.client.workloads.finding import Found
from vcsched.kube import keys
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import PodSpec, ResourceQuota
from vcsched.kube.workloads.defaults import default_resources
from vcsched.kube.workloads.outline import Obj, at, items, mapping, text
from vcsched.model.amounts.quantity import exact
from vcsched.model.rules import quota

CREATION_S = 5.0
"""How long to wait for the Job controller to create a first pod or to report a refusal."""
_USER = 1000
_OPENSHIFT_USERS = "openshift.io/sa.scc.uid-range"  # there, admission fills in the security context
_FORBIDDEN_QUEUE = "may not use queue"
_LASTING = (
    "violates PodSecurity", "is invalid", "denied request", "denied the request", "must specify", "usage per",
    "ratio per", "to match these scopes", "no PriorityClass", _FORBIDDEN_QUEUE,
)  # fmt: skip
_OPTIONS = {keys.CPU: "--cpu", keys.MEMORY: "--memory"}


def fit(cluster: Cluster, job: Obj, *, is_update: bool = False) -> list[str]:
    """Add to a Job the security context and the limits that its namespace requires.

    Return the reasons why the namespace would still refuse the Job's pods.
    """
    home, pod = f"/api/v1/namespaces/{job['metadata']['namespace']}", job["spec"]["template"]["spec"]
    container, meta = pod["containers"][0], mapping(readable(cluster, home), "metadata")
    is_restricted = mapping(meta, "labels").get(keys.POD_SECURITY_LEVEL) == "restricted"
    if is_restricted and "securityContext" not in container and _OPENSHIFT_USERS not in mapping(meta, "annotations"):
        manifest.run_as(pod, _USER, _USER)
        advice = "" if is_update else "; --run-as sets another"
        say(f"the namespace enforces Pod Security restricted, so the job runs as user {_USER}{advice}")
    ranges, quotas = _rules(cluster, home, pod)
    resources = container.setdefault("resources", {})
    lacks = [_add_limit(resources, name, ranges, quotas, is_update) for name in _OPTIONS]
    runner.align(pod)
    admitted, pods = _admitted(resources, ranges), job["spec"]["template"]["metadata"]["annotations"]
    too_small = quota.too_small(quotas, _spec(ranges, pod), int(pods[keys.GROUP_MIN_MEMBER]))
    return list(filter(None, (*lacks, *(flaw for rule in ranges for flaw in _breaches(rule, admitted)), too_small)))


def quota_refusal(cluster: Cluster, namespace: str, pod: Obj) -> str:
    """Return a message if some ResourceQuota is too small for even one pod with the spec `pod`.

    The message names the quota. Return "" otherwise.
    """
    ranges, quotas = _rules(cluster, f"/api/v1/namespaces/{namespace}", pod)
    return quota.too_small(quotas, _spec(ranges, pod), 1)


def _rules(cluster: Cluster, home: str, pod: Obj) -> tuple[list[Obj], dict[str, ResourceQuota]]:
    """Return the rules of LimitRanges, and the quotas that apply to a pod's spec."""
    ranges = [
        rule | {"name": f"LimitRange {each['metadata']['name']}"}
        for each in items(readable(cluster, f"{home}/limitranges"), "items")
        for rule in items(each, "spec.limits")
        if rule.get("type") in ("Container", "Pod")
    ]
    listed = msgspec.convert(items(readable(cluster, f"{home}/resourcequotas"), "items"), list[ResourceQuota])
    return ranges, quota.of_template(listed, _spec(ranges, pod))


def _admitted(resources: Obj, ranges: list[Obj]) -> Obj:
    """Return the resources of a container after the API server has filled in the defaults."""
    admitted: Obj = {"limits": {}, **resources}
    default_resources(admitted, ranges)
    return admitted


def _spec(ranges: list[Obj], pod: Obj) -> PodSpec:
    containers = [{"resources": _admitted(mapping(each, "resources"), ranges)} for each in items(pod, "containers")]
    return msgspec.convert(pod | {"containers": containers}, PodSpec)


def _add_limit(resources: Obj, name: str, ranges: list[Obj], quotas: dict[str, ResourceQuota], is_update: bool) -> str:
    """Give a container a limit on the resource `name`, if a LimitRange or ResourceQuota would otherwise refuse it.

    The limit is set equal to the request, in the container's `resources`. If there is no request to copy, return a
    message that says which option the user must give. Otherwise return "".
    """
    if name in mapping(resources, "limits"):
        return ""
    request, limit = (_admitted(resources, ranges)[side].get(name) for side in ("requests", "limits"))
    if request and limit:
        ratio = exact(limit) / (exact(request) or 1)
        causes = [rule["name"] for rule in ranges if ratio < 1 and name in mapping(rule, "default")]
        causes += [rule["name"] for rule in ranges if _exceeds_ratio(rule, name, request, limit)]
    else:
        unset = {f"limits.{name}"} if request else {f"limits.{name}", f"requests.{name}", name}
        causes = [f"ResourceQuota {key}" for key, each in quotas.items() if unset & each.status.hard.keys()]
        causes += [r["name"] for r in ranges if name in mapping(r, "max") | mapping(r, "maxLimitRequestRatio")]
    if causes and not request:
        advice = "cancel the job, and submit it again with" if is_update else "give"
        return f"{causes[0]} requires an amount of {name}; {advice} {_OPTIONS[name]}"
    if causes:
        resources.setdefault("limits", {})[name] = request
        advice = "" if is_update else f"; {_OPTIONS[name]}-limit sets more"
        say(f"because of {causes[0]}, each pod is limited to {name} {request}{advice}")
    return ""


def _exceeds_ratio(rule: Obj, name: str, request: str, limit: str) -> bool:
    most = mapping(rule, "maxLimitRequestRatio").get(name)
    return most is not None and exact(limit) > exact(most) * exact(request)


def _breaches(rule: Obj, admitted: Obj) -> Iterator[str]:
    for name, request in admitted["requests"].items():
        limit = admitted["limits"].get(name, request)
        if exact(limit) > exact(most := mapping(rule, "max").get(name, limit)):
            yield f"{rule['name']} allows a pod at most {name} {most}, not {limit}"
        elif exact(request) < exact(least := mapping(rule, "min").get(name, request)):
            yield f"{rule['name']} requires at least {name} {least}, not {request}"
        elif _exceeds_ratio(rule, name, request, limit):
            yield f"{rule['name']} allows a {name} limit of {rule['maxLimitRequestRatio'][name]} times the request"


def refusal_of_pods(cluster: Cluster, found: Found, *, checks_queue: bool) -> str:
    """Wait for the first pod of a new Job. Return the API server's message if it refuses to create the pod, or else "".

    With `checks_queue`, also wait for the pod's first condition. If that condition says that the namespace may not use
    the queue, return the condition's message. This check is for jobs that the scheduler could not check beforehand.
    """
    meta = found.obj["metadata"]
    home = f"/api/v1/namespaces/{meta['namespace']}"
    pods = {"labelSelector": f"{keys.BATCH_JOB_NAME}={meta['name']}", "limit": "20"}
    events = {"fieldSelector": f"involvedObject.uid={meta['uid']},reason=FailedCreate"}
    denial = f"namespace {meta['namespace']} {_FORBIDDEN_QUEUE}"

    def refusal() -> str | None:
        for pod in items(cluster.request("GET", f"{home}/pods", query=pods), "items"):
            if any(owner["uid"] == meta["uid"] for owner in items(pod, "metadata.ownerReferences")):
                said = [text(each, "message") for each in items(pod, "status.conditions")]
                if said or not checks_queue:
                    return next((each[each.index(denial) :] for each in said if denial in each), "")
        for event in items(cluster.request("GET", f"{home}/events", query=events), "items"):
            return text(event, "message").removeprefix("Error creating: ")
        return None

    with suppress(ApiError):  # the job exists, so the command must not fail
        if not at(found.obj, "spec.suspend"):
            return poll(refusal, CREATION_S, until=lambda said: said is not None) or ""
    return ""


def is_lasting(refusal: str) -> bool:
    """Return whether the API server's refusal of a pod is permanent.

    A refusal is permanent if its cause lies in the pod itself. A full quota or an unavailable webhook is temporary.
    """
    return "exceeded quota" not in refusal and any(sign in refusal for sign in _LASTING)
