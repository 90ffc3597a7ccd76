"""Wrappers that restrict HTTP routes to local callers, to callers with a token, or to metrics scrapers.

The module `sight` decides which namespaces an accepted caller may see.
"""

from collections.abc import Awaitable, Callable, Mapping
from functools import partial

from vcsched.daemon.http.questions import Refused
from vcsched.daemon.http.server import Asked, Reply, Route
from vcsched.kube.caller_tokens import AUDIENCE, is_for_vcsched
from vcsched.kube.serving import Scrapers

Routes = Mapping[str, Route]

_ONLY_LOCAL = (
    "this port answers only its own machine and port-forwards; ask with a token on the TLS port, --secure-address"
)
_NO_LOGIN = f"give a token for vcsched, not a login token: kubectl create token SERVICEACCOUNT --audience {AUDIENCE}"


def only_local(routes: Routes) -> Routes:
    """Wrap routes so that they refuse requests from other machines, even with a token.

    A port-forward counts as local.
    """

    async def guard(route: Route, asked: Asked) -> Reply:
        return await route(asked) if asked.is_local else Refused(_ONLY_LOCAL, 403).reply_to(asked)

    return _guarded(routes, guard)


def for_callers(routes: Routes) -> Routes:
    """Wrap routes so that they require a token for vcsched's audience, even from this machine.

    An ordinary login token is refused, so that users do not get into the habit of giving their cluster credentials to
    the scheduler.
    """

    async def guard(route: Route, asked: Asked) -> Reply:
        if asked.token and not is_for_vcsched(asked.token):
            return Refused(_NO_LOGIN, 401).reply_to(asked)
        return await route(asked._replace(is_local=False))

    return _guarded(routes, guard)


def for_scrapers(routes: Routes, scrapers: Scrapers) -> Routes:
    """Wrap routes so that they admit only tokens that are authorized to get /metrics."""

    async def guard(route: Route, asked: Asked) -> Reply:
        refusal = await scrapers.refusal(asked.token)
        return Reply(*refusal) if refusal else await route(asked)

    return _guarded(routes, guard)


def _guarded(routes: Routes, guard: Callable[[Route, Asked], Awaitable[Reply]]) -> Routes:
    return {path: partial(guard, route) for path, route in routes.items()}
