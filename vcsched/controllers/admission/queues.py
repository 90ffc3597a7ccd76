"""Defaults and checks of Queues and PodGroups, with the messages of Volcano's webhook (spec 08 §3.2 to §3.4)."""

from collections.abc import Callable, Iterator, Mapping
from fractions import Fraction

from vcsched.controllers import kinds, quota
from vcsched.controllers.job.validation import BOTH_TIERS, has_both_tiers
from vcsched.controllers.objects import Obj, annotations_of, at, name_of, owner_key
from vcsched.controllers.settings import QueueRules
from vcsched.kube import keys
from vcsched.model.amounts.quantity import QuantityError

ROOT = "root"
_LIMITS = {"capability": ("capability",), "deserved": ("deserved",), "guarantee": ("guarantee", "resource")}


def defaults(queue: Obj) -> Obj:
    """Return the merge patch that gives a new queue its defaults."""
    patch: Obj = {}
    path, weights = _hierarchy(queue)
    if path and weights and path.partition("/")[0] != ROOT:
        patch["metadata"] = {"annotations": {keys.HIERARCHY: f"root/{path}", keys.HIERARCHY_WEIGHTS: f"1/{weights}"}}
    if at(queue, "spec", "reclaimable") is None:
        patch.setdefault("spec", {})["reclaimable"] = True
    if not at(queue, "spec", "weight"):
        patch.setdefault("spec", {})["weight"] = 1
    return patch


def field_flaws(queue: Obj) -> list[str]:
    """Return the validation errors of a queue's own fields, without comparing it with other queues."""
    try:
        limits = {kind: quota.amounts(at(queue, "spec", *path)) for kind, path in _LIMITS.items()}
    except QuantityError as error:
        return [f"spec: {error}"]
    found = [
        f'spec.{".".join(_LIMITS[kind])}.{name}: Invalid value: "{amount}": must be greater than or equal to 0'
        for kind, listed in limits.items()
        for name, amount in listed.items()
        if amount < 0
    ]
    capability, deserved, guarantee = limits.values()
    for name, amount in guarantee.items():
        if name not in deserved or deserved[name] < amount:
            has = _term("deserved", name, deserved[name]) if name in deserved else f"deserved[{name}]"
            found.append(f"{has} must be >= {_term('guarantee', name, amount)}")
    for name, amount in deserved.items():
        if amount > capability.get(name, amount):
            found.append(f"{_term('deserved', name, amount)} must be <= {_term('capability', name, capability[name])}")
    return found + list(_weight_flaws(queue))


def group_flaws(group: Obj, queues: Mapping[str, Obj]) -> list[str]:
    """Return the reasons for which the webhook refuses a new PodGroup.

    The PodGroup's queue must exist and be open, unless a vcjob owns the PodGroup. A vcjob's queue was checked when the
    vcjob was created, and a restart, which recreates the PodGroup, must work even if the queue has closed since.
    """
    found = []
    if (name := at(group, "spec", "queue")) and "/" not in name and not owner_key(group, kinds.JOB):
        if name not in queues:
            found.append(f"unable to find queue: {name}")
        elif (state := at(queues[name], "status", "state") or "Open") != "Open":
            found.append(f"can only submit PodGroup to queue with state `Open`, queue `{name}` status is `{state}`.")
    if has_both_tiers(at(group, "spec", "networkTopology")):
        found.append(f"{BOTH_TIERS}.")
    policies = [one for one in at(group, "spec", "subGroupPolicy") or () if has_both_tiers(one.get("networkTopology"))]
    return found + [f"in subGroupPolicy '{one.get('name', '')}': {BOTH_TIERS}." for one in policies[:1]]


class Tree:
    """Validates a queue against the other queues of the hierarchy.

    `children(name)` returns the child queues of the queue with that name.
    """

    def __init__(self, queues: Mapping[str, Obj], children: Callable[[str], list[Obj]]) -> None:
        self._queues = queues
        self._children = children

    def refusals(self, old: Obj | None, new: Obj, rules: QueueRules) -> list[str]:
        """Return why the creation or update of a queue is refused."""
        if found := field_flaws(new) or self._path_flaws(new):
            return found
        limits_changed = old is None or any(_limit(old, kind) != _limit(new, kind) for kind in _LIMITS)
        moved = old is None or _parent(old) != _parent(new)
        if name_of(new) == ROOT:
            refused = old is not None and limits_changed and rules.protect_root
            return ["root queue's resource attributes (capability, deserved, guarantee) cannot be modified"] * refused
        parent = _parent(new)
        if moved and parent != ROOT and not self._children(parent) and (pods := _pods(self._queues.get(parent))):
            why = f"because it has allocated Pods: {pods}"
            return [f"queue {parent} cannot be the parent queue of queue {name_of(new)} {why}"]
        return self.flaws(new, rules.max_depth) if moved or limits_changed else []

    def deletion_refusal(self, queue: Obj, rules: QueueRules) -> str:
        """Return why a queue cannot be deleted, or ""."""
        name = name_of(queue)
        if name in (ROOT, "default"):
            return f"`{name}` queue can not be deleted"
        if rules.keep_allocated and (pods := _pods(queue)):
            return f"queue {name} cannot be deleted because it has allocated Pods: {pods}"
        if children := sorted(map(name_of, self._children(name))):
            return f"queue {name} can not be deleted because it has {len(children)} child queues: {', '.join(children)}"
        return ""

    def flaws(self, queue: Obj, max_depth: int) -> list[str]:
        """Validate a queue's place in the hierarchy, and return the errors.

        This checks for cycles, a missing parent and too great a depth. It also compares the queue's capability,
        deserved amount and guarantee with those of its relatives.
        """
        name, parent = name_of(queue), _parent(queue)
        if name == ROOT:
            return []
        if parent == name:
            return [f"queue {name} cannot use itself as parent"]
        if self.is_in_cycle(queue):
            return [f"queue {name} cannot use its descendant {parent} as parent"]
        if parent != ROOT and parent not in self._queues:
            return [f"failed to get parent queue of queue {name}: queue {parent} is not found"]
        ancestors = self._ancestors(queue)
        if len(ancestors) >= max_depth:
            return [f"queue {name} exceeds the maximum allowed depth of {max_depth}"]
        found = list(self._capability_flaws(queue, ancestors))
        if ancestors:
            siblings = [one for one in self._children(parent) if name_of(one) != name]
            found += _sum_flaws(f"parent queue {parent}", ancestors[0], [*siblings, queue])
        return found + _sum_flaws(f"queue {name}", queue, self._children(name))

    def is_in_cycle(self, queue: Obj) -> bool:
        return name_of(queue) != ROOT and _parent([queue, *self._ancestors(queue)][-1]) == name_of(queue)

    def _ancestors(self, queue: Obj) -> list[Obj]:
        """Return the queues between this one and root, nearest first. A cycle ends the list."""
        chain = {name_of(queue): queue}
        while (parent := _parent(queue)) != ROOT and parent in self._queues and parent not in chain:
            queue = chain[parent] = self._queues[parent]
        return list(chain.values())[1:]

    def _capability_flaws(self, queue: Obj, ancestors: list[Obj]) -> Iterator[str]:
        descendants = self._children(name_of(queue))
        for one in descendants:
            descendants += [child for child in self._children(name_of(one)) if name_of(child) != name_of(queue)]
        above, below = ([_limit(one, "capability") for one in side] for side in (ancestors, descendants))
        for name, amount in _limit(queue, "capability").items():
            subject = f"queue {name_of(queue)} {_term('capability', name, amount)}"
            if amount > (most := next((one[name] for one in above if name in one), amount)):
                yield f"{subject} exceeds its ancestor's capability={quota.quantity(name, most)}"
            if amount < (least := max((one[name] for one in below if name in one), default=amount)):
                yield f"{subject} is smaller than its descendants' max capability={quota.quantity(name, least)}"

    def _path_flaws(self, queue: Obj) -> list[str]:
        path = _hierarchy(queue)[0]
        for name, other in self._queues.items() if path else ():
            if name != name_of(queue) and (longer := _hierarchy(other)[0]).startswith(f"{path}/"):
                return [f"{path} is not allowed to be in the sub path of {longer} of queue {name}"]
        return []


def _sum_flaws(subject: str, parent: Obj, children: list[Obj]) -> list[str]:
    found = []
    for kind in ("guarantee", "deserved"):
        limit, asked = _limit(parent, kind), quota.total((1, _limit(child, kind)) for child in children)
        if any(amount > limit.get(name, 0) for name, amount in asked.items()):
            sums = f"sum of children's {kind} ({_listed(asked)}) exceeds parent's {kind} limit ({_listed(limit)})"
            found.append(f"{subject} validation failed: {sums}")
    return found


def _weight_flaws(queue: Obj) -> Iterator[str]:
    path, weights = _hierarchy(queue)
    if not path and not weights:
        return
    if path.count("/") != weights.count("/"):
        yield f"{keys.HIERARCHY} must have the same length with {keys.HIERARCHY_WEIGHTS}"
    for weight in weights.split("/"):
        try:
            if not float(weight) > 0:
                yield f"{weight} in the {weights} must be larger than 0"
        except ValueError:
            yield f"{weight} in the {weights} is invalid number"


def _hierarchy(queue: Obj) -> tuple[str, str]:
    annotations = annotations_of(queue)
    return annotations.get(keys.HIERARCHY, ""), annotations.get(keys.HIERARCHY_WEIGHTS, "")


def _parent(queue: Obj) -> str:
    return at(queue, "spec", "parent") or ROOT


def _limit(queue: Obj, kind: str) -> quota.Amounts:
    try:
        return quota.amounts(at(queue, "spec", *_LIMITS[kind]))
    except QuantityError:  # reported for that queue; it must not block the checks of its relatives
        return {}


def _pods(queue: Obj | None) -> int:
    return int(quota.amounts(at(queue, "status", "allocated")).get(keys.PODS, 0))


def _term(kind: str, name: str, amount: Fraction) -> str:
    return f"{kind}[{name}]={quota.quantity(name, amount)}"


def _listed(amounts: quota.Amounts) -> str:
    return ", ".join(f"{name} {text}" for name, text in sorted(quota.quantities(amounts).items())) or "none"
