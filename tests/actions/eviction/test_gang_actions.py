"""gangpreempt and gangreclaim: the table of spec 08 §10.6 row by row, and the protections."""

import pytest

from tests.support.racks import AWARE, add_node, empty, gang, nodes_of, settle
from vcsched.conf.reader import parse
from vcsched.kube import keys
from vcsched.simulator.world import role

POD = {"cpu": 1, "memory": "1Gi"}
ACTIONS = "allocate, backfill, gangreclaim, gangpreempt"


def four_slots(actions=ACTIONS, more=AWARE, **options):
    world = empty(actions, more, **{"shares": "capacity", **options})
    for number in range(4):
        add_node(world, f"n{number}", cpu="1100m", memory="2Gi")
    return world


def start(world, name, pods, minimum, *arguments, **options):
    made = gang(world, name, pods, *arguments, **{"min_member": minimum, "priority_class": "low", **POD, **options})
    settle(world, 2)
    return made


def running(world):
    counts = {
        job.name: sum(task.node is not None for task in job.tasks.values())
        for job in world.cache.cluster_state.attached.values()
    }
    return {name: count for name, count in counts.items() if count}


def amounts(count):
    return {"cpu": count, "memory": f"{count}Gi"}


# victims as (pods, minimum, priority); the preemptor as (pods, priority); the pods that run afterwards, sorted
PREEMPT = {
    "GP-1": ([(4, 2, "low")], (2, "high"), [2], 2),
    "GP-2": ([(2, 1, "low"), (2, 1, "low")], (2, "high"), [1, 1], 2),
    "GP-3": ([(2, 2, "low"), (2, 2, "low")], (2, "high"), [2], 2),
    "GP-4": ([(2, 2, "low"), (2, 2, "low")], (4, "high"), [], 4),
    "GP-5": ([(4, 4, "low")], (2, "high"), [], 2),
    "GP-7": ([(4, 4, "middle")], (2, "middle"), [4], 0),
    "GP-8": ([(2, 2, "high"), (2, 2, "low")], (4, "middle"), [2, 2], 0),
}
WHOLE_GANGS = f'{AWARE}\nconfigurations: [{{name: preempt, arguments: {{wholeGangs: "true"}}}}]'


@pytest.mark.slow
@pytest.mark.parametrize(
    ("actions", "more"), [(ACTIONS, AWARE), ("allocate, preempt", WHOLE_GANGS)], ids=["action", "argument"]
)
@pytest.mark.parametrize("case", PREEMPT)
def test_volcanos_gangpreempt_suite(case, actions, more):
    victims, (pods, priority), left, started = PREEMPT[case]
    world = four_slots(actions, more)
    for number, (size, minimum, own) in enumerate(victims):
        start(world, f"v{number}", size, minimum, priority_class=own)
    start(world, "job", pods, pods, priority_class=priority)
    counts = running(world)
    assert (counts.pop("job", 0), sorted(counts.values())) == (started, left)


# queues as deserved and options; running gangs as (queue, pods, minimum); the pods of the reclaimer in q1
RECLAIM = {
    "GP-6, GR-5": ({"q1": 2, "q2": (2, {"reclaimable": False})}, [("q2", 4, 2)], 2, [4], 0),
    "GR-1, GR-3": ({"q1": 2, "q2": 2}, [("q2", 4, 2)], 2, [2], 2),
    "GR-2": ({"q1": 2, "q2": 2}, [("q2", 2, 2), ("q2", 2, 2)], 2, [2], 2),
    "GR-4": ({"q1": 2, "q2": 2, "q3": 2}, [("q2", 2, 2), ("q3", 2, 2)], 2, [2, 2], 0),
    "GR-6": ({"q1": 4, "q2": (2, {"guarantee": amounts(2)})}, [("q2", 4, 2)], 4, [4], 0),
    "GR-7": ({"q1": 1, "q2": 3}, [("q1", 2, 2), ("q2", 2, 2)], 2, [2, 2], 0),
}


@pytest.mark.parametrize("case", RECLAIM)
def test_volcanos_gangreclaim_suite(case):
    queues, victims, pods, left, started = RECLAIM[case]
    world = four_slots()
    for name, said in queues.items():
        deserved, options = said if isinstance(said, tuple) else (said, {})
        world.queue(name, deserved=amounts(deserved), **options)
    for number, (queue, size, minimum) in enumerate(victims):
        start(world, f"v{number}", size, minimum, queue=queue)
    start(world, "job", pods, pods, queue="q1")
    counts = running(world)
    assert (counts.pop("job", 0), sorted(counts.values())) == (started, left)


def rivals(world, action, deserved=(2, 2)):
    """The options of the victim and of the job that evicts it."""
    if action == "gangpreempt":
        return {}, {"priority_class": "high"}
    for name, count in zip(("q1", "q2"), deserved, strict=True):
        world.queue(name, deserved=amounts(count), parent="root")
    return {"queue": "q2"}, {"queue": "q1"}


both = pytest.mark.parametrize("action", ["gangpreempt", "gangreclaim"])


@both
def test_r1_a_victim_keeps_the_minimum_of_each_role(action):
    world = four_slots()
    victim, job = rivals(world, action, (1, 3))
    start(world, "v", 0, 3, roles={"worker": role(3, min_member=2), "ps": role(1, min_member=1)}, **victim)
    start(world, "job", 1, 1, **job)
    assert running(world) == {"v": 3, "job": 1}
    assert world.evicted()[0].startswith("default/v-worker")


# the victim as (pods, minimum, partitions); the job as (pods, CPUs, tier); victim pods left; racks of the job
TOPOLOGY = {
    "S1": ((4, 2, (2, 1, None)), (2, 1, 2), 2, 1),
    "T1": ((4, 2, None), (2, 1, 1), 2, 1),
    "T2": ((4, 4, None), (3, 5, 1), 4, 0),
    "T3": ((4, 2, None), (3, 1, 2), 0, 2),
    "T4": ((4, 2, None), (2, 1, 2), 2, 1),
}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("action", "limit"), [("gangpreempt", "nodes"), ("gangpreempt", "queue"), ("gangreclaim", "nodes")]
)
@pytest.mark.parametrize("case", TOPOLOGY)
def test_volcanos_rows_with_hypernodes(case, action, limit):
    (pods, minimum, partitions), (size, cpu, tier), left, racks = TOPOLOGY[case]
    world = four_slots()
    if limit == "queue":
        world.get("Queue", "default")["spec"]["capability"] = {"cpu": "16" if case == "T2" else "4"}
        for node in list(world.of("Node"))[1:]:
            node["status"]["allocatable"] |= {"cpu": "8", "memory": "8Gi"}
    world.hypernode("s0", 1, nodes=["n0", "n1"])
    world.hypernode("s1", 1, nodes=["n2", "n3"])
    world.hypernode("s2", 2, children=["s0", "s1"])
    victim, job = rivals(world, action, (4, 0) if case == "T3" else (2, 2))
    start(world, "v", pods, minimum, 2, partitions=partitions, **victim)
    start(world, "job", size, size, tier, cpu=cpu, **job)
    used = {int(node[1]) // 2 for node in nodes_of(world, "job")}
    assert running(world).get("v", 0) == left
    assert len(used) == (min(racks, 1) if limit == "queue" else racks)


@pytest.mark.slow
def test_one_large_gang_goes_rather_than_two_small_ones():
    world = four_slots()
    add_node(world, "n4", cpu="1100m")
    for name, pods in (("a", 1), ("large", 3), ("b", 1)):
        start(world, name, pods, pods)
    start(world, "job", 2, 2, priority_class="high")
    assert running(world) == {"a": 1, "b": 1, "job": 2}


@pytest.mark.parametrize("protection", ["budget", "cooldown", "policy", "annotation", "allowWholeBundle"])
def test_a_protected_gang_stays(protection):
    more = "  - name: pdb\n  - name: cdp"
    if protection == "allowWholeBundle":
        more += '\nconfigurations: [{name: gangpreempt, arguments: {allowWholeBundle: "false"}}]'
    world = four_slots(more=more)
    labels = {"app": "v"} | (
        {keys.COOLDOWN_TIME: "1000000h", keys.PREEMPTABLE: "true"} if protection == "cooldown" else {}
    )
    notes = {keys.PREEMPTABLE: "false"} if protection == "annotation" else {}
    world.running("v", on=["n0", "n1", "n2", "n3"], min_member=4, labels=labels, priority_class="low", **POD)
    world.get("PodGroup", "v")["metadata"]["annotations"] = notes
    if protection == "budget":
        spec = {"spec": {"selector": {"matchLabels": {"app": "v"}}}, "status": {"disruptionsAllowed": 3}}
        world.add(
            {
                "apiVersion": "policy/v1",
                "kind": "PodDisruptionBudget",
                "metadata": {"name": "b", "namespace": "default"},
                **spec,
            }
        )
    start(
        world, "job", 2, 2, priority_class="high", spec={"preemptionPolicy": "Never"} if protection == "policy" else {}
    )
    assert world.evicted() == []


def test_nothing_goes_if_a_filter_would_refuse_the_gang_afterwards():
    world = four_slots()
    start(world, "v", 4, 4)
    apart = {"labelSelector": {"matchLabels": {keys.JOB_NAME: "job"}}, "topologyKey": "zone"}
    for node in world.of("Node"):
        node["metadata"]["labels"]["zone"] = "a"
        world.upsert([node])
    affinity = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [apart]}}
    start(world, "job", 2, 2, priority_class="high", affinity=affinity)
    assert world.evicted() == []


def test_a_pod_that_holds_a_host_port_goes_although_resources_suffice():
    world = empty(ACTIONS, shares="capacity")
    add_node(world, "n0")
    start(world, "other", 1, 1)
    start(world, "listener", 1, 1, ports=[80])
    start(world, "job", 1, 1, priority_class="high", ports=[80])
    assert running(world) == {"other": 1, "job": 1}


def test_workers_with_affinity_to_their_pending_master_evict():
    world = empty(ACTIONS, shares="capacity")
    add_node(world, "n0", cpu="3100m")
    start(world, "v", 3, 3)
    master = {"labelSelector": {"matchLabels": {keys.TASK_SPEC: "a-master"}}, "topologyKey": keys.HOSTNAME}
    near = {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [master]}}
    start(
        world,
        "job",
        0,
        3,
        roles={"a-master": role(1, priority=9), "worker": role(2, affinity=near, priority=1)},
        priority_class="high",
    )
    assert running(world) == {"job": 3}


def test_a_misspelt_or_wrong_argument_of_an_action_is_reported():
    text = "actions: allocate\nconfigurations: [{name: preempt, arguments: {wholeGang: true, maxDomains: 0}}]"
    assert [finding.message.partition(": ")[2] or finding.message for finding in parse(text).findings] == [
        "argument maxDomains is 0, not an integer of at least 1; the default 8 is used",
        "action preempt has no argument wholeGang (did you mean wholeGangs?)",
    ]
