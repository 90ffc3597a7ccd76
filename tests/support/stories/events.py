"""What happens to a small cluster, as Hypothesis draws it: nodes and pods come and go, users change their minds.

Names are few, so that objects come back under the same name, meet others that came before them in any order of
kinds, and collide. Events are plain tuples, so that a failing story shrinks to its few lines; `story` knows what
each of them does.
"""

from typing import Any

from hypothesis import strategies as st

from vcsched.simulator.world import role

Obj = dict[str, Any]
Event = tuple[Any, ...]

NODES = [f"n{i}" for i in range(5)]
GANGS = [f"g{i}" for i in range(3)]
OWNED = "podgroup-rs"  # the group of the bare pods that one ReplicaSet owns
QUEUES = ["default", "q1", "q2"]
CLASSES = ["low", "high"]
MEMBERS = 4

ZONE = "topology.kubernetes.io/zone"
HOST = "kubernetes.io/hostname"


def _near(app: str, key: str, *, apart: bool, hard: bool = True) -> Obj:
    term: Obj = {"topologyKey": key, "labelSelector": {"matchLabels": {"app": app}}}
    listed = (
        {"requiredDuringSchedulingIgnoredDuringExecution": [term]}
        if hard
        else {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 10, "podAffinityTerm": term}]}
    )
    return {"podAntiAffinity" if apart else "podAffinity": listed}


def _spread(app: str, *, hard: bool) -> list[Obj]:
    return [
        {
            "maxSkew": 1,
            "topologyKey": ZONE,
            "whenUnsatisfiable": "DoNotSchedule" if hard else "ScheduleAnyway",
            "labelSelector": {"matchLabels": {"app": app}},
        }
    ]


NODE_KINDS: list[Obj] = [
    {"cpu": 4, "memory": "8Gi", "pods": 4, "labels": {ZONE: "a"}},
    {"cpu": 2, "memory": "4Gi", "pods": 3, "labels": {ZONE: "b"}},
    {"cpu": 8, "memory": "16Gi", "resources": {"nvidia.com/gpu": 2}, "labels": {ZONE: "b", "pool": "gpu"}},
    {"cpu": 4, "pods": 2, "labels": {ZONE: "a"}, "taints": ["dedicated=x:NoSchedule"]},
    {"cpu": 4, "unschedulable": True},
    {"cpu": 3, "annotations": {"volcano.sh/oversubscription-cpu": "1500"}, "taints": ["soft=y:PreferNoSchedule"]},
]
POD_KINDS: list[Obj] = [
    {"cpu": 1, "memory": "1Gi"},
    {"cpu": 2, "labels": {"app": "web"}},
    {},
    {"cpu": "500m", "requests": {"nvidia.com/gpu": 1}},
    {"cpu": 1, "node_selector": {ZONE: "b"}},
    {"cpu": 1, "tolerations": ["dedicated=x:NoSchedule"], "priority_class": "high"},
    {"cpu": 1, "ports": [8080]},
    {"cpu": 1, "labels": {"app": "db"}, "affinity": _near("db", HOST, apart=True)},
    {"cpu": 1, "labels": {"app": "web"}, "affinity": _near("db", ZONE, apart=False)},
    {"cpu": 1, "affinity": _near("web", HOST, apart=False, hard=False)},
    {"cpu": 1, "labels": {"app": "web"}, "spread": _spread("web", hard=True)},
    {"labels": {"app": "web"}, "spread": _spread("web", hard=False)},
    {"cpu": 1, "gates": ["example.com/wait"]},
    {"cpu": 1, "gates": ["scheduling.volcano.sh/queue-allocation-gate"]},
    {"cpu": 3, "priority": 7, "annotations": {"volcano.sh/preemptable": "false"}},
    {"cpu": 0, "requests": {"example.com/new": 1}},
    {"cpu": "many"},
    {"cpu": 1, "spec": {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "c"}}]}},
]
GROUP_KINDS: list[Obj] = [
    {"min_member": 2},
    {"min_member": 3, "queue": "q1"},
    {"min_member": 1, "queue": "q2", "priority_class": "high"},
    {"min_member": 0, "min_resources": None},
    {"min_member": 2, "queue": None, "min_resources": {"cpu": 2}},
    {"min_member": 4, "queue": "q1", "priority_class": "low", "min_resources": {"cpu": 100}},
    {"min_member": -1},
    {"min_member": 2, "roles": {"master": role(1, min_member=1), "worker": role(1, min_member=1)}},
    {"min_member": 2, "min_resources": {"cpu": "lots"}},
    {"min_member": 1, "queue": "q1", "priority_class": "low"},
    {"min_member": 1, "queue": "q1", "priority_class": "high"},
]
LOW, HIGH = len(GROUP_KINDS) - 2, len(GROUP_KINDS) - 1
QUEUE_KINDS: list[Obj] = [
    {},
    {"weight": 3, "capability": {"cpu": 4}},
    {"weight": 2, "guarantee": {"cpu": 1}, "deserved": {"cpu": 2}},
    {"state": "Closed"},
    {"state": None, "reclaimable": False},
    {"capability": {"cpu": "heaps"}},
]

_index = st.integers(0, 8)
_kind = st.integers(0, 100)


def _event(name: str, *parts: st.SearchStrategy[Any]) -> st.SearchStrategy[Event]:
    return st.tuples(st.just(name), *parts)


CHANGES = st.one_of(
    _event("node", _index, _kind),
    _event("pod", _index, _index, _kind),
    _event("pod", _index, _index, _kind),
    _event("bare pod", _index, _kind, _index),
    _event("foreign pod", _index, _kind, _index),
    _event("group", _index, _kind),
    _event("queue", _index, _kind),
    _event("class", _index, st.integers(-5, 5)),
    _event("service", _index),
    _event("namespace", _index),
    _event("compaction"),
    _event("label", _index, _index),
    _event("runs", _index, _index),
    _event("resized", _index, _kind),
    _event("ends", _index, _kind),
    _event("leaves", _index),
    _event("gone", _index, _kind),
    _event("made anew", _index),
)
"""What users, nodes and controllers do."""

EVENTS = st.one_of(
    CHANGES,
    CHANGES,
    _event("session"),
    _event("session"),
    _event("answers", _kind),
    _event("processed", _kind),
    st.sampled_from([("shown",), ("kubelet",), ("kubelet",)]),
)
"""And what the scheduler and the API server do."""


def _sequences(events: st.SearchStrategy[Event], most: int) -> st.SearchStrategy[list[Event]]:
    """Lists of events, long ones as often as short ones."""
    return st.integers(0, most).flatmap(lambda n: st.lists(events, min_size=n, max_size=n))


_CLUSTER: list[Event] = [
    *(("node", index, index) for index in range(3)),
    ("queue", 1, 1),
    ("queue", 2, 2),
    *(("group", index, index) for index in range(3)),
    *(("pod", gang, index, gang % 2) for gang in range(3) for index in range(MEMBERS)),
]
_FULL: list[Event] = [
    ("class", 0, 1),
    ("class", 1, 3),
    ("queue", 1, 0),
    *(("node", index, 1) for index in range(2)),
    ("group", 0, LOW),
    *(("pod", 0, index, 0) for index in range(MEMBERS)),
    *[("session",), ("answers", 0), ("kubelet",)] * 2,
    ("group", 1, HIGH),
    *(("pod", 1, index, 1) for index in range(2)),
]
_STARTS: list[list[Event]] = [[], _CLUSTER, [*_CLUSTER, ("session",), ("answers", 0), ("kubelet",)], _FULL]


def _told(parts: tuple[list[Event], list[Event]]) -> list[Event]:
    return parts[0] + parts[1]


stories = st.tuples(st.sampled_from(_STARTS), _sequences(EVENTS, 40)).map(_told)
histories = st.tuples(st.sampled_from(_STARTS[:2]), _sequences(CHANGES, 40)).map(_told)
