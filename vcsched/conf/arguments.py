"""Arguments of a plugin or an action, read with a type and a default (spec 03 §5).

A value of the wrong type is never an error. The default is used instead, and a warning names the plugin or action, the
key, the value and the default. The same holds for a number outside `least` and `most`.

Reading an argument also declares it. For example, `args.int("binpack.weight", 1, about="Factor of the score.")` tells
`check-conf` and the reference page the argument's type, default and meaning. So a plugin must read all its arguments
when it is created, even arguments that other settings make irrelevant. `unasked` lists the keys that were not read,
which are usually misspelt.
"""

import logging
import math
from collections.abc import Callable, Iterator, Mapping
from typing import Any, NamedTuple, get_args, get_origin, override

import msgspec

from vcsched.conf.duration import parse_duration

log = logging.getLogger(__name__)

# The getters below are called `int`, `str`, … so that plugins read well; these are the types themselves.
_Int = int
_Float = float
_Bool = bool
_Str = str

_TRUE = frozenset({"1", "t", "T", "TRUE", "true", "True"})
_FALSE = frozenset({"0", "f", "F", "FALSE", "false", "False"})
_INT64 = range(-(2**63), 2**63)
_GO_DURATIONS = frozenset({"extender.httpTimeout"})  # Volcano reads these too, so they have no days
_TYPE_NAMES: dict[Any, str] = {int: "integer", float: "number", str: "string", bool: "boolean", list: "list"}


class Argument(NamedTuple):
    """The declaration of one argument of a plugin or an action, for `check-conf` and the manual.

    For an argument in a nested map (`Arguments.section`), `key` has the form `section: key`.
    """

    key: str
    type: str
    default: Any
    about: str

    @property
    def shown_default(self) -> str:
        """The default as it would be written in a configuration; "" if there is none."""
        if self.default is None or self.default in ("", [], {}):
            return ""
        return self.default if isinstance(self.default, str) else msgspec.json.encode(self.default).decode()


def _log_warning(_key: str, sentence: str) -> None:
    log.warning("%s", sentence)


class Arguments(Mapping[str, Any]):
    """The `arguments` of a plugin or an action; `owner` names it in warnings, as in `plugin binpack`.

    Read values with typed getters such as `int` and `duration_s`. An invalid value gives a warning and the default.
    Each warning is passed to `report(key, sentence)`, which by default logs it.
    """

    __slots__ = ("_asked", "_declared", "_report", "_sections", "_values", "owner")

    def __init__(
        self,
        values: Mapping[_Str, Any] | None = None,
        owner: _Str = "arguments",
        report: Callable[[_Str, _Str], object] = _log_warning,
    ) -> None:
        self._values = dict(values or {})
        self._asked: set[_Str] = set()
        self._declared: dict[_Str, Argument] = {}
        self._sections: dict[_Str, Arguments] = {}
        self.owner = owner
        self._report = report

    @override
    def __getitem__(self, key: _Str) -> Any:
        self._asked.add(key)
        return self._values[key]

    @override
    def __iter__(self) -> Iterator[_Str]:
        return iter(self._values)

    @override
    def __len__(self) -> _Int:
        return len(self._values)

    @override
    def __eq__(self, other: object) -> _Bool:
        return isinstance(other, Arguments) and self._values == other._values

    __hash__ = None  # type: ignore[assignment]

    @override
    def __repr__(self) -> _Str:
        return f"Arguments({self._values!r}, {self.owner!r})"

    def reported_to(self, report: Callable[[_Str, _Str], object]) -> Arguments:
        """Return a copy that sends its warnings to `report`, and in which no key has been read yet."""
        return Arguments(self._values, self.owner, report)

    def unasked(self) -> tuple[_Str, ...]:
        """Return the configured keys that nothing has read so far, which are probably misspelt.

        The keys of nested sections come last, as `section: key`.
        """
        inner = [f"{name}: {key}" for name, section in self._sections.items() for key in section.unasked()]
        return (*(key for key in self._values if key not in self._asked), *inner)

    def asked(self) -> tuple[_Str, ...]:
        """Return the sorted keys that have been read so far, whether or not the configuration sets them."""
        inner = [f"{name}: {key}" for name, section in self._sections.items() for key in section.asked()]
        return tuple(sorted([*self._asked, *inner]))

    def declared(self) -> tuple[Argument, ...]:
        """Return the declarations of the arguments that have been read or declared so far, in that order.

        The arguments of nested sections come last.
        """
        inner = [
            each._replace(key=f"{name}: {each.key}")
            for name, section in self._sections.items()
            for each in section.declared()
        ]
        return (*self._declared.values(), *inner)

    def declare(self, key: _Str, kind: _Str, default: Any, about: _Str) -> None:
        """Record an argument's type, default and meaning, for `check-conf` and the manual.

        The typed getters do this themselves. Call it for an argument that is read in another way, or for a family of
        keys such as `binpack.resources.<name>`.
        """
        if about or key not in self._declared:
            self._declared[key] = Argument(key, kind, default, about)

    def section(self, key: _Str) -> Arguments:
        """Return the map under a key as nested `Arguments`. Any other value gives a warning and counts as an
        empty map.
        """
        value = self.get(key)
        if value is not None and not (isinstance(value, Mapping) and all(isinstance(name, _Str) for name in value)):
            value = self.unusable(key, value, "a map of names to values", {})
        section = Arguments(value, f"{self.owner}, {key}", lambda _, sentence: self._report(key, sentence))
        self._sections[key] = section
        return section

    def int(
        self, key: _Str, default: _Int, *, about: _Str = "", least: _Float = -math.inf, most: _Float = math.inf
    ) -> _Int:
        """Return an integer argument of at most 64 bits. A float, a quoted number or a value out of range gives a
        warning and the default.
        """
        wanted = f"integer{_range(least, most)}"
        self.declare(key, wanted, default, about)
        value = self.get(key, default)
        if type(value) is _Int and value in _INT64 and least <= value <= most:
            return value
        return self.unusable(key, value, f"an {wanted}", default)

    def float(
        self, key: _Str, default: _Float, *, about: _Str = "", least: _Float = -math.inf, most: _Float = math.inf
    ) -> _Float:
        """Return a numeric argument as a float. Any other value, or one out of range, gives a warning and the
        default.
        """
        limits = _range(least, most)
        self.declare(key, f"number{limits}", default, about)
        value = self.get(key, default)
        if type(value) in (_Int, _Float) and (not limits or (least <= value <= most and abs(value) != math.inf)):
            return _Float(value)
        return self.unusable(key, value, f"a number{limits}", default)

    def bool(self, key: _Str, default: _Bool, *, about: _Str = "") -> _Bool:
        """Return a boolean argument. Strings that Go parses as booleans (`"true"`, `"1"`, `"F"`, …) are
        accepted too.
        """
        self.declare(key, "boolean", default, about)
        value = self.get(key, default)
        if isinstance(value, _Bool):
            return value
        if isinstance(value, _Str) and value in _TRUE | _FALSE:
            return value in _TRUE
        return self.unusable(key, value, "a boolean", default)

    def str(self, key: _Str, default: _Str = "", *, about: _Str = "") -> _Str:
        """Return a string argument. A number or boolean gives a warning and the default."""
        self.declare(key, "string", default, about)
        value = self.get(key, default)
        if isinstance(value, _Str):
            return value
        return self.unusable(key, value, "a string", default)

    def names(self, key: _Str, *, about: _Str = "") -> tuple[_Str, ...]:
        """Return an argument that lists names, as a YAML list or as a comma-separated string. The default is empty."""
        self.declare(key, "names", "", about)
        value = self.get(key)
        listed = value.split(",") if isinstance(value, _Str) else [] if value is None else value
        if not isinstance(listed, list) or not all(isinstance(name, _Str) for name in listed):
            listed = self.unusable(key, value, "a list of names, or names with commas between them", [])
        return tuple(dict.fromkeys(name.strip() for name in listed if name.strip()))

    def duration_s(self, key: _Str, default: _Str, *, about: _Str = "", may_be_zero: _Bool = False) -> _Float:
        """Return a duration argument in seconds. Both the value and `default` are written like `5m` or `1d12h`. It must
        be positive, or with `may_be_zero` at least 0.
        """
        self.declare(key, "duration", default, about)
        text = self.get(key, default)
        try:
            seconds = parse_duration(text, with_days=key not in _GO_DURATIONS) if isinstance(text, _Str) else -1.0
        except ValueError:
            seconds = -1.0
        if seconds > 0 or (may_be_zero and seconds == 0):
            return seconds
        return parse_duration(self.unusable(key, text, "a duration such as 5m", default), with_days=True)

    def typed[T](self, key: _Str, shape: type[T], default: T, *, about: _Str = "") -> T:
        """Return an argument converted to the type `shape`, which may be a list, map, struct or number.

        - Integers and floats are converted to each other; a float is truncated.
        - The field names of a struct are matched without regard to case.
        - Nothing is converted to or from text.
        """
        self.declare(key, _TYPE_NAMES.get(get_origin(shape) or shape, "map"), default, about)
        value = self.get(key, default)
        if key not in self._values:
            return default
        try:
            converted: T = _convert(value, shape)
        except (TypeError, ValueError, OverflowError) as error:
            return self.unusable(key, value, f"a usable value ({error})", default)
        return converted

    def silent(self, key: _Str, instead: _Str) -> None:
        """Declare an argument that Volcano reads and vcsched ignores, and warn if it is set. `instead` says what
        vcsched does.
        """
        self.declare(key, "any", None, f"Accepted without effect: {instead}.")
        if key in self:
            self._report(key, f"{self.owner}: argument {key} has no effect: {instead}")

    def unusable[T](self, key: _Str, value: Any, wanted: _Str, default: T) -> T:
        """Warn that the argument `key` has an invalid `value`, and return `default`.

        `wanted` says what is allowed, such as "at least 1.0".
        """
        self._report(key, f"{self.owner}: argument {key} is {value!r}, not {wanted}; the default {default!r} is used")
        return default


def _range(least: float, most: float) -> str:
    """Return words for a number's limits, such as " from 0 to 100", to append to its type. Return "" without limits."""
    if most != math.inf:
        return f" of at most {most:g}" if least == -math.inf else f" from {least:g} to {most:g}"
    return "" if least == -math.inf else f" of at least {least:g}"


def _convert(value: Any, shape: Any) -> Any:
    origin, inner = get_origin(shape), get_args(shape)
    if shape in (int, float) and type(value) in (int, float):
        return shape(value)
    if origin is list and isinstance(value, list):
        return [_convert(item, inner[0]) for item in value]
    if origin is dict and isinstance(value, dict):
        return {_convert(key, inner[0]): _convert(item, inner[1]) for key, item in value.items()}
    if isinstance(shape, type) and issubclass(shape, msgspec.Struct) and isinstance(value, dict):
        given = {str(key).lower(): item for key, item in value.items()}
        fields = msgspec.structs.fields(shape)
        return msgspec.convert(
            {
                field.encode_name: _convert(given[field.encode_name.lower()], field.type)
                for field in fields
                if field.encode_name.lower() in given
            },
            shape,
        )
    return msgspec.convert(value, shape)
