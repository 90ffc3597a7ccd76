"""Runs in KubeSpawner's environment: starts a user's server as a hub would, and stops it at the end of the input.

Arguments: the user's name, and the spawner's settings as JSON.
"""

import asyncio
import json
import sys
from types import SimpleNamespace

from jupyterhub.objects import Hub, Server
from kubespawner import KubeSpawner
from traitlets.config import Config


async def main(name: str, settings: str) -> None:
    c = Config()
    c.KubeSpawner.update(json.loads(settings))
    user = SimpleNamespace(name=name, escaped_name=name, id=1, url="/user/", server=Server())
    spawner = KubeSpawner(config=c, user=user, hub=Hub(), api_token="token", oauth_client_id="client")
    starting = asyncio.ensure_future(spawner.start())
    starting.add_done_callback(lambda done: done.cancelled() or print(done.result(), flush=True))
    await asyncio.to_thread(sys.stdin.read)
    starting.cancel()
    await spawner.stop()


asyncio.run(main(*sys.argv[1:]))
