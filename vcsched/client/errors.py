"""The client's exceptions. Each message is one line that says what to do next."""


class Error(Exception):
    """The base class of the client's exceptions."""

    def __init__(self, message: str) -> None:
        super().__init__(message)
        self.message = message


class InvalidError(Error, ValueError):
    """An argument or a script is wrong."""


class UsageError(InvalidError):
    """An argument has a wrong form, or contradicts another. A command then points to its help."""


class NotFoundError(Error):
    """The job does not exist, or no longer does."""


class AccessError(Error):
    """The kubeconfig cannot be used, or the user lacks a right."""


class KubeconfigPathError(AccessError, InvalidError):
    """The argument `kubeconfig` names no file."""


class NotAllowedError(AccessError):
    """The scheduler does not let the caller ask about the namespace."""


class NoAccessError(AccessError):
    """The user may not reach the scheduler's Service, or has named a namespace in which no scheduler runs."""


class RefusedError(Error):
    """The job was not submitted, because it could never run or its name is taken."""


class UnavailableError(Error):
    """The API server, the scheduler or the history does not answer."""


class NotReadyError(UnavailableError):
    """The scheduler says that it or the history cannot answer for the time being."""


class NoSchedulerError(UnavailableError):
    """The cluster has no scheduler pod, or nothing answers at the scheduler's address."""
