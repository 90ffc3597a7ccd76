"""The queues that must exist: `root`, and the default queue (spec 02 §12).

These queues are created before the first session. They are created again if somebody deletes them, because their jobs
would otherwise wait for ever.
"""

import asyncio
import logging

import msgspec

from vcsched.kube.http.backoff import Backoff
from vcsched.kube.http.client import Client
from vcsched.kube.http.errors import ApiError
from vcsched.kube.objects import KINDS, Queue

log = logging.getLogger(__name__)

ATTEMPTS = 60


async def ensure_queue(
    client: Client, name: str, reclaimable: bool, attempts: int = ATTEMPTS, pause_s: float = 1.0
) -> None:
    """Create a queue with weight 1 if it does not exist. An existing queue is left unchanged.

    Every error is tried again, `attempts` times in all, since the webhook that admits queues may start
    after us. Raises the last `ApiError`.
    """
    backoff = Backoff(pause_s, pause_s)
    for attempt in range(1, attempts):
        try:
            await _get_or_create(client, name, reclaimable)
            return
        except ApiError as error:
            log.warning("queue %s could not be created (try %d): %s", name, attempt, error)
        await asyncio.sleep(backoff.next())
    await _get_or_create(client, name, reclaimable)


async def has_foreign_controller(client: Client, name: str) -> bool:
    """Return whether a controller other than vcsched's, such as Volcano's controller manager, has set the state of a
    queue.

    The answer comes from the queue's `managedFields`. Any field manager but vcsched and kubectl counts, because
    Volcano's name there differs between releases.
    """
    try:
        queue = msgspec.json.decode(await client.get(KINDS[Queue].path("", name)))
    except ApiError:
        return False
    return any(
        "f:state" in entry.get("fieldsV1", {}).get("f:status", {})
        and not entry.get("manager", "").startswith(("vcsched", "kubectl"))
        for entry in queue.get("metadata", {}).get("managedFields") or ()
    )


async def _get_or_create(client: Client, name: str, reclaimable: bool) -> None:
    resource = KINDS[Queue]
    try:
        await client.get(resource.path("", name))
        return
    except ApiError as error:
        if error.status != 404:
            log.debug("queue %s could not be read, creating it: %s", name, error)
    body = msgspec.json.encode(
        {
            "apiVersion": resource.api_version,
            "kind": resource.kind,
            "metadata": {"name": name},
            "spec": {"weight": 1, "reclaimable": reclaimable},
        }
    )
    try:
        await client.create(resource.path(), body)
    except ApiError as error:
        if error.status == 404:
            raise ApiError(404, error.reason, resource.missing) from error
        if error.reason != "AlreadyExists" and error.status != 409:
            raise
