"""How many GPUs of a production cluster stay idle while tasks wait, by what scores the nodes.

Tasks of a public trace come one by one until they ask for 130 % of all GPUs. Each is placed or goes away, and none
ends. What is idle once 100 % were asked for is waste, and what still is at the end has nobody who fits.
"""

from bisect import bisect_left
from itertools import accumulate
from typing import NamedTuple

from benchmarks import trace
from benchmarks.figures import Figure, Gate, Watch, rate, ratio
from benchmarks.stage import Stage, binds

SEEDS = range(42, 52)
MARKS = 100, 130  # percent of all GPUs asked for
MIXES = {"default": 0.1, "multigpu50": 0.5}  # and the percentage of GPUs that may be idle at both marks


class Policy(NamedTuple):
    """What scores nodes, and which of equal ones is taken."""

    plugins: tuple[str, ...]
    equal_nodes: str = "first"


REFERENCE, BINPACK, OURS = "nodeorder, equals by chance", "binpack", "fragmentation"
POLICIES = {
    REFERENCE: Policy(("nodeorder",), "chance"),
    "nodeorder": Policy(("nodeorder",)),
    BINPACK: Policy(("binpack",)),
    OURS: Policy(("nodeorder", "binpack", "fragmentation")),  # as in deploy/
}


def one_seed() -> list[Figure]:
    """GPUs left idle once 100 and 130 % were asked for, one order of tasks; and the speed, a job for each task."""
    return _compared(SEEDS[:1])


def all_seeds() -> list[Figure]:
    """The same in ten orders."""
    return _compared(SEEDS)


def _compared(seeds: range) -> list[Figure]:
    figures, speeds = [], []
    for name, at_most in MIXES.items():
        watches = {policy: Watch() for policy in POLICIES}
        idle: dict[tuple[int, str], list[float]] = {(mark, policy): [] for mark in MARKS for policy in POLICIES}
        for seed in seeds:
            tasks = trace.drawn(name, seed, MARKS[-1] / 100)
            for policy, watch in watches.items():
                for mark, part in zip(MARKS, _idle(tasks, POLICIES[policy], watch), strict=True):
                    idle[mark, policy].append(100 * part)
        for (mark, policy), values in idle.items():
            gate = Gate(at_most=at_most) if policy == OURS else None
            figures.append(Figure(f"{name} {mark} %: {policy}", "% idle", values, gate=gate, by_median=True))
        if name == "default":
            speeds = _speeds(len(tasks), watches)
    return figures + speeds


def _idle(tasks: list[trace.Task], policy: Policy, watch: Watch) -> list[float]:
    """The part of all GPUs that is idle at each mark, when one session decides about all tasks in their order."""
    stage = Stage(trace.cluster(tasks), _configuration(policy))
    with watch.measure():
        stage.scheduler.run_once()
    bound = {int(bind.gang.rpartition("/t")[2]) for bind in binds(stage.writes())}
    asked = list(accumulate(task.gpus for task in tasks))
    given = list(accumulate(task.gpus * (number in bound) for number, task in enumerate(tasks)))
    return [1 - given[bisect_left(asked, trace.gpus() * mark / 100)] / trace.gpus() for mark in MARKS]


def _configuration(policy: Policy) -> str:
    names = ("priority", "gang", "conformance", "drf", "predicates", *policy.plugins)
    plugins = ", ".join(f"{{name: {name}}}" for name in names)
    return f"""\
actions: allocate
tiers:
- plugins: [{plugins}]
compatibility: {{equalNodes: {policy.equal_nodes}}}
"""


def _speeds(tasks: int, watches: dict[str, Watch]) -> list[Figure]:
    """Those that found no node count, too."""
    laps = zip(watches[OURS].laps, watches[BINPACK].laps, strict=True)
    return [
        *[rate(policy, "tasks/s", tasks, watch.laps) for policy, watch in watches.items()],
        ratio("fragmentation to binpack", [binpack.cpu_s / ours.cpu_s for ours, binpack in laps], at_least=0.6),
    ]
