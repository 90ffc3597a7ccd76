"""The client's exceptions, and the mapping from the commands' errors to these exceptions."""

from collections.abc import Sequence

import click

from vcsched.cli.client import asking
from vcsched.cli.client.leader import NoSchedulerError
from vcsched.cli.client.service_proxy import NoAccessError
from vcsched.cli.wait.results import Result
from vcsched.kube.http.errors import ApiError, LoginError


class Error(Exception):
    """The base class of the client's exceptions."""


class InvalidError(Error, ValueError):
    """An argument or a script is wrong."""


class NotFoundError(Error):
    """The job does not exist, or no longer does."""


class AccessError(Error):
    """The kubeconfig cannot be used, or the user lacks a right."""


class _KubeconfigPathError(AccessError, InvalidError):
    """Raised when the argument `kubeconfig` names no readable file.

    Callers can catch it as `AccessError` or as `InvalidError`.
    """


class RefusedError(Error):
    """The job was not submitted, because it could never run or its name is taken."""


class UnavailableError(Error):
    """The API server, the scheduler or the history does not answer."""


class WaitTimeoutError(Error, TimeoutError):
    """A wait has timed out. The jobs are not cancelled, and `results` has the current state of each."""

    def __init__(self, message: str, results: Sequence[Result] = ()) -> None:
        super().__init__(message)
        self.results = list(results)


_BY_CLASS: tuple[tuple[tuple[type[BaseException], ...], type[Error]], ...] = (
    ((click.UsageError, asking.WrongUseError), InvalidError),
    ((asking.NotFoundError,), NotFoundError),
    ((asking.NotAllowedError, NoAccessError, LoginError), AccessError),
    ((asking.UnavailableError, NoSchedulerError, OSError), UnavailableError),
)


def class_of(error: BaseException | None, otherwise: type[Error]) -> type[Error]:
    """Return the client's exception class for an error of a command, or `otherwise` if none fits.

    An error that only wraps another in a message is classified by the wrapped error.
    """
    if isinstance(error, click.BadParameter) and error.param is not None and error.param.name == "kubeconfig":
        return _KubeconfigPathError
    while isinstance(error, click.ClickException | LoginError | OSError):
        if found := next((ours for theirs, ours in _BY_CLASS if isinstance(error, theirs)), None):
            return found
        error = error.__context__
    if not isinstance(error, ApiError):
        return otherwise
    if error.status == 401 or error.forbidden_by_role:
        return AccessError
    return UnavailableError if error.worth_a_retry and error.status != 409 else otherwise
