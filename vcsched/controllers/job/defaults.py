"""Writes defaults and the names of generated claims into a new vcjob's spec, where Volcano's controller expects them.

Server-side apply needs care. If the controller owned a field, the user's next apply of another value would conflict. So
for a vcjob that was created by server-side apply, the controller removes its own entry from `managedFields`. It also
leaves lists such as `tasks` unchanged, because a list is owned as a whole.
"""

import logging

from vcsched.controllers import kinds
from vcsched.controllers.cluster import Cluster
from vcsched.controllers.job.spec import Job, with_defaults
from vcsched.controllers.objects import is_applied, key_of
from vcsched.kube.http.errors import ApiError

log = logging.getLogger(__name__)

_MANAGER = "vcsched"  # the API server takes it from the user agent


async def write_defaults(cluster: Cluster, job: Job, scheduler_name: str, *, is_valid: bool) -> bool:
    """Write the defaults into a new vcjob's spec, and return whether the spec has changed.

    An invalid vcjob gets only its default queue. That default cannot wait until the spec is fixed, because the queue is
    immutable once the vcjob has a phase.
    """
    meta, given = job.obj["metadata"], job.obj.get("spec") or {}
    spec = given | {"queue": given.get("queue") or await cluster.namespace_queue(job.obj) or "default"}
    if is_valid:
        spec = with_defaults(spec, scheduler_name)
        for position, volume in enumerate(spec.get("volumes", ())):
            volume["volumeClaimName"] = job.claim_name(position)
    if is_applied(job.obj):
        spec |= {name: value for name, value in given.items() if isinstance(value, list)}
        meta = meta | {"managedFields": [each for each in meta["managedFields"] if each.get("manager") != _MANAGER]}
    if spec == given and meta == job.obj["metadata"]:
        return False
    try:
        written = await cluster.update(kinds.JOB, job.obj | {"metadata": meta, "spec": spec})
    except ApiError as error:
        if error.worth_a_retry or error.status == 404:
            raise
        log.warning("job %s runs with defaults that its spec does not show: %s", key_of(job.obj), error)
        return False
    job.obj = written
    return bool(written["metadata"]["generation"] != meta["generation"])
