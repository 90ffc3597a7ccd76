"""Host ports as a held resource. `cache.affinity.counters` counts them with the other relations between pods."""

from typing import TYPE_CHECKING, override

from vcsched.cache.held.kind import HeldResource
from vcsched.model.rules.ports import wanted_ports

if TYPE_CHECKING:
    from vcsched.model.form import Form
    from vcsched.model.task import Task


class HeldPorts(HeldResource):
    """Host ports as a held resource.

    Ports are not counted as amounts, so sums cannot show whether a pod's port is free. Code that otherwise relies on
    sums, such as reservations, must run the filters for a pod with a host port.
    """

    name = "ports"

    @override
    def applies(self, task: Task) -> bool:
        return task.form.compiled(_has_ports)


def _has_ports(form: Form) -> bool:
    return bool(wanted_ports(form.spec))
