"""Every metric of spec 02 §20, 11 and 12 has a series in the scrape of a busy simulated cluster."""

import re

import pytest
from prometheus_client.parser import text_string_to_metric_families

from tests.docs.generated import ROOT
from tests.support.daemon.loops import loop_of
from tests.support.harness import SessionWorld
from tests.support.plugins.configuring import conf, entry
from vcsched.kube.link import Bind, Wrote

GPU = "nvidia.com/gpu"
NEWER = {"namespace_decayed_usage", "queue_task_count"}


def specified():
    """The names in the first column of the table of spec 02 §20."""
    section = (ROOT / "spec/02-cache-and-daemon.md").read_text().partition("## 20. Metrics")[2].partition("\nRules")[0]
    names = {
        name for cell in re.findall(r"^\| (`.*?) \|", section, re.MULTILINE) for name in re.findall(r"`(\w+\*?)`", cell)
    }
    families = {name[:-1] for name in names if name.endswith("*")} | {"queue_allocated_"}
    amounts = {family + unit for family in families for unit in ("milli_cpu", "memory_bytes", "scalar_resources")}
    return {name for name in names if name[0] != "_" and name[-1] != "*"} | amounts | NEWER


def scrape(plugin):
    tiers = ["priority", "gang"], [entry("fairshare"), "drf", "predicates", plugin, "nodeorder"]
    world = SessionWorld(conf(*tiers, actions="enqueue, allocate, preempt"))
    world.node("full", cpu=4, resources={GPU: 4})
    world.nodes(2, cpu=1)
    world.priority_class("high", 100)
    world.queue("q", capability={"cpu": 100, GPU: 8})
    world.running("low", on="full", pods=4, cpu=1, requests={GPU: 1}, queue="q")
    world.gang("urgent", cpu=2, priority_class="high", queue="q")
    world.gang("fits", cpu=1, queue="q")
    loop = loop_of(world)
    loop.once()
    for bind in [message for message in world.cache.link.take() if isinstance(message, Bind)]:
        world.cache.link.put(Wrote(bind.no, True, 201, seconds=0.01, ended=world.now))
    loop.once()
    return world.scheduler.metrics.exposition().decode()


@pytest.mark.slow
def test_every_specified_metric_is_written():
    texts = [scrape(plugin) for plugin in ("proportion", "capacity")]
    samples = [sample for text in texts for family in text_string_to_metric_families(text) for sample in family.samples]
    written = {
        re.sub(r"^volcano_|_bucket$", "", line) for text in texts for line in re.findall(r"^\w+", text, re.MULTILINE)
    }
    assert len(specified()) == 44
    assert specified() - written == set()
    counts = {
        each.labels["status"]: each.value
        for each in samples
        if each.name == "volcano_queue_task_count" and each.labels["queue_name"] == "q"
    }
    assert {status: count for status, count in counts.items() if count} == {
        "running": 2,
        "releasing": 2,
        "binding": 1,
        "pending": 1,
    }
