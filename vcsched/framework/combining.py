"""The ways to combine the answers of several plugins; `points` says which point uses which."""

from collections.abc import Callable, Hashable
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, Any, ClassVar, Final, NamedTuple, Protocol, override

if TYPE_CHECKING:
    from vcsched.model.waiting.blocked import RetryHint
    from vcsched.model.waiting.notes import Why


PERMIT: Final = 1
ABSTAIN: Final = 0
REJECT: Final = -1
"""Votes. One REJECT ends the vote with no; a tier with a PERMIT ends it with yes; otherwise the next tier votes."""


class Named(Protocol):
    """Anything that can register functions at an extension point, such as a plugin."""

    @property
    def name(self) -> str:
        """The plugin's name, as messages show it."""


class FaultLog(Protocol):
    """Receives the errors that plugins raise."""

    def caught(self, error: BaseException, consequence: str, plugin: str = "") -> str: ...


@dataclass(slots=True)
class Registered:
    """A function that a plugin has registered at an extension point, with the plugin's name and tier."""

    plugin: str
    tier: int
    function: Any


class Opening(NamedTuple):
    """The plugin entry of the configuration that is being opened: its name, its tier, and a test of its switches."""

    plugin: str
    tier: int
    is_enabled: Callable[[str], bool]


class CurrentPlugin:
    """Tells all extension points which plugin entry is being opened, and so is registering functions."""

    def __init__(self) -> None:
        self.opening: Opening | None = None
        self.faults: FaultLog | None = None


class Point[F: Callable[..., Any]]:
    """Base class of extension points: the registered functions in tier order."""

    def __init__(self, turn: CurrentPlugin, *switches: str) -> None:
        self._turn = turn
        self._switches = switches
        self.registered: list[Registered] = []
        self.functions: list[Any] = []  # only the functions, for speed at points that every placement calls

    def add(self, plugin: Named, function: F) -> None:
        """Register a plugin's function at this extension point. It replaces an earlier one of the same plugin."""
        opening = self._opening(plugin)
        if opening is None:
            return
        self.registered = [r for r in self.registered if r.plugin != opening.plugin]
        self.registered.append(Registered(opening.plugin, opening.tier, function))
        self.functions = [r.function for r in self.registered]

    def _opening(self, plugin: Named) -> Opening | None:
        opening = self._turn.opening
        if opening is None:
            raise RuntimeError(f"plugin {plugin.name}: functions are registered in open(), not later")
        if self._switches and not any(opening.is_enabled(s) for s in self._switches):
            return None
        return opening

    def __bool__(self) -> bool:
        return bool(self.registered)


class Explained(Point[Callable[..., bool]]):
    """A yes-or-no point whose refusals come with an explanation and a retry hint. `bad` is the answer that refuses. A
    plugin's `why` is called only after its refusal and never during a decision, so it need not be fast."""

    bad: ClassVar[bool]

    def __init__(self, turn: CurrentPlugin, *switches: str) -> None:
        super().__init__(turn, *switches)
        self._whys: dict[Callable[..., bool], Callable[..., str | Why]] = {}
        self._hints: dict[Callable[..., bool], Callable[..., RetryHint | None]] = {}
        self.alike: dict[str, Callable[..., Hashable]] = {}  # by plugin
        self.under: dict[str, Callable[..., Any]] = {}

    @override
    def add(
        self,
        plugin: Named,
        function: Callable[..., bool],
        why: Callable[..., str | Why] | None = None,
        hint: Callable[..., RetryHint | None] | None = None,
        alike: Callable[..., Hashable] | None = None,
        under: Callable[..., Any] | None = None,
    ) -> None:
        """Register a function, with optional functions that describe its refusals.

        - `why(*args)`: returns one sentence, with numbers, that explains the refusal, or a whole `Why`.
        - `hint(*args)`: returns a `RetryHint` that says what must change before the answer can differ, or None if any
          change may do.
        - `alike(task)`: returns a key. Tasks with the same shape, queue and key get the same answer.
        - `under(queue, task)`: returns the `Limit`s that refuse the task. A `Limit` says whose pods count, and with
          which resources.
        """
        super().add(plugin, function)
        if why is not None:
            self._whys[function] = why
        if hint is not None:
            self._hints[function] = hint
        if alike is not None:
            self.alike[plugin.name] = alike
        if under is not None:
            self.under[plugin.name] = under

    @property
    def all_give_hints(self) -> bool:
        """Whether every registered function gives retry hints. A function without hints may depend on anything."""
        return all(entry.function in self._hints for entry in self.registered)

    def speaker(self, *args: Any) -> Callable[[], str | Why] | None:
        """Return a function that explains the refusal of the first plugin that refuses.

        Return None if that plugin gives no explanations. The returned function may be called later, after the attempt
        has been undone.
        """
        for entry in self.registered:
            if bool(entry.function(*args)) is self.bad:
                why = self._whys.get(entry.function)
                return partial(why, *args) if why is not None else None
        return None

    def hint(self, *args: Any) -> RetryHint | None:
        """Return the retry hint of the first plugin that refuses, or None if it gives none."""
        for entry in self.registered:
            if bool(entry.function(*args)) is self.bad:
                hint = self._hints.get(entry.function)
                return hint(*args) if hint is not None else None
        return None


class All(Explained):
    """An extension point that returns True unless a plugin returns False."""

    bad = False

    def __call__(self, *args: Any) -> bool:
        for function in self.functions:  # noqa: SIM110 (asked for every placement: a loop costs half of all())
            if not function(*args):
                return False
        return True


class AnyOf(Explained):
    """An extension point that returns True if any plugin returns True."""

    bad = True

    def __call__(self, *args: Any) -> bool:
        for function in self.functions:  # noqa: SIM110 (asked for every turn of a queue)
            if function(*args):
                return True
        return False


class Vote[T](Point[Callable[[T], int]]):
    """An extension point that votes tier by tier: a REJECT means no, else a PERMIT means yes. The default is yes."""

    def __init__(self, turn: CurrentPlugin, *switches: str) -> None:
        super().__init__(turn, *switches)
        self._unblocking: set[str] = set()  # names of plugins
        self._on_shortage: set[str] = set()
        self._limits: set[str] = set()
        self._overruling: set[str] = set()

    @override
    def add(
        self,
        plugin: Named,
        function: Callable[[T], int],
        *,
        unblocks: bool = False,
        on_shortage: bool = False,
        is_limit: bool = False,
        overrules_shortage: bool = False,
    ) -> None:
        """Register a function that votes PERMIT, ABSTAIN or REJECT.

        - `unblocks`: the plugin itself unblocks a job when the plugin starts to permit the job.
        - `on_shortage`: the plugin rejects for lack of resources that evictions could free.
        - `is_limit`: no earlier tier may overrule the plugin's rejection.
        - `overrules_shortage`: the plugin's permit counts even if a plugin of any tier rejects for lack of resources.
        """
        super().add(plugin, function)
        if overrules_shortage:
            self._overruling.add(plugin.name)
        if is_limit:
            self._limits.add(plugin.name)
        if on_shortage:
            self._on_shortage.add(plugin.name)
        if unblocks:
            self._unblocking.add(plugin.name)

    @property
    def may_be_overruled(self) -> bool:
        """Whether a plugin of an earlier tier could start to permit a rejected job without triggering the job's
        retry.
        """
        # A limit that unblocks its own jobs cannot be overruled, so its tier does not count.
        registered = [r for r in self.registered if r.plugin not in self._limits or r.plugin not in self._unblocking]
        return any(each.tier != registered[-1].tier and each.plugin not in self._unblocking for each in registered)

    def despite_shortage(self, subject: T) -> bool:
        """Return whether no plugin rejects the subject, ignoring the plugins registered with `on_shortage`."""
        return not any(
            each.plugin not in self._on_shortage and each.function(subject) < ABSTAIN for each in self.registered
        )

    def overrules_shortage(self, subject: T) -> bool:
        """Return whether a plugin that is registered with `overrules_shortage` permits the subject."""
        return any(each.plugin in self._overruling and each.function(subject) >= PERMIT for each in self.registered)

    def within_limits(self, subject: T) -> bool:
        """Return whether no plugin that is registered with `is_limit` rejects the subject."""
        return not any(each.plugin in self._limits and each.function(subject) < ABSTAIN for each in self.registered)

    def __call__(self, subject: T) -> bool:
        permitted = False
        tier = -1
        for entry in self.registered:
            if entry.tier != tier:
                if permitted:
                    return not self._limits or self.within_limits(subject)
                tier = entry.tier
            vote = entry.function(subject)
            if vote < ABSTAIN:
                return False
            if vote >= PERMIT:
                permitted = True
        return True


class TierAll[T](Point[Callable[[T], bool]]):
    """An extension point that is True if all plugins of its first non-empty tier say so; False without plugins."""

    def __call__(self, subject: T) -> bool:
        for entry in self.registered:
            if entry.tier != self.registered[0].tier:
                break
            if not entry.function(subject):
                return False
        return bool(self.registered)


class FirstFailure(Point[Callable[..., Any]]):
    """An extension point that returns the first answer that is not None, in plugin order."""

    def __call__(self, *args: Any) -> Any:
        for function in self.functions:
            answer = function(*args)
            if answer is not None:
                return answer
        return None


class FirstLimit(FirstFailure):
    """An extension point that returns the first exceeded queue capability, or else the first plugin's objection."""

    def __init__(self, turn: CurrentPlugin) -> None:
        super().__init__(turn)
        self.over_capabilities: Callable[..., list[Why]] | None = None

    @override
    def __call__(self, *args: Any) -> Any:
        exceeded = [] if self.over_capabilities is None else self.over_capabilities(*args)
        return exceeded[0] if exceeded else self.of_plugins(*args)

    def of_plugins(self, *args: Any) -> Any:
        return super().__call__(*args)


class FirstObjection[T](Point[Callable[[T], Any]]):
    """An extension point that returns the first answer about a job or task that is not None. Unlike `FirstFailure` it
    takes one argument, because passing `*args` costs more than most plugin functions."""

    def __call__(self, subject: T) -> Any:
        for function in self.functions:
            answer = function(subject)
            if answer is not None:
                return answer
        return None


class First(Point[Callable[..., Any]]):
    """An extension point that returns the answer of the first registered plugin, or None without plugins."""

    def __call__(self, *args: Any) -> Any:
        return self.registered[0].function(*args) if self.registered else None


FirstAnswer = FirstFailure  # the same loop; here the answer is a result and not a failure


class Each(Point[Callable[..., Any]]):
    """An extension point that calls every plugin and returns the list of their answers."""

    def __call__(self, *args: Any) -> list[Any]:
        return [function(*args) for function in self.functions]


class AnyTest[T](Point[Callable[[T], bool]]):
    """An extension point that is True if any function says so. A plugin may register several functions."""

    @override
    def add(self, plugin: Named, function: Callable[[T], bool]) -> None:
        if (opening := self._opening(plugin)) is not None:
            self.registered.append(Registered(opening.plugin, opening.tier, function))
            self.functions.append(function)

    def __call__(self, subject: T) -> bool:
        for function in self.functions:  # noqa: SIM110 (asked for every pod: a loop costs half of any())
            if function(subject):
                return True
        return False
