"""A form: what a pod requires of a node, without its labels. A shape: a form, and what depends on other objects.

Pods of one template share a form, so a filter or score is computed once for all of them. Labels are not part of it,
since every pod of a job controller has a unique index label; which of the selectors in use they match is the second
part of a shape (docs/design.md#shapes). The third is what its claims need, since each pod may have claims of its own.
"""

from collections.abc import Callable, Hashable
from typing import TYPE_CHECKING, Any, Final

from mypy_extensions import mypyc_attr

from vcsched.model.health import UNEXPOSED
from vcsched.model.rules.pinned_cpus import Wanted
from vcsched.model.rules.sharing.limits import Limits

if TYPE_CHECKING:
    from vcsched.kube.objects import PodSpec
    from vcsched.model.rules.devices.claims import DeviceNeed
    from vcsched.model.rules.volumes.needs import Need
    from vcsched.model.task import Request


VOLUMES: Final = "volumes"
DEVICES: Final = "devices"
"""The kinds of held resources whose needs a shape has as attributes."""


@mypyc_attr(weakrefs=True)
class Form:
    """What a pod's spec asks of a node. Interned; identity is equality. `spec` is the pod spec of the first pod seen
    with this form.

    `extra` holds what enabled plugins declared with `shape_key`; `pinned` is what of it is about CPUs that the kubelet
    pins, None for most pods. `limits` is what of it device plugins read. `needs_unbuilt` is always "".
    If devices count in `request`, `asked` is the form without them.
    Plugins keep compiled rules here with `compiled`, so a rule is parsed once per form.
    """

    def __init__(self, namespace: str, request: Request, spec: PodSpec, extra: tuple[Hashable, ...]) -> None:
        self.namespace = namespace
        self.request = request
        self.spec = spec
        self.extra = extra
        self.pinned = next((part for part in extra if isinstance(part, Wanted)), None)
        self.limits = next((part for part in extra if isinstance(part, Limits)), None)
        self.needs_unbuilt = ""
        self.asked: Form | None = None
        self._compiled: dict[Callable[[Form], Any], Any] = {}

    def as_asked(self) -> Form:
        """Return the form whose request has only the amounts of the pod's spec."""
        return self if self.asked is None else self.asked

    def compiled[T](self, make: Callable[[Form], T]) -> T:
        """`make(self)`, called once per form; `make` is a module-level function."""
        try:
            found: T = self._compiled[make]
        except KeyError:
            found = self._compiled[make] = make(self)
        return found


@mypyc_attr(weakrefs=True)
class Shape:
    """A form, with the selectors that its pods match and what their claims need. `match` is the set of registered
    selectors (by number) that the pod's labels meet; `need` is None for a pod without volume claims, and `devices` for
    one without resource claims. `needs` has these and any others by kind of held resource. `of_queue` has
    what plugins with a `queue_key` read of the pod's queue, and `exposure` what the rules on node health read."""

    __slots__ = (
        "__weakref__",
        "devices",
        "exposure",
        "form",
        "match",
        "need",
        "needs",
        "never_ends",
        "of_queue",
        "request",
    )

    def __init__(
        self,
        form: Form,
        match: frozenset[int],
        need: Need | None = None,
        of_queue: tuple[Hashable, ...] = (),
        devices: DeviceNeed | None = None,
    ) -> None:
        self.of_queue = of_queue
        self.exposure = UNEXPOSED
        self.never_ends = False  # as `lengths.never_ends` says of its pods
        self.form = form
        self.match = match
        self.need = need
        self.devices = devices
        self.needs: dict[str, Any] = {}
        self.request = form.request
