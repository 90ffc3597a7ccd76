"""Resources that no node offers share a few columns. Only names in use count, and no name lifts a queue's limit."""

import random
from unittest.mock import Mock

import pytest

from tests.support.cache.tenants import own, tenants
from tests.support.generators.faults import no_faults
from tests.support.harness import SessionWorld
from tests.support.mixed_gpus import TREE, Mixed
from tests.support.node_health.worlds import GPU, SHIPPED
from vcsched.answers.questions.queues import queues
from vcsched.cache.sums import resource_names
from vcsched.columns.space import MOST_OF_ONE, MOST_UNOFFERED

TPU = "google.com/tpu"


@pytest.fixture(autouse=True)
def nothing_fails():
    with no_faults():
        yield


@pytest.fixture
def world():
    world = SessionWorld(SHIPPED)
    world.nodes(1, cpu=64, resources={GPU: 8}, labels={"nvidia.com/gpu.product": "H100"})
    return world


def misspelt(count=MOST_UNOFFERED, stem=f"{GPU}-", amount=1):
    return {f"{stem}{number}": amount for number in range(count)}


def delete(world, gang):
    for each in (*gang.pods, gang.group):
        world.delete(each)


@pytest.mark.parametrize("options", ["requests", "min_resources"])
def test_the_names_of_deleted_jobs_leave_their_columns_to_new_ones(world, options):
    widths = set()
    for batch in range(3):
        gang = world.gang(f"typo-{batch}", cpu=1, **{options: misspelt(stem=f"example.com/{batch}-")})
        world.session()
        assert world.cache.refused == {}
        widths.add(world.cache.cluster_state.space.width)
        delete(world, gang)

    assert len(widths) == 1


def test_a_job_that_got_no_column_gets_one_when_the_other_names_are_gone_and_then_runs(world):
    typos = world.gang("typos", cpu=1, requests=misspelt())
    world.gang("tpu", cpu=1, requests={TPU: 4})
    world.session()
    assert world.task("tpu-0").flaw

    delete(world, typos)
    world.session()

    assert (world.cache.refused, world.task("tpu-0").request.get(TPU)) == ({}, 4000)
    world.node("tpu", cpu=8, resources={TPU: 4})
    world.session(2)
    assert world.binds() == {"default/tpu-0": "tpu"}
    assert "free column" not in repr([world.writes, queues(world.cache, world.scheduler, {})])
    assert b"free column" not in world.scheduler.metrics.exposition()


@pytest.mark.parametrize("options", ["requests", "min_resources"])
def test_a_job_with_more_names_than_columns_are_left_gets_those_of_a_job_that_is_deleted_later(world, options):
    old = world.gang("old", cpu=1, requests=misspelt(MOST_UNOFFERED - 1))
    world.session()
    world.gang("new", cpu=1, **{options: misspelt(2, "example.com/")})
    world.session(2)
    assert world.cache.refused

    delete(world, old)
    world.session()

    assert (world.cache.refused, world.cache.cluster_state.space.unoffered) == ({}, set(misspelt(2, "example.com/")))


@pytest.mark.inside
@pytest.mark.parametrize("options", ["requests", "min_resources"])
def test_the_search_for_unused_columns_stops_when_the_refused_job_is_deleted(world, monkeypatch, options):
    world.gang("tpu", cpu=1, requests={TPU: 4})
    world.session()
    typos = world.gang("typos", cpu=1, **{options: misspelt()})
    monkeypatch.setattr(resource_names, "_unused", search := Mock(wraps=resource_names._unused))
    world.session()
    assert search.call_count == 1

    delete(world, typos)
    world.session(2)

    assert search.call_count == 1


def test_a_name_that_returns_does_not_count_as_the_resource_that_took_its_column(world):
    typos = world.gang("typos", cpu=1, requests=misspelt())
    world.session()
    cached = world.task("typos-0").request
    delete(world, typos)
    world.session()
    world.gang("tpu", cpu=1, requests={TPU: 1})
    world.node("tpu", cpu=8, resources={TPU: 4})

    world.gang("again", cpu=1, requests=misspelt())
    world.session(2)

    assert world.task("again-0").request is not cached
    assert world.binds() == {"default/tpu-0": "tpu"}


@pytest.mark.parametrize("options", ["requests", "min_resources"])
def test_a_name_with_the_amount_zero_keeps_its_column(world, options):
    world.gang("zeros", cpu=1, **{options: misspelt(amount=0)})

    world.session(2)

    assert world.cache.cluster_state.space.unoffered == misspelt().keys()


@pytest.mark.limit
@pytest.mark.parametrize(
    "capability",
    [{GPU: 2, TPU: 8}, {f"{GPU}:H100": 2}, {GPU: 2} | misspelt(MOST_OF_ONE, "example.com/")],
    ids=["a new name", "a GPU type", "too many entries"],
)
def test_a_capability_holds_while_jobs_use_up_the_names(world, capability):
    world.gang("typos", cpu=1, requests=misspelt())
    world.queue("limited", capability=capability)
    world.gang("over", pods=4, min_member=1, cpu=1, requests={GPU: 1}, queue="limited")

    world.session(2)

    assert world.bound("over") == 2
    assert "limited" in [each.name for each in queues(world.cache, world.scheduler, {}).queues]


@pytest.mark.limit
def test_an_entry_that_got_no_column_applies_once_a_node_offers_its_resource(world):
    world.queue("limited", capability={TPU: 2} | misspelt(MOST_OF_ONE))
    world.session()
    world.node("tpu", cpu=8, resources={TPU: 4})
    world.gang("over", pods=4, min_member=1, cpu=1, requests={TPU: 1}, queue="limited")

    world.session(2)

    assert world.bound("over") == 2


@pytest.mark.limit
def test_a_namespace_queue_gets_no_further_column_and_keeps_its_other_limits():
    world = tenants()
    typos = world.gang("typos", cpu=1, requests=misspelt())
    own(world, "mine", capability={"cpu": 2, TPU: 8})
    world.gang("over", pods=4, min_member=1, cpu=1, queue="namespace/mine", namespace="team")
    world.session(3)
    assert (world.bound("over", "team"), list(world.cache.refused)) == (2, [("NamespaceQueue", "team/mine")])

    delete(world, typos)
    world.session()

    assert (world.cache.refused, world.cache.cluster_state.space.unoffered) == ({}, {TPU})


@pytest.mark.limit
@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["proportion", TREE])
def test_a_job_starts_within_its_limit_after_other_names_and_gpu_types_have_come_and_gone(plugin):
    world, chance, gangs = Mixed(plugin, h100=1, t4=1).teams("b"), random.Random(1), []
    world.queue("a", capability={f"{GPU}:h100": 2})
    world.session()
    space = world.cache.cluster_state.space
    most = space.width + MOST_UNOFFERED
    for number in range(20):
        stem = chance.choice([f"{GPU}:", "example.com/", "hugepages-"]) + f"{chance.randrange(6)}x"
        field = "min_resources" if ":" in stem or chance.random() < 0.5 else "requests"
        gangs.append(world.gang(f"b{number}", cpu=1, queue="b", **{field: misspelt(chance.randint(5, 16), stem)}))
        world.session()
        if len(gangs) > 3:
            delete(world, gangs.pop(chance.randrange(4)))

    world.submit("a", "h100", pods=4, min_member=1, gpus=1)

    assert world.pods_by_type("a") == {"h100": 2}
    assert space.width <= most
    assert space.version > most  # columns were reused
