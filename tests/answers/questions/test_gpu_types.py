"""Answers about a cluster with several GPU types."""

import msgspec
import pytest

from tests.support.answers.estimates import ask
from tests.support.answers.helps import helps
from tests.support.mixed_gpus import GPU, H100, T4, Mixed
from vcsched.answers.questions.board import overview
from vcsched.answers.questions.queues import queues
from vcsched.cli.queues import lines

pytestmark = pytest.mark.parametrize("plugin", ["proportion", "capacity"])


def test_queues_shows_who_borrows_each_type(plugin):
    world = Mixed(plugin, evicts="", h100=2, t4=1).teams(deserved={H100: 8}, capability={T4: 0})
    world.submit("a", jobs=2)
    world.submit("b")

    answer = msgspec.to_builtins(queues(world.cache, world.scheduler, {}))

    _, h100, t4 = [" ".join(table.split()) for table in "\n".join(lines(answer)).split("\n\n")]
    assert h100.startswith(f"{H100}: 16 in the cluster")
    assert "a 16 8 - - borrowed 8 b 0 8 - - unused 8" in h100
    assert "a 0 - - 0" in t4


def test_queues_and_the_reason_agree_about_a_borrower_that_names_no_type(plugin):
    world = Mixed(plugin, evicts="", h100=2, t4=2).teams("a", deserved={GPU: 16}).teams("b", deserved={H100: 16})
    world.submit("a", "h100", jobs=2)
    world.submit("b", "h100")

    answer = msgspec.to_builtins(queues(world.cache, world.scheduler, {}))

    borrowed = 16 if plugin == "capacity" else 8
    assert f"borrowed {borrowed}" in "\n".join(lines(answer))
    assert f"borrowed: {borrowed} by queue a" in world.why("b")


@pytest.mark.limit(parent=False)
@pytest.mark.slow
@pytest.mark.parametrize(("limit", "amount", "types"), [(H100, 8, "h100"), (H100, 8, ""), ("pods", 1, "")])
def test_a_job_at_a_limit_is_told_what_to_raise_and_when_it_starts(plugin, limit, amount, types):
    world = Mixed(plugin, h100=2, t4=1).teams(capability={limit: amount})
    world.submit("b", "t4", spec={"activeDeadlineSeconds": 50_000})

    world.submit("a", types, jobs=2, spec={"activeDeadlineSeconds": 5000})

    assert f"raise the capability of queue a ({limit} from {amount} to {2 * amount})" in helps(world, "a1")
    assert ask(world, "a1")["seconds"] == pytest.approx(5000, rel=0.1)


@pytest.mark.limit(parent=False)
@pytest.mark.slow
@pytest.mark.parametrize(("full", "pods", "raised"), [("h100", 1, [T4]), ("t4", 1, [H100]), ("", 2, [H100, T4])])
def test_the_capability_of_one_type_is_raised_where_that_starts_the_job(plugin, full, pods, raised):
    world = Mixed(plugin, evicts="", h100=2, t4=2).teams(capability={H100: 8, T4: 8})
    world.submit("a", jobs=2)
    world.submit("b", full, gpus=8 * bool(full))

    world.submit("a-more", pods=pods)

    changes = ", ".join(f"{name} from 8 to 16" for name in raised)
    assert f"raise the capability of queue a ({changes})" in helps(world, "a-more")


def in_total(world, field):
    """Return what `queues` and the page show of all GPUs for the first queue."""
    asked = world.cache, world.scheduler, {}
    on_page = overview(*asked)["queues"][GPU]["share" if field == "deserved" else field]
    return getattr(queues(*asked).queues[0], field), on_page[0]


@pytest.mark.parametrize(
    ("stated", "total"), [({H100: 8, T4: 8}, 16), ({H100: 8, GPU: 16}, 16), ({H100: 8, f"{GPU}:absent": 8}, 8)]
)
def test_the_total_guarantee_is_what_others_cannot_take(plugin, stated, total):
    world = Mixed(plugin, h100=2, t4=1).teams("a", guarantee=stated, deserved=stated).teams("b")
    world.submit("b", jobs=3)

    assert in_total(world, "guaranteed") == (str(total), total)
    assert 8 * world.pods_by_type("b").total() == 24 - total


@pytest.mark.parametrize(
    ("stated", "shown", "used"),
    [
        ({H100: 8, T4: 8}, ("16", 16), 16),
        ({H100: 8, T4: 8, GPU: 8}, ("8", 8), 8),
        ({H100: 0, T4: 0}, ("0", 0), 0),
        ({GPU: 0}, ("0", 0), 0),
        ({H100: 8}, ("", -1), 16),
    ],
)
def test_the_total_limit_is_what_the_queue_can_get(plugin, stated, shown, used):
    world = Mixed(plugin, h100=2, t4=1).teams("a", capability=stated)
    world.submit("a", jobs=3)

    assert in_total(world, "limit") == shown
    assert 8 * world.pods_by_type("a").total() == used


@pytest.mark.parametrize("has_shares", [True, False])
def test_a_queue_deserves_in_total_what_it_is_guaranteed_by_type(plugin, has_shares):
    world = Mixed(plugin if has_shares else "binpack", h100=2, t4=1)
    world.teams("a", guarantee={H100: 16}, deserved={H100: 16}).teams("b")
    world.submit("a", "h100", jobs=2)
    world.submit("b", jobs=3)

    assert in_total(world, "deserved") == in_total(world, "used") == ("16", 16)
