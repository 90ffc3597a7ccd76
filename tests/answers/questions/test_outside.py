"""GPUs that count for no queue are shown by namespace, to those who may see it."""

import asyncio
from dataclasses import replace

import msgspec
import pytest

from vcsched.answers.questions import board, node_map
from vcsched.answers.questions.capacity import capacity
from vcsched.answers.questions.explain import explain, explain_all
from vcsched.answers.questions.queues import queues
from vcsched.answers.questions.waiting import namespaces
from vcsched.cli import nodes as nodes_command
from vcsched.cli import queues as queues_command
from vcsched.cli.explain import node, queue, waiting
from vcsched.client.explain import pod, podgroup
from vcsched.daemon.http.questions import question_routes
from vcsched.daemon.http.server import Asked
from vcsched.daemon.http.sight import AllBut, Sight
from vcsched.kube.keys import GPU_PRODUCT
from vcsched.simulator.devices import DRIVER

GPU, OTHER = "nvidia.com/gpu", "default-scheduler"
VIEWS = {
    "queues": (queues, {}, queues_command.lines),
    "nodes": (capacity, {}, nodes_command._lines),
    "explain": (explain_all, {}, waiting.lines),
    "explain queue": (explain, {"kind": "queue", "key": "default"}, queue.lines),
    "explain node": (explain, {"kind": "node", "key": "n"}, node.lines),
    "explain job": (explain, {"kind": "podgroup", "key": "default/waits"}, podgroup.lines),
    "explain pod": (explain, {"kind": "pod", "key": "default/waits-0"}, pod.lines),
    "page of queues": (board.overview, {}, None),
    "page of nodes": (node_map.nodes, {}, None),
}


def foreign(world, key, gpus, node="n", **options):
    namespace, _, name = key.partition("/")
    return world.pod(name, namespace=namespace, node=node, scheduler=OTHER, cpu=1, requests={GPU: gpus}, **options)


def ask(world, question, **args):
    return msgspec.to_builtins(question(world.cache, world.scheduler, args))


def rows(answer):
    return [(each["namespace"], each["used"], each["pods"]) for each in (answer.get("group") or answer)["outside"]]


@pytest.fixture
def full(world):
    """A node of 16 GPUs. A queue uses 1, other schedulers use 14, and a job waits for 4."""
    world.node("n", cpu=64, resources={GPU: 16}, labels={GPU_PRODUCT: "h100"})
    for key, gpus in {"speech/a": 4, "speech/b": 4, "audio/a": 1, "vision/a": 5, "web/a": 0}.items():
        foreign(world, key, gpus)
    world.gang("runs", cpu=1, requests={GPU: 1})
    world.gang("waits", cpu=1, requests={GPU: 4}, phase="Inqueue")
    world.session(2)
    return world


@pytest.mark.parametrize("view", VIEWS)
def test_each_view_names_the_namespaces_that_the_caller_may_see(full, view):
    question, args, lines = VIEWS[view]

    whole = ask(full, question, **args)
    limited = ask(full, question, **args, hidden=AllBut(frozenset(("default", "audio"))))

    assert rows(whole) == [("speech", "8", 2), ("vision", "5", 1), ("audio", "1", 1)]
    assert rows(limited) == [("audio", "1", 1), ("", "13", 3)]
    assert "speech" not in str(limited)
    if lines is not None:
        assert "8 in speech" in "\n".join(lines(whole, False))
        assert "13 in " in "\n".join(lines(limited, False))


def test_only_the_chosen_device_and_nodes_count(full):
    full.node("m", cpu=8, resources={GPU: 2}, labels={GPU_PRODUCT: "a100"})
    foreign(full, "lab/a", 2, "m")
    full.session()

    assert rows(ask(full, queues, resource=f"{GPU}:a100")) == [("lab", "2", 1)]
    assert rows(ask(full, capacity, selector=f"{GPU_PRODUCT}=a100")) == [("lab", "2", 1)]
    assert rows(ask(full, explain, kind="node", key="m")) == [("lab", "2", 1)]
    assert rows(ask(full, queues, resource="cpu")) == []


def test_a_job_is_told_only_if_it_lacks_those_gpus(full):
    full.gang("of-cpus", cpu=60, phase="Inqueue")
    full.session(2)

    of_cpus, runs = (ask(full, explain, kind="podgroup", key=f"default/{name}") for name in ("of-cpus", "runs"))

    assert of_cpus["why"]["stage"] == "no room"
    assert rows(of_cpus) == rows(runs) == []


def test_pods_that_leave_or_have_ended_do_not_count(world):
    world.node("n", cpu=8, resources={GPU: 8})
    foreign(world, "speech/leaves", 2)["metadata"]["deletionTimestamp"] = "2027-01-15T08:00:00Z"
    foreign(world, "speech/ended", 2)["status"]["phase"] = "Succeeded"
    world.session()

    answer = ask(world, queues)

    assert rows(answer) == []
    assert "outside" not in "\n".join(queues_command.lines(answer))


def test_a_pod_with_a_node_name_that_no_queue_takes_counts(world):
    world.node("n", cpu=8, resources={GPU: 8})
    world.queue("default")["spec"]["allowedNamespaces"] = ["vision"]
    world.pod("pinned", namespace="speech", node="n", cpu=1, requests={GPU: 8})
    world.session(2)

    answer = ask(world, queues)

    assert (rows(answer), [each["used"] for each in answer["queues"]]) == ([("speech", "8", 1)], ["0"])


def test_a_shard_leaves_out_the_pods_of_other_shards(full):
    full.pod("of-another-shard", namespace="lab", node="n", gang="unknown", cpu=1, requests={GPU: 1})
    full.session()
    assert ("lab", "1", 1) in rows(ask(full, queues))

    full.cache.options = replace(full.cache.options, shard="a")

    assert [name for name, *_ in rows(ask(full, queues))] == ["speech", "vision", "audio"]


def test_the_devices_of_a_claim_count(world):
    world.node("n", cpu=8)
    world.device_class()
    world.devices("n", 2)
    claim = world.resource_claim("gpus", count=2)
    results = [{"request": "gpu", "driver": DRIVER, "pool": "n", "device": f"gpu-{number}"} for number in range(2)]
    claim["status"] = {"allocation": {"devices": {"results": results}}}
    for name in "ab":
        world.pod(name, node="n", scheduler=OTHER, cpu=1, devices=["gpus"])
    world.session()

    assert rows(ask(world, queues)) == [("default", "2", 2)]


@pytest.mark.parametrize("path", ["/queues", "/nodes"])
def test_a_token_limits_what_the_routes_name(full, path):
    async def answer(question, args):
        return {"queues": queues, "capacity": capacity}[question](full.cache, full.scheduler, args)

    async def see(_token, _namespace):
        return Sight(AllBut(frozenset(["audio"])))

    reply = asyncio.run(question_routes(answer, see)[path](Asked({}, is_local=False, token="t")))

    assert rows(msgspec.json.decode(reply.body)) == [("audio", "1", 1), ("", "13", 3)]


def test_a_caller_is_reviewed_for_namespaces_that_have_only_such_pods(full):
    assert {"speech", "audio", "vision"} <= set(ask(full, namespaces))
