"""The compatibility switches. Each selects between vcsched's behaviour and Volcano's where the two deliberately differ.

The switches are set under the configuration key `compatibility:`, which Volcano ignores. That section can have
`profile: default | reference`, where `reference` selects Volcano's behaviour, except where that would lift a limit
which a Queue states. It can also set single switches by name, which override the profile.

Each field of `Compatibility` is one switch. The field's metadata has the switch's key in the file, Volcano's value, and
a description. `make docs` writes docs/reference/compatibility.md from this metadata.
"""

import dataclasses
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple, get_args

PROFILES = ("default", "reference")
Profile = Literal["default", "reference"]


def _switch(key: str, default: Any, reference: Any, why: str, *, lifts_limit: bool = False) -> Any:
    metadata = {"key": key, "reference": reference, "why": why, "lifts_limit": lifts_limit}
    return dataclasses.field(default=default, metadata=metadata)


@dataclass(frozen=True, slots=True, kw_only=True)
class Compatibility:
    """The compatibility switches in force. For a boolean switch, true selects Volcano's behaviour."""

    profile: Profile = "default"
    victim_restart: bool = _switch(
        "victimRestart",
        False,
        True,
        "When the plugins of a tier have no victim in common, the tier has no victims. With `true`, the next plugin "
        "of the tier starts again from all candidates.",
    )
    victim_veto: Literal["protective", "tier"] = _switch(
        "victimVeto",
        "protective",
        "tier",
        "Critical pods and pods in kube-system are never evicted, preempt evicts only lower priorities, reclaim "
        "leaves a queue its deserved share, and the plugins pdb and cdp are obeyed, whatever the tiers. With `tier`, "
        "the next tier can overrule a tier that allows no victim.",
    )
    evict_unchecked: bool = _switch(
        "evictUnchecked",
        False,
        True,
        "Pods are evicted only if the preemptor then passes all filters, and the freed resources are held for it. A "
        "victim's host ports and anti-affinity count until it is gone, and its volume attachments count as freeable. "
        "Reclaim uses the shares that follow from the last minute's requests, so restarting pods cause no evictions, "
        "and queues cannot reclaim from each other in a cycle. With `true`, these checks are skipped, so an eviction "
        "can be useless.",
    )
    reclaim_node_order: Literal["cheapest", "rotating"] = _switch(
        "reclaimNodeOrder",
        "cheapest",
        "rotating",
        "Reclaim picks the node whose victims have the lowest priority and then lose the least work. With `rotating`, "
        "it picks the first suitable node of a rotating order, and evicts no pod that has yet to start.",
    )
    reclaims_minimum_only: bool = _switch(
        "reclaimsMinimumOnly",
        False,
        True,
        "Arrays and elastic jobs reclaim up to their queue's share, and each replica of a service preempts. With "
        "`true`, with `evictUnchecked` or with a rotating node order, they evict only for their minimum.",
    )
    preempt_no_reprieve: bool = _switch(
        "preemptNoReprieve",
        False,
        True,
        "Preempt picks the node with the least important victims and spares those that are not needed. At a queue's "
        "limit, also in a node group, it looks for victims on all nodes. Within a job it evicts only if the gang can "
        "then start. With `true`, it evicts on the node with the best score, looks at one node at a time, and spares "
        "no victim.",
    )
    equal_nodes: Literal["first", "chance"] = _switch(
        "equalNodes",
        "first",
        "chance",
        "Among nodes with equal scores, the first of a fixed order is chosen, so that the others stay empty. With "
        "`chance`, the choice is random.",
    )
    node_sampling: bool = _switch(
        "nodeSampling",
        False,
        True,
        "All nodes are examined unless --percentage-nodes-to-find is set. With `true`, a cluster of more than 100 "
        "nodes is sampled.",
    )
    role_skip: bool = _switch(
        "roleSkip",
        False,
        True,
        "When a pod fits no node, only pods with the same requirements are skipped. With `true`, all pods of its role "
        "are skipped, even if they differ.",
    )
    unresolved_topology: Literal["ignore", "pend"] = _switch(
        "unresolvedTopology",
        "ignore",
        "ignore",
        "A hard topology that names an unknown tier or none, or whose plugin is not configured, is ignored with a "
        "warning, and so is a topology requirement that vcsched does not read. With `pend`, which the shipped "
        "configuration sets, the job waits.",
    )
    volcano_topology: bool = _switch(
        "volcanoTopology",
        False,
        True,
        "A job with a networkTopology gets the best domain that holds all its pods, or else its minimum. Free domains "
        "come first, pods are packed in rank order, and all actions keep the job in one domain. With `true`, "
        "Volcano's search and scores apply: the domain must hold all pending pods, ranks are ignored, one broken "
        "HyperNode stops all such jobs, preempt skips them, and reclaim and backfill ignore their topology.",
    )
    queue_fault_blocks_all: bool = _switch(
        "queueFaultBlocksAll",
        False,
        True,
        "A queue that lacks its parent, is part of a cycle, or has both jobs and child queues blocks only its own "
        "jobs. With `true`, it blocks the jobs of all queues.",
    )
    backfill_closed_queues: bool = _switch(
        "backfillClosedQueues",
        False,
        True,
        "Backfill places no pods of closed queues. With `true`, it does.",
    )
    ignores_allowed_namespaces: bool = _switch(
        "ignoresAllowedNamespaces",
        False,
        True,
        "A queue with `allowedNamespaces`, and every queue below it, starts only pods of these namespaces. The list "
        "of `root` is not inherited. With `true`, the list only says which namespaces may attach NamespaceQueues.",
        lifts_limit=True,
    )
    reserve_all_replicas: bool = _switch(
        "reserveAllReplicas",
        False,
        True,
        "A gang that waits for terminating pods holds resources for its minimum. With `true`, it holds them for all "
        "its replicas.",
    )
    gang_victim_scope: Literal["protective", "all"] = _switch(
        "gangVictimScope",
        "protective",
        "all",
        "The actions gangpreempt and gangreclaim honour cooldown times. They evict for the gang's minimum, take the "
        "cheapest plan, and evict all of a gang that they break. With `all`, they ignore cooldown times, evict for all "
        "pending pods, take the first plan that works, and leave a broken gang's pods outside the domain running.",
    )
    pdb_strict: bool = _switch(
        "pdbStrict",
        False,
        True,
        "All evictions of a session share one disruption budget, pods without a budget can be evicted, and under "
        "shuffle the pdb plugin only filters the victims of other plugins. With `true`, each vote has the whole "
        "budget, pods without labels are never evicted, and an empty selector matches no pod.",
    )
    single_pod_victims: bool = _switch(
        "singlePodVictims",
        False,
        True,
        "Where the gang plugin does not vote on victims, a gang first loses the pods above its minimum, the least "
        "important and youngest first, and is then evicted as a whole. With `true`, single pods are evicted and the "
        "rest of the gang keeps running.",
    )
    unknown_plugins: Literal["refuse", "skip"] = _switch(
        "unknownPlugins",
        "refuse",
        "skip",
        "A configuration with an unknown plugin is refused, and at startup the process exits. With `skip`, the plugin "
        "is left out, and an unknown action at startup selects the built-in configuration.",
    )
    bare_pods: Literal["schedule", "ignore"] = _switch(
        "barePods",
        "schedule",
        "ignore",
        "A pod without a PodGroup is scheduled through a group that exists only in the scheduler's memory. With "
        "`ignore`, it is never scheduled.",
    )

    stuck_holds_room: bool = _switch(
        "stuckHoldsRoom",
        False,
        True,
        "An admitted job that fits no node, or whose pods are not created in time, does not keep other jobs from "
        "being admitted to idle resources. With `true`, its minimum is withheld from them until it runs.",
    )
    loss_starts_anew: bool = _switch(
        "lossStartsAnew",
        False,
        True,
        "A running gang that loses pods keeps its admission, and resources are held for the replacements. It is "
        "completed before other jobs of its priority start, even beyond its queue's share. With `true`, it must be "
        "admitted again and queues like a new job.",
    )
    inner_shares_stand: bool = _switch(
        "innerSharesStand",
        False,
        True,
        "In a tree, queues take turns by what they and their ancestors currently hold. With `true`, the usage of "
        "ancestors is fixed at the start of the session, so one department can fill an empty cluster. Under "
        "hierarchical drf, `true` lets a queue keep its position after a sibling's turn, and tries all admitted jobs "
        "again after every change, which is slow with a long backlog.",
    )
    later_queues_lose: bool = _switch(
        "laterQueuesLose",
        False,
        True,
        "Under hierarchical drf, a queue reclaims up to its weighted part of the cluster, from queues that hold more "
        "than theirs. With `true`, it reclaims from every queue that comes later in the queue order, which then "
        "reclaims from the next.",
    )
    first_choice_stands: bool = _switch(
        "firstChoiceStands",
        False,
        True,
        "When only part of a gang can be placed, it is tried with its most constrained pods first, in other domains, "
        "and by a bounded exhaustive search, also for evictions and reservations. A nominated gang starts on other "
        "nodes if they become free first. Pods that a role's minimum needs come before spare ones. "
        "With `true`, the task order stands and a pod's first node is never reconsidered.",
    )
    awaits_terminating_pods: bool = _switch(
        "awaitsTerminatingPods",
        False,
        True,
        "Pending pods wait for a terminating pod's resources until two minutes after its grace period, and for an "
        "hour at most. With `true`, they wait without limit.",
    )
    ignores_foreign_nominations: bool = _switch(
        "ignoresForeignNominations",
        False,
        True,
        "Resources that another scheduler's nominated pod needs are withheld from pods of equal or lower priority, "
        "for at most ten minutes. A job pauses its evictions when another scheduler takes what was freed for it. With "
        "`true`, only bound pods of other schedulers count, and the job evicts again at once.",
    )
    admission_ignores_evictions: bool = _switch(
        "admissionIgnoresEvictions",
        False,
        True,
        "A job is admitted if preempt or reclaim could free its minResources. With `true`, it is admitted only when "
        "they are free.",
    )
    pieces_hold_room: bool = _switch(
        "piecesHoldRoom",
        False,
        True,
        "After 5 minutes (`complete-within` of gang), a partially bound gang is evicted if it was never complete, or "
        "if that lets a job start. With `true`, its bound pods stay without limit.",
    )
    preferred_terms: Literal["heaviest", "all"] = _switch(
        "preferredTerms",
        "heaviest",
        "all",
        "Only the 32 heaviest preferred pod affinity terms of a pod count, because each is compared with all other "
        "pods. With `all`, every term counts.",
    )
    numa_loose: bool = _switch(
        "numaLoose",
        False,
        True,
        "A pod goes only where the kubelet will find CPUs for each of its containers, and pods can be evicted for "
        "pinned CPUs. With `true`, pods with the policy best-effort also go where CPUs are lacking, init containers "
        "get none, nothing is evicted for CPUs, and one unreported pod keeps all CPUs chosen on its node reserved.",
    )
    ended_waits_again: bool = _switch(
        "endedWaitsAgain",
        False,
        True,
        "A PodGroup that has ended stays Completed after its pods are deleted, until it gets new pods. With `true`, "
        "it is admitted again and its minimum is withheld from other jobs.",
    )
    others_hold_nothing: bool = _switch(
        "othersHoldNothing",
        False,
        True,
        "Queues reclaim and keep shares of what the pods of other schedulers leave. Under capacity, deserved amounts "
        "shrink in proportion if that is less than their sum. With `true`, shares refer to the whole cluster, so one "
        "queue can keep all that is left.",
    )
    shares_count_all: bool = _switch(
        "sharesCountAll",
        False,
        True,
        "Queue shares are computed from capacity that pending pods can use and from pods that could start. With "
        "`true`, idle cordoned and tainted nodes count too, and so do pods that fit no node. GPU types are then "
        "shared separately only once a Queue names one.",
    )
    shares_are_limits: bool = _switch(
        "sharesAreLimits",
        False,
        True,
        "Jobs within their queue's share go first, and the others borrow what is left, except unused guarantees. Equal "
        "queues borrow in turn, and a scheduling gate waits only for the queue's capability. With `true`, proportion "
        "refuses every pod beyond the share even if nodes idle, several queues together can take a guarantee, the "
        "oldest of equal queues always goes first, and gates stay on pods that exceed the present cluster.",
    )
    reclaims_by_any_resource: bool = _switch(
        "reclaimsByAnyResource",
        False,
        True,
        "Under capacity, a queue reclaims only while it stays within its deserved amount of the job's main resource, "
        "such as GPUs. With `true`, any one resource is enough, so queues with CPUs to spare take GPUs from each other "
        "in turn.",
    )
    ignores_pod_limits: bool = _switch(
        "ignoresPodLimits",
        False,
        True,
        "`pods` in the capability of a queue limits how many of its pods run. With `true`, it has no effect.",
        lifts_limit=True,
    )
    quota_as_written: bool = _switch(
        "quotaAsWritten",
        False,
        True,
        "The resourcequota plugin checks only the pods that a gang has yet to create, by the resource names and "
        "scopes of Kubernetes, in any tier. With `true`, it checks the whole minimum, compares names literally, "
        "ignores scopes, and can be overruled by an earlier tier.",
    )
    forgets_failures: bool = _switch(
        "forgetsFailures",
        False,
        True,
        "A retry prefers another node, and a node that rejects pods is set aside. With "
        "`true`, failed pods do not affect the choice of a node.",
    )
    forgets_succeeded: bool = _switch(
        "forgetsSucceeded",
        False,
        True,
        "Succeeded pods count towards their gang's minimum even after they are deleted, until a new run begins. With "
        "`true`, they count only while they exist, so the last pods of a Job can wait forever.",
    )
    extender_blocks: bool = _switch(
        "extenderBlocks",
        False,
        True,
        "A session waits at most `extender.sessionWait` for an extender, an unreachable extender is retried with "
        "back-off, and its veto on victims binds later tiers. With `true`, every call blocks the session, a later "
        "tier can overrule the veto, and a failed `jobReady` means ready unless the extender is ignorable.",
    )
    queue_status_each_session: bool = _switch(
        "queueStatusEachSession",
        False,
        True,
        "A queue's status is written at most every 5 seconds. With `true`, it is written in every session in which it "
        "changes.",
    )
    charges_requests: bool = _switch(
        "chargesRequests",
        False,
        True,
        "A queue is charged for the devices and the card memory that its pods take, under every name that these have. "
        "With `true`, only the amounts that a request names count: `firstAvailable`, `allocationMode: All` and a "
        "percentage of a card are free, and every partition counts as one device.",
        lifts_limit=True,
    )
    ignores_missing_drivers: bool = _switch(
        "ignoresMissingDrivers",
        False,
        True,
        "A node takes no volumes of a CSI driver that its CSINode lacks and that of another node lists. With `true`, "
        "such a pod is bound there, and never starts.",
    )
    ignores_device_plugins: bool = _switch(
        "ignoresDevicePlugins",
        False,
        True,
        "Pods with shared cards are bound to a node one at a time, and a pod that its device plugin cannot serve "
        "waits. With `true`, such a pod is bound, and only `deviceshare.NodeLockEnable` keeps pods that are bound "
        "together from getting each other's cards.",
    )
    whole_texts: bool = _switch(
        "wholeTexts",
        False,
        True,
        "Conditions and events have a short form of Volcano's message, followed by vcsched's explanation. Pods "
        "are `Unschedulable` only if another node could help. With `true`, they have Volcano's whole message, and are "
        "`Unschedulable` whatever the cause.",
    )

    @classmethod
    def of(cls, profile: Profile = "default", **switches: Any) -> Compatibility:
        """Return the switches of a profile, with the overrides in `switches`, which are given by field name."""
        base: dict[str, Any] = {s.field: s.in_profile for s in SWITCHES} if profile == "reference" else {}
        return cls(profile=profile, **(base | switches))


class CompatibilitySwitch(NamedTuple):
    """The description of one compatibility switch, for the parser, `check-conf` and the manual.

    `reference` is the value that selects Volcano's behaviour, and `why` explains the values. `in_profile` is the value
    under `profile: reference`. It is the default if Volcano's value would lift a limit that a Queue states.
    """

    field: str  # of Compatibility
    key: str  # in scheduler.conf
    default: bool | str
    reference: bool | str
    in_profile: bool | str
    values: tuple[bool | str, ...]
    why: str


def _described(field: dataclasses.Field[Any]) -> CompatibilitySwitch:
    default, meta = field.default, field.metadata
    assert isinstance(default, bool | str)
    values = (False, True) if isinstance(default, bool) else get_args(field.type)
    in_profile = default if meta["lifts_limit"] else meta["reference"]
    return CompatibilitySwitch(field.name, meta["key"], default, meta["reference"], in_profile, values, meta["why"])


SWITCHES = tuple(_described(f) for f in dataclasses.fields(Compatibility) if f.name != "profile")
BY_KEY = {switch.key: switch for switch in SWITCHES}


def read_switch(key: str, value: Any) -> bool | str:
    """Validate and return the value of a known switch. Raises ValueError with the allowed values."""
    switch = BY_KEY[key]
    for allowed in switch.values:
        if type(value) is type(allowed) and value == allowed:
            return allowed
    takes = "true or false" if isinstance(switch.default, bool) else " or ".join(map(str, switch.values))
    raise ValueError(f"compatibility switch {key} is {value!r}; it takes {takes}")


def differences(compatibility: Compatibility) -> Mapping[str, bool | str]:
    """Return the switches whose values differ from the default profile, by key."""
    current = {s.key: getattr(compatibility, s.field) for s in SWITCHES}
    return {s.key: current[s.key] for s in SWITCHES if current[s.key] != s.default}
