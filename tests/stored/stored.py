"""Serves the history that a release stored, and compares answers with those that it gave."""

import json
import shutil
from contextlib import contextmanager

import msgspec
import pytest
from click.testing import CliRunner

from tests.support.e2e.installation import as_installed
from tests.support.history.served import served
from vcsched.answers.questions.answers import answers
from vcsched.answers.trials.branch import Branch
from vcsched.cli.main import main
from vcsched.history.records import Batch
from vcsched.simulator.cluster import ApiServer


@contextmanager
def scheduler_with_history(database, folder):
    """Yield the address of a scheduler whose history has migrated a copy of the database in `folder`."""
    shutil.copyfile(database, folder / "history.db")
    with (
        served(folder, Batch()) as url,
        ApiServer() as server,
        as_installed(server.write_kubeconfig(folder / "kubeconfig"), f"--history-url={url}") as daemon,
    ):
        yield daemon.healthz


def printed(command):
    done = CliRunner().invoke(main, command, catch_exceptions=False)
    assert done.exit_code == 0, done.output
    return done.stdout


def live_answer(world, question, args, folder):
    """Return the JSON with which a world's scheduler answers a question."""
    answer = answers(str(folder))[question](world.cache, world.scheduler, args)
    return json.loads(msgspec.json.encode(answer.answer(120.0) if isinstance(answer, Branch) else answer))


def assert_has(answer, stored, path=""):
    """Every stored value is in the answer, which may have new keys."""
    if isinstance(stored, dict):
        for key, value in stored.items():
            assert_has(answer[key], value, f"{path}.{key}")
    elif isinstance(stored, list):
        assert len(answer) == len(stored), (path, answer)
        for index, value in enumerate(stored):
            assert_has(answer[index], value, f"{path}[{index}]")
    else:
        assert answer == pytest.approx(stored, abs=1e-9), path  # the order of a sum may change
