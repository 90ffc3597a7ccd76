"""What happens in a soak and when, written from the seed alone: the same seed, the same world.

What has begun is ended by the script, too: nodes come back, queues open, stopped processes go on. At the end only
work that does not end by itself is left, rather more than there is room for.
"""

import random
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from tests.support.e2e.evicting import ADMIT_ALL, CAPACITY, PREEMPT, RECLAIM
from vcsched.simulator.world import World

Obj = dict[str, Any]

HOME = "soak"
GRACE_S = 5  # of every pod; who deletes one otherwise than the scheduler names another time
PROCESSES_REST_FROM = 0.4  # of the time; later the schedulers live on, so that their memory can be measured
# a partially bound gang that cannot be completed gives its room back; the default is five minutes
COMPLETE_WITHIN_S = 30
LAST_WORK_S = 15.0  # work that comes in the last seconds stays

_GANG = "  - name: gang\n"
_PIECES = f"{_GANG}    arguments:\n      complete-within: {COMPLETE_WITHIN_S}s\n"
QUIET, _PREEMPT, _RECLAIM, _CAPACITY = (
    text.replace(_GANG, _PIECES)
    for text in (ADMIT_ALL.replace("reclaim, backfill", "preempt, reclaim, backfill"), PREEMPT, RECLAIM, CAPACITY)
)
_WITH_PLUGIN = QUIET.replace(_GANG, f"  - name: moody\n{_GANG}")
CONFIGURATIONS = (QUIET, _PREEMPT, _RECLAIM, _CAPACITY, _WITH_PLUGIN)
BROKEN = 'actions: "enqueue, alocate"\n'

_PLUGIN = """\
from vcsched.framework.api import Plugin

class Moody(Plugin):
    name = "moody"

    def open(self, ssn):
        ssn.predicate.add(self, self.fits)

    def fits(self, task, node):
        {body}

New = Moody
"""
PLUGINS = tuple(
    _PLUGIN.format(body=body)
    for body in ("return None", "return 1 / (len(task.name) % 5) and None", 'raise RuntimeError("moody today")')
)

TARGETS = (
    ("create", "pods/binding", 5),
    ("patch", "podgroups.scheduling.volcano.sh", 3),
    ("patch", "pods/status", 2),
    ("create", "events", 1),
    ("delete", "pods", 2),
    ("update", "leases.coordination.k8s.io", 1),
    ("list", "*", 2),
    ("watch", "pods", 4),
    ("watch", "nodes", 3),
    ("watch", "podgroups.scheduling.volcano.sh", 2),
    ("watch", "*", 1),
)


class Step(NamedTuple):
    """At this second the method of this name of the director is called."""

    at_s: float
    do: str
    given: tuple[Any, ...]


class Script:
    """The steps of one seed, in order, and the objects that are there from the start."""

    def __init__(self, seed: int, seconds: float, nodes: int) -> None:
        self._random = random.Random(seed)
        self._world = World(namespace=HOME)
        self._seconds = seconds
        self._steps: list[Step] = []
        self._busy: dict[str, float] = {}  # a node, queue or process is left alone until then
        self._gangs = 0
        self._world.namespace(HOME)
        self._nodes = [self._world.nodes(1, cpu=self._random.choice((2, 4, 8)))[0] for _ in range(nodes)]
        self._queues = [
            self._world.queue(name, weight=weight, deserved={"cpu": 2 * nodes, "memory": "1Ti"})
            for name, weight in (("research", 1), ("production", 3))
        ]
        for name, value in (("low", 10), ("high", 100)):
            self._world.priority_class(name, value)
        self.objects = self._world.objects()
        self._write()
        self.steps: Sequence[Step] = sorted(self._steps, key=lambda step: step.at_s)

    def _write(self) -> None:
        happenings = {
            self._work: 50,
            self._fault: 22,
            self._node: 12,
            self._queue: 5,
            self._configuration: 4,
            self._plugin: 2,
            self._process: 10,
            self._server: 1,
        }
        at_s = 0.0
        while at_s < self._seconds:
            self._random.choices(list(happenings), list(happenings.values()))[0](at_s)
            at_s += self._random.expovariate(2.0)
        self._add(self._seconds, "configure", QUIET)

    def _add(self, at_s: float, do: str, *given: Any) -> None:
        self._steps.append(Step(min(at_s, self._seconds), do, given))

    def _for_a_while(self, at_s: float, what: str, shortest_s: float, longest_s: float) -> float:
        """When this ends; 0.0 if something goes on with the object already."""
        if self._busy.get(what, -1.0) >= at_s:
            return 0.0
        self._busy[what] = at_s + self._random.uniform(shortest_s, longest_s)
        return self._busy[what]

    # ---------------------------------------------------------------- what may happen

    def _work(self, at_s: float) -> None:
        """A gang comes. Most run for some seconds; each is taken away at some time, done or not."""
        dice = self._random
        pods = dice.choice((1, 1, 2, 3, 4, 6, 10))
        stays = at_s > self._seconds - LAST_WORK_S or dice.random() < 0.3
        self._gangs += 1
        gang = self._world.gang(
            f"g{self._gangs}",
            pods=pods,
            min_member=dice.choice((1, pods, pods, pods)),
            cpu=dice.choice((0.5, 1, 1, 2)),
            queue=dice.choice(("default", "research", "production")),
            priority_class=dice.choice(("low", "low", "high")),
            grace_s=GRACE_S,
            **({} if stays else {"run_seconds": dice.choice((1, 5, 12))}),
        )
        self._add(at_s, "bring", [gang.group, *gang.pods])
        if at_s <= self._seconds - LAST_WORK_S:
            self._add(at_s + dice.uniform(3, 40), "take_away", gang.group, gang.pods)

    def _fault(self, at_s: float) -> None:
        """Something between the clients and the API server, for a few requests."""
        dice = self._random
        verb, resource, _ = dice.choices(TARGETS, [weight for _, _, weight in TARGETS])[0]
        rule: Obj = {"verb": verb, "resource": resource, "count": dice.randint(1, 6)}
        if verb == "watch":
            rule |= {"action": dice.choice(("cut", "gone", "stall", "error")), "seconds": dice.uniform(0.2, 3)}
        else:
            rule |= {"action": dice.choice(("error", "error", "lost", "latency")), "seconds": dice.uniform(0.1, 2)}
        codes = (409, 429, 500, 503) if verb in ("create", "patch") else (429, 500, 503)
        self._add(at_s, "fault", rule | {"code": dice.choice(codes)})

    def _node(self, at_s: float) -> None:
        """A node goes, is closed or is tainted, and is as before some seconds later."""
        node = self._random.choice(self._nodes)
        name = node["metadata"]["name"]
        until_s = self._for_a_while(at_s, name, 2, 12)
        if not until_s:
            return
        taint = {"key": "soak", "effect": "NoSchedule"}
        match self._random.choice(("gone", "closed", "tainted")):
            case "gone":
                self._add(at_s, "lose_node", name)
                self._add(until_s, "bring", [node])
            case "closed":
                self._add(at_s, "change", "Node", name, {"spec": {"unschedulable": True}})
                self._add(until_s, "change", "Node", name, {"spec": {"unschedulable": None}})
            case "tainted":
                self._add(at_s, "change", "Node", name, {"spec": {"taints": [taint]}})
                self._add(until_s, "change", "Node", name, {"spec": {"taints": None}})

    def _queue(self, at_s: float) -> None:
        """A queue is deleted or limited for a while, with what waits and runs in it."""
        queue = self._random.choice(self._queues)
        name = queue["metadata"]["name"]
        until_s = self._for_a_while(at_s, name, 2, 15)
        if not until_s:
            return
        if self._random.random() < 0.4:
            self._add(at_s, "delete", "Queue", name)
            self._add(until_s, "bring", [queue])
        else:
            self._add(at_s, "change", "Queue", name, {"spec": {"capability": {"cpu": str(self._random.randint(1, 9))}}})
            self._add(until_s, "change", "Queue", name, {"spec": {"capability": None}})

    def _configuration(self, at_s: float) -> None:
        """Another configuration; before it, sometimes, one that must be refused."""
        if self._random.random() < 0.3:
            self._add(at_s, "configure", BROKEN)
            at_s += 2
        self._add(at_s, "configure", self._random.choice(CONFIGURATIONS))

    def _plugin(self, at_s: float) -> None:
        """The plugin of one of the configurations is edited."""
        self._add(at_s, "edit_plugin", self._random.choice(PLUGINS))

    def _process(self, at_s: float) -> None:
        """A scheduler, or the process that speaks for it, is killed, asked to end, or stopped for a while."""
        replica, part = self._random.randrange(2), self._random.choice(("daemon", "io"))
        until_s = self._for_a_while(at_s, f"replica {replica}", 0.5, 12)
        if not until_s or until_s > self._seconds * PROCESSES_REST_FROM:
            return
        signal = self._random.choice(("SIGKILL", "SIGTERM", "SIGSTOP", "SIGSTOP"))
        self._add(at_s, "send", replica, part, signal)
        if signal == "SIGSTOP":
            self._add(until_s, "send", replica, part, "SIGCONT")

    def _server(self, at_s: float) -> None:
        """The API server restarts."""
        until_s = self._for_a_while(at_s, "server", 0.2, 4)
        if until_s:
            self._add(at_s, "restart_server", until_s - at_s)


def room_for(objects: int) -> Iterator[Obj]:
    """So many large nodes."""
    yield from World(namespace=HOME).nodes(objects, prefix="spare", cpu=32, memory="256Gi")
