"""The deliberate differences to Volcano, each with its switch (design-notes §7).

The configuration key `compatibility:`, which Volcano ignores, holds `profile: default | reference`
and any switch by name; a switch named there wins over the profile. A field of `Compatibility` is one
switch; its metadata hold the key of the file, Volcano's value and, in a sentence, what it is about.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any, Literal, NamedTuple

PROFILES = ("default", "reference")
Profile = Literal["default", "reference"]


def _switch(key: str, default: Any, reference: Any, why: str) -> Any:
    return dataclasses.field(default=default, metadata={"key": key, "reference": reference, "why": why})


@dataclass(frozen=True, slots=True, kw_only=True)
class Compatibility:
    """The switches in force. A boolean is true if Volcano's behaviour is kept."""

    profile: Profile = "default"
    victim_restart: bool = _switch(
        "victimRestart",
        False,
        True,
        "An empty intersection of the victim votes ends its tier; true: the next plugin of the tier starts anew.",
    )
    victim_veto: Literal["protective", "tier"] = _switch(
        "victimVeto",
        "protective",
        "tier",
        "Critical pods and those of kube-system are never victims, preempt takes lower priorities only, and reclaim "
        "leaves a queue what it deserves, whatever the tiers say; tier: the next tier may overrule an empty answer.",
    )
    evict_unchecked: bool = _switch(
        "evictUnchecked",
        False,
        True,
        "All filters are asked again on the node without the victims before they are evicted, and their room is kept "
        "for whom it was made; true: reclaim and topology-aware preempt do not ask, others may take the room, and "
        "victims may die in vain.",
    )
    reclaim_node_order: Literal["cheapest", "rotating"] = _switch(
        "reclaimNodeOrder",
        "cheapest",
        "rotating",
        "Reclaim takes the node with the fewest and lowest victims, then the best score; "
        "rotating: the first node of a rotating order.",
    )
    preempt_no_reprieve: bool = _switch(
        "preemptNoReprieve",
        False,
        True,
        "Preempt evicts where the least important pods go, spares victims whose room is not needed, and commits inside "
        "a job only if pipelined; true: it evicts on the best node, and every victim taken is kept.",
    )
    equal_nodes: Literal["first", "chance"] = _switch(
        "equalNodes",
        "first",
        "chance",
        "Of nodes that are equally good the first one of a fixed order is taken, so that the others stay whole; "
        "chance: any of them.",
    )
    node_sampling: bool = _switch(
        "nodeSampling",
        False,
        True,
        "Every node is examined unless a percentage is given; true: above 100 nodes an adaptive share of them.",
    )
    role_skip: bool = _switch(
        "roleSkip",
        False,
        True,
        "A failed pod lets pods of the same shape be skipped; true: all pods of its role, even where they differ.",
    )
    unresolved_topology: Literal["ignore", "pend"] = _switch(
        "unresolvedTopology",
        "ignore",
        "ignore",
        "A hard topology with an unknown tier name, with no tier or without its plugin is placed freely, "
        "with a warning and a condition; pend: the job waits.",
    )
    volcano_topology: bool = _switch(
        "volcanoTopology",
        False,
        True,
        "A job with a networkTopology takes the best domain that holds it, also if only its minimum fits, is packed in "
        "rank order, and may evict inside one domain; true: Volcano's search and scores, in which a broken tree stops "
        "all such jobs, preempt skips them, and reclaim and backfill ignore their topology.",
    )
    queue_fault_blocks_all: bool = _switch(
        "queueFaultBlocksAll",
        False,
        True,
        "A queue without its parent, in a loop, or with jobs and child queues holds back its own jobs; "
        "true: those of all queues.",
    )
    stateless_queue_closed: bool = _switch(
        "statelessQueueClosed",
        False,
        True,
        "A queue without a state counts as Open; true: as closed.",
    )
    backfill_closed_queues: bool = _switch(
        "backfillClosedQueues",
        False,
        True,
        "Backfill leaves closed queues alone; true: it places their pods.",
    )
    reserve_all_replicas: bool = _switch(
        "reserveAllReplicas",
        False,
        True,
        "A gang that can only be pipelined holds room for its minimum; true: for all its replicas.",
    )
    gang_victim_scope: Literal["protective", "all"] = _switch(
        "gangVictimScope",
        "protective",
        "all",
        "The gang actions honour disruption budgets, cooldown and preemptionPolicy Never, need the minimum "
        "only and give back what is not needed; all: none of this.",
    )
    pdb_strict: bool = _switch(
        "pdbStrict",
        False,
        True,
        "A disruption budget is shared by all evictions of a session, pods under none are free, and shuffle "
        "only filters the victims of others; true: unlabelled pods are never evicted and each vote has the "
        "whole budget.",
    )
    single_pod_victims: bool = _switch(
        "singlePodVictims",
        False,
        True,
        "Where gang's eviction switch is off, the surplus above the minimum goes first and a gang that must "
        "fall below it goes whole; true: single pods go and the useless rest stays.",
    )
    unevict_running: bool = _switch(
        "unevictRunning",
        False,
        True,
        "An eviction that is undone gives the victim its former status; true: it becomes Running.",
    )
    unknown_plugins: Literal["refuse", "skip"] = _switch(
        "unknownPlugins",
        "refuse",
        "skip",
        "A file with a plugin that nobody knows is refused, at the start with the process; "
        "skip: the plugin is left out, and where an action is unknown at the start the built-in policy holds.",
    )
    bare_pods: Literal["schedule", "ignore"] = _switch(
        "barePods",
        "schedule",
        "ignore",
        "A pod without a PodGroup is scheduled through a group kept in the cache only; ignore: it is never placed.",
    )

    stuck_holds_room: bool = _switch(
        "stuckHoldsRoom",
        False,
        True,
        "An admitted gang that finds no node, or gets no pods in time, stays admitted and others may be admitted to "
        "its room; true: its minimum is kept from them until it runs.",
    )
    loss_starts_anew: bool = _switch(
        "lossStartsAnew",
        False,
        True,
        "A job that ran and lost pods, with their node for example, keeps its admission, and its gang is completed "
        "before others of its priority start, beyond its queue's share, too; true: it is admitted again, and queues "
        "like a new one.",
    )
    inner_shares_stand: bool = _switch(
        "innerSharesStand",
        False,
        True,
        "In a tree, queues take turns by what they and all above them hold now; "
        "true: what queues above others hold counts as it was when the session began.",
    )
    later_queues_lose: bool = _switch(
        "laterQueuesLose",
        False,
        True,
        "Under hierarchical drf a queue takes back room up to its part of the cluster, from queues that hold more than "
        "theirs; true: from every queue that would still come after it, which then takes from the next one.",
    )
    first_choice_stands: bool = _switch(
        "firstChoiceStands",
        False,
        True,
        "A gang that was placed in part is tried in other orders, domains and nodes, and a nominated gang that fits "
        "elsewhere now starts there; true: the node that a pod was given first is never revised.",
    )
    awaits_terminating_pods: bool = _switch(
        "awaitsTerminatingPods",
        False,
        True,
        "The resources of a terminating pod are counted on until two minutes after its grace period, and for an hour "
        "at most; true: for ever.",
    )
    ignores_foreign_nominations: bool = _switch(
        "ignoresForeignNominations",
        False,
        True,
        "What another scheduler's nominated pod needs is kept from pods that are no more important, for ten minutes "
        "at most, and a job pauses its evictions when such a pod takes what was freed for it; true: only bound pods of "
        "other schedulers count, and the job evicts again at once.",
    )
    admission_ignores_evictions: bool = _switch(
        "admissionIgnoresEvictions",
        False,
        True,
        "A job for which preempt or reclaim could free its minResources is admitted; true: it waits until they are "
        "free.",
    )
    pieces_hold_room: bool = _switch(
        "piecesHoldRoom",
        False,
        True,
        "A gang that was bound in part and never was whole gives its room back after 5 minutes (`complete-within` of "
        "gang); true: it holds it for ever.",
    )
    preferred_terms: Literal["heaviest", "all"] = _switch(
        "preferredTerms",
        "heaviest",
        "all",
        "Of the preferred affinity terms of a pod the 32 that weigh most count, since each is compared with all other "
        "pods; all: every one.",
    )
    claims_for_all: bool = _switch(
        "claimsForAll",
        False,
        True,
        "A claim with the access mode ReadWriteOncePod serves one pod, and disks that pods of a node cannot share are "
        "not shared; true: further pods are bound, and their kubelet waits for the first to end.",
    )
    numa_loose: bool = _switch(
        "numaLoose",
        False,
        True,
        "A pod goes only where the kubelet will find CPUs for each of its containers, CPUs are free once the node "
        "says so, and pods are evicted for them; true: best-effort pods go where there are too few, init containers "
        "get none, no pod is evicted, and while one pod of a node is not reported the CPUs chosen for all others are "
        "kept, too.",
    )
    ended_waits_again: bool = _switch(
        "endedWaitsAgain",
        False,
        True,
        "A group that has ended stays Completed when its pods are deleted, until it gets new ones; "
        "true: it is admitted again and its minimum is kept from others.",
    )
    others_hold_nothing: bool = _switch(
        "othersHoldNothing",
        False,
        True,
        "What queues may take back and keep are shares of what pods of other schedulers leave of the cluster; under "
        "capacity all deserve less where that is less than they deserve together. true: shares of all of it, so that "
        "one queue may keep everything that is left.",
    )
    shares_count_all: bool = _switch(
        "sharesCountAll",
        False,
        True,
        "Shares of queues are computed from capacity that pending pods can use and from pods that could start; true: "
        "idle cordoned and tainted nodes count, and so do pods that no node could take.",
    )
    quota_as_written: bool = _switch(
        "quotaAsWritten",
        False,
        True,
        "The plugin resourcequota asks a quota only for the pods that a gang has yet to create, by the names and "
        "scopes of Kubernetes; true: for the whole minimum, by the names as written, whatever the scopes.",
    )
    forgets_succeeded: bool = _switch(
        "forgetsSucceeded",
        False,
        True,
        "Pods that have succeeded count for their gang's minimum also after their objects are deleted; true: only "
        "while they exist, so that the last pods of a Job may wait for ever.",
    )
    held_binds_stand: bool = _switch(
        "heldBindsStand",
        False,
        True,
        "A bind that waits for volumes nominates its node and is given up when the node no longer takes the pod; "
        "after a timeout the job pauses until its claims change. true: the pod is bound there in any case, and takes "
        "its node again at once after a timeout.",
    )
    fixed_reservations: bool = _switch(
        "fixedReservations",
        False,
        True,
        "With the plugin reservation, small jobs go first, gangs of several nodes reserve before others, and their "
        "nodes change when better ones appear; true: jobs go by age, any job reserves after `after`, its nodes stay "
        "until they are due, and none is lent.",
    )
    node_group_fault_blocks: bool = _switch(
        "nodeGroupFaultBlocks",
        False,
        True,
        "While a queue's limits by node group cannot be read, the last good ones hold; true: the queue gets no node.",
    )
    extender_blocks: bool = _switch(
        "extenderBlocks",
        False,
        True,
        "Sessions wait for an extender no longer than `extender.sessionWait`, one that is down is retried with "
        "back-off, and its veto over victims holds in later tiers; true: every call is waited for, a later tier may "
        "overrule the veto, and a failed `jobReady` means ready unless the extender is ignorable.",
    )
    queue_status_each_session: bool = _switch(
        "queueStatusEachSession",
        False,
        True,
        "The status of a queue says what it holds at most every 5 seconds; true: in each session.",
    )
    whole_texts: bool = _switch(
        "wholeTexts",
        False,
        True,
        "Conditions and events have the reference's first clause and our sentence, and pods are `Unschedulable` only "
        "where one more node could help; true: the reference's whole text, and `Unschedulable` whatever the cause.",
    )

    @classmethod
    def of(cls, profile: Profile = "default", **switches: Any) -> Compatibility:
        """The switches of a profile, some of them set by field name."""
        base: dict[str, Any] = {s.field: s.reference for s in SWITCHES} if profile == "reference" else {}
        return cls(profile=profile, **(base | switches))


class CompatibilitySwitch(NamedTuple):
    """One switch as data, for the parser, `check-conf` and the documentation."""

    field: str  # of Compatibility
    key: str  # in scheduler.conf
    default: bool | str
    reference: bool | str
    values: tuple[bool | str, ...]
    why: str


def _described(field: dataclasses.Field[Any]) -> CompatibilitySwitch:
    default, meta = field.default, field.metadata
    assert isinstance(default, bool | str)
    values = (False, True) if isinstance(default, bool) else _literals(str(field.type))
    return CompatibilitySwitch(field.name, meta["key"], default, meta["reference"], values, meta["why"])


def _literals(annotation: str) -> tuple[str, ...]:
    inside = annotation.removeprefix("Literal[").removesuffix("]")
    return tuple(part.strip().strip("\"'") for part in inside.split(","))


SWITCHES = tuple(_described(f) for f in dataclasses.fields(Compatibility) if f.name != "profile")
BY_KEY = {switch.key: switch for switch in SWITCHES}


def read_switch(key: str, value: Any) -> bool | str:
    """The value of a known switch; ValueError tells which values it takes."""
    switch = BY_KEY[key]
    for allowed in switch.values:
        if type(value) is type(allowed) and value == allowed:
            return allowed
    takes = "true or false" if isinstance(switch.default, bool) else " or ".join(map(str, switch.values))
    raise ValueError(f"compatibility switch {key} is {value!r}; it takes {takes}")


def differences(compatibility: Compatibility) -> Mapping[str, bool | str]:
    """The switches, by key, that are not as the default profile has them."""
    current = {s.key: getattr(compatibility, s.field) for s in SWITCHES}
    return {s.key: current[s.key] for s in SWITCHES if current[s.key] != s.default}
