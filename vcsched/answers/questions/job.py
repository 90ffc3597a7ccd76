"""Answers `explain job` for a workload of any kind, by finding the group of pods that the workload owns."""

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from vcsched.answers.questions.names import owned_by
from vcsched.answers.questions.podgroup import podgroup
from vcsched.answers.questions.podless import podless_job

if TYPE_CHECKING:
    from vcsched.answers.questions.schema import AboutPodGroup
    from vcsched.cache.cache import SchedulerCache
    from vcsched.scheduler import Scheduler


def job(cache: SchedulerCache, scheduler: Scheduler, args: Mapping[str, Any]) -> AboutPodGroup | None:
    """Explain the pod group of the workload `args["key"]` ("namespace/name"), or return None if there is none.

    If several workloads have that name, prefer the one of the kind `args["owner"]`.
    """
    found = owned_by(cache.cluster_state, args["key"], args.get("owner", "")) or podless_job(cache, args)
    return podgroup(cache, scheduler, {**args, "key": found.key}) if found is not None else None
