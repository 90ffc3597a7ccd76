"""The lists of all kinds of held resources and all policies, and the function that builds a cache with them.

The cache calls the entries of each list in the order given here. To add a held resource or a policy, write a module for
it and list its class in this file.
"""

import time
from typing import TYPE_CHECKING, Final

from vcsched.cache.cache import SchedulerCache
from vcsched.policies.autoscaler.autoscaler import Autoscaler
from vcsched.policies.class_quotas import ClassQuotas
from vcsched.policies.dependencies.replacements import Replacements
from vcsched.policies.dependencies.waits import Dependencies
from vcsched.policies.edits.policy import Edits
from vcsched.policies.eviction_terms import EvictionTerms
from vcsched.policies.job_tracking import JobTracking
from vcsched.policies.lingering_pods import LingeringPods
from vcsched.policies.node_health.stranded import StrandedPods
from vcsched.policies.node_health.tracker import NodeHealth
from vcsched.policies.protected_subtrees import ProtectedSubtrees
from vcsched.policies.protection_limit import DefaultProtectionLimit
from vcsched.policies.queue_access import QueueAccess
from vcsched.policies.requeues import Requeues
from vcsched.policies.time_limits.limits import TimeLimits
from vcsched.policies.unreadable_limits import UnreadableLimits
from vcsched.resources.devices.held import HeldDevices
from vcsched.resources.gpu_types.charges import GpuTypes
from vcsched.resources.numa.held import HeldCpus
from vcsched.resources.ports import HeldPorts
from vcsched.resources.shared_gpus.held import HeldCards
from vcsched.resources.volumes.held import HeldVolumes

if TYPE_CHECKING:
    from collections.abc import Callable

    from vcsched.cache.held.kind import HeldResource
    from vcsched.cache.options import CacheOptions
    from vcsched.cache.policy import Policy
    from vcsched.kube.link import Link

RESOURCES: Final[list[type[HeldResource]]] = [
    HeldPorts,
    HeldVolumes,  # first with a step before the bind, so the reason of a held bind names volumes first
    HeldCpus,  # before HeldCards, which chooses cards near the pinned CPUs
    HeldDevices,
    HeldCards,
]

POLICIES: Final[list[type[Policy]]] = [
    UnreadableLimits,  # before QueueAccess, which lets a running job move only into an open queue
    Dependencies,  # before QueueAccess, which must check a job that has just been let into its queue
    Replacements,  # before ClassQuotas, which charges the oldest jobs first and so needs a replacement's age
    Requeues,  # as Replacements
    QueueAccess,  # before TimeLimits: a job gets the limit of the queue that it is charged to
    TimeLimits,
    ClassQuotas,
    DefaultProtectionLimit,
    ProtectedSubtrees,
    EvictionTerms,
    Edits,
    JobTracking,
    NodeHealth,
    LingeringPods,  # before StrandedPods, which may force-delete a pod that lingers
    StrandedPods,
    Autoscaler,
]


def new_cache(
    link: Link | None = None,
    options: CacheOptions | None = None,
    clock: Callable[[], float] = time.time,
    steady: Callable[[], float] = time.monotonic,
) -> SchedulerCache:
    """Return an empty cache with all resources and policies."""
    return SchedulerCache(link, options, clock, steady, resources=RESOURCES, types=GpuTypes, policies=POLICIES)
