"""Explains to users why a pod's ResourceClaims fit no node, naming the claim, class or selector at fault."""

from collections import Counter
from typing import TYPE_CHECKING

from vcsched.model.rules.devices import amounts
from vcsched.model.rules.devices.effort import EFFORT
from vcsched.model.rules.devices.requests import result_of
from vcsched.model.rules.node_affinity import NAME_FIELD

if TYPE_CHECKING:
    from vcsched.model.rules.devices.claims import ResourceClaim
    from vcsched.model.rules.devices.pools import Device
    from vcsched.model.rules.devices.requests import Option, Spec
    from vcsched.model.rules.devices.selectors import Selector
    from vcsched.model.task import Task
    from vcsched.resources.devices.devices import Devices
    from vcsched.resources.devices.inventory import Inventory

SHOWN = 200
"""The most characters of a CEL expression that a message quotes."""


def about_devices(devices: Devices, task: Task) -> str:
    """Return a text about why a pod's claims fit no node, or "".

    It names a request that no device can serve, or the node to which an allocated claim ties the pod.
    """
    for claim in task.devices.claims if task.devices is not None else ():
        if claim.spec is None or claim.is_extended:
            continue
        if claim.status.allocation is not None:
            told = _about_allocation(claim)
        else:
            version, told = devices.reports.get(claim.spec, (-1, ""))
            if version != devices.inventory.version:  # it reads every device, and many jobs share a spec
                if devices.turns.is_over(task.namespace):
                    return ""
                before = EFFORT.units
                told = _about_spec(devices.inventory, claim.spec)
                devices.turns.spend(task.namespace, EFFORT.units - before)
                devices.reports[claim.spec] = devices.inventory.version, told
        if told:
            return f"claim {claim.name}{told}"
    return ""


def free_devices(devices: Devices, task: Task) -> str:
    """Return a text that says, for each unallocated request of a pod, how many devices match and how many are free."""
    inventory, sentences = devices.inventory, []
    for claim in task.devices.claims if task.devices is not None else ():
        for option in claim.spec.options if claim.spec is not None and claim.is_open else ():
            if option.class_name in inventory.classes and (matching := _matching(inventory, option)[0]):
                free = [device for device in matching if device.name not in device.pool.usage.taken]
                most = max(Counter(device.scope for device in free).values(), default=0)
                asked = f"{'all' if option.count is None else option.count} of class {option.class_name}"
                found = f"{len(matching):,} match, {len(free):,} are not taken, at most {most} of them on one node"
                sentences.append(f"claim {claim.name}, request {option.name} needs {asked}: {found}")
    return "; ".join(sentences)


def _about_allocation(claim: ResourceClaim) -> str:
    for pool, name, _ in claim.allocated:
        if name not in pool.by_name:
            return f" has device {name} of pool {pool}, which is no longer published"
    selector = claim.status.allocation.node_selector if claim.status.allocation is not None else None
    fields = [part for term in selector.node_selector_terms for part in term.match_fields] if selector else []
    names = [name for part in fields if part.key == NAME_FIELD for name in part.values]
    return f" is allocated on node {names[0]}" if names else ""


def _about_spec(inventory: Inventory, spec: Spec) -> str:
    if spec.flaw or any(option.class_name not in inventory.classes for option in spec.options):
        return ""  # the pod's reason says so
    for options in spec.requests:
        told = [_matching(inventory, option)[1] for option in options]
        if all(told):
            return ", " + "; ".join(
                f"request {option.name}: {text}" for option, text in zip(options, told, strict=True)
            )
    return ""


def _matching(inventory: Inventory, option: Option) -> tuple[list[Device], str]:
    """Return (the devices that could serve a device request if they were free, an explanation).

    The explanation says why no node has enough such devices. It is "" if there are enough.
    """
    of = inventory.classes[option.class_name]
    left = [device for pool in inventory.pools.values() for device in pool.devices]
    if not left:
        return [], f"no driver publishes devices for class {of.name}"
    stages = [(each, of.budget, f"of class {of.name} ", "published devices") for each in of.selectors]
    stages += [(each, option.budget, "", f"devices of class {of.name}") for each in option.selectors]
    if matching := [device for device in left if of.result(device) is True and option.result(device) is True]:
        left, stages = matching, []  # no selector is to blame, so none is evaluated alone
    for each, budget, whose, among in stages:
        results = [result_of((each,), device, budget) for device in left]
        if True not in results:
            error = next((result.partition(": ")[2] for result in results if isinstance(result, str)), "")
            told = f"selector {_quoted(each)} {whose}matches none of the {len(left):,} {among}"
            return [], f"{told} ({error})" if error else told
        left = [device for device, result in zip(left, results, strict=True) if result is True]
    named = f"the {len(left):,} matching devices of class {of.name}"
    if not (usable := [device for device in left if not device.pool.flaw]):
        return [], f"{named} are in pools that cannot be used: pool {left[0].pool} {left[0].pool.flaw}"
    if not (left := [device for device in usable if option.tolerates(device)]):
        return [], f"{named} have taints that it does not tolerate, such as {usable[0].taints[0].key}"
    if option.capacity and not (left := [each for each in left if each.share_for(option.capacity) is not None]):
        asked = ", ".join(f"{name} {amounts.text(amount)}" for name, amount in option.capacity.items())
        return [], f"none of {named} can give {asked}"
    most = max(Counter(device.scope for device in left).values())
    if option.count is not None and most < option.count and all(device.scope.node_name for device in left):
        return left, f"it needs {option.count} devices of class {of.name}, and no node has more than {most} that match"
    return left, ""


def _quoted(selector: Selector) -> str:
    text = " ".join(selector.text.split())
    return f"`{text if len(text) <= SHOWN else text[:SHOWN] + '…'}`"
