"""The input and output types that the translations of all systems share."""

from collections import Counter
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from difflib import get_close_matches
from fractions import Fraction
from typing import Any, NamedTuple, override

import click
import msgspec

from vcsched.kube.nesting import without_nulls
from vcsched.model.amounts.quantity import QuantityError, exact

Obj = dict[str, Any]
Quantity = str | int | float
Amounts = dict[str, Fraction]


class InputError(click.ClickException):
    """Input that cannot be read or translated."""

    exit_code = 2


class Source(NamedTuple):
    """One object of the old system. A configuration file outside a ConfigMap has the kind "file"."""

    group: str
    kind: str
    namespace: str
    name: str
    body: Obj

    @override
    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}/{self.name}" if self.namespace else f"{self.kind} {self.name}"

    def read[T](self, shape: type[T], *path: str) -> T:
        """Convert the field at `path` to the type `shape`, and return it.

        Raises `InputError`, which names the field.
        """
        return convert(self.at(*path) or {}, shape, f"{self}: {'.'.join(path)}")

    def at(self, *path: str) -> Any:
        """Return the raw value at `path`, or None."""
        value: Any = self.body
        for key in path:
            value = value.get(key) if isinstance(value, dict) else None
        return value

    def pod_field(self, *path: str) -> Any:
        """Return a field of the object if it is a pod, or else of its pod template."""
        return self.at(*path) if self.kind == "Pod" else self.at("spec", "template", *path)


class Difference(NamedTuple):
    """Something that behaves differently after the migration, or needs a change by hand."""

    about: str
    text: str


@dataclass(slots=True)
class Migration:
    """The result of translating one system's objects: what to apply, and what will behave differently.

    `configuration` is the text of scheduler.conf, or "" if there is none.
    """

    queues: list[Obj] = field(default_factory=list)
    priority_classes: list[Obj] = field(default_factory=list)
    configuration: str = ""
    values: Obj = field(default_factory=dict)  # for `custom` of the chart
    differences: list[Difference] = field(default_factory=list)

    def note(self, about: object, text: str) -> None:
        """Record a difference."""
        self.differences.append(Difference(str(about), text))

    def note_dropped(self, about: object, fields: Obj, handled: Collection[str], advice: Mapping[str, str]) -> None:
        """Record a difference for each of an object's `fields` that is set but is not in `handled`.

        This also reports fields that a newer version of the old system has added. `advice` has extra text by field
        name.
        """
        for name, value in fields.items():
            if name not in handled and value:
                self.note(about, f"{name} is not carried over" + (f": {advice[name]}" if name in advice else ""))

    def note_unknown(self, sources: Iterable[Source], group: str, known: Collection[str]) -> None:
        """Record every object of an API group whose kind is not `known`, with the kind that may have been meant."""
        for source in sources:
            if source.group == group and source.kind not in known:
                meant = "".join(f"; did you mean {kind}?" for kind in get_close_matches(source.kind, known, 1, 0.75))
                self.note(source, f"is of a kind that is not translated{meant}")

    def note_workloads(self, sources: Iterable[Source], matches: Callable[[Source], object], text: str) -> None:
        """Record one difference for all workloads that match, with their number by kind."""
        self.note_kinds((source.kind for source in sources if matches(source)), text)

    def note_kinds(self, kinds: Iterable[str], text: str) -> None:
        """Record one difference for some workloads, headed by their counts, such as "3 Jobs, 1 Pod".

        `kinds` has the kind of each workload. Nothing is recorded if it is empty.
        """
        if counts := Counter(kinds):
            self.note(", ".join(f"{n:,} {kind}{'s' * (n > 1)}" for kind, n in sorted(counts.items())), text)


def convert[T](value: Any, shape: type[T], where: str) -> T:
    """Convert plain data to the type `shape`. Nulls count as absent. Raises `InputError`."""
    try:
        return msgspec.convert(without_nulls(value), shape, strict=False)
    except msgspec.ValidationError as error:
        raise InputError(f"{where}: {error}") from None


def amount(quantity: Quantity, where: str) -> Fraction:
    """Parse a Kubernetes quantity. Raises `InputError`, which mentions `where`, if it is invalid or negative."""
    try:
        value = exact(quantity)
    except QuantityError as error:
        raise InputError(f"{where}: {error}") from None
    if value < 0:
        raise InputError(f"{where} is {quantity}; it must be 0 or more")
    return value


def of_kind(sources: Iterable[Source], group: str, kind: str) -> list[Source]:
    """Return the objects of one kind, by namespace and name."""
    return sorted((each for each in sources if (each.group, each.kind) == (group, kind)), key=lambda each: each[:4])


def configuration(*, preempt: bool, reclaim: bool) -> str:
    """Return a scheduler.conf for a cluster that migrates from Kueue, KAI or YuniKorn.

    It is the shipped configuration with a tree of queues (the `capacity` plugin), and with the actions `preempt` and
    `reclaim` as requested. The `gang` plugin does not protect running gangs from eviction, since those systems evict
    whole jobs.
    """
    actions = ["enqueue", "allocate", *["preempt"] * preempt, *["reclaim"] * reclaim, "backfill"]
    return f"""\
actions: "{", ".join(actions)}"
compatibility:
  unresolvedTopology: pend
tiers:
- plugins:
  - name: priority
  - name: gang
    enablePreemptable: false
    enableReclaimable: false
  - name: conformance
  - name: reservation
- plugins:
  - name: overcommit
  - name: resourcequota
  - name: drf
    enablePreemptable: false
  - name: predicates
  - name: capacity
    enableHierarchy: true
  - name: nodeorder
  - name: binpack
  - name: fragmentation
  - name: network-topology-aware
"""
