"""Groups the waiting jobs whose reasons are likely to change together. The groups decide only how soon a job is
diagnosed again, never which reason is reported."""

from collections import OrderedDict
from collections.abc import Hashable, Mapping
from math import inf
from typing import TYPE_CHECKING

from vcsched.model.amounts.resources import costliest_first
from vcsched.model.rules.node_affinity import rule_of

if TYPE_CHECKING:
    from vcsched.model.form import Form
    from vcsched.model.job import Job


class Group:
    """A group of waiting jobs whose reasons are likely to change together.

    - `versions`: by job key, the cluster version at the job's last diagnosis. The oldest diagnosis is first.
    - `differs_since`: since when every job that was diagnosed as a sample has turned out to have a new reason. It is
      infinity if the last sample's reason was unchanged.
    """

    def __init__(self) -> None:
        self.versions: OrderedDict[str, int] = OrderedDict()
        self.differs_since = inf


class SimilarJobs:
    """Index of waiting jobs: `groups` maps a signature to its jobs, and `signatures` a job key to its signature."""

    def __init__(self) -> None:
        self.groups: dict[Hashable, Group] = {}
        self.signatures: dict[str, Hashable] = {}

    def add(self, key: str, signature: Hashable, version: int) -> None:
        if signature not in self.groups:
            self.groups[signature] = Group()
        self.groups[signature].versions[key] = version
        self.signatures[key] = signature

    def discard(self, key: str) -> None:
        if (signature := self.signatures.pop(key, None)) is not None:
            versions = self.groups[signature].versions
            del versions[key]
            if not versions:
                del self.groups[signature]


def signature_of(job: Job, code: str, *, has_capability: bool) -> Hashable:
    """Return the key by which similar jobs are grouped.

    The key consists of:

    - `code`, the reason code that was last reported;
    - the code of the job's last refusal;
    - the queue, if a capability applies;
    - the pods' rules for selecting nodes;
    - the pod size and the job's minimum, each rounded to a power of two.
    """
    task = next(iter(job.pending.values()), None)
    size = _magnitude(job.min_resources or {}) if task is None else task.form.compiled(_of_form)
    refusal = "" if job.refusal is None else job.refusal.stage
    return code, refusal, job.queue_name if has_capability else "", size, job.min_available.bit_length()


def _of_form(form: Form) -> int:
    return hash((rule_of(form), _magnitude(form.request.by_name)))


def _magnitude(amounts: Mapping[str, float]) -> Hashable:
    return next(((name, int(amounts[name]).bit_length()) for name in costliest_first(amounts)), None)
