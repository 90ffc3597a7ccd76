"""The remaining API objects: quotas, disruption budgets, vcjobs, Leases and ConfigMaps.

Services and pod controllers are here too, because the default topology spread constraints use their selectors.
"""

# ruff: noqa: RUF012 (msgspec copies the empty dict of a field for each object)

from datetime import datetime

import msgspec

from vcsched.kube.objects.base import LabelSelector, Object, Quantities, Wire, part


class ScopeRequirement(Wire, frozen=True, kw_only=True):
    scope_name: str = ""
    operator: str = ""
    values: tuple[str, ...] = ()


class ScopeSelector(Wire, frozen=True, kw_only=True):
    match_expressions: tuple[ScopeRequirement, ...] = ()


class ResourceQuotaSpec(Wire, frozen=True, kw_only=True):
    hard: Quantities = {}
    scopes: tuple[str, ...] = ()
    scope_selector: ScopeSelector | None = None


class ResourceQuotaStatus(Wire, frozen=True, kw_only=True):
    hard: Quantities = {}
    used: Quantities = {}


class ResourceQuota(Object, frozen=True, kw_only=True):
    spec: ResourceQuotaSpec = part(ResourceQuotaSpec)
    status: ResourceQuotaStatus = part(ResourceQuotaStatus)


class PodDisruptionBudgetSpec(Wire, frozen=True, kw_only=True):
    """The spec of a PodDisruptionBudget. `min_available` and `max_unavailable` are a count or a percentage such as
    "50%".
    """

    selector: LabelSelector | None = None
    min_available: int | str | None = None
    max_unavailable: int | str | None = None


class PodDisruptionBudgetStatus(Wire, frozen=True, kw_only=True):
    disruptions_allowed: int = 0
    current_healthy: int = 0
    desired_healthy: int = 0
    expected_pods: int = 0
    disrupted_pods: dict[str, datetime | None] = {}


class PodDisruptionBudget(Object, frozen=True, kw_only=True):
    spec: PodDisruptionBudgetSpec = part(PodDisruptionBudgetSpec)
    status: PodDisruptionBudgetStatus = part(PodDisruptionBudgetStatus)


class MapSelectorSpec(Wire, frozen=True, kw_only=True):
    """The spec of a Service or ReplicationController, whose selector is a plain map of labels. An empty map selects
    nothing.
    """

    selector: dict[str, str] = {}


class Service(Object, frozen=True, kw_only=True):
    spec: MapSelectorSpec = part(MapSelectorSpec)


class ReplicationController(Object, frozen=True, kw_only=True):
    spec: MapSelectorSpec = part(MapSelectorSpec)


class Ordinals(Wire, frozen=True, kw_only=True):
    start: int = 0


class WorkloadSpec(Wire, frozen=True, kw_only=True):
    selector: LabelSelector | None = None
    replicas: int = 1
    ordinals: Ordinals = part(Ordinals)  # only of a StatefulSet


class ReplicaSet(Object, frozen=True, kw_only=True):
    spec: WorkloadSpec = part(WorkloadSpec)


class StatefulSet(Object, frozen=True, kw_only=True):
    spec: WorkloadSpec = part(WorkloadSpec)


class VolcanoJobSpec(Wire, frozen=True, kw_only=True):
    running_estimate: str = ""


class VolcanoJobState(Wire, frozen=True, kw_only=True):
    phase: str = ""


class VolcanoJobResources(Wire, frozen=True, kw_only=True):
    aborted_by_policy: str = msgspec.field(default="", name="aborted-by-policy")
    aborted_by_client: str = msgspec.field(default="", name="aborted-by-client")


class VolcanoJobStatus(Wire, frozen=True, kw_only=True):
    state: VolcanoJobState = part(VolcanoJobState)
    controlled_resources: VolcanoJobResources = part(VolcanoJobResources)


class VolcanoJob(Object, frozen=True, kw_only=True):
    """A vcjob, of which only the run time estimate and the state are read. It owns a PodGroup."""

    spec: VolcanoJobSpec = part(VolcanoJobSpec)
    status: VolcanoJobStatus = part(VolcanoJobStatus)


class LeaseSpec(Wire, frozen=True, kw_only=True):
    holder_identity: str | None = None
    lease_duration_seconds: int | None = None
    acquire_time: datetime | None = None
    renew_time: datetime | None = None
    lease_transitions: int | None = None


class Lease(Object, frozen=True, kw_only=True):
    spec: LeaseSpec = part(LeaseSpec)


class ConfigMap(Object, frozen=True, kw_only=True):
    """A ConfigMap, such as one in which a plugin stores its state."""

    data: dict[str, str] = msgspec.field(default_factory=dict)
