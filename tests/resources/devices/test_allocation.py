"""Which devices a pod gets, and what is written to its claims."""

import pytest

from vcsched.kube.link import ReserveClaim
from vcsched.resources.devices.devices import Devices
from vcsched.simulator.devices import DRIVER

A = f'device.attributes["{DRIVER}"]'


def exactly(name, count=1, selector="", **fields):
    selectors = {"selectors": [{"cel": {"expression": selector}}]} if selector else {}
    return {"name": name, "exactly": {"deviceClassName": DRIVER, "count": count, **selectors, **fields}}


def alternatives(name, *requests):
    return {"name": name, "firstAvailable": [{"name": each["name"], **each["exactly"]} for each in requests]}


def test_a_gang_gets_distinct_devices_or_none(world):
    world.gpu_nodes(2, 4)
    world.claim_template("two", count=2)
    world.gang("too-big", pods=5, cpu=1, devices={"gpu": "two"})
    world.gang("fits", pods=4, cpu=1, devices={"gpu": "two"})
    world.run(2)

    given = {pod: world.given(pod.removeprefix("default/")) for pod in world.binds()}
    assert (world.bound("fits"), world.bound("too-big"), len(world.of_type(ReserveClaim))) == (4, 0, 4)
    assert len({device for devices in given.values() for device in devices}) == world.taken() == 8
    assert all(device.startswith(world.binds()[pod]) for pod, devices in given.items() for device in devices)


def test_a_gang_that_the_selector_leaves_too_few_devices_holds_none(world):
    world.gpu_nodes(2, 4)
    world.claim_template("first", selector=f"{A}.index == 0")
    world.gang("g", pods=3, devices={"gpu": "first"})
    world.run()

    assert (world.bound("g"), world.taken()) == (0, 0)
    assert "2 of 3 pods fit" in world.why("g")
    assert "cannot allocate all claims" in world.why("g")


@pytest.mark.slow
def test_a_selector_runs_once_for_each_kind_of_device_and_not_for_each_pod(world):
    world.gpu_nodes(5, 8, attributes={"model": "once-a"})
    world.gpu_nodes(5, 8, prefix="m", attributes={"model": "once-b"})
    world.claim_template("b", selector=f'{A}.model == "once-b"')
    world.gang("g", pods=40, cpu=1, devices={"gpu": "b"})
    world.run()

    assert {node[0] for node in world.binds().values()} == {"m"}
    assert world.cache.part(Devices).templates["default/b"].options[0].selectors[0].evaluations == 2


def test_the_search_revises_a_device_that_a_later_request_needs(world):
    world.gpu_nodes(1, 2)
    world.resource_claim("c", requests=[exactly("any"), exactly("first", selector=f"{A}.index == 0")])
    world.pod("p", devices=["c"])
    world.run()

    assert world.given("p") == ["n-0/gpu-1", "n-0/gpu-0"]


@pytest.mark.parametrize(("kind", "indexes"), [("matchAttribute", [1, 2, 3]), ("distinctAttribute", [0, 1, 4])])
def test_constraints_choose_among_devices(world, kind, indexes):
    (pool,) = world.gpu_nodes(1, 5)
    for device, socket in zip(pool["spec"]["devices"], "abbbc", strict=True):
        device["attributes"]["socket"] = {"string": socket}
    world.resource_claim("c", count=3, constraints=[{kind: f"{DRIVER}/socket"}])
    world.pod("p", devices=["c"])
    world.run()

    assert world.given("p") == [f"n-0/gpu-{index}" for index in indexes]


def test_admin_access_takes_devices_in_use_and_keeps_none_from_others(world):
    world.gpu_nodes(1, 2)
    world.claim_template("one")
    world.resource_claim("monitor", count=None, exactly={"adminAccess": True})
    for name, devices in (("before", {"gpu": "one"}), ("admin", ["monitor"]), ("after", {"gpu": "one"})):
        world.pod(name, devices=devices)
        world.run()

    assert world.given("admin") == ["n-0/gpu-0", "n-0/gpu-1"] == world.given("before") + world.given("after")
    assert world.allocation("admin")["devices"]["results"][0]["adminAccess"]


def test_partitions_of_a_device_share_its_counters(world):
    (pool,) = world.gpu_nodes(1, 3)
    for device, memory in zip(pool["spec"]["devices"], ("80Gi", "40Gi", "40Gi"), strict=True):
        device["consumesCounters"] = [{"counterSet": "card", "counters": {"memory": {"value": memory}}}]
    counters = world.devices("n-0", 0, pool="counters")
    counters["spec"]["sharedCounters"] = [{"name": "card", "counters": {"memory": {"value": "80Gi"}}}]
    counters["spec"]["pool"] = pool["spec"]["pool"] = {"name": "n-0", "generation": 1, "resourceSliceCount": 2}
    world.claim_template("half", selector=f"{A}.index > 0")
    world.claim_template("any")
    for name, template in (("a", "half"), ("b", "any"), ("c", "any")):
        world.pod(name, devices={"gpu": template})
        world.run()

    assert [world.given(name) for name in "abc"] == [["n-0/gpu-1"], ["n-0/gpu-2"], []]


def partitions_in_groups(world, *groups):
    """A card with counters for all its partitions. A partition is in the groups that the letters of its text name."""
    (pool,) = world.gpu_nodes(1, len(groups))
    for device, own in zip(pool["spec"]["devices"], groups, strict=True):
        use = {"counterSet": "card", "counters": {"memory": {"value": "1Gi"}}, "compatibilityGroups": list(own)}
        device["consumesCounters"] = [use]
    counters = world.devices("n-0", 0, pool="counters")
    counters["spec"]["sharedCounters"] = [{"name": "card", "counters": {"memory": {"value": "80Gi"}}}]
    counters["spec"]["pool"] = pool["spec"]["pool"] = {"name": "n-0", "generation": 1, "resourceSliceCount": 2}


@pytest.mark.parametrize(
    ("groups", "given"),
    [(["a", "b", "", "a"], [0, 3]), (["", "a", ""], [0, 2]), (["ab", "bc", "ca", "b"], [0, 1, 3])],
)
def test_the_partitions_in_use_have_a_compatibility_group_in_common(world, groups, given):
    partitions_in_groups(world, *groups)
    world.claim_template("one")
    world.gang("g", pods=len(groups), min_member=1, devices={"gpu": "one"})
    world.run(2)

    devices = [device for index in range(len(groups)) for device in world.given(f"g-{index}")]
    assert sorted(devices) == [f"n-0/gpu-{index}" for index in given]


def test_a_claim_finds_the_group_with_enough_partitions_and_another_group_waits_for_its_end(world):
    partitions_in_groups(world, "a", "b", "b")
    world.claim_template("two", count=2)
    world.claim_template("one")
    world.pod("first", devices={"gpu": "two"})
    world.run()
    world.pod("second", devices={"gpu": "one"})
    world.run()
    assert (world.given("first"), world.given("second")) == (["n-0/gpu-1", "n-0/gpu-2"], [])

    world.end("first")
    world.run()

    assert world.given("second") == ["n-0/gpu-0"]


def test_consumable_capacity_is_rounded_by_the_policy_and_summed(world):
    policy = {"default": "1Gi", "validRange": {"min": "1Gi", "step": "2Gi"}}
    fields = {"allowMultipleAllocations": True, "capacity": {"memory": {"value": "10Gi", "requestPolicy": policy}}}
    world.gpu_nodes(1, 1, fields=fields)
    world.claim_template("some", capacity={"memory": "2Gi"})
    world.gang("g", pods=4, min_member=1, devices={"gpu": "some"})
    world.run()

    results = [world.allocation(f"g-{index}")["devices"]["results"][0] for index in range(3)]
    assert world.bound("g") == 3 == len({result["shareID"] for result in results})
    assert results[0]["consumedCapacity"] == {"memory": "3Gi"}


def test_a_tainted_device_goes_only_to_a_claim_that_tolerates_it(world):
    world.gpu_nodes(1, 2, fields={"taints": [{"key": "hot", "effect": "NoSchedule"}, {"key": "x", "effect": "None"}]})
    tolerations = [{"key": "hot", "operator": "Exists"}]
    world.resource_claim("plain")
    world.resource_claim("tolerant", exactly={"tolerations": tolerations})
    world.gang("plain", devices=["plain"])
    world.gang("tolerant", devices=["tolerant"])
    world.run()

    assert world.allocation("tolerant-0")["devices"]["results"][0]["tolerations"] == tolerations
    assert "have taints that it does not tolerate, such as hot" in world.why("plain")


def test_the_first_alternative_wins_the_node_and_only_its_config_is_copied(world):
    def opaque(value):
        return {"opaque": {"driver": DRIVER, "parameters": {"value": value, "nothing": None}}}

    world.device_class()["spec"]["config"] = [opaque("class")]
    world.gpu_nodes(5, 1, attributes={"model": "old"})
    world.gpu_nodes(1, 1, prefix="new", attributes={"model": "new"})
    request = alternatives("gpu", exactly("new", selector=f'{A}.model == "new"'), exactly("any"))
    config = [opaque("all"), {"requests": ["gpu/new"], **opaque("new")}, {"requests": ["gpu/any"], **opaque("any")}]
    world.claim_template("t", requests=[request], config=config)
    for name in ("g-0", "g-1"):
        world.pod(name, cpu=1, devices={"gpu": "t"})
        world.run()

    assert world.given("g-0") == ["new-0/gpu-0"]
    assert world.allocation("g-1")["devices"]["results"][0]["request"] == "gpu/any"
    assert world.allocation("g-0")["devices"]["config"] == [
        {"source": "FromClass", "requests": ["gpu/new"], **opaque("class")},
        {"source": "FromClaim", **opaque("all")},
        {"source": "FromClaim", "requests": ["gpu/new"], **opaque("new")},
    ]


def test_a_gang_shares_one_claim_on_the_node_that_has_space_for_all(world):
    world.gpu_nodes(4, 1, cpu=2)
    world.gpu_nodes(1, 1, prefix="big", cpu=8)
    world.running("other", on="big-0", cpu=5)
    world.resource_claim("common")
    world.gang("g", pods=3, cpu=1, devices=["common"])
    world.run()

    (write,) = world.of_type(ReserveClaim)
    assert sorted(name for name, _ in write.pods) == ["g-0", "g-1", "g-2"]
    assert list(world.binds().values()) == ["big-0"] * 3


def test_a_network_device_serves_pods_on_several_nodes_and_is_given_out_once(world):
    world.device_class()
    world.nodes(3, cpu=1)
    world.devices("", 1)
    world.resource_claim("common")
    world.resource_claim("late")
    world.gang("g", pods=2, cpu=1, devices=["common"])
    world.gang("late", cpu=1, devices=["late"])
    world.run(2)
    assert (world.bound("g"), world.bound("late"), world.allocation("g-0").get("nodeSelector")) == (2, 0, None)

    world.end("g-0")
    world.end("g-1", deallocate=False)
    world.run(2)
    assert world.bound("late") == 0
    world.deallocate("g-1")
    world.run()
    assert world.given("late-0") == ["network/gpu-0"]


@pytest.mark.slow
def test_a_claim_is_reserved_for_at_most_256_pods(world):
    world.device_class()
    world.nodes(3, cpu=1)
    world.devices("", 1)
    world.resource_claim("common")
    world.gang("g", pods=257, min_member=256, devices=["common"])
    world.run(2)

    assert world.bound("g") == 256
    assert "resourceclaim in use" in world.why("g")


def test_a_null_claim_name_means_that_no_claim_is_needed(world):
    world.nodes(1)
    (pod,) = world.gang("g", cpu=1, devices={"gpu": "absent"}).pods
    world.run()
    assert 'waiting for the ResourceClaim of "gpu" to be created' in world.why("g")

    pod["status"]["resourceClaimStatuses"] = [{"name": "gpu", "resourceClaimName": None}]
    world.upsert([pod])
    world.run()
    assert (world.bound("g"), world.of_type(ReserveClaim)) == (1, [])


def test_a_pool_is_used_only_when_all_slices_of_its_newest_generation_are_there(world):
    (old,) = world.gpu_nodes(1, 1)
    newer = world.devices("n-0", 1, pool="second")
    newer["spec"]["pool"] = {"name": "n-0", "generation": 2, "resourceSliceCount": 2}
    newer["spec"]["devices"][0]["name"] = "new"
    world.resource_claim("c", count=1)
    world.gang("g", devices=["c"])
    world.run()
    assert f"pool {DRIVER}/n-0 is being updated" in world.why("g")

    old["spec"]["pool"] = newer["spec"]["pool"]
    world.upsert([old])
    world.run()
    assert world.bound("g") == 1


@pytest.mark.parametrize("resource", ["example.com/gpu", f"deviceclass.resource.kubernetes.io/{DRIVER}"])
def test_an_extended_resource_gets_a_claim_where_no_device_plugin_serves_it(world, resource):
    world.device_class(extended_resource="example.com/gpu")
    world.gpu_nodes(1, 3)
    world.node("plugin", cpu=64)["status"]["allocatable"][resource] = "2"
    for pod in world.gang("g", pods=3, min_member=1, cpu=1, min_resources=None).pods:
        pod["spec"]["containers"][0]["resources"]["requests"][resource] = "2"
    world.run(2)

    (write,) = world.of_type(ReserveClaim)
    assert sorted(world.binds().values()) == ["n-0", "plugin"]
    assert world.given(write.pods[0][0]) == ["n-0/gpu-0", "n-0/gpu-1"]
    assert [mapping[1] for mapping in write.mappings] == [resource]


@pytest.mark.parametrize("is_first", [False, True], ids=["pod first", "claim first"])
def test_a_claim_of_another_namespace_that_names_a_pod_as_its_owner_does_not_hold_the_pod_back(world, is_first):
    world.device_class(extended_resource="example.com/gpu")
    world.gpu_nodes(1, 2)
    (pod,) = world.gang("g", cpu=1, requests={"example.com/gpu": 1}, min_resources=None).pods
    request = {"name": "all", "exactly": {"deviceClassName": DRIVER}}
    claim = world.resource_claim("foreign", requests=[request], namespace="other")
    claim["metadata"]["annotations"] = {"resource.kubernetes.io/extended-resource-claim": "true"}
    claim["metadata"]["ownerReferences"] = [{"kind": "Pod", "uid": pod["metadata"]["uid"], "controller": True}]
    result = {"request": "all", "driver": DRIVER, "pool": "n-0", "device": "gpu-1"}
    claim["status"] = {"allocation": {"devices": {"results": [result]}}}
    world.upsert([claim] * is_first)

    world.run(2)

    assert [write.namespace for write in world.of_type(ReserveClaim)] == ["default"]
    assert world.given("g-0") == ["n-0/gpu-0"]


@pytest.mark.parametrize(("pods", "each", "bound"), [(1, 3, 0), (3, 1, 2)])
def test_a_device_plugin_is_not_overcommitted_on_a_node_that_also_has_devices_of_the_class(world, pods, each, bound):
    world.device_class("both", selector=f'device.driver == "{DRIVER}"', extended_resource="example.com/gpu")
    world.node("both", resources={"example.com/gpu": 2})
    world.node("tainted", resources={"example.com/gpu": 8}, taints=["pool:NoSchedule"])
    world.devices("both", 4)
    world.gang("g", pods=pods, min_member=1, cpu=1, requests={"example.com/gpu": each})

    world.run(2)

    assert world.bound("g") == bound


def test_a_capacity_is_handed_out_in_fractional_steps(world):
    policy = {"default": "100m", "validRange": {"min": "100m", "step": "100m", "max": "1"}}
    fields = {"allowMultipleAllocations": True, "capacity": {"cores": {"value": "1", "requestPolicy": policy}}}
    world.gpu_nodes(1, 1, fields=fields)
    world.claim_template("some", capacity={"cores": "150m"})
    world.gang("g", pods=6, min_member=1, devices={"gpu": "some"})
    world.run()

    assert world.bound("g") == 5
    assert world.allocation("g-0")["devices"]["results"][0]["consumedCapacity"] == {"cores": "200m"}


@pytest.mark.parametrize("owner", ["n", ""], ids=["of the node", "of the network"])
def test_a_device_that_skips_node_operations_waits_for_a_kubelet_that_can(world, owner):
    node = world.node("n", cpu=4)
    world.device_class()
    world.devices(owner)["spec"]["skipNodeOperations"] = ["*"]
    world.claim_template("one")
    world.gang("g", devices={"gpu": "one"})
    world.run(2)
    assert world.bound("g") == 0

    node["status"]["declaredFeatures"] = ["DRAOptionalNodeOperations"]
    world.upsert([node])
    world.run()

    assert world.allocation("g-0")["devices"]["results"][0]["skipNodeOperations"] == ["*"]
    assert world.bound("g") == 1


def test_devices_with_different_lists_do_not_count_as_matching(world):
    for index, device in enumerate(world.gpu_nodes(1, 2)[0]["spec"]["devices"]):
        device["attributes"]["roots"] = {"ints": [index]}
    claim = world.resource_claim("pair", requests=[exactly("gpus", 2)])
    claim["spec"]["devices"]["constraints"] = [{"matchAttribute": f"{DRIVER}/roots"}]
    world.gang("g", devices=["pair"])
    world.run()

    assert world.bound("g") == 0
