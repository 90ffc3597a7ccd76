"""The extension points for filters, scores and votes on victims, and the options that plugins can register there."""

from collections.abc import Callable, Collection, Iterable, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, override

from vcsched.framework.combining import ABSTAIN, CurrentPlugin, Named, Point, Registered
from vcsched.search.rules import Filter, Reads, Score

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task


class Filters(Point[Callable[..., Any]]):
    """The extension point for node filters.

    Once a plugin has refused a node, later plugins are not asked about that node. A plugin's own further filters still
    are, and add their reasons, until one of them answers `UNRESOLVABLE` or `ERROR`.
    """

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
        """Register a node filter.

        Pass `function(task, node) -> Fit | None`, an equivalent `vector(ask, nodes, verdict)`, or both.

        - `reads`: what the filter depends on, which decides how long its answers are cached. See `framework.plugin`.
        - `applies(ask)`: returns False if the filter cannot fail for the pod's shape. The filter is then skipped.
          `applies` is called once per shape, so it must not depend on nodes or on other pods.
        - `version(ask)`: for `reads` "pods", "storage", "job" and "node". The filter's answer is cached while the
          version stays the same.
        - `hint(ask, openings) -> RetryHint | None`: for `reads="job"`, says when a refused job is worth retrying.
          `openings` counts how many such pods fit on the nodes. The hint's measure must be an upper bound on how many
          of them the filter allows for this job. Without a hint, the job is retried after every change, as long as the
          nodes have free resources for it.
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
        """Register a score as `function`, which takes node objects, or as `vector`, which takes rows of the node table.

        - `function`: `(task, node) -> float` at `node_order`, and `(task, nodes) -> {name: float}` at
          `batch_node_order`.
        - `vector(ask, nodes)`: returns an array with one score per node, or a float if `nodes` is a single node.
        - `reads`: what the score depends on, which decides how long it is cached. See `framework.plugin`.
        - `version(ask)`: if given, a cached score is valid while the version stays the same.
        - `normalise(ask, raw)`: for a score that is relative to the other candidate nodes. `vector` then returns raw
          values, which do not depend on the candidates and can be cached. `normalise` turns the array of the current
          candidates' raw values into an array of scores.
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
    """Callbacks that tell reclaim which queues can spare pods, so that it searches fewer nodes for victims.

    A plugin that computes queue shares provides them.

    - `could(queue, request)`: whether the queue can spare a pod with this request now, for any reclaimer.
    - `since`: a version of the shares. While it is the same object, the result of `could` depends only on the queue's
      usage.
    - `under(queue, task)`: the `Limit` that keeps the task from being placed in the queue, or None.
    - `wants(queue)`: whether the queue may reclaim for any pod at all.
    - `most(queue, request)`: the highest priority among the queue's jobs that could lose a pod with this request. The
      field is None if priorities do not matter.
    - `crowded(task)`: exceptions to `could`, as (queue, node rows) pairs. On these nodes, this task may evict that
      queue's pods anyway.
    """

    could: Callable[[Queue, Request], object]
    since: Any
    under: Callable[[Queue, Task], Limit | None]
    wants: Callable[[Queue], object]
    most: Callable[[Queue, Request], float] | None = None
    crowded: Callable[[Task], list[tuple[Queue, set[int]]]] | None = None


class TakesBack(NamedTuple):
    """A plugin's tests of whether a victim's queue could later reclaim the resources that it loses.

    `home` is the victim's queue, and `victim` the victim's request. `home` could reclaim the resources if `claims` and
    `owes` both hold.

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
    """A function that returns whether this plugin could allow any pod of a job as a victim now, for any preemptor.

    A plugin that sets this must never abstain in its vote.
    """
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
        """Register `function(evictor, candidates)`, which returns the candidates that may be evicted.

        It runs before the tiers vote, so no plugin can choose a pod that it leaves out.
        """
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
        """Return whether the plugins could allow any pod of the job as a victim now.

        That is so if there is a tier in which no plugin rules out the whole job.
        """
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
        """Narrow down `jobs` cheaply to those that might lose a pod. The result may still have jobs that cannot.

        If every tier has a plugin with the trait `losers`, return the jobs that these plugins list. Otherwise return
        `jobs` itself.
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
    """The extension point at which plugins name pods to evict, without a preemptor.

    The first tier that names any pod decides, and the victims are all pods that its plugins name. Protected pods are
    then left out.
    """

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
