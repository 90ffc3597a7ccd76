"""A cluster as people have it, filled and then at work: what counts is the CPU time of the session thread."""

import random
from dataclasses import replace

from benchmarks.campus.cluster import Campus
from benchmarks.figures import Figure, Watch, duration, rate
from benchmarks.replay.waiting import SHIPPED
from benchmarks.stage import Stage, binds, evictions, wire
from vcsched.conf.reader import parse
from vcsched.kube.link import Deleted, Outbound
from vcsched.kube.objects import Pod, PodGroup
from vcsched.simulator.fragments import Obj
from vcsched.simulator.minting import running_status

SESSIONS = 20
COMING = 20  # pods that end, and as many that come, between two sessions
STARVING, OTHERS = 14, 120  # jobs that come at once where reclaim and preempt are on
LATER = 5  # sessions after the one in which they came
EVICTING = ("reclaim", "preempt")
SESSION_IN_EVICTIONS = 1000 / 3  # the fixed cost of a session, counted in evictions, to compare sessions
TREE = "{name: capacity, enableHierarchy: true}"
CONF = """\
actions: "enqueue, allocate, backfill"
compatibility: {profile: %(profile)s}
tiers:
- plugins: [{name: priority}, {name: gang}, {name: conformance}]
- plugins:
  - {name: predicates}
  - %(sharing)s
  - {name: nodeorder}
  - name: binpack
    arguments: {binpack.weight: 10, binpack.resources: nvidia.com/gpu, binpack.resources.nvidia.com/gpu: 10}
"""


def configuration(sharing: str = TREE, profile: str = "default") -> str:
    """The text of scheduler.conf."""
    return CONF % {"sharing": sharing, "profile": profile}


def evicting(conf: str) -> str:
    """The same with reclaim and preempt."""
    return conf.replace("allocate", ", ".join(("allocate", *EVICTING)), 1)


def small() -> list[Figure]:
    """250 nodes, 900 teams and 4,700 jobs, more than there is room for; a queue of each level at its limit."""
    return _figures(0.05, configuration())


def capacity() -> list[Figure]:
    """5,000 nodes, 900 teams in a tree of queues, 87,000 jobs with 140,000 pods."""
    return _figures(1.0, configuration())


def short_backlog() -> list[Figure]:
    """The same where only 1,000 jobs go on waiting once it is full; judged by the median."""
    life = Life(1.0)
    life.settle()
    life.withdraw(but=1_000)
    life.settle()
    return [replace(_coming_and_going(life), by_median=True)]


def proportion() -> list[Figure]:
    """The same with proportion."""
    return _figures(1.0, configuration("{name: proportion}"))


def hierarchical_drf() -> list[Figure]:
    """The same with hierarchical drf."""
    return _figures(1.0, configuration("{name: drf, enableHierarchy: true}"))


def reference() -> list[Figure]:
    """The same with the decisions of the reference."""
    return _figures(1.0, configuration(profile="reference"))


def large() -> list[Figure]:
    """20,000 nodes and 350,000 jobs."""
    return _figures(4.0, configuration())


def shipped() -> list[Figure]:
    """5,000 nodes with the configuration in deploy/: overcommit, drf, proportion, and nodes kept for hundreds of
    gangs. Pods come and go all the time, at last with reclaim and preempt on."""
    return _shipped(1.0)


def small_shipped() -> list[Figure]:
    """250 nodes, 900 teams and 4,700 jobs with the configuration in deploy/."""
    return _shipped(0.05)


def _shipped(scale: float) -> list[Figure]:
    life, filling = Life(scale, SHIPPED.read_text()), Watch()
    bound, _ = life.session(filling)
    life.settle()
    figures = [
        rate("fill", "placements/s", bound, filling.laps, note=f"{bound:,} pods"),
        replace(_coming_and_going(life), by_median=True),
    ]
    life.evict_too()
    busy = _coming_and_going(life)
    return [*figures, replace(busy, name=f"{busy.name}, who may evict", by_median=True)]


def _figures(scale: float, conf: str) -> list[Figure]:
    """Fill the cluster; then measure sessions without events, with a few pods coming and going, and with evictions."""
    life = Life(scale, conf)
    filling, quiet = Watch(), Watch()
    bound, _ = life.session(filling)
    life.settle()
    for _ in range(SESSIONS):
        life.session(quiet)
        life.stage.pause()
    return [
        rate("fill", "placements/s", bound, filling.laps, note=f"{bound:,} pods"),
        duration("nothing has come", quiet.laps),
        _coming_and_going(life),
        *_evicting(life),
    ]


def _coming_and_going(life: Life) -> Figure:
    """Sessions before each of which a few pods end and as many come."""
    busy, started = Watch(), 0
    for _ in range(SESSIONS):
        life.end(COMING)
        life.come(life.campus.newcomers(0, COMING))
        started += life.session(busy)[0]
        life.stage.pause()
    note = f"{started} started, {len(life.stage.cache.cluster_state.pending_jobs()):,} jobs wait"
    return duration(f"{COMING} pods come and go", busy.laps, note=note)


def _evicting(life: Life) -> list[Figure]:
    """Jobs come while reclaim and preempt are on: that session, and of those after it the one that takes longest for
    what it evicts."""
    life.evict_too()
    life.come(life.campus.newcomers(STARVING, OTHERS))
    found: list[tuple[float, Figure]] = []
    for number in range(1 + LATER):
        watch = Watch()
        started, gone = life.session(watch)
        life.stage.pause()
        name = f"{STARVING + OTHERS} jobs come, " + ("who may evict" if number == 0 else "the longest session after")
        figure = duration(name, watch.laps, note=f"{gone:,} evicted, {started:,} started")
        found.append((watch.laps[0].cpu_s / (SESSION_IN_EVICTIONS + gone), figure))
    return [found[0][1], max(found[1:], key=lambda each: each[0])[1]]


class Life:
    """A campus with a scheduler on it, and what the cluster does in answer to what that writes."""

    def __init__(self, scale: float, conf: str = configuration()) -> None:
        self.campus = Campus(scale)
        self._conf = conf
        self._pods: dict[str, Obj] = {}
        self._small: list[Obj] = []
        self._know(self.campus.world.objects())
        self._steady_s = 0.0
        self.stage = Stage(self.campus.world, conf, steady=lambda: self._steady_s)

    def evict_too(self) -> None:
        """From now on reclaim and preempt are on. A session of the other actions pays for the new configuration."""
        self.stage.scheduler.configure(parse(evicting(self._conf)))
        self.stage.session_without(EVICTING)
        self._answer(self.stage.writes())
        self.stage.cache.drain()  # the API server has answered before anybody comes
        self.stage.pause()

    def session(self, watch: Watch | None = None) -> tuple[int, int]:
        """One session, a second after the last one, and the cluster's answer: how many pods were bound and evicted.
        Victims are made anew."""
        self._steady_s += 1.0
        self.stage.session(watch)
        return self._answer(self.stage.writes())

    def settle(self) -> None:
        """Sessions until none starts anything, and none says anything."""
        while any(self.session()):
            self.stage.pause()
        self.stage.settle()

    def come(self, objects: list[Obj]) -> None:
        """New objects arrive."""
        self._know(objects)
        self.stage.put(wire(objects))

    def end(self, count: int) -> None:
        """So many pods without GPUs have done their work."""
        ended, self._small = self._small[:count], self._small[count:]
        self.stage.put(wire({**pod, "status": {"phase": "Succeeded"}} for pod in ended))

    def withdraw(self, *, but: int) -> None:
        """Jobs that wait and hold nothing are deleted by chance, until so many wait."""
        waiting = self.stage.cache.cluster_state.pending_jobs().values()
        unstarted = [job for job in waiting if job.is_all_pending()]
        for job in random.Random(1).sample(unstarted, len(waiting) - but):
            for task in job.tasks.values():
                self.stage.link.put(Deleted(Pod, task.key, task.uid))
            self.stage.link.put(Deleted(PodGroup, job.key, job.uid))

    def _know(self, objects: list[Obj]) -> None:
        self._pods |= {obj["metadata"]["uid"]: obj for obj in objects if obj["kind"] == "Pod"}

    def _answer(self, writes: list[Outbound]) -> tuple[int, int]:
        placed, gone = binds(writes), evictions(writes)
        changed = []
        for bind in placed:
            pod = self._pods[bind.uid]
            pod["spec"]["nodeName"] = bind.node
            pod["status"] = running_status(pod["metadata"]["creationTimestamp"])
            changed.append(pod)
            if "tolerations" not in pod["spec"]:
                self._small.append(pod)
        for victim in gone:
            pod = self._pods.pop(victim.uid)
            self.stage.link.put(Deleted(Pod, f"{victim.namespace}/{victim.name}", victim.uid))
            pod["metadata"]["uid"] += "x"
            del pod["spec"]["nodeName"]
            pod["status"] = {"phase": "Pending"}
            self._know([pod])
            changed.append(pod)
        self.stage.put(wire(changed))
        return len(placed), len(gone)
