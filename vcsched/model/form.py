"""Forms and shapes, which group pods that have the same scheduling requirements.

A form is what a pod's spec requires of a node. Pods of one template share a form, so a filter or score is computed once
for all of them. Labels are not part of a form, since every pod of a job controller has a unique index label.

A shape adds two things to a form: which of the label selectors in use match the pod, and what the pod's claims need.
Claims are not part of the form, because each pod of a template may have claims of its own (docs/design.md#shapes).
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
"""The names of the two held resources for which `Shape` has an attribute of its own: `Shape.need` and
`Shape.devices`.
"""


@mypyc_attr(weakrefs=True)
class Form:
    """What a pod's spec asks of a node. Pods with equal requirements share one instance.

    - `spec`: the spec of the first pod that was seen with this form.
    - `extra`: further pod data that filters or scores read, such as the values that plugins return from `shape_key`.
    - `pinned`: the entry of `extra` that says which pinned CPUs the pod needs; None for most pods.
    - `limits`: the entry of `extra` that has the pod's limits for shared cards and other extended resources, or None.
    - `asked`: if `request` includes charges for devices, the same form without these charges.

    Plugins cache parsed rules with `compiled`, so a rule is parsed once per form.
    """

    def __init__(self, namespace: str, request: Request, spec: PodSpec, extra: tuple[Hashable, ...]) -> None:
        self.namespace = namespace
        self.request = request
        self.spec = spec
        self.extra = extra
        self.pinned = next((part for part in extra if isinstance(part, Wanted)), None)
        self.limits = next((part for part in extra if isinstance(part, Limits)), None)
        self.asked: Form | None = None
        self._compiled: dict[Callable[[Form], Any], Any] = {}

    def as_asked(self) -> Form:
        """Return this form with only the requests in the pod's spec, without the charges that held resources have
        added.
        """
        return self if self.asked is None else self.asked

    def compiled[T](self, make: Callable[[Form], T]) -> T:
        """Return `make(self)`, computed once per form and cached. `make` must be a module-level function."""
        try:
            found: T = self._compiled[make]
        except KeyError:
            found = self._compiled[make] = make(self)
        return found


@mypyc_attr(weakrefs=True)
class Shape:
    """A class of pods that share filter results and scores: a form, the selectors that the pods match, and what their
    claims need.

    - `match`: the ids of the registered selectors that match the pod's labels.
    - `need`: what the pod's volume claims need; None without such claims.
    - `devices`: what the pod's resource claims need; None without such claims.
    - `needs`: all needs, by kind of held resource.
    - `of_queue`: the values that plugins with a `queue_key` read from the pod's queue.
    - `exposure`: the nodes on which earlier pods of the same owner have failed, and the maintenance that would
      interrupt the pod.
    """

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
