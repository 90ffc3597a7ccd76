"""The server of the webhook. tests/system/e2e tries the handlers behind a real API server."""

import asyncio
from typing import Any

import aiohttp
import pytest

from vcsched.controllers.admission.server import StatelessWebhookServer


@pytest.mark.slow
def test_kopf_sees_no_uid_by_which_it_would_remember_an_object() -> None:
    async def echo(request: Any, **_: Any) -> Any:
        return request

    async def passed_on(review: dict[str, Any]) -> Any:
        async with StatelessWebhookServer(addr="127.0.0.1", insecure=True) as server, aiohttp.ClientSession() as client:
            config = await anext(server(echo))
            async with client.post(config["url"], json={"request": review}) as reply:
                return (await reply.json())["request"]

    deletion = {"uid": "of the review", "object": None, "oldObject": {"metadata": {"name": "a", "uid": "1"}}}
    update = deletion | {"object": deletion["oldObject"]}
    seen = {"metadata": {"name": "a"}}

    assert asyncio.run(passed_on(deletion)) == deletion | {"oldObject": seen}
    assert asyncio.run(passed_on(update)) == update | {"object": seen, "oldObject": seen}
