"""A share is a share of the GPU types that the waiting job can use."""

import json

import pytest

from tests.support.mixed_gpus import GPU, GUIDE, H100, T4, TREE, Mixed
from vcsched.kube import keys
from vcsched.simulator.devices import DRIVER

PLUGINS = pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE])
HALF = {H100: 8, T4: 8}
LIMITED, PROTECTED = {keys.PROTECTION_LIMIT: "1h"}, {keys.PREEMPTABLE: "false"}


@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["proportion", "capacity", TREE, "drf, enableHierarchy: true"])
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
def test_a_team_that_has_borrowed_all_of_one_type_reclaims_its_part_of_another(plugin, evicts):
    world = Mixed(plugin, evicts, h100=2, t4=4).teams(deserved=HALF)
    world.submit("a", "h100", jobs=2)
    world.submit("b-small", "t4", jobs=4)
    world.restart()

    world.submit("b", "h100", jobs=2)

    assert (world.pods_by_type("b"), len(world.victims())) == ({"h100": 1, "t4": 4}, 1)


@pytest.mark.limit(parent=False)
@pytest.mark.parametrize("cause", ["label", "taint", "size", "capability"])
def test_whatever_keeps_a_job_off_the_idle_type_takes_it_out_of_its_share(cause):
    world = Mixed(h100=2).teams("a").teams("b", capability={T4: 0} if cause == "capability" else None)
    for number in range(2):
        world.add_node("t4", number, taints=["old:NoSchedule"] * (cause == "taint"), memory="8Gi")
    world.submit("a", "h100", jobs=2)

    world.submit("b", **{"label": {"node_selector": {"pool": "h100"}}, "size": {"memory": "16Gi"}}.get(cause, {}))

    assert world.pods_by_type("b") == {"h100": 1}


@pytest.mark.slow
def test_jobs_that_accept_two_of_three_types_share_those_two():
    world = Mixed(h100=1, a100=3, t4=8).teams()
    world.submit("a", "h100 a100", jobs=4)

    world.submit("b", "h100 a100", jobs=4)

    assert world.pods_by_type("b").total() == len(world.victims()) == 2


def test_teams_that_accept_any_type_do_not_swap_types():
    world = Mixed(h100=2).teams()
    world.submit("a", jobs=2)
    for number in range(2):
        world.add_node("t4", number)

    world.submit("b", jobs=4)
    world.submit("a-more", jobs=2)

    assert (world.pods_by_type("a"), world.victims()) == ({"h100": 2}, [])


def test_a_job_that_accepts_any_type_gives_way_on_the_contested_one():
    world = Mixed(h100=2).teams()
    world.submit("a", jobs=2)
    world.add_node("t4", 0)

    world.submit("b", "h100")

    assert (world.pods_by_type("a"), world.pods_by_type("b")) == ({"h100": 1, "t4": 1}, {"h100": 1})


@pytest.mark.slow
def test_without_reclaim_the_next_free_node_goes_to_the_team_that_lacks_its_type():
    world = Mixed(evicts="", h100=1, t4=4).teams()
    world.submit("a", "h100", gpus=4, jobs=4)
    world.submit("b-small", "t4", jobs=4)
    world.submit("b-large", "h100", gpus=4, jobs=2)
    assert "others have borrowed: 4 by queue a" in world.why("b-large0")

    world.add_node("h100", 1)
    world.wait()

    assert world.pods_by_type("b-large") == {"h100": 2}


@pytest.mark.slow
@pytest.mark.parametrize(("pool", "phase"), [("h100", "Inqueue"), ("t4", "Pending"), (["unreadable"], "Inqueue")])
@PLUGINS
def test_a_job_without_pods_is_admitted_to_a_full_cluster_if_it_may_reclaim_its_type(plugin, pool, phase):
    world = Mixed(plugin, h100=2, t4=2).teams(deserved=HALF)
    world.submit("a", "h100", jobs=2)
    world.submit("b", "t4", jobs=2)
    stated = {keys.GPU_NODES: json.dumps({"nodeSelector": {"pool": pool}})}

    world.submit("b-later", pods=0, min_member=1, min_resources={GPU: 8}, group_annotations=stated)

    assert (world.job("b-later").phase or "Pending") == phase


def test_a_label_that_comes_late_moves_the_running_pods_to_its_type():
    world = Mixed(t4=2).teams()
    nodes = [world.node(f"h100-{n}", resources={GPU: 8}, labels={"pool": "h100"}) for n in range(2)]
    world.submit("a", jobs=2, node_selector={"pool": "h100"})
    for node in nodes:
        node["metadata"]["labels"][keys.GPU_PRODUCT] = "h100"
        world.show(node)

    world.submit("b", "h100")

    assert world.pods_by_type("b") == {"h100": 1}


def test_a_cluster_of_one_type_has_no_further_resource():
    world = Mixed(h100=2).teams()

    world.submit("a", "h100")

    assert world.cache.cluster_state.space.names == ["cpu", "memory", "pods", GPU]


@pytest.mark.slow
def test_a_team_over_its_share_of_cpus_keeps_the_gpus_within_its_share():
    world = Mixed(h100=3).teams("abc")
    world.node("cpu-0", cpu=1000, labels={"pool": "cpu"})
    world.submit("a", jobs=2, priority_class="high")
    world.submit("b-gpu")
    for name in "b-cpu", "a-cpu":
        world.submit(name, gpus=0, cpu=1000, node_selector={"pool": "cpu"})

    world.submit("c")

    assert (world.placed("b-gpu"), world.placed("c"), len(world.victims())) == (1, 1, 1)


@PLUGINS
def test_an_idle_type_does_not_switch_off_reclaim_between_queues_that_name_no_type(plugin):
    world = Mixed(plugin, h100=2, a100=1).teams(deserved={GPU: 12})
    world.submit("a", "h100", jobs=2)

    world.submit("b", "h100", jobs=2)

    assert world.pods_by_type("a") == world.pods_by_type("b") == {"h100": 1}


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
def test_a_team_that_borrows_one_type_keeps_its_part_of_another(plugin, evicts):
    world = Mixed(plugin, evicts, h100=3, t4=3).teams("abc", deserved=HALF)
    world.submit("a", "h100", jobs=2)
    world.submit("b-small", "t4", jobs=3)
    world.submit("b-fast", "h100")

    world.submit("c", "h100")

    assert (world.placed("b-fast"), world.placed("c"), len(world.victims())) == (1, 1, 1)


@pytest.mark.slow
@PLUGINS
def test_an_array_reclaims_its_part_of_a_type_although_another_is_idle(plugin):
    world = Mixed(plugin, h100=2, t4=2).teams(deserved=HALF)
    world.submit("a", "h100", gpus=1, jobs=16)

    world.submit("b", "h100", gpus=1, pods=16, min_member=1)

    assert world.placed("b") == len(world.victims()) == 8


@pytest.mark.slow
@PLUGINS
def test_a_team_that_fills_the_cpu_nodes_reclaims_a_gpu(plugin):
    world = Mixed(plugin, h100=2, t4=2).teams(deserved={**HALF, "cpu": 600})
    world.node("cpu-0", cpu=1000)
    world.submit("a", "h100", jobs=2)
    for name in "b-cpu", "a-cpu":
        world.submit(name, gpus=0, cpu=1000)

    world.submit("b", "h100")

    assert (world.placed("b"), world.placed("b-cpu"), len(world.victims())) == (1, 1, 1)


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize(("ends_on", "starts"), [("t4-0", True), ("h100-0", False)])
def test_only_an_end_on_the_wanted_type_makes_reclaim_patient(plugin, ends_on, starts):
    world = Mixed(plugin, h100=2, t4=2).teams(deserved=HALF)
    world.submit("a-long", "h100", gpus=7, jobs=2)
    world.submit("a-short", gpus=1, on=[ends_on])
    world.get("Pod", "a-short-0")["status"]["startTime"] = world.get("Pod", "a-long0-0")["status"]["startTime"]
    world.now += 36_000
    world.finish("a-short-0")

    world.submit("b", "h100")

    assert world.placed("b") == starts


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize(("types", "gets"), [("h100", {"h100": 1}), ("", {"h100": 1, "t4": 1})])
def test_protected_jobs_stay_within_the_share_of_each_type(plugin, types, gets):
    world = Mixed(plugin, h100=2, t4=2).teams(deserved=HALF, annotations={keys.PROTECTION_LIMIT: "1h"})
    world.running("b-cpu", on=["t4-0", "t4-1"], cpu=32, queue="b")  # so that the scores prefer H100s
    world.submit("a", types, jobs=3, annotations={keys.PREEMPTABLE: "false"})

    world.submit("b", "h100")

    assert (world.pods_by_type("a"), world.placed("b"), world.victims()) == (gets, 1, [])


@pytest.mark.slow
@PLUGINS
def test_a_protected_job_that_fits_the_share_of_no_type_is_told_so_until_it_does(plugin):
    world = Mixed(plugin, evicts="", h100=2, t4=2).teams(deserved=HALF, annotations=LIMITED)
    for name in "h100", "t4":
        world.submit(f"a-{name}", name, gpus=1, annotations=PROTECTED)
    world.submit("b", jobs=2)
    world.submit("b-small", "t4", gpus=1)

    world.submit("a-any", annotations=PROTECTED)
    assert f"each GPU type, which leaves {H100} 7, {T4} 7; it needs 1 x 8: remove" in world.why("a-any")

    world.finish("a-t4-0")
    world.wait()
    assert "protection" not in world.why("a-any")

    world.finish("b-small-0")
    world.wait()
    assert world.pods_by_type("a-any") == {"t4": 1}


@pytest.mark.slow
@pytest.mark.parametrize("protected", [1, 2])
def test_small_protected_pods_are_named_if_they_block_every_node(protected):
    world = Mixed(h100=2).teams()
    for number in range(2):
        world.submit(f"a-large{number}", gpus=7, annotations={keys.MIN_RUNTIME: "10h"})
    world.submit("a-small", gpus=1, jobs=protected, annotations=PROTECTED)

    world.submit("b")

    assert "others have borrowed" in world.why("b")
    assert ("pods of queue a are protected from reclaim by volcano.sh" in world.why("b")) == (protected == 2)


# ---------------------------------------------------------------- CPUs and memory beside the GPUs


@pytest.mark.slow
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
@pytest.mark.parametrize("gpus", [0, 1])
@pytest.mark.parametrize("quarter", [{"cpu": 16}, {"memory": "16Gi"}])
@pytest.mark.parametrize(("form", "gets"), [({}, 1), ({"pods": 3}, 3), ({"pods": 6, "min_member": 1}, 4)])
def test_a_team_reclaims_its_part_of_the_cpus_and_memory_beside_idle_gpus(evicts, gpus, quarter, form, gets):
    world = Mixed(evicts=evicts, t4=4).teams()
    for number in range(2):
        world.add_node("h100", number, memory="64Gi")
    world.submit("a", "h100", gpus=gpus, jobs=8, **quarter)

    world.submit("b", "h100", gpus=2, **quarter, **form)
    world.restart()
    world.wait()

    assert world.placed("b") == len(world.victims()) == gets


@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["capacity", TREE])
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
@pytest.mark.parametrize(("gpus", "deserved"), [(1, {GPU: 24}), (1, HALF), (0, {GPU: 24, "cpu": 192})])
def test_deserved_gpus_come_with_their_part_of_the_cpus(plugin, evicts, gpus, deserved):
    world = Mixed(plugin, evicts, h100=2, t4=4).teams(deserved=deserved)
    world.submit("a", "h100", gpus=gpus, jobs=8, cpu=16)

    world.submit("b", "h100", gpus=1, jobs=6, cpu=16)
    world.restart()
    world.wait()

    assert world.pods_by_type("b").total() == len(world.victims()) == 4


@pytest.mark.parametrize(("cpu", "victims"), [(40, 0), (56, 1)])
def test_a_node_lacks_cpus_only_if_it_has_too_few_for_the_gpus_that_are_free(cpu, victims):
    world = Mixed(h100=2, t4=4).teams()
    world.submit("a", "h100", gpus=4, cpu=cpu, jobs=2)

    world.submit("b", "h100", cpu=32)

    assert world.placed("b") == len(world.victims()) == victims


@pytest.mark.slow
def test_a_gang_beyond_its_part_of_the_cpus_evicts_nothing_and_does_not_hold_up_a_smaller_job():
    world = Mixed(h100=2, t4=4).teams()
    world.submit("a", "h100", gpus=0, cpu=32, pods=4)
    world.submit("b-gang", "h100", gpus=1, cpu=32, pods=3)
    assert world.victims() == []

    world.submit("b-one", "h100", gpus=1, cpu=32)

    assert world.placed("b-one") == 1


@pytest.mark.parametrize("spec", [{"weight": 6}, {"guarantee": {"cpu": 96}}, {"reclaimable": False}])
def test_a_team_keeps_the_cpus_beside_idle_gpus_that_are_its_own(spec):
    world = Mixed(h100=2, t4=4).teams("a", **spec).teams("bc")
    world.submit("c", "h100", gpus=0, cpu=32, annotations={keys.PREEMPTABLE: "false"})
    world.submit("a", "h100", gpus=0, cpu=32, jobs=3)

    world.submit("b", "h100")

    assert world.victims() == []


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize("gpus", [0, 1])
def test_protected_pods_take_only_their_part_of_the_cpus_beside_a_type(plugin, gpus):
    world = Mixed(plugin, h100=2, t4=4).teams(deserved=HALF, annotations=LIMITED)
    world.submit("a", "h100", gpus=gpus, cpu=64, jobs=2, annotations=PROTECTED)
    assert f"{H100}, of whose CPUs and memory protected pods may use only" in world.why("a1")

    world.submit("b", "h100")
    assert (world.placed("b"), world.victims()) == (1, [])

    world.finish("a0-0")
    world.wait()
    assert world.placed("a1") == 1


@pytest.mark.slow
@PLUGINS
def test_protected_pods_that_already_fill_the_cpus_beside_a_type_are_reclaimed(plugin):
    world = Mixed(plugin, h100=2, t4=4).teams(deserved={**HALF, "cpu": 192}, annotations=LIMITED)
    for number in range(2):
        world.submit(f"a{number}", "h100", gpus=0, cpu=64, on=[f"h100-{number}"], annotations=PROTECTED)

    world.submit("b", "h100")

    assert (world.placed("b"), world.victims()) == (1, ["a1-0"])


# ---------------------------------------------------------------- amounts in a Queue


@pytest.mark.limit
@pytest.mark.parametrize(("plugin", "limited"), [("proportion", "a"), ("capacity", "a"), (TREE, "p")])
def test_a_job_without_pods_is_admitted_only_once_the_capability_of_its_type_covers_it(plugin, limited):
    world = Mixed(plugin, h100=2, t4=4)
    for name, parent in ("p", {}), ("a", {"parent": "p"}):
        world.teams(name, capability={H100: 8} if name == limited else None, **parent)
    for pool in "h100", "t4":
        stated = {"group_annotations": {keys.GPU_NODES: json.dumps({"nodeSelector": {"pool": pool}})}}
        world.submit(f"a-{pool}", pods=0, min_member=2, min_resources={GPU: 16}, **stated)
    assert (world.job("a-h100").pending_phase, world.job("a-t4").pending_phase) == (True, False)
    assert f"{H100} 8" in world.why("a-h100")

    world.get("Queue", limited)["spec"]["capability"][H100] = "16"
    world.show(world.get("Queue", limited))
    world.wait()

    assert world.job("a-h100").phase == "Inqueue"


@pytest.mark.limit
@PLUGINS
def test_a_capability_limits_one_type(plugin):
    world = Mixed(plugin, h100=3, t4=1).teams(capability={H100: 8})

    world.submit("a", "h100", jobs=2)
    world.submit("a-any", jobs=2)

    assert world.pods_by_type("a") == {"h100": 1, "t4": 1}
    assert f"queue a may use {H100} 8 (8 taken)" in world.why("a1")
    assert f"{H100}, of which the queue may take no more" in world.why("a-any1")


@pytest.mark.limit
@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize("types", ["h100", ""])
def test_a_job_at_the_capability_of_a_type_starts_when_another_ends_or_is_preempted(plugin, types):
    world = Mixed(plugin, h100=3).teams(capability={H100: 8})
    world.add_node("t4", 0)
    world.submit("b", "t4")
    world.submit("a", types, jobs=2, min_resources=None)

    world.delete(world.get("Pod", "a0-0"))
    world.wait()
    assert world.placed("a1") == 1

    world.submit("a-urgent", types, priority_class="high")
    assert (world.placed("a-urgent"), world.placed("a1")) == (1, 0)


@pytest.mark.limit
@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
@pytest.mark.parametrize(("used", "gpus", "pods"), [(4, 4, 1), (4, 4, 2), (0, 8, 1), (0, 4, 2)])
def test_a_job_that_a_capability_keeps_off_the_idle_type_reclaims_another(plugin, evicts, used, gpus, pods):
    world = Mixed(plugin, evicts, h100=2, t4=2).teams("a", deserved={GPU: 16})
    world.teams("b", deserved={GPU: 16}, capability={T4: 4})
    world.submit("a", "h100", gpus=4, jobs=4)
    world.submit("b-small", "t4", gpus=used)

    world.submit("b-any", gpus=gpus, pods=pods)
    assert world.placed("b-any") == pods

    world.submit("b-more", gpus=4, jobs=3)
    world.restart()
    world.wait()
    assert world.pods_by_type("a").total() == len(world.victims()) == 2


def test_the_capability_of_a_parent_limits_a_type_for_all_its_children():
    world = Mixed(TREE, h100=3, t4=1).teams("p", capability={H100: 8}).teams(parent="p")

    world.submit("a", "h100")
    world.submit("b", jobs=2)

    assert world.pods_by_type("b") == {"t4": 1}


@pytest.mark.slow
@PLUGINS
def test_a_guarantee_keeps_its_type_free_and_the_rest_is_shared(plugin):
    world = Mixed(plugin, h100=2, t4=2).teams(deserved={GPU: 8}).teams("c", guarantee={H100: 16})
    world.submit("a", jobs=4)
    world.submit("b")
    world.submit("b-fast", "h100")
    assert world.pods_by_type("a") == world.pods_by_type("b") == {"t4": 1}
    assert "h100 GPU" in world.why("b-fast")

    world.submit("c", "h100", pods=2)

    assert (world.placed("c"), len(world.victims())) == (2, 1)


@pytest.mark.parametrize(("deserved", "gets"), [({T4: 16}, 0), ({GPU: 16, H100: 0}, 0), ({GPU: 16, T4: 8}, 1)])
def test_a_queue_deserves_of_unnamed_types_only_the_rest_of_its_amount(deserved, gets):
    world = Mixed("capacity", h100=2, t4=2).teams("a").teams("b", deserved=deserved)
    world.submit("a", "h100", jobs=2)

    world.submit("b", "h100", jobs=2)

    assert world.pods_by_type("b").total() == gets


@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["capacity", TREE])
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
@pytest.mark.parametrize(("deserved", "gets"), [({H100: 16}, 4), ({H100: 4}, 1), ({GPU: 16}, 2), ({GPU: 8}, 1)])
def test_a_queue_reclaims_its_part_of_a_type_from_one_within_its_plain_amount(plugin, evicts, deserved, gets):
    world = Mixed(plugin, evicts, h100=2, t4=2).teams("a", deserved={GPU: 16}).teams("b", deserved=deserved)
    world.submit("a", "h100", gpus=4, jobs=4)

    world.submit("b", "h100", gpus=4, jobs=4)
    world.restart()
    world.wait()

    assert world.pods_by_type("b").total() == len(world.victims()) == gets


@pytest.mark.slow
@pytest.mark.parametrize("plugin", ["capacity", TREE])
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
def test_a_team_gives_back_the_type_that_it_has_borrowed_and_keeps_its_own(plugin, evicts):
    world = Mixed(plugin, evicts, h100=1, t4=1).teams("a", deserved={T4: 8}).teams("b", deserved={H100: 8})
    world.submit("a-borrows", "h100", gpus=4, jobs=2)
    world.submit("a-owns", gpus=4, jobs=2)

    world.submit("b", gpus=4, jobs=2)

    assert (world.pods_by_type("a"), world.pods_by_type("b"), len(world.victims())) == ({"t4": 2}, {"h100": 2}, 2)


@pytest.mark.limit(parent=False)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("queue", "job"),
    [
        ({"annotations": LIMITED}, {"types": "h100", "pods": 2, "annotations": PROTECTED}),
        ({"annotations": LIMITED}, {"types": "h100 t4", "annotations": PROTECTED}),
        ({"capability": {H100: 6}}, {"types": "h100", "pods": 2}),
    ],
)
def test_a_job_that_its_queue_never_lets_start_takes_no_share_from_others(queue, job):
    world = Mixed(h100=2, t4=1).teams("ab", annotations=LIMITED).teams("c", **queue)
    world.submit("a", "h100", gpus=1, jobs=16)

    world.add_job("c", **job)
    world.add_job("b", "h100")
    world.play(10)

    assert (world.placed("b"), world.placed("c"), len(world.victims())) == (1, 0, 8)


@pytest.mark.slow
def test_such_a_job_gets_its_share_once_that_covers_it():
    world = Mixed(h100=2).teams("abc", annotations=LIMITED)
    world.submit("c", annotations=PROTECTED)
    world.submit("a", gpus=1, jobs=16)
    assert world.placed("c") == 0

    world.delete(world.get("Queue", "b"))
    world.wait()

    assert (world.placed("c"), len(world.victims())) == (1, 8)


@pytest.mark.slow
def test_children_that_name_no_type_divide_what_their_parent_deserves_of_it():
    world = Mixed(TREE, h100=3, t4=4).teams("p", deserved={GPU: 48, H100: 16}).teams(parent="p", deserved={GPU: 24})
    world.submit("a", "h100", gpus=4, jobs=6)

    world.submit("b", "h100", gpus=4, jobs=6)

    assert world.pods_by_type("b") == {"h100": 2}


@pytest.mark.limit
@PLUGINS
def test_the_product_name_of_a_device_is_its_type(plugin):
    world = Mixed(plugin).teams(capability={f"deviceclass/{DRIVER}:NVIDIA-H100": 1})
    world.device_class(DRIVER)
    world.claim_template("gpu")
    for name in "H100", "T4":
        world.node(name.lower())
        world.devices(name.lower(), 2, attributes={"productName": f"NVIDIA {name}"})

    for number in range(4):
        world.add_job(f"a{number}", gpus=0, devices={"gpu": "gpu"})
    world.session(2)

    assert world.pods_by_type("a") == {"h100": 1, "t4": 2}


# ---------------------------------------------------------------- gangs


@pytest.mark.parametrize(("pods", "types"), [(3, {"t4": 3}), (5, {"h100": 2, "t4": 3})])
def test_a_gang_gets_one_type_where_one_fits_and_else_several(pods, types):
    world = Mixed(h100=2, t4=3).teams()
    world.running("b", on=["t4-0", "t4-1", "t4-2"], cpu=32, queue="b")  # so that the scores prefer H100s

    world.submit("a", pods=pods)

    assert world.pods_by_type("a") == types


def test_a_replacement_gets_the_type_of_its_gang():
    world = Mixed(h100=2, t4=2).teams()
    world.running("b", on="t4-1", cpu=32, queue="b")

    world.submit("a", pods=2, on=["t4-0"])

    assert world.pods_by_type("a") == {"t4": 2}


@pytest.mark.slow
@PLUGINS
@pytest.mark.parametrize("evicts", ["reclaim,", "gangreclaim,"])
@pytest.mark.parametrize(("nodes", "types"), [(2, 1), (1, 2)])
def test_a_gang_that_reclaims_gets_one_type_where_one_fits(plugin, evicts, nodes, types):
    world = Mixed(plugin, evicts).teams(deserved={GPU: 16})
    for number in range(4):  # the two youngest jobs have different types
        world.add_node(f"type{number % (4 // nodes)}", number)
        world.submit(f"a{number}")

    world.submit("b", pods=2)

    assert (world.placed("b"), len(world.pods_by_type("b")), len(world.victims())) == (2, types, 2)


@pytest.mark.slow
def test_a_reclaimer_takes_the_place_of_its_victims_and_leaves_a_guaranteed_node_whole():
    world = Mixed(h100=1, t4=1).teams()
    world.submit("a", "h100", jobs=4, gpus=2)
    world.add_node("h100", 1)
    world.queue("c", guarantee={H100: 8})
    world.submit("b", "h100", gpus=4)

    world.submit("c", "h100")

    assert [world.pods_by_type(team)["h100"] for team in "abc"] == [2, 1, 1]


@pytest.mark.slow
@pytest.mark.parametrize(("plugin", "evicts"), [("proportion", "reclaim,"), ("capacity", "gangreclaim,")])
@pytest.mark.parametrize(("resource", "types"), [(H100, "h100"), (H100, ""), (GPU, "")])
def test_a_new_guarantee_of_all_gpus_of_a_type_is_reclaimed(plugin, evicts, resource, types):
    world = Mixed(plugin, evicts, h100=2, t4=int(resource == H100)).teams("b")
    world.submit("b", jobs=6, gpus=4)
    world.queue("a", guarantee={resource: 16})

    world.submit("a", types, pods=2)

    assert (world.pods_by_type("a"), len(world.victims())) == ({"h100": 2}, 4)


@pytest.mark.slow
@pytest.mark.parametrize(("resource", "t4"), [(GPU, 0), (GPU, 3), (H100, 3)])
def test_a_guarantee_above_the_part_by_weight_is_reclaimed_from_two_teams(resource, t4):
    world = Mixed(conf=GUIDE, h100=6 - t4, t4=t4).teams("bc")
    for team in "bc":
        world.submit(team, jobs=3)
    world.queue("a", guarantee={resource: 24})

    world.submit("a", pods=3)

    assert sorted(world.pods_by_type(team).total() for team in "bc") == [1, 2]
    # The team that loses all its H100s reclaims a T4 node in turn.
    assert (world.placed("a"), len(world.victims())) == (3, 4 if resource == H100 else 3)


@pytest.mark.slow
@pytest.mark.parametrize(("plugin", "evicts"), [("proportion", "reclaim,"), ("capacity", "gangreclaim,")])
@pytest.mark.parametrize("gpus", [4, 8])
def test_a_gang_without_a_type_reclaims_the_one_that_it_is_guaranteed(plugin, evicts, gpus):
    world = Mixed(plugin, evicts, GUIDE, h100=3, t4=3).teams("bc", deserved={GPU: 12})
    for team, gpu_type in ("b", "h100"), ("c", "t4"):
        world.submit(team, gpu_type, jobs=24 // gpus, gpus=gpus)
    world.queue("a", guarantee={H100: 24})

    world.submit("a", pods=3)

    assert (world.pods_by_type("a"), len(world.victims())) == ({"h100": 3}, 24 // gpus)


@pytest.mark.timeout(20)
def test_without_the_plugin_gang_a_job_that_fits_only_on_two_types_starts():
    conf = 'actions: "enqueue, allocate"\ntiers: [{{plugins: [{{name: predicates}}, {{name: {plugin}}}]}}]'
    world = Mixed(conf=conf, h100=1, t4=1).teams()

    world.submit("a-train", pods=2)

    assert world.pods_by_type("a-train") == {"h100": 1, "t4": 1}
