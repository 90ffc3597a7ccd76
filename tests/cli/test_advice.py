"""`explain` prints the reason before any trial has ended, and then the advice."""

import asyncio
import json
from types import SimpleNamespace

import pytest
from click.testing import CliRunner

from vcsched.answers.questions.answers import answers
from vcsched.cli.explain import command
from vcsched.client.errors import NotReadyError
from vcsched.client.explain import lookup
from vcsched.conf.duration import age
from vcsched.daemon.http.asker import Asker
from vcsched.daemon.http.questions import question_routes
from vcsched.daemon.http.server import Asked

pytestmark = pytest.mark.slow

ADVICE = "helps  one more node like n-0\n       wait for default/runs to end\n"


@pytest.fixture
def explain(world, monkeypatch):
    """Run the command against the daemon's routes. `between(path, query)` sees each request, and may change it."""
    world.nodes(1, cpu=4)
    world.running("runs", on="n-0", cpu=4)
    world.gang("waits", cpu=4, min_resources=None)
    world.session()
    known = answers("")
    link = SimpleNamespace(put=lambda asked: asked.reply(known[asked.name](world.cache, world.scheduler, asked.args)))
    asker = Asker(SimpleNamespace(runs_sessions=True, news=lambda: (0, 0.0), link=link))
    routes = question_routes(asker.ask, asker.see)

    def run(words, between=lambda path, query: None):
        def ask(path, query):
            between(path, query)
            return json.loads(runner.run(routes[path](Asked(query, is_local=True))).body)

        for module in command, lookup:
            monkeypatch.setattr(module, "ask", ask)
        done = CliRunner().invoke(command.explain, [*words.split(), "--daemon=unused"], catch_exceptions=False)
        assert done.exit_code == 0, done.output
        return done.output

    with asyncio.Runner() as runner:
        yield run


@pytest.mark.parametrize("words", ["podgroup/waits", "pod/waits-0"])
def test_the_text_is_the_same_from_a_scheduler_that_cannot_be_polled(explain, words):
    polled = explain(words)

    assert polled.endswith(ADVICE)
    assert explain(words, lambda path, query: query.pop("trial")) == polled


def test_json_is_one_complete_document(explain):
    helps = json.loads(explain("podgroup/waits -o json"))["helps"]

    assert (len(helps["found"]), helps["running"]) == (2, False)


def test_the_reason_does_not_depend_on_the_trials(explain):
    def fail(path, query):
        if path == "/helps":
            raise NotReadyError("no leader")

    whole = explain("podgroup/waits")

    assert explain("podgroup/waits", fail) == whole.replace(ADVICE, "Warning: not all changes were tried: no leader\n")


def test_a_duration_loses_less_than_a_tenth():
    seconds = 119, 176, 600, 7199, 7200, 10_560, 39_000, 255_600

    assert " ".join(map(age, seconds)) == "119s 2m56s 10m 119m 2h 2h56m 10h 2d23h"
