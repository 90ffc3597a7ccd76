"""Guards around routes, for the TLS port and for `--secure-only`. `sight` decides what an admitted caller sees."""

from collections.abc import Awaitable, Callable, Mapping
from functools import partial

from vcsched.daemon.http.server import Asked, Reply, Route
from vcsched.kube.caller_tokens import AUDIENCE, is_for_vcsched
from vcsched.kube.serving import Scrapers

Routes = Mapping[str, Route]


def never_local(routes: Routes) -> Routes:
    """Treat every request as one from another machine, so that questions need a token."""
    return _guarded(routes, lambda route, asked: route(asked._replace(is_local=False)))


def only_local(routes: Routes) -> Routes:
    """Refuse requests from other machines. A port-forward arrives from this one."""

    async def guard(route: Route, asked: Asked) -> Reply:
        return await route(asked) if asked.is_local else Reply("this port is closed; use the TLS port\n", 403)

    return _guarded(routes, guard)


def without_login_tokens(routes: Routes) -> Routes:
    """Refuse tokens that are not for vcsched's audience, so that nobody gets used to sending them."""

    async def guard(route: Route, asked: Asked) -> Reply:
        if asked.token and not is_for_vcsched(asked.token):
            return Reply(f"give a token for vcsched: kubectl create token SERVICEACCOUNT --audience {AUDIENCE}\n", 401)
        return await route(asked)

    return _guarded(routes, guard)


def for_scrapers(routes: Routes, scrapers: Scrapers) -> Routes:
    """Admit only tokens that may get /metrics."""

    async def guard(route: Route, asked: Asked) -> Reply:
        refusal = await scrapers.refusal(asked.token)
        return Reply(*refusal) if refusal else await route(asked)

    return _guarded(routes, guard)


def _guarded(routes: Routes, guard: Callable[[Route, Asked], Awaitable[Reply]]) -> Routes:
    return {path: partial(guard, route) for path, route in routes.items()}
