"""Which cluster and scheduler a command or a call of `Client` talks to, and as whom.

This module is quick to import. The slower modules `cluster` and `leader` connect.
"""

import math
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from vcsched.client.names import checked_name

if TYPE_CHECKING:
    from vcsched.client.access.service_proxy import ServiceProxy


@dataclass(slots=True)
class Connection:
    """The values of `--kubeconfig`, `--as`, `--daemon` and so on, and what one call learns in using them."""

    kubeconfig: str = ""
    context: str = ""
    as_user: str = ""
    as_groups: tuple[str, ...] = ()
    as_uid: str = ""
    scheduler_namespace: str = ""
    daemon: str = ""
    token: str = field(default="", repr=False)
    deadline: float = field(default=math.inf, init=False)
    """The monotonic time after which no question to the scheduler is repeated."""
    lacks_leader: bool = field(default=False, init=False)
    """Whether the last question found no leading scheduler."""
    proxy: ServiceProxy | None = field(default=None, init=False)

    @property
    def home(self) -> str:
        """The namespace of the scheduler."""
        return checked_name(self.scheduler_namespace or "volcano-system", "namespace")

    def kubectl_flags(self) -> list[str]:
        """Return the options that choose the cluster and the user, as arguments for kubectl."""
        single = {"kubeconfig": self.kubeconfig, "context": self.context, "as": self.as_user, "as-uid": self.as_uid}
        given = (*single.items(), *(("as-group", each) for each in self.as_groups))
        return [f"--{name}={value}" for name, value in given if value]


_current: ContextVar[Connection | None] = ContextVar("connection", default=None)


def current() -> Connection:
    """Return the connection that `using` has set, or one with the defaults."""
    return _current.get() or Connection()


@contextmanager
def using(connection: Connection) -> Iterator[None]:
    """Send the requests of this thread and its asyncio tasks over `connection`, inside the `with` block."""
    token = _current.set(connection)
    try:
        yield
    finally:
        _current.reset(token)


def is_direct() -> bool:
    """Return whether the scheduler is reached at the `--daemon` address, without reading a kubeconfig."""
    return bool(current().daemon) and not current().kubectl_flags()


def namespace_or_default(namespace: str) -> str:
    """Return the namespace for a question to the scheduler: the one that is given, or that of the kubeconfig."""
    return namespace or ("default" if is_direct() else default_namespace())


def default_namespace() -> str:
    """Return the namespace of the kubeconfig's context, or `default` if there is none."""
    from vcsched.kube.http import kubeconfig
    from vcsched.kube.http.errors import LoginError

    try:
        chosen = kubeconfig.select(current().kubeconfig or kubeconfig.default_paths(), current().context)
    except LoginError:
        return "default"
    return chosen.namespace or "default"
