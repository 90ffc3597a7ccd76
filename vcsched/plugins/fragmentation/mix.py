"""The mix: what jobs have asked for lately, as far as it concerns one kind of device.

Nothing of it is written anywhere. What runs and waits is listed when the daemon starts, and is a sample of what
was asked for, in which long jobs have the weight of the room that they hold; so a restart needs no memory of its
own, and no right that the scheduler would not have anyway.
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

JOBS = 300  # the latest ones that count
PODS = 32  # of a job that count: one large gang is not all that will ever be asked for
NEWS = 0.2  # part of the jobs that must be new, or of what is asked that must differ, before nodes are valued again


class Asked(NamedTuple):
    """What pods ask that ask for a device."""

    forms: Mapping[Form, float]  # part of all devices asked for that pods of a form ask for
    kinds: Mapping[tuple[int, Hashable], float]  # the same by devices a pod, and by which nodes will do
    cpu: float  # per device, in milli-CPU
    memory: float  # per device, in bytes

    @property
    def tie_cpu(self) -> float:
        """The unit of free CPUs where they break ties. Below one CPU, as if no job was seen, they would decide all."""
        return max(self.cpu, 1000.0)

    def differs(self, other: Asked) -> bool:
        """Whether it is worth it to value all nodes again."""
        moved = sum(abs(self.kinds.get(k, 0.0) - other.kinds.get(k, 0.0)) for k in {*self.kinds, *other.kinds}) / 2
        amounts = (self.cpu, other.cpu), (self.memory, other.memory)
        return moved > NEWS or any(abs(a - b) > NEWS * max(a, b) for a, b in amounts)


class Mix:
    """The latest jobs that asked for a device, and what follows from them."""

    def __init__(self, devices: Devices, jobs: int = JOBS) -> None:
        self.devices = devices
        self._most = jobs
        self._jobs: dict[str, Counter[Form]] = {}  # by key, in the order in which they were seen: pods by form
        self._new = 0

    def learn(self, jobs: Iterable[Job], faults: ObjectFaults) -> bool:
        """Take in jobs, the latest ones first. True if many are new since `asked` was called."""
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
        """What is asked, as a mix; of nothing if no job was seen."""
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
