"""Follows the `continue` tokens of a list request."""

from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any


async def pages(
    get: Callable[[dict[str, str]], Awaitable[dict[str, Any]]], **params: str
) -> AsyncIterator[dict[str, Any]]:
    """Yield the pages of a list. `get` fetches and decodes one page for a query, and may return {} to end the list."""
    while page := await get(params):
        yield page
        if not (token := page["metadata"].get("continue")):
            return
        params["continue"] = token
