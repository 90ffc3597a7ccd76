"""The classes of extension points. Each combines the answers of several plugins in its own way.

The module `points` lists the extension points and their classes.
"""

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
"""The votes that a plugin can cast at a `Vote` extension point.

Tiers vote in order. A REJECT decides for no. A tier with a PERMIT and no REJECT decides for yes. If all its plugins
abstain, the next tier votes.
"""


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
    """A plugin's entry in `scheduler.conf`: the plugin's name and the index of its tier.

    `is_enabled(switch)` says whether a switch such as `enableJobOrder` is on for the plugin.
    """

    plugin: str
    tier: int
    is_enabled: Callable[[str], bool]


class CurrentPlugin:
    """Holds the plugin whose `open` method is running, so that extension points know who registers a function."""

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
    """Base class of the yes-or-no extension points at which a plugin can explain its refusal and give a retry hint.

    `bad` is the answer that means a refusal: False at `allocatable`, and True at `overused`. The function that explains
    a refusal is never called during a decision, so it need not be fast.
    """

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
        """Register a plugin's yes-or-no function, with optional functions that describe its refusals.

        - `why(*args)`: returns one sentence, with numbers, that explains the refusal, or a whole `Why`.
        - `hint(*args)`: returns a `RetryHint` that says what must change before the answer can differ. None means that
          the job is retried after any change.
        - `alike(task)`: returns a key. Tasks with the same shape, queue and key must get the same answer from
          `function`.
        - `under(queue, task)`: returns the `Limit`s that refuse the task. A `Limit` says whose pods count, and with
          which resources.

        `why` and `hint` get the same arguments as `function`.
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
        """Whether every registered function has a `hint` function. If not, any change may end a refusal."""
        return all(entry.function in self._hints for entry in self.registered)

    def explainer(self, *args: Any) -> Callable[[], str | Why] | None:
        """Ask the plugins with `args`, and return a function that gives the first refusing plugin's explanation.

        Return None if no plugin refuses, or if that plugin gives no explanations. The returned function may be called
        later, after the job's tentative placements have been undone.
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
    """An extension point at which the plugins vote tier by tier.

    The first REJECT decides for no. A tier with a PERMIT and no REJECT decides for yes. If all plugins abstain, the
    answer is yes.
    """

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
        """Register a function that votes PERMIT, ABSTAIN or REJECT. Set the options that describe the plugin:

        - `unblocks`: when the plugin's vote on a blocked job changes to PERMIT, the plugin itself has the job tried
          again.
        - `on_shortage`: the plugin rejects for lack of resources that evictions could free.
        - `is_limit`: the plugin's rejection counts even if an earlier tier has permitted the job.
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
        """Whether a rejected job could become permitted although none of its retry conditions is met.

        The conditions come from the plugin that rejected the job. A plugin of an earlier tier may change its vote to
        PERMIT and thus overrule that plugin. This goes unnoticed unless the earlier plugin is registered with
        `unblocks`.
        """
        # A limit that unblocks its own jobs cannot be overruled, so its tier does not count.
        registered = [r for r in self.registered if r.plugin not in self._limits or r.plugin not in self._unblocking]
        return any(each.tier != registered[-1].tier and each.plugin not in self._unblocking for each in registered)

    def despite_shortage(self, subject: T) -> bool:
        """Return whether a job would pass the vote if evictions freed enough resources.

        The votes of the plugins that are registered with `on_shortage` are ignored. No other plugin may reject the job.
        """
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
    """An extension point at which only the first tier with a registered plugin is asked.

    The result is True if all plugins of that tier return True. It is False if no plugin is registered.
    """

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
    """An extension point that returns which limit keeps a job from starting, as a `Why`, or None.

    A queue capability that the job would exceed comes first. Otherwise the first plugin that objects gives the answer.
    """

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
