"""A queue's protection limit may have days, and `queues` and `explain queue` show the one in force."""

import msgspec
import pytest
from click.testing import CliRunner

from tests.support.actions.protected_teams import Teams
from vcsched.answers.questions.queue import queue
from vcsched.answers.questions.queues import queues
from vcsched.cli import queues as command
from vcsched.cli.explain.queue import lines
from vcsched.kube.keys import MIN_RUNTIME, PROTECTION_LIMIT


@pytest.mark.slow
@pytest.mark.parametrize(("limit", "asked"), [("1d12h", "87600h"), ("", "1d12h")])
def test_a_borrower_is_protected_for_a_time_in_days(limit, asked):
    world = Teams(limit=limit)
    world.submit("borrower", "a", 4, min_member=1, annotations={MIN_RUNTIME: asked})
    world.submit("owner", "b", 2)

    world.wait(minutes=35 * 60)
    assert world.placed("owner") == 0
    world.wait(minutes=2 * 60)
    assert world.placed("owner") == 2


@pytest.fixture
def tree(world):
    world.nodes(1, cpu=4)
    world.queue("lab", annotations={PROTECTION_LIMIT: "1d", MIN_RUNTIME: "soon"})
    world.queue("typo", parent="lab", annotations={PROTECTION_LIMIT: "1hr"})
    world.queue("strict", parent="lab", annotations={PROTECTION_LIMIT: "0s"})
    world.session()
    return world


def test_queues_shows_the_limits_in_force_and_warns_of_unreadable_values(tree, monkeypatch):
    monkeypatch.setattr(command, "ask", lambda *_: msgspec.to_builtins(queues(tree.cache, tree.scheduler, {})))

    plain, wide = (CliRunner().invoke(command.queues, line) for line in ("", "-o wide"))

    assert {line.split()[0]: line.split()[7] for line in wide.stdout.splitlines()[1:]} == {
        "QUEUE": "PROTECTION-LIMIT", "default": "-", "lab": "24h", "strict": "0s", "typo": "24h",
    }  # fmt: skip
    assert "PROTECTION" not in plain.stdout
    assert f"Warning: queue typo starts no job: annotation {PROTECTION_LIMIT} is '1hr'" in plain.stderr
    assert f"Warning: queue lab starts no job: annotation {MIN_RUNTIME} is 'soon'" in plain.stderr


def test_explain_shows_the_limit_in_force_and_the_unreadable_values_of_the_queue_and_its_ancestors(tree):
    typo, default = (
        "\n".join(lines(msgspec.to_builtins(queue(tree.cache, tree.scheduler, {"key": name}))))
        for name in ("typo", "default")
    )

    assert "protection limit 24h" in typo
    assert f"warn   queue typo starts no job: annotation {PROTECTION_LIMIT} is '1hr'" in typo
    assert f"warn   queue lab starts no job: annotation {MIN_RUNTIME} is 'soon'" in typo
    assert "protection" not in default
