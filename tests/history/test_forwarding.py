"""The scheduler's routes to the history."""

import asyncio
import json
import socket
import subprocess
import sys
import time

import aiohttp
import pytest

from tests.support.history.served import sample, served
from vcsched.daemon.http import history
from vcsched.daemon.http.server import Asked


def get(url, token="", **query):
    """Ask for jobs from another machine, with a token that may list the namespace of its name."""

    async def listable(token, namespaces):
        return None if token == "admin" else {token} & set(namespaces)

    route = history.HistoryProxy(url, "", listable).routes()["/history/jobs"]
    return asyncio.run(route(Asked(query, is_local=False, token=token)))


def test_a_caller_sees_their_namespace_although_all_its_jobs_have_ended(tmp_path):
    with served(tmp_path, sample(time.time())) as url:
        own = json.loads(get(url, "vision", visible="speech").body)

        assert [job["name"] for job in own["jobs"]] == ["oom", "train"]
        assert len(json.loads(get(url, "admin").body)["jobs"]) == 4
        assert [get(url, token, namespace="speech").status for token in ("vision", "nobody", "")] == [403, 403, 401]
        assert get(url, "admin", since="yesterday").status == 400


def test_a_history_that_is_off_down_or_stalled_is_a_clear_error(monkeypatch):
    monkeypatch.setattr(history, "TIMEOUT", aiohttp.ClientTimeout(total=0.1))
    with socket.socket() as silent:
        silent.bind(("127.0.0.1", 0))
        url = f"http://127.0.0.1:{silent.getsockname()[1]}"

        assert (get("", "admin").status, get(url, "admin").status) == (501, 503)
        silent.listen()
        assert get(url, "admin").body == "the history is unavailable: no answer in time\n"


@pytest.mark.slow
def test_neither_the_scheduler_nor_a_command_loads_a_database_library():
    code = """
import sys, vcsched.daemon.app
from vcsched.cli.main import main
for name in main.list_commands(None):
    main.get_command(None, name)
assert not {"sqlalchemy", "alembic", "psycopg"} & sys.modules.keys()
"""
    subprocess.run([sys.executable, "-c", code], check=True)
