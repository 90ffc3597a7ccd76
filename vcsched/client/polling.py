"""Polling with a timeout, for commands that wait for something in the cluster.

tenacity is imported at the first call, so a command that does not poll does not load it.
"""

from collections.abc import Awaitable, Callable
from typing import Any


def _never(_: BaseException) -> bool:
    return False


def poll[T](
    look: Callable[[], T],
    timeout_s: float,
    pause_s: float = 0.1,
    *,
    until: Callable[[T], object] = bool,
    despite: Callable[[BaseException], bool] = _never,
) -> T:
    """Call `look` until its result satisfies `until`, or until `timeout_s` has passed. Return the last result.

    If `look` raises an error for which `despite` returns true, polling continues. Such an error is raised only if it
    comes from the last call. Any other error is raised at once.
    """
    from tenacity import Retrying

    return Retrying(**_policy(timeout_s, pause_s, until, despite))(look)


async def poll_async[T](
    look: Callable[[], Awaitable[T]],
    timeout_s: float,
    pause_s: float = 0.1,
    *,
    until: Callable[[T], object] = bool,
    despite: Callable[[BaseException], bool] = _never,
) -> T:
    """Do what `poll` does, without blocking the event loop."""
    from tenacity import AsyncRetrying

    async def awaited() -> T:  # tenacity would not await what a lambda returns
        return await look()

    return await AsyncRetrying(**_policy(timeout_s, pause_s, until, despite))(awaited)


def _policy(
    timeout_s: float, pause_s: float, until: Callable[[Any], object], despite: Callable[[BaseException], bool]
) -> dict[str, Any]:
    import tenacity

    return {
        "stop": tenacity.stop_after_delay(timeout_s),
        "wait": tenacity.wait_fixed(pause_s),
        "retry": tenacity.retry_if_result(lambda result: not until(result)) | tenacity.retry_if_exception(despite),
        "retry_error_callback": lambda state: state.outcome.result(),
    }
