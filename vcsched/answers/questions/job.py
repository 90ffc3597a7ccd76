"""What the scheduler knows about a Job, whichever kind it is: the group of pods that it owns."""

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
    """The group of the owner `args["key"]` ("namespace/name"), if possible of the kind `args["owner"]`, or None."""
    found = owned_by(cache.cluster_state, args["key"], args.get("owner", "")) or podless_job(cache, args)
    return podgroup(cache, scheduler, {**args, "key": found.key}) if found is not None else None
