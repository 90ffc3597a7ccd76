"""Builds the messages that say why a queue refuses a job, so that all plugins word the same obstacle alike."""

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING

from vcsched.model.amounts.resources import dearness, human
from vcsched.model.user_caps import JOBS, ONE
from vcsched.model.waiting import messages
from vcsched.model.waiting.words import counted, unit, units

if TYPE_CHECKING:
    from vcsched.model.amounts.limits import Excess
    from vcsched.model.queue import Queue
    from vcsched.model.waiting.notes import Message, Why
    from vcsched.queues.demand import Needs


def closed(queue: Queue) -> Why:
    if fault := queue.fault or queue.unreadable:
        return messages.QUEUE_NOT_READY(queue=queue.name, fault=fault)
    return messages.QUEUE_NOT_OPEN(queue=queue.name, state=queue.obj.status.state or "without a state")


def title(owner: str, queue: str) -> str:
    """Return how a message to a job of `queue` names the queue `owner`, which sets a limit.

    The result is `alice` for the job's own queue, and `team (above alice)` for an ancestor.
    """
    return queue if queue == owner else f"{owner} (above {queue})"


def over_limit(queue: str, found: list[Excess], needs: Needs) -> Why:
    """Explain that a job would exceed a queue's capability."""
    return _over(messages.OVER_CAPABILITY, found, needs, queue=queue)


def over_user_cap(user: str, queue: str, found: list[Excess], needs: Needs) -> Why:
    """Explain that a job would exceed its user's cap on GPUs or on running jobs. If both apply, name only the GPUs."""
    if gpus := [each for each in found if each.name != JOBS]:
        return _over(messages.OVER_USER_GPUS, gpus, needs, user=user, queue=queue)
    limit, running = counted(int(found[0].limit // ONE), "job"), int(found[0].taken // ONE)
    return messages.OVER_USER_JOBS(user=user, queue=queue, limit=limit, running=running)


def _over(message: Message, found: list[Excess], needs: Needs, **owner: str) -> Why:
    asked = ", ".join([f"{e.name} {human(e.name, e.asked)}" for e in found])
    why = message(
        **owner,
        usage=", ".join([_usage(e) for e in found]),
        limits=", ".join([f"{e.name} {human(e.name, e.limit)}" for e in found]),
        who=needs.who,
        needs=asked if len(found) > 1 else human(found[0].name, found[0].asked),
        alone=" on its own" if any(e.asked > e.limit for e in found) else "",
        missing=", ".join([f"{e.name} {human(e.name, e.missing)}" for e in found]),
    )
    why.context = "in use" if any(e.taken > 0 for e in found) else ""
    return why


def over_share(queue: Queue, excess: Excess, needs: Needs) -> Why:
    """Explain that a queue has used its fair share, and that the free resources are for other queues."""
    if queue.weight <= 0 and excess.limit <= 0:
        return messages.NO_WEIGHT(queue=queue.name)
    used, share, asked = [human(excess.name, amount) for amount in (excess.taken, excess.limit, excess.asked)]
    return messages.OVER_SHARE(
        queue=queue.name, resource=excess.name, used=used, share=share, who=needs.who, needs=asked
    )


def guaranteed_away(
    queue: str, excess: Excess, needs: Needs, guarantees: Mapping[str, float], besides: str = ""
) -> Why | None:
    """Explain that the free resources are guaranteed to other queues; return None if no other queue has a guarantee.

    `guarantees` has each queue's guaranteed amount of the resource in `excess`, by queue name. `besides` is text to
    append after the names of these queues, such as " or in use".
    """
    others = {name: amount for name, amount in guarantees.items() if amount > 0 and name != queue}
    if not others:
        return None
    largest = max(others, key=lambda other: others[other])
    owners = f"{len(others)} queues, most to {largest}" if len(others) > 1 else f"queue {largest}"
    return (messages.REST_GUARANTEED if excess.limit > 0 else messages.ALL_GUARANTEED)(
        queue=queue,
        usage=_usage(excess),
        unit=unit(excess.name),
        units=units(excess.name),
        owners=owners + besides,
        who=needs.who,
        needs=human(excess.name, excess.asked),
    )


def held_for_admitted() -> Why:
    """Explain that the cluster's idle resources are reserved for jobs that were admitted earlier."""
    return messages.CLUSTER_HELD(holder="other jobs", purpose="which were admitted before", until="")


def dearest(found: Iterable[Excess]) -> Excess:
    """Return the exceeded resource that a message should name. Devices are preferred to memory and CPUs."""
    return max(found, key=lambda excess: dearness(excess.name))


def _usage(excess: Excess) -> str:
    name, taken, limit, _ = excess
    return f"{name} {human(name, limit)}" + (f" ({human(name, taken)} taken)" if taken > 0 else "")
