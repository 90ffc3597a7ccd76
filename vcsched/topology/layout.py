"""The layout of a job: which groups of its pods must each be in one topology domain.

All topology requests (`networkTopology`, annotations and pod affinity) are converted to a `GangLayout`, which is a tree
of `GangPart`s. The root is the whole gang. Below it may be sub-groups or Kueue's pod sets, and below those, segments.
Each part may have a `Constraint`.
"""

from collections.abc import Hashable, Iterator
from typing import TYPE_CHECKING, Final

from vcsched.model.status import HOLDING, PIPELINED

if TYPE_CHECKING:
    from vcsched.cache.topology.domains import TreeKey
    from vcsched.columns.table import BoolArray
    from vcsched.model.subjob import SubJob
    from vcsched.model.task import Task
    from vcsched.model.topology.tree import Domain, DomainTree

_PLACED: Final = frozenset({*HOLDING, PIPELINED})


class Constraint:
    """The requirement or preference that some pods share one topology domain. A higher tier has wider domains.

    - `tree`, `key`: the tree of domains, and the key under which that tree is cached.
    - `limit`: the highest allowed tier. For a mere preference, this is the root's tier.
    - `first`: the first tier to try. Higher tiers follow.
    - `label`: the node label of a required level.
    - `by_label`: whether the request came from an annotation or from pod affinity, and not from `networkTopology`.
    - `tier_name`: the request's `highestTierName`, if any. The name then selects the allowed domains (see
      `DomainTree.within_named`), and `limit` is the highest tier among them.
    """

    def __init__(
        self,
        key: TreeKey,
        tree: DomainTree,
        limit: int,
        first: int = 0,
        *,
        label: str = "",
        by_label: bool = False,
        tier_name: str = "",
    ) -> None:
        self.tier_name = tier_name
        self.key = key
        self.tree = tree
        self.limit = limit
        self.first = first
        self.label = label
        self.by_label = by_label

    @property
    def is_hard(self) -> bool:
        """Whether the constraint rules out some placement, as opposed to stating a preference."""
        return self.limit < self.tree.root.tier

    @property
    def allowed(self) -> BoolArray:
        """A mask of the tree's domains that satisfy the constraint."""
        if self.tier_name:
            return self.tree.within_named(self.tier_name)
        return self.tree.within(self.limit, is_exact=bool(self.label))

    @property
    def signature(self) -> Hashable:
        """A key that is equal for constraints that allow the same domains."""
        return self.key, self.limit, bool(self.label), self.tier_name

    @property
    def level(self) -> str:
        """The word that messages use for a domain of the highest allowed tier, such as "rack"."""
        return self.tier_name or self.tree.tier_name(self.limit) or f"HyperNode of tier {self.limit}"

    def name_of(self, domain: Domain) -> str:
        """Return what messages call one domain, such as "rack r14"."""
        return f"{domain.tier_name or self.tree.tier_name(domain.tier) or 'HyperNode'} {domain.label}"

    def widest(self, domain: Domain) -> Domain | None:
        """Return the widest allowed domain that contains `domain`, or None if `domain` itself is not allowed."""
        allowed, widest = self.allowed, None
        for ancestor in domain.upwards():
            if not allowed[ancestor.index]:
                break
            widest = ancestor
        return widest


class GangPart:
    """A whole gang, or one of its sub-groups, pod sets or segments: a group of pods with their topology constraint.

    - `title`: the group's name in messages. It is "" for the whole gang.
    - `tasks`: the group's pods, of any status.
    - `parts`: the smaller groups into which the pods are divided.
    - `sub`: the sub-job, if the group is a sub-group with a minimum of its own.
    - `is_segment`: whether the group's pending pods must start together.
    - `beside`: pods of other jobs that must be in the same domain as the group, such as those of a Deployment's other
      revisions.
    """

    def __init__(self, title: str, tasks: list[Task], constraint: Constraint | None) -> None:
        self.title = title
        self.tasks = tasks
        self.constraint = constraint
        self.parts: list[GangPart] = []
        self.sub: SubJob | None = None
        self.is_segment = False
        self.beside: list[Task] = []

    def walk(self) -> Iterator[GangPart]:
        """Yield this part and all parts inside it."""
        yield self
        for part in self.parts:
            yield from part.walk()

    def has_inner_constraints(self) -> bool:
        """Return whether a part inside this one has a constraint."""
        return any(inner.constraint is not None for part in self.parts for inner in part.walk())

    def rows(self) -> list[int]:
        """Return the node rows of the pods that are placed."""
        tasks = self.tasks + self.beside if self.beside else self.tasks
        return [task.node.row for task in tasks if task.node is not None and task.status in _PLACED]

    def home(self) -> Domain | None:
        """Return the smallest domain that contains all placed pods of this group. Return None if no pod is placed, or
        if the group has no constraint.

        The domain is derived from the pods and never stored, so it survives a restart and follows changes of the tree.
        """
        return None if self.constraint is None else self.constraint.tree.containing(self.rows())

    def holds(self) -> bool:
        """Return whether the placed pods satisfy the constraints of this part and of those inside it."""
        for part in self.walk():
            home = part.home()
            if home is not None and part.constraint is not None and part.constraint.widest(home) is None:
                return False
        return True


class GangLayout:
    """The topology constraints of one job, as a tree of `GangPart`s.

    - `flaw`: why the request is invalid. A job with a flaw cannot be placed.
    - `ignored`: why the request has no effect.
    - `is_implied`: whether the layout follows from pod affinity to the job's own pods, which the filters enforce
      anyway.
    """

    def __init__(self, gang: GangPart, *, flaw: str = "", ignored: str = "", is_implied: bool = False) -> None:
        self.gang = gang
        self.flaw = flaw
        self.ignored = ignored
        self.is_implied = is_implied
        self.constrains = any(part.constraint is not None for part in gang.walk())
        self._paths: dict[Task, list[GangPart]] = {}

    def parts_of(self, task: Task) -> list[GangPart]:
        """Return the parts that contain a pod, the widest first."""
        if not self._paths:
            for part in self.gang.walk():
                for member in part.tasks:
                    self._paths.setdefault(member, []).append(part)
        return self._paths.get(task, [])
