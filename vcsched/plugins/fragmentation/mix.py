"""The *mix*: a sample of what recent jobs have requested of one kind of device.

The mix is kept only in memory, so it needs no stored state and no further RBAC permission. When the daemon starts, the
running and pending jobs serve as the sample. That favours long jobs, in proportion to the resources that they hold.
"""

from collections import Counter
from collections.abc import Hashable, Iterable, Mapping
from itertools import islice
from typing import TYPE_CHECKING, NamedTuple

from vcsched.kube.keys import CPU, MEMORY
from vcsched.model.rules.node_affinity import rule_of
from vcsched.plugins.fragmentation.devices import ONE, Devices

if TYPE_CHECKING:
    from vcsched.model.form import Form
    from vcsched.model.job import Job
    from vcsched.model.object_faults import ObjectFaults

JOBS = 300  # the number of recent jobs in the sample
PODS = 32  # the most pods of one job that count, so that one large gang does not dominate the sample
NEWS = 0.2  # part of the jobs that must be new, or of what is asked that must differ, before nodes are valued again


class Asked(NamedTuple):
    """A summary of what recent pods have requested, counting only the pods that request one kind of device."""

    forms: Mapping[Form, float]  # part of all devices asked for that pods of a form ask for
    kinds: Mapping[tuple[int, Hashable], float]  # the same by devices a pod, and by which nodes will do
    cpu: float  # per device, in milli-CPU
    memory: float  # per device, in bytes

    @property
    def tie_cpu(self) -> float:
        """The milli-CPUs by which a score divides a node's free CPUs, when it uses them to break ties.

        This is the mean request per device, but at least one CPU. The mean is near 0 before any job was seen, and
        dividing by that would make free CPUs outweigh everything else.
        """
        return max(self.cpu, 1000.0)

    def differs(self, other: Asked) -> bool:
        """Return whether the requests in `other` differ enough from these to be worth recomputing all node scores."""
        moved = sum(abs(self.kinds.get(k, 0.0) - other.kinds.get(k, 0.0)) for k in {*self.kinds, *other.kinds}) / 2
        amounts = (self.cpu, other.cpu), (self.memory, other.memory)
        return moved > NEWS or any(abs(a - b) > NEWS * max(a, b) for a, b in amounts)


class Mix:
    """A sample of the most recent jobs that requested one kind of device. `asked` summarizes their requests."""

    def __init__(self, devices: Devices, jobs: int = JOBS) -> None:
        self.devices = devices
        self._most = jobs
        self._jobs: dict[str, Counter[Form]] = {}  # by key, in the order in which they were seen: pods by form
        self._new = 0

    def learn(self, jobs: Iterable[Job], faults: ObjectFaults) -> bool:
        """Add `jobs`, which are listed newest first, to the sample.

        Return whether so many jobs were added since the last call of `asked` that it should be called again.
        """
        found = []
        for job in islice(jobs, self._most):
            if job.key not in self._jobs:
                with faults.isolate(job):
                    found.append((job.key, self._forms(job)))
        new = {key: forms for key, forms in reversed(found) if forms}
        self._jobs |= new
        for key in list(islice(self._jobs, max(0, len(self._jobs) - self._most))):
            del self._jobs[key]
        self._new += len(new)
        return self._new > len(self._jobs) * NEWS

    def _forms(self, job: Job) -> Counter[Form]:
        tasks = islice(job.tasks.values(), PODS)
        forms = Counter([task.form for task in tasks])
        return Counter({form: count for form, count in forms.items() if self.devices.requested(form)})

    def asked(self) -> Asked:
        """Return a summary of the sampled requests, which is empty if no job was seen."""
        self._new = 0
        pods: Counter[Form] = Counter()
        for forms in self._jobs.values():
            pods.update(forms)
        devices = {form: count * self.devices.requested(form) for form, count in pods.items()}
        total = max(sum(devices.values()), 1.0)
        kinds: Counter[tuple[int, Hashable]] = Counter()
        for form, amount in devices.items():
            kind = int(self.devices.requested(form)), (rule_of(form), self.devices.selector(form))
            kinds[kind] += amount  # type: ignore[assignment]
        per_device = [
            max(sum(count * form.request.get(name) for form, count in pods.items()) / total * ONE, 1.0)
            for name in (CPU, MEMORY)
        ]
        return Asked(
            {form: amount / total for form, amount in devices.items()},
            {kind: amount / total for kind, amount in kinds.items()},
            *per_device,
        )
