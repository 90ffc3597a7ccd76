"""Settings for the parts of the scheduler, derived from flags and gates: watched kinds, names, lease.

Pure functions of the options; nothing is started here. Spec 02 §1.2, §8, §9.2.
"""

import logging
import os
from collections.abc import Iterable
from dataclasses import replace

from vcsched.cache.options import CacheOptions
from vcsched.daemon.options.flags import Options
from vcsched.daemon.options.gates import FeatureGates, server_minor
from vcsched.daemon.own_pod import own_pod
from vcsched.features import RESOURCES
from vcsched.kube.objects import (
    CSIDriver,
    CSIStorageCapacity,
    Namespace,
    NamespaceQueue,
    Node,
    NodeShard,
    Numatopology,
    Object,
    Pod,
    PodDisruptionBudget,
    PodGroup,
    PriorityClass,
    Queue,
    ReplicaSet,
    ReplicationController,
    ResourceQuota,
    Service,
    StatefulSet,
)
from vcsched.kube.objects.admission import LimitRange, RuntimeClass
from vcsched.kube.settings import IOSettings, LeaseSettings, Member
from vcsched.resources.devices.held import HeldDevices
from vcsched.search.sampling import SamplingFlags

_ALWAYS: tuple[type[Object], ...] = (Node, Pod, PodGroup, Queue, Namespace, Service, ResourceQuota)
_OPTIONAL: tuple[type[Object], ...] = (CSIDriver, CSIStorageCapacity, Numatopology)
"""The kinds for volumes and NUMA that are watched only if a flag or a plugin asks for them."""
_WORKLOADS: tuple[type[Object], ...] = (ReplicationController, ReplicaSet, StatefulSet)


def gates_of(options: Options, git_version: str) -> FeatureGates:
    """Return the feature gates for an API server with this `git_version`, such as "v1.36.1".

    Raises ValueError if the version cannot be parsed.
    """
    numbers = git_version.removeprefix("v").split(".")
    minor = server_minor({"minor": numbers[1] if len(numbers) > 1 else ""})
    return FeatureGates(dict(options.feature_gates), minor)


def kinds_of(options: Options, gates: FeatureGates) -> tuple[type[Object], ...]:
    """Return the kinds of objects that the scheduler watches with these options and feature gates."""
    held = [each for each in RESOURCES if each is not HeldDevices or gates.is_on("DynamicResourceAllocation")]
    kinds = [*_ALWAYS, *[kind for each in held for kind in each.handlers if kind not in _OPTIONAL]]
    if options.priority_class and gates.is_on("PriorityClass"):
        kinds.append(PriorityClass)
    if options.csi_storage:
        kinds += (CSIDriver, CSIStorageCapacity)
    if gates.is_on("PodDisruptionBudgetsSupport"):
        kinds.append(PodDisruptionBudget)
    if gates.is_on("WorkLoadSupport"):
        kinds += _WORKLOADS
    if gates.is_on("NamespaceQueue"):
        kinds.append(NamespaceQueue)
    if "owners" in options.gangs_from:
        kinds += (LimitRange, RuntimeClass)
    if options.is_sharded:
        kinds.append(NodeShard)
    return tuple(kinds)


def allowed(kinds: Iterable[type[Object]], gates: FeatureGates) -> tuple[type[Object], ...]:
    """Return `kinds` without duplicates.

    A kind that a feature gate turns off is left out, even if a plugin asks for that kind.
    """
    return tuple(kind for kind in dict.fromkeys(kinds) if kind is not Numatopology or gates.is_on("ResourceTopology"))


def gangs_from(options: Options, member: Member | None = None) -> tuple[str, ...]:
    """Return the sources of derived gangs (`--gangs-from`), or none if several schedulers divide the jobs by a hash.

    `member` is set in that case. These schedulers assign each pod by its direct owner, so the Jobs of one JobSet would
    go to different schedulers, and none would see the whole gang.
    """
    return options.gangs_from if member is None else ()


def cache_options_of(options: Options, member: Member | None = None) -> CacheOptions:
    """Return the cache's options, except those that depend on the server's version, which `for_server` adds."""
    gates = FeatureGates(dict(options.feature_gates), 0)
    workers = options.gate_removal_worker_num if options.gate_removal_worker_num > 0 else 5
    return CacheOptions(
        scheduler_names=options.scheduler_name,
        default_queue=options.default_queue,
        team_namespaces=options.team_namespaces,
        node_selector=tuple(_pairs(options.node_selector)),
        is_part=member is not None,
        gangs_from=gangs_from(options, member),
        shard=f"{member.base}-{member.ordinal} of {member.count}" if member is not None else "",
        force_delete=options.force_delete,
        node_autoscaling=options.node_autoscaling,
        node_wait_s=options.node_wait,
        request_scheduler=_request_scheduler(options, member),
        own_pod=own_pod(os.environ, options.leader_elect_resource_namespace),
        sharding_mode=options.scheduler_sharding_mode if options.is_sharded else "none",
        sharding_name=options.scheduler_sharding_name,
        gate_removals=workers if gates.is_on("SchedulingGatesQueueAdmission") else 0,
        compares_tolerations=gates.is_on("TaintTolerationComparisonOperators"),
    )


def _request_scheduler(options: Options, member: Member | None) -> str:
    """Return the scheduler name of the pods that request nodes from an autoscaler. It differs for each shard."""
    shard = [options.scheduler_sharding_name] if options.is_sharded else []
    return "-".join([*options.scheduler_name[:1], *shard, *([str(member.ordinal)] if member else []), "node-request"])


def for_server(options: CacheOptions, gates: FeatureGates) -> CacheOptions:
    """Add to the cache's options those whose defaults depend on the server's version."""
    return replace(
        options,
        checks_declared_features=gates.is_on("NodeDeclaredFeatures"),
        scores_capacity=gates.is_on("StorageCapacityScoring"),
    )


def sampling_of(options: Options) -> SamplingFlags:
    """Return the flags that say after how many feasible nodes a search stops."""
    return SamplingFlags(
        options.minimum_feasible_nodes, options.minimum_percentage_nodes_to_find, options.percentage_nodes_to_find
    )


def io_settings_of(options: Options, member: Member | None = None) -> IOSettings:
    """Return the settings of the I/O process."""
    return IOSettings(
        kubeconfig=options.kubeconfig,
        master=options.master,
        own_names=tuple(options.scheduler_name),
        qps=options.kube_api_qps,
        burst=options.kube_api_burst,
        lease=lease_of(options, member),
        member=member,
        gangs_from=gangs_from(options, member),
        workload_kinds=options.workload_kinds,
        node_autoscaling=options.node_autoscaling,
        request_scheduler=_request_scheduler(options, member),
        log_level=logging.getLogger().level,
    )


def lease_of(options: Options, member: Member | None = None) -> LeaseSettings | None:
    """Return the settings of the leader lease, or None if no lease is needed.

    `member` is set if several schedulers divide the cluster by a hash. Each of them then has a lease of its own, even
    without `--leader-elect`. If a scheduler's node is cut off, a second pod of the same name may start while the first
    still runs, and the lease keeps them from both scheduling.
    """
    if not options.leader_elect and member is None:
        return None
    return LeaseSettings(
        namespace=options.lease_namespace,
        name=options.leader_elect_resource_name + (f"-{member.ordinal}" if member is not None else ""),
        duration_s=options.leader_elect_lease_duration,
        renew_deadline_s=options.leader_elect_renew_deadline,
        retry_s=options.leader_elect_retry_period,
    )


def _pairs(items: Iterable[str]) -> Iterable[tuple[str, str]]:
    """Yield the key and value of each `key:value` item. Skip items that lack one; `flags.doubts` warns about them."""
    for item in items:
        key, _, value = item.partition(":")
        if key.strip() and value.strip():
            yield key.strip(), value.strip()
