"""Adds a warning to `explain` if a batch/v1 Job counts preempted pods as failures.

That depends on the Job's `podFailurePolicy`, which is not in the cluster state. So the Job is read from the API server
when the question is asked, outside the session thread. If RBAC forbids that, there is no warning.
"""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from typing import Any
from urllib.parse import quote

import msgspec
from msgspec.structs import replace

from vcsched.answers.questions.schema import AboutPod, AboutPodGroup
from vcsched.answers.questions.states import ENDED
from vcsched.kube.http.errors import ApiError
from vcsched.kube.keys import DISRUPTION_TARGET

Ask = Callable[..., Awaitable[Any]]
Read = Callable[[str, float], bytes]

_READ_S = 3.0


class _Condition(msgspec.Struct):
    type: str = ""


class _Rule(msgspec.Struct, rename="camel"):
    on_pod_conditions: tuple[_Condition, ...] | None = None


class _Policy(msgspec.Struct):
    rules: tuple[_Rule, ...] = ()


class _Spec(msgspec.Struct, rename="camel"):
    backoff_limit: int = 6
    pod_failure_policy: _Policy = msgspec.field(default_factory=_Policy)


class _Job(msgspec.Struct):
    spec: _Spec


def with_warnings(ask: Ask, read: Read) -> Ask:
    """Wrap the function `ask`, which asks the scheduler a question, so that `explain` warns if evictions can fail a
    Job.

    `read(path, timeout_s)` sends a GET request to the API server.
    """

    async def warned(group: AboutPodGroup) -> AboutPodGroup:
        if not group.batch_job or group.state in ENDED:
            return group
        return replace(group, warnings=group.warnings + await asyncio.to_thread(warnings, group, read))

    async def asking(question: str, args: Mapping[str, Any], *more: Any, **named: Any) -> Any:
        answer = await ask(question, args, *more, **named)
        if isinstance(answer, AboutPodGroup):
            return await warned(answer)
        if isinstance(answer, AboutPod) and answer.group is not None:
            return replace(answer, group=await warned(answer.group))
        return answer

    return asking


def warnings(group: AboutPodGroup, read: Read) -> list[str]:
    """Return a warning if the batch/v1 Job behind `group` counts evicted pods against its `backoffLimit`.

    Return no warning if the Job has a `podFailurePolicy` rule for disruptions, or is a single pod with retries.
    """
    namespace = group.pod_group.partition("/")[0]
    try:
        body = read(f"/apis/batch/v1/namespaces/{namespace}/jobs/{quote(group.batch_job, safe='')}", _READ_S)
        spec = msgspec.json.decode(body, type=_Job).spec
    except ApiError, TimeoutError, msgspec.DecodeError:
        return []
    rules = spec.pod_failure_policy.rules
    if any(condition.type == DISRUPTION_TARGET for rule in rules for condition in rule.on_pod_conditions or ()):
        return []
    pods = max(group.gang.needs, 1)
    if pods == 1 and spec.backoff_limit:
        return []
    fatal = spec.backoff_limit // pods + 1
    when = "its first preemption" if fatal == 1 else f"{fatal:,} preemptions"
    return [
        f"Job {group.batch_job} counts evicted pods against backoffLimit {spec.backoff_limit} and can fail after "
        f"{when}; add a podFailurePolicy rule with action Ignore on the pod condition {DISRUPTION_TARGET}"
    ]
