"""The past use of a queue and of its namespaces, as a plugin such as fairshare reports it."""

from collections.abc import Container
from typing import TYPE_CHECKING

from vcsched.answers.questions.schema import History
from vcsched.model.amounts import resources

if TYPE_CHECKING:
    from vcsched.model.queue import Queue
    from vcsched.scheduler import Scheduler

SHOWN = 5


def history(scheduler: Scheduler, queue: Queue, hidden: Container[str] = (), namespace: str = "") -> list[History]:
    """Return a queue's past use, with one entry for each resource.

    An entry also lists the use by namespace, for the heaviest users and for `namespace`. The namespaces in `hidden` are
    left out.
    """
    uses = [use for _, plugin in scheduler.plugins for use in plugin.past_use(queue)]
    uses.sort(key=lambda use: (-use.average, use.namespace))
    found = []
    for whole in sorted((use for use in uses if not use.namespace), key=lambda use: resources.rank(use.resource)):
        name = whole.resource
        visible = [use for use in uses if use.resource == name and use.namespace and use.namespace not in hidden]
        shown = [use for place, use in enumerate(visible) if place < SHOWN or use.namespace == namespace]
        namespaces = [(use.namespace, _written(name, use.average)) for use in shown]
        found.append(History(name, round(whole.half_life_s), _written(name, whole.average), namespaces))
    return found


def _written(resource: str, amount: float) -> str:
    """Format an average amount of a resource, writing `0.5` instead of `500m`.

    `500m` could be mistaken for minutes, because answers show a half-life beside the average.
    """
    text = resources.human(resource, round(amount))
    if not text.endswith("m"):
        return text
    return f"{int(text[:-1]) / 1000:.2f}".rstrip("0").rstrip(".")
