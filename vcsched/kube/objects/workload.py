"""The normal form of everything that a gang is derived from: owners of pods, and groups of other APIs (spec 10).

No API serves this kind. `kube.workloads` makes it from the objects of many kinds, so that the session thread keeps a
few numbers of each and none of its pod templates.
"""

from __future__ import annotations

from vcsched.kube.objects.base import Object, Quantities, Wire
from vcsched.kube.objects.pod import PodCondition


class Role(Wire, frozen=True, kw_only=True):
    """The pods of one template.

    A deferred role gets its pods only when others run, so it counts for the gang from its first pod on. `later`
    replaces the minimum once the role has started.
    """

    name: str = ""
    minimum: int = 0
    is_deferred: bool = False
    later: int | None = None


class Workload(Object, frozen=True, kw_only=True):
    """One owner or group. `source` names its entry in `kube.workloads.kinds`.

    Of the annotations only those that a gang inherits are kept, and fields that mean the same are translated into them.
    `minimum` counts pods, or the child groups of a composite; `size` is all pods, 0 if unknown. `flaw` says why its
    pods cannot be scheduled, `note` what was not understood. `deadline` is the unix time at which its controller
    stops it, or 0.
    """

    source: str = ""
    api_version: str = ""
    minimum: int = 1
    size: int = 0
    roles: tuple[Role, ...] = ()
    priority_class: str = ""
    min_resources: Quantities | None = None
    parent: str = ""
    is_evicted_whole: bool = False
    never_preempts: bool = False
    flaw: str = ""
    note: str = ""
    succeeded: int = 0
    deadline: float = 0.0
    conditions: tuple[PodCondition, ...] = ()
