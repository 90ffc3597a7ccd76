"""What is written about those who wait while others come, run and go: next to nothing, once they know why.

The clock is the benchmark's own: a session a second, ten minutes of them. The API server's part is played here, too:
short jobs are started and end, and what is written on a PodGroup is shown.
"""

from collections import deque

from benchmarks import clusters
from benchmarks.figures import Figure, amount
from benchmarks.stage import KIND_OF, Obj, Stage, wire
from vcsched.kube.link import Bind, Deleted, Event, Outbound, PodGroupStatus, PodStatus
from vcsched.kube.write.bodies import podgroup_status

GANGS, PODS, BINDS_A_S = 300, 10, 10
RUNS_S, SECONDS = 30, 600


def quiet() -> list[Figure]:
    """3,000 pods in 300 gangs wait beside jobs of one pod, ten of which start and end each second."""
    binds, writes = played(GANGS, BINDS_A_S, SECONDS)
    counted = f"{binds:,} binds, {writes:,} writes and events"
    return [
        amount(
            "3,000 pods wait beside 10 binds/s", "writes and events a bind", [writes / binds], at_most=0.2, note=counted
        )
    ]


def played(gangs: int, binds_a_s: int, seconds: int) -> tuple[int, int]:
    """Binds, and writes and events about those who wait, once all of them have waited for some seconds."""
    world = clusters.empty(binds_a_s * RUNS_S // clusters.CPU + 1)
    now = [0.0]
    stage = Stage(world, steady=lambda: now[0])
    groups: dict[str, Obj] = {}
    running: deque[list[Obj]] = deque()
    binds = writes = 0
    for second in range(2 * RUNS_S + seconds):
        now[0] += 1
        before = len(world)
        short = [world.gang(f"s{second}-{n}", cpu=1, memory="1Gi", priority=100) for n in range(binds_a_s)]
        running.append([obj for gang in short for obj in (*gang.pods, gang.group)])
        if second == RUNS_S:  # the cluster is full by now
            for number in range(gangs):
                minimum = None if number % 2 else "auto"  # every other one is admitted without a vote
                gang = world.gang(f"w{number}", pods=PODS, cpu=4, memory="1Gi", min_resources=minimum)
                groups[f"w{number}"] = gang.group
        stage.put(wire(world.objects(before)))
        if len(running) > RUNS_S:
            for obj in running.popleft():
                meta = obj["metadata"]
                stage.link.put(Deleted(KIND_OF[obj["kind"]], f"{meta['namespace']}/{meta['name']}", meta["uid"]))
        stage.session()
        written = stage.writes()
        _show(stage, groups, written)
        if second >= 2 * RUNS_S:
            binds += sum(type(message) is Bind for message in written)
            writes += sum(_is_about_waiting(message) for message in written)
    return binds, writes


def _is_about_waiting(message: Outbound) -> bool:
    if isinstance(message, Event):
        return message.about.name.startswith("w")
    return isinstance(message, PodStatus | PodGroupStatus) and message.name.startswith("w")


def _show(stage: Stage, groups: dict[str, Obj], written: list[Outbound]) -> None:
    """The watch shows what was written on PodGroups that wait."""
    for message in written:
        if isinstance(message, PodGroupStatus) and message.name in groups:
            group = groups[message.name]
            group["status"] = podgroup_status(message)
            group["metadata"]["resourceVersion"] = str(int(group["metadata"].get("resourceVersion", "1")) + 1)
            stage.put(wire([group]))
