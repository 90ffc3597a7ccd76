"""The extension points at which plugins register more than a function: filters, scores and votes on victims."""

from collections.abc import Callable, Collection, Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, override

from vcsched.framework.combining import ABSTAIN, CurrentPlugin, Named, Point, Registered
from vcsched.search.rules import Filter, Reads, Score

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task


class Filters(Point[Callable[..., Any]]):
    """The extension point for node filters. If a plugin registers several, their reasons for a node are collected until
    one is unresolvable or an error. Later plugins are not asked about a node that an earlier one refused."""

    def __init__(self, turn: CurrentPlugin, *switches: str) -> None:
        super().__init__(turn, *switches)
        self.filters: list[Filter] = []

    @override
    def add(
        self,
        plugin: Named,
        function: Callable[..., Any] | None = None,
        *,
        vector: Callable[..., None] | None = None,
        reads: Reads = "any",
        applies: Callable[..., bool] | None = None,
        version: Callable[..., Any] | None = None,
        hint: Callable[..., Any] | None = None,
    ) -> None:
        """Register a filter: `function(task, node) -> Fit | None`, an equivalent `vector(ask, nodes, verdict)` or both.

        - `applies(ask)`: returns False if the filter cannot fail for the shape. The filter is then skipped. `applies`
          is called once per shape, so it must not depend on nodes or pods.
        - `version(ask)`: for `reads` "pods", "storage", "job" and "node". The filter's answer is cached while the
          version stays the same.
        - `hint(ask, openings) -> RetryHint | None`: for `reads="job"`. `openings` counts how many pods fit. The hint's
          measure is an upper bound on how many of these pods the filter allows for this job. Without a hint, a job that
          the filter refuses is retried after every change, as long as the nodes have free resources for the job.
        """
        opening = self._opening(plugin)
        if opening is not None:
            self.filters.append(Filter(opening.plugin, function, vector, reads, applies, version, hint))

    @override
    def __bool__(self) -> bool:
        return bool(self.filters)


class Scores(Point[Callable[..., Any]]):
    """The extension point for node scores. The node with the highest unweighted sum of all functions wins."""

    def __init__(self, turn: CurrentPlugin, *switches: str, batch: bool) -> None:
        super().__init__(turn, *switches)
        self.scores: list[Score] = []
        self.batch = batch

    @override
    def add(
        self,
        plugin: Named,
        function: Callable[..., Any] | None = None,
        *,
        vector: Callable[..., Any] | None = None,
        reads: Reads = "any",
        applies: Callable[..., bool] | None = None,
        version: Callable[..., Any] | None = None,
        normalise: Callable[..., Any] | None = None,
    ) -> None:
        """Register a function that scores nodes, in scalar form (`function`) or vector form (`vector`).

        `function` is `(task, node) -> float` at `node_order`, and `(task, nodes) -> {name: float}` at
        `batch_node_order`. `vector(ask, nodes)` returns float64[k], or a float for one node. With `normalise`, `vector`
        returns raw values that do not depend on the candidates and are cached as `reads` says; `normalise(ask, raw:
        float64[k]) -> float64[k]` turns the raw values of the current candidates into scores. If `version` is given, a
        cached answer is valid while `version(ask)` stays the same.
        """
        opening = self._opening(plugin)
        if opening is not None:
            self.scores.append(Score(opening.plugin, function, vector, reads, applies, version, normalise))

    @override
    def __bool__(self) -> bool:
        return bool(self.scores)


type VictimFunction = Callable[[Any, Sequence[Task]], tuple[Sequence[Task], int]]


class Limit(NamedTuple):
    """A resource limit that keeps a task from being placed.

    The pods of `queues` count against the limit, and `columns` are the resources in which it is reached. `covers` says
    which jobs of those queues count, if not all do.
    """

    queues: Collection[Queue]
    columns: Collection[int]
    covers: Callable[[Job], bool] | None = None

    def counts(self, request: Request) -> bool:
        """Return whether a pod with this request counts against the limit."""
        return any(amount > 0 and column in self.columns for column, amount in request.items)


class Spares(NamedTuple):
    """Callbacks with which a plugin that computes queue shares lets reclaim narrow its search for victims.

    - `could(queue, request)`: whether the queue can spare a pod with this request now, for any reclaimer. As long as
      `since` is the same object, the answer depends only on the queue's usage.
    - `under(queue, task)`: the limit that blocks the task, if any.
    - `wants(queue)`: whether the queue may reclaim for any pod at all.
    - `most(queue, request)`: the highest priority among the queue's jobs that could lose a pod with this request. None
      if priorities do not matter.
    - `crowded(task)`: the queues and node rows where this task may evict pods although `could` says no.
    """

    could: Callable[[Queue, Request], object]
    since: Any
    under: Callable[[Queue, Task], Limit | None]
    wants: Callable[[Queue], object]
    most: Callable[[Queue, Request], float] | None = None
    crowded: Callable[[Task], list[tuple[Queue, set[int]]]] | None = None


class TakesBack(NamedTuple):
    """A plugin's tests of whether a victim's queue could later reclaim the resources that it loses.

    The victim's queue, `home`, could reclaim them if `claims` and `owes` both hold.

    - `claims(home, victim)`: after the eviction, `home` would be entitled to a pod with the victim's request.
    - `owes(queue, request)`: the reclaiming queue would exceed its share with one more pod of that request.
    - `lacks(home, victim)`: without the victim, `home` would be below its share of some resource that the victim
      requests.
    """

    claims: Callable[[Queue, Request], object]
    owes: Callable[[Queue, Request], object]
    lacks: Callable[[Queue, Request], object]


class VictimPolicyTraits(NamedTuple):
    """Properties of a plugin's vote on victims that let the search skip work. The defaults assume nothing, which is
    always correct but slower."""

    spares: Spares | None = None  # it computes queue shares
    weighs_queues: bool = False  # in reclaim it allows pods because their queue exceeds its share
    counts_gone: bool = False  # its answer about several pods depends on how many precede each
    judges_each: bool = False  # its answer about a pod does not depend on the other candidates
    judges_alike: bool = False  # it answers the same for preemptors of equal queue, priority and request
    is_final: bool = False  # if it allows no victim, later tiers are not asked
    could_lose: Callable[[Job], object] | None = None
    """Returns whether a job could lose a pod now, to any preemptor. A plugin that sets this never abstains."""
    losers: Callable[[], Iterable[Job]] | None = None  # a superset of those jobs when the session opens
    takes_back: TakesBack | None = None  # of a plugin that weighs queues
    vetoes: bool = False  # later tiers choose only among the victims that it allows

    @classmethod
    def of_shares(cls, spares: Spares, takes_back: TakesBack | None = None) -> VictimPolicyTraits:
        """Return the traits of a plugin that computes queue shares."""
        return cls(spares, True, counts_gone=True, judges_each=True, judges_alike=True, takes_back=takes_back)


SILENT = VictimPolicyTraits()


class Victims(Point[VictimFunction]):
    """The extension point at which plugins vote on which pods may be evicted (spec 03 §7.4)."""

    def __init__(self, turn: CurrentPlugin, *switches: str, restart: bool = False) -> None:
        super().__init__(turn, *switches)
        self._restart = restart
        self._traits: dict[str, VictimPolicyTraits] = {}
        self.weighs_queues = False  # whether any registered plugin has this trait
        self.judges_alike = True  # whether all registered plugins have this trait
        # The plugins' `could_lose` functions, in one list for each tier that votes.
        self._objectors: list[list[Callable[[Job], object]]] = []
        self._listed: list[Callable[[], Iterable[Job]]] = []  # `losers` of each tier that has such a function
        self._protectors: list[Callable[[Any, Sequence[Task]], Sequence[Task]]] = []

    def protect(self, plugin: Named, function: Callable[[Any, Sequence[Task]], Sequence[Task]]) -> None:
        """Register `function(evictor, candidates)`, which returns the unprotected pods before any tier votes."""
        if self._opening(plugin) is not None:
            self._protectors.append(function)

    @override
    def add(self, plugin: Named, function: VictimFunction, traits: VictimPolicyTraits = SILENT) -> None:
        """Register a function that votes on victims. `traits` describes how it votes."""
        super().add(plugin, function)
        self._traits[plugin.name] = traits
        all_traits = [self.traits(entry) for entry in self.registered]
        self.weighs_queues = any(each.weighs_queues for each in all_traits)
        self.judges_alike = all(each.judges_alike for each in all_traits)
        tiers: dict[int, list[Callable[[Job], object]]] = {entry.tier: [] for entry in self.registered}
        listed: dict[int, Callable[[], Iterable[Job]]] = {}
        for entry, each in zip(self.registered, all_traits, strict=True):
            if each.could_lose is not None:
                tiers[entry.tier].append(each.could_lose)
            if each.losers is not None:
                listed[entry.tier] = each.losers
        self._objectors, self._listed = list(tiers.values()), list(listed.values())

    def traits(self, voter: Registered) -> VictimPolicyTraits:
        """Return the traits that a registered voter has declared."""
        return self._traits.get(voter.plugin, SILENT)

    def could_lose(self, job: Job) -> bool:
        """Return whether the plugins could allow any pod of the job as a victim now, that is, whether some tier has no
        objection to the job as a whole."""
        if self._restart:
            return True  # under `victimRestart`, a plugin's objection to this job may be overruled
        for tier in self._objectors:
            for could in tier:  # asked for every job of a queue: loops cost a third of any() and all()
                if not could(job):
                    break
            else:
                return True
        return False

    def who_could_lose(self, jobs: Iterable[Job]) -> list[Job]:
        """Return the jobs in `jobs` from which the plugins could allow a pod to be evicted."""
        found = [job for job in jobs if self.could_lose(job)]
        return found if any(all(any(map(could, found)) for could in tier) for tier in self._objectors) else []

    def losers(self, jobs: Iterable[Job]) -> Iterable[Job]:
        """Return a superset of the jobs that could lose a pod.

        If a plugin of every tier lists such jobs, the result comes from these lists. Otherwise the result is `jobs`.
        """
        if self._restart or len(self._listed) < len(self._objectors):
            return jobs
        return [job for listed in self._listed for job in listed()]

    @property
    def spares(self) -> list[Spares]:
        """The `Spares` of the registered plugins that compute queue shares."""
        return [spares for entry in self.registered if (spares := self.traits(entry).spares) is not None]

    def limits(self, queue: Queue, task: Task) -> list[Limit]:
        """Return the limits that hold the task back, according to the plugins that compute queue shares."""
        return [limit for rule in self.spares if (limit := rule.under(queue, task)) is not None]

    def __call__(self, evictor: Any, candidates: Sequence[Task], *, despite_shares: bool = False) -> list[Task]:
        chosen: list[Task] | None = None
        tier, skip = -1, False
        for protector in self._protectors:
            candidates = protector(evictor, candidates)
        for entry in self.registered:
            if entry.tier != tier:
                if chosen is not None:
                    return chosen
                tier, skip = entry.tier, False
            if skip:
                continue
            victims, vote = entry.function(evictor, candidates)
            if vote == ABSTAIN:
                continue
            if despite_shares and self.traits(entry).spares is not None:
                victims = candidates
            if self.traits(entry).vetoes:
                candidates = victims
            if not victims:
                if self.traits(entry).is_final:
                    return []
                chosen, skip = None, True
            elif chosen is None:
                chosen = list(victims)
            else:
                allowed = {task.uid for task in victims}
                chosen = [task for task in chosen if task.uid in allowed]
                if not chosen:
                    chosen, skip = None, not self._restart
        return chosen or []


class Union(Point[Callable[[Sequence["Task"]], Iterable["Task"]]]):
    """The extension point at which plugins name victims. The first tier that names any decides, and protected pods are
    removed."""

    def __init__(self, turn: CurrentPlugin, *switches: str) -> None:
        super().__init__(turn, *switches)
        self._protectors: list[Callable[[Sequence[Task]], Sequence[Task]]] = []

    def protect(self, plugin: Named, function: Callable[[Sequence[Task]], Sequence[Task]]) -> None:
        """Register `function(victims)`, which returns the pods that may be evicted. It runs after all tiers."""
        if self._opening(plugin) is not None:
            self._protectors.append(function)

    def __call__(self, tasks: Sequence[Task]) -> list[Task]:
        return self.unprotected(self._named(tasks))

    def unprotected(self, victims: Sequence[Task]) -> list[Task]:
        """Return the victims that no plugin protects."""
        for protector in self._protectors:
            victims = protector(victims)
        return list(victims)

    def _named(self, tasks: Sequence[Task]) -> list[Task]:
        chosen: dict[str, Task] = {}
        tier = -1
        for entry in self.registered:
            if entry.tier != tier:
                if chosen:
                    break
                tier = entry.tier
            for task in entry.function(tasks):
                chosen[task.uid] = task
        return list(chosen.values())
