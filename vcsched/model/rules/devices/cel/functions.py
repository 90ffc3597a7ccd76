"""Python implementations of the functions that Kubernetes adds to CEL, such as `quantity` and `semver`.

Some standard functions are here too, because the module `rewriting` replaces the runtime's versions of them.

The runtime does not let Python define new CEL types. So quantities and versions are represented as bytes. The bytes are
in a canonical form, so that `==` gives the right answer. The first byte tells a quantity from a version.
"""

import re
from collections.abc import Callable
from functools import lru_cache, partial
from itertools import pairwise
from math import ceil, floor
from typing import Any

import re2
from cel_expr_python import cel

from vcsched.kube.objects import Quantity
from vcsched.model.amounts.quantity import MAX_INT, MIN_INT, exact
from vcsched.model.rules.devices.cel import formats
from vcsched.model.rules.devices.cel.cost import CALLBACK, MOST, Meter
from vcsched.model.rules.devices.cel.formats import accepts, address, network, url

_QUANTITY, _VERSION = b"q", b"v"
_ONE = 10**9
_NUMBER, _WORD = r"0|[1-9]\d*", r"(?:0|[1-9]\d*|\d*[A-Za-z-][0-9A-Za-z-]*)"
_SEMVER = re.compile(rf"((?:{_NUMBER})(?:\.(?:{_NUMBER})){{2}}(?:-{_WORD}(?:\.{_WORD})*)?)(?:\+[0-9A-Za-z.-]+)?")
_LONGEST_VERSION = 256

METER = Meter()
"""The cost of the evaluation that is running."""


# ---------------------------------------------------------------- quantities


@lru_cache(maxsize=1024)
def quantity(value: Quantity) -> bytes:
    """Return the CEL value of a quantity, which is rounded away from zero to billionths. Raises `ValueError`."""
    number = exact(value) * _ONE
    return _of_number(ceil(number) if number > 0 else floor(number))


def _of_number(billionths: int) -> bytes:
    return _QUANTITY + b"%x" % billionths


def _number(value: bytes | int) -> int:
    if isinstance(value, int):
        return value * _ONE
    if not value.startswith(_QUANTITY):
        raise ValueError("no such overload: a quantity is expected")
    return int(value[1:], 16)


def _is_integer(value: bytes) -> bool:
    number, rest = divmod(_number(value), _ONE)
    return not rest and MIN_INT <= number <= MAX_INT


def _as_integer(value: bytes) -> int:
    if not _is_integer(value):
        raise ValueError("cannot convert value to integer")
    return _number(value) // _ONE


# ---------------------------------------------------------------- versions


def semver(text: str, normalize: bool = False) -> bytes:
    """Return the CEL value of a semantic version, without its build metadata. Raises `ValueError`."""
    if normalize:
        parts = text.removeprefix("v").split(".", 2)
        text = ".".join(re.sub(r"^0+(?=\d)", "", part) for part in [*parts, "0", "0"][:3])
    found = _SEMVER.fullmatch(text) if len(text) <= _LONGEST_VERSION else None
    if found is None:
        raise ValueError(f"{text[:40]!r} is not a semantic version")
    return _VERSION + found[1].encode()


def _precedence(value: bytes) -> tuple[Any, ...]:
    """Return the sort key of a semantic version: major, minor and patch, followed by items that order pre-releases."""
    if not value.startswith(_VERSION):
        raise ValueError("no such overload: a version is expected")
    release, _, pre = value[1:].decode().partition("-")
    words = [(0, int(word), "") if word.isdigit() else (1, 0, word) for word in pre.split(".")] if pre else []
    return *map(int, release.split(".")), not pre, words


def _compare(a: bytes, b: bytes) -> int:
    key: Callable[[bytes], Any] = _precedence if a.startswith(_VERSION) else _number
    return int(key(a) > key(b)) - int(key(a) < key(b))


# ---------------------------------------------------------------- regular expressions


@lru_cache(maxsize=128)
def _regex(pattern: str) -> Any:
    options = re2.Options()
    options.log_errors = False
    return re2.compile(pattern, options)


def _find_all(text: str, pattern: str, limit: int = -1) -> list[str]:
    """Return the matches of `pattern` in `text`.

    The cost of compiling the pattern is added to `METER` on every call, even if the compiled pattern is cached. So the
    cost of an expression does not depend on what was evaluated before.
    """
    METER.spend(len(pattern))
    try:
        regex = _regex(pattern)
    except re2.error:
        METER.spend(MOST // 5)  # a pattern that is too large fails only after much work
        raise ValueError(f"{pattern[:40]!r} is not a valid regular expression") from None
    search = CALLBACK + regex.programsize * (len(text) // 8 + 1)
    METER.spend(16 * regex.programsize + search)
    matches: list[str] = []
    end = -1
    for found in regex.finditer(text) if limit else ():
        if found.end() != end:  # Go skips an empty match that follows another match
            matches.append(found.group())
        if len(matches) == limit:
            break
        end = found.end()
        METER.spend(search)
    return matches


# ---------------------------------------------------------------- lists and maps


def _index(arguments: list[Any], *, is_last: bool) -> int:
    whole, part = arguments
    if isinstance(whole, str):
        return whole.rfind(part) if is_last else whole.find(part)
    places = [place for place, each in enumerate(whole) if each == part]
    return places[-1 if is_last else 0] if places else -1


def _inserted(arguments: list[Any]) -> dict[Any, Any]:
    """Implement CEL's `@mapInsert`: return a copy of a map with more entries.

    `arguments` is either [map, key, value] or [map, another map]. Raises `ValueError` if a key exists already.
    """
    known: dict[Any, Any] = arguments[0]
    further = arguments[1] if len(arguments) == 2 else {arguments[1]: arguments[2]}
    if not known.keys().isdisjoint(further):
        raise ValueError("insert failed: the key already exists")
    return {**known, **further}


# ---------------------------------------------------------------- the declarations


def _functions() -> dict[str, tuple[cel.Type, list[list[cel.Type]], Callable[..., Any]]]:
    t = cel.Type
    text, opaque, whole, truth, items = t.STRING, t.BYTES, t.INT, t.BOOL, t.LIST
    return {
        "quantity": (opaque, [[text]], quantity),
        "isQuantity": (truth, [[text]], accepts(exact)),
        "sign": (whole, [[opaque]], lambda a: _compare(a, quantity(0))),
        ".isInteger": (truth, [[opaque]], _is_integer),
        ".asInteger": (whole, [[opaque]], _as_integer),
        ".asApproximateFloat": (t.DOUBLE, [[opaque]], lambda a: _number(a) / _ONE),
        ".add": (opaque, [[opaque, opaque], [opaque, whole]], lambda a, b: _of_number(_number(a) + _number(b))),
        ".sub": (opaque, [[opaque, opaque], [opaque, whole]], lambda a, b: _of_number(_number(a) - _number(b))),
        ".compareTo": (whole, [[opaque, opaque]], _compare),
        ".isGreaterThan": (truth, [[opaque, opaque]], lambda a, b: _compare(a, b) > 0),
        ".isLessThan": (truth, [[opaque, opaque]], lambda a, b: _compare(a, b) < 0),
        "semver": (opaque, [[text], [text, truth]], semver),
        "isSemver": (truth, [[text], [text, truth]], accepts(semver)),
        ".major": (whole, [[opaque]], lambda a: _precedence(a)[0]),
        ".minor": (whole, [[opaque]], lambda a: _precedence(a)[1]),
        ".patch": (whole, [[opaque]], lambda a: _precedence(a)[2]),
        ".find": (text, [[text, text]], lambda a, b: "".join(_find_all(a, b, 1))),
        ".findAll": (t.List(text), [[text, text], [text, text, whole]], _find_all),
        ".isSorted": (truth, [[items]], lambda values: all(a <= b for a, b in pairwise(values))),
        ".sum": (t.DYN, [[items]], sum),
        ".min": (t.DYN, [[items]], min),
        ".max": (t.DYN, [[items]], max),
        "@matches": (truth, [[items]], lambda both: bool(_find_all(both[0], both[1], 1))),
        "@indexOf": (whole, [[items]], partial(_index, is_last=False)),
        "@lastIndexOf": (whole, [[items]], partial(_index, is_last=True)),
        "@cel.@mapInsert": (t.MAP, [[items]], _inserted),
        "ip": (opaque, [[text]], lambda a: str(address(a)).encode()),
        "isIP": (truth, [[text]], accepts(address)),
        "ip.isCanonical": (truth, [[text]], lambda a: str(address(a)) == a),
        ".family": (whole, [[opaque]], lambda a: address(a).version),
        ".isUnspecified": (truth, [[opaque]], lambda a: address(a).is_unspecified),
        ".isLoopback": (truth, [[opaque]], lambda a: address(a).is_loopback),
        ".isLinkLocalUnicast": (truth, [[opaque]], lambda a: address(a).is_link_local),
        ".isLinkLocalMulticast": (truth, [[opaque]], formats.is_link_local_multicast),
        ".isGlobalUnicast": (truth, [[opaque]], formats.is_global_unicast),
        "cidr": (opaque, [[text]], formats.cidr),
        "isCIDR": (truth, [[text]], accepts(formats.cidr)),
        ".containsIP": (truth, [[opaque, opaque], [opaque, text]], lambda a, b: address(b) in network(a)),
        ".containsCIDR": (truth, [[opaque, opaque], [opaque, text]], formats.contains_cidr),
        ".ip": (opaque, [[opaque]], lambda a: a.partition(b"/")[0]),
        ".masked": (opaque, [[opaque]], lambda a: str(network(a)).encode()),
        ".prefixLength": (whole, [[opaque]], lambda a: network(a).prefixlen),
        "url": (opaque, [[text]], lambda a: url(a) and a.encode()),
        "isURL": (truth, [[text]], accepts(url)),
        ".getScheme": (text, [[opaque]], lambda a: url(a).scheme),
        ".getHost": (text, [[opaque]], lambda a: url(a).netloc),
        ".getHostname": (text, [[opaque]], lambda a: formats.host_and_port(a)[0]),
        ".getPort": (text, [[opaque]], lambda a: formats.host_and_port(a)[1]),
        ".getEscapedPath": (text, [[opaque]], formats.escaped_path),
        ".getQuery": (t.Map(text, t.List(text)), [[opaque]], formats.query),
        **{f"format.{name}": (opaque, [[]], name.encode) for name in formats.FORMATS},
        "format.named": (t.DYN, [[text]], lambda a: a.encode() if a in formats.FORMATS else None),
        ".validate": (t.DYN, [[opaque, text]], formats.violations),
    }


FUNCTIONS = _functions()
"""The CEL functions by name, each with its result type, the parameters of each overload, and its implementation. A
leading dot marks a method.
"""
