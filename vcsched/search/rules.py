"""Filters and scores, together called rules, as the node search sees them: functions, their arguments and their
results.

What a rule declares with `reads=` decides how long its result is cached. `framework.plugin` explains that for plugin
authors.
"""

from collections.abc import Callable, Hashable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Literal, NamedTuple, Protocol

import numpy as np

from vcsched.columns.table import BoolArray
from vcsched.model.form import Form, Shape
from vcsched.model.status import UNSCHEDULABLE

if TYPE_CHECKING:
    from vcsched.model.job import Job
    from vcsched.model.queue import Queue
    from vcsched.model.task import Request, Task

Reads = Literal["node", "room", "pods", "storage", "job", "candidates", "any"]


def shared_by[F: Callable[..., Any]](part: Callable[[Form], Hashable]) -> Callable[[F], F]:
    """Declare that a rule with `reads="node"` reads only this part of the form. Forms with equal parts then share its
    cached result. `part` must be a module-level function."""

    def mark(function: F) -> F:
        function.shared_by = part  # type: ignore[attr-defined]
        return function

    return mark


def no_part(form: Form) -> None:
    """Return None. Pass this function to `shared_by` for a rule that reads nothing of a pod's form."""


@dataclass(slots=True)
class Ask:
    """The pod that is being placed, with its shape, job and queue.

    Results are cached by shape. A filter or score whose result is cached may therefore read only `shape`, unless it has
    `reads="job"`.
    """

    shape: Shape
    task: Task
    job: Job | None
    queue: Queue | None

    @property
    def form(self) -> Form:
        return self.shape.form

    @property
    def request(self) -> Request:
        """What the pod asks for: `ask.request.get("cpu")`."""
        return self.shape.request


@dataclass(slots=True)
class Choice:
    """The result of a search: the node's row, and whether the task fits its idle resources now or must be pipelined."""

    row: int
    idle: bool


class Verdict:
    """The result of a vector filter: which rows fail, and why. Each row keeps the first reason of a call."""

    __slots__ = ("codes", "reasons", "texts")

    def __init__(self, k: int, texts: list[str]) -> None:
        self.codes = np.zeros(k, dtype=np.uint8)
        self.reasons = np.zeros(k, dtype=np.uint8)  # index into texts, plus one
        self.texts = texts

    def fail(self, mask: BoolArray, reason: str, code: int = UNSCHEDULABLE) -> None:
        """Refuse the rows where `mask` is true, with this reason and code. Rows that are already refused keep
        theirs.
        """
        new = mask & (self.codes == 0)
        if np.count_nonzero(new):
            self.codes[new] = code
            self.reasons[new] = reason_number(self.texts, reason)


class OneVerdict:
    """What `Verdict` is for many nodes, for a single node: the status code and reason of a filter's first refusal.

    The code is 0 if the node passes.
    """

    __slots__ = ("code", "reason")

    def __init__(self) -> None:
        self.code = 0
        self.reason = ""

    def fail(self, mask: object, reason: str, code: int = UNSCHEDULABLE) -> None:
        """Refuse the node if `mask` is true and it has not been refused yet. `mask` may be a numpy bool."""
        if mask and not self.code:
            self.code = code
            self.reason = reason


def reason_number(texts: list[str], reason: str) -> int:
    """Return the 1-based index of a reason in `texts`, appending the reason if it is new.

    The number must fit one byte. Once `texts` has 255 entries, every new reason gets the number 255.
    """
    try:
        return texts.index(reason) + 1
    except ValueError:
        if len(texts) == 255:
            return 255
        texts.append(reason)
        return len(texts)


class Filter(NamedTuple):
    """One filter function; see `Filters.add`."""

    plugin: str
    scalar: Callable[..., Any] | None
    vector: Callable[..., None] | None
    reads: Reads
    applies: Callable[..., object] | None
    version: Callable[..., Any] | None
    hint: Callable[..., Any] | None


class Score(NamedTuple):
    """One score function; see `Scores.add`."""

    plugin: str
    scalar: Callable[..., Any] | None
    vector: Callable[..., Any] | None
    reads: Reads
    applies: Callable[..., object] | None
    version: Callable[..., Any] | None
    normalise: Callable[..., Any] | None


class FilterPoint(Protocol):
    """Where filters are registered."""

    filters: list[Filter]


class ScorePoint(Protocol):
    """Where scores are registered."""

    scores: list[Score]


class ScalarPoint(Protocol):
    """An extension point whose functions are not vectorised, such as `node_map`.

    Each entry of `registered` has the attributes `plugin` and `function`.
    """

    registered: list[Any]

    def __bool__(self) -> bool: ...


class ChoicePoint(Protocol):
    """The extension point at which a plugin chooses among the best nodes. It is falsy if no plugin is registered."""

    def __bool__(self) -> bool: ...

    def __call__(self, task: Task, by_score: dict[float, list[object]], /) -> Any: ...


class Rules(Protocol):
    """The six extension points that a search reads; a session has them."""

    @property
    def predicate(self) -> FilterPoint: ...
    @property
    def node_order(self) -> ScorePoint: ...
    @property
    def batch_node_order(self) -> ScorePoint: ...
    @property
    def node_map(self) -> ScalarPoint: ...
    @property
    def node_reduce(self) -> ScalarPoint: ...
    @property
    def best_node(self) -> ChoicePoint: ...
