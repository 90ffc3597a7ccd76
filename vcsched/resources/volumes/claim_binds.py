"""Writes the volumes that were chosen for a pod's claims, and waits until the claims are bound.

If the pod's bind then fails, a volume that was created or reserved stays with its claim. The next attempt to place the
pod uses that volume, even after a scheduler restart.
"""

from typing import TYPE_CHECKING, Final, override

from vcsched.cache.writes.pre_bind import DONE, NOT_YET, TIMED_OUT, PreBindFailure, PreBindStep
from vcsched.kube.link import KeepVolume, SelectNode, Wrote

if TYPE_CHECKING:
    from collections.abc import Iterable

    from vcsched.cache.writes.held_binds import HeldBinds
    from vcsched.cache.writes.outbox import Outbox
    from vcsched.model.node import Node
    from vcsched.model.rules.volumes.objects import Choice, Claim
    from vcsched.model.task import Task
    from vcsched.resources.volumes.storage import Storage

_PROVISIONING: Final = "provisioning failed for"


class ClaimBinds(PreBindStep):
    """The step that binds a gang's PersistentVolumeClaims to volumes, before the gang's pods are bound to their
    nodes.
    """

    subject = "volumes"

    def __init__(self, outbox: Outbox, storage: Storage, binds: HeldBinds) -> None:
        self._outbox, self._storage, self._binds = outbox, storage, binds

    @override
    def timeout_s(self) -> float:
        return self._storage.patience_s

    @override
    def takes(self, task: Task) -> bool:
        return task.job_key in self._storage.choices.jobs

    @override
    def begin(self, task: Task, node: Node) -> None:
        for claim in task.volume_claims:
            if claim.choice is not None and not (claim.is_bound or claim.choice.is_sent):
                self._write(claim, claim.choice)

    @override
    def advance(self) -> Iterable[str]:
        return ()

    @override
    def state(self, task: Task, node: Node) -> str:
        """Return DONE if all claims of a pod are bound, NOT_YET if they may still be bound, and otherwise an error
        message.
        """
        state = DONE
        for claim in task.volume_claims:
            if not claim.exists or claim.is_leaving:
                return f'persistentvolumeclaim "{claim.name}" was deleted'
            volume = self._storage.volumes.get(claim.volume_name)
            if volume is not None and not volume.reach.includes(node.labels):
                return f'pv "{volume.name}" node affinity doesn\'t match node "{node.name}"'
            if claim.is_bound and volume is not None:
                continue
            state = NOT_YET
            if claim.is_bound or claim.choice is None or not claim.choice.is_written:
                continue
            chosen = claim.choice.volume
            if chosen is None and claim.selected_node != claim.choice.node:
                return f'{_PROVISIONING} PVC "{claim.name}"'
            if chosen is not None and (chosen.claim != claim.key or chosen.name not in self._storage.volumes):
                return f'ClaimRef got reset for pv "{chosen.name}"'
        return state

    @override
    def awaited(self, task: Task) -> str:
        return next((f"claim {claim.name}" for claim in task.volume_claims if not claim.is_bound), "")

    @override
    def failure(self, error: str) -> PreBindFailure:
        is_stalled = _awaits_provisioner if error == TIMED_OUT else None
        return PreBindFailure(self.subject, error, error.startswith(_PROVISIONING), is_stalled)

    @override
    def end(self, task: Task, *, has_failed: bool) -> None:
        self._storage.choices.release(task)

    def _write(self, claim: Claim, choice: Choice) -> None:
        choice.is_sent = True
        volume, namespace = choice.volume, claim.key.partition("/")[0]
        if volume is not None:
            choice.is_written = (volume.claim, volume.claim_uid) == (claim.key, claim.uid)
        else:
            choice.is_written = claim.selected_node == choice.node
        if choice.is_written:
            return
        number = self._outbox.number(self._wrote, (claim, choice))
        if volume is not None:
            self._outbox.send(KeepVolume(number, volume.name, volume.uid, namespace, claim.name, claim.uid))
        else:
            self._outbox.send(SelectNode(number, namespace, claim.name, claim.uid, choice.node))

    def _wrote(self, about: tuple[Claim, Choice], wrote: Wrote) -> None:
        claim, choice = about
        choice.is_written = wrote.ok
        for user in claim.users if claim.choice is choice else ():
            self._binds.answered(user, None if wrote.ok else PreBindFailure(self.subject, wrote.reason))


def _awaits_provisioner(task: Task) -> bool:
    """Return whether a pod has a claim that a provisioner has yet to bind."""
    return any(claim.exists and not claim.is_bound and bool(claim.selected_node) for claim in task.volume_claims)
