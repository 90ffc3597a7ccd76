"""resourcequota: admits no gang whose pods a ResourceQuota of its namespace would refuse (spec 05 §11.3).

The used amount in the quota's status, what this session has admitted and the job's minimum must together fit the
quota. Names are compared as written: a quota on `requests.cpu` does not apply to a minimum of `cpu`. Scopes are
ignored.
"""

from __future__ import annotations

from collections.abc import Mapping
from fractions import Fraction
from typing import TYPE_CHECKING, NamedTuple

from vcsched.framework.plugin import PERMIT, REJECT, Plugin
from vcsched.model.amounts import resources
from vcsched.model.amounts.quantity import QuantityError, exact
from vcsched.model.waiting.notes import QUOTA, Why

if TYPE_CHECKING:
    from vcsched.framework.reporting.shortages import Needs
    from vcsched.framework.session import Session
    from vcsched.kube.objects import Quantity, ResourceQuota
    from vcsched.model.job import Job

Amounts = dict[str, Fraction]
_NONE = Fraction(0)


class Excess(NamedTuple):
    """A resource of a quota of which too much is requested; quantities are as written."""

    name: str
    asked: Quantity
    used: Quantity
    hard: Quantity


class QuotaAdmission(Plugin):
    name = "resourcequota"

    _ssn: Session

    def open(self, ssn: Session) -> None:
        self._ssn = ssn
        self._admitted: dict[str, Amounts] = {}  # namespace -> admitted in this session
        ssn.job_enqueueable.add(self, self.vote)
        ssn.job_enqueued.add(self, self.admit)
        ssn.limited.add(self, self.limited)

    def vote(self, job: Job) -> int:
        """Whether every quota of the namespace has room for the job's minimum."""
        found = self._full(job)
        if found is None:
            return PERMIT
        self._ssn.refusals.of_amounts(job, None, _text(found[1]))
        return REJECT

    def limited(self, job: Job, needs: Needs) -> Why | None:
        """The quota that keeps the job from being admitted."""
        found = self._full(job) if job.pending_phase else None
        if found is None:
            return None
        name, excesses = found
        numbers = " · ".join(
            f"{e.name} {_human(e.name, e.used)} of {_human(e.name, e.hard)} used, {_human(e.name, e.asked)} asked"
            for e in excesses
        )
        return Why(QUOTA, f"quota {name} of namespace {job.namespace} full: {numbers}")

    def admit(self, job: Job) -> None:
        """From now on the job's minimum is taken in its namespace."""
        pending = self._admitted.setdefault(job.namespace, {})
        for name, amount in read(minimum_of(job)).items():
            pending[name] = pending.get(name, _NONE) + amount

    def _full(self, job: Job) -> tuple[str, list[Excess]] | None:
        """The first quota without room for the job's minimum, and what it lacks."""
        for name, quota in sorted(self._ssn.cluster.quotas.get(job.namespace, {}).items()):
            if found := self._excesses(job, quota):
                return name, found
        return None

    def _excesses(self, job: Job, quota: ResourceQuota) -> list[Excess]:
        listed, status = minimum_of(job), quota.status
        hard, used = read(status.hard), read(status.used)
        pending = self._admitted.get(job.namespace, {})
        return [
            Excess(name, listed[name], status.used.get(name, "0"), status.hard[name])
            for name, amount in read(listed).items()
            if name in hard and used.get(name, _NONE) + pending.get(name, _NONE) + amount > hard[name]
        ]


def _text(found: list[Excess]) -> str:
    """Volcano's."""
    asked, used, hard = (
        ",".join(f"{name}={quantity}" for name, quantity in zip((e.name for e in found), column, strict=True))
        for column in ([e.asked for e in found], [e.used for e in found], [e.hard for e in found])
    )
    return f"resource quota insufficient, requested: {asked}, used: {used}, limited: {hard}"


def minimum_of(job: Job) -> Mapping[str, Quantity]:
    """`spec.minResources` as written; empty if not set."""
    return (job.obj.spec.min_resources if job.obj is not None else None) or {}


def read(quantities: Mapping[str, Quantity]) -> Amounts:
    """The amounts that can be read, in order of their names; an amount that cannot be read is ignored."""
    amounts: Amounts = {}
    for name in sorted(quantities):
        try:
            amounts[name] = exact(quantities[name])
        except QuantityError:
            continue
    return amounts


def _human(name: str, quantity: Quantity) -> str:
    """A readable quantity; unchanged for names that exist only in quotas, such as `count/pods`."""
    resource = name.removeprefix("requests.").removeprefix("limits.")
    amount = resources.amounts({resource: quantity}).get(resource)
    return str(quantity) if amount is None else resources.human(resource, amount)
